package io.keplerfs.gateway.s3.signature;

import static com.google.common.base.Preconditions.checkState;

import io.keplerfs.base.wire.NamedDigests;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.base.wire.RunningHash;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the body of one request, and checks it against all that the client claims about it. For one reader at a time.
 *
 * <p>Make it before {@code 100 Continue}, because it refuses malformed claims. Then pass the body to {@link #stream} or {@link #bytes}.
 * A failed check throws an {@link S3Exception} before the content ends, so a put of the stream stores nothing. After the end, as in
 * {@code PutOptions.withNotesAtEnd}, ask for {@link #md5} and {@link #checksum}.
 */
public final class VerifiedBody {
    private final BodyClaims claims;
    private final Optional<ChunkSignatures.Seed> seed;

    /** An algorithm runs once, also if several claims need it. */
    private final Map<ChecksumAlgorithm, RunningHash> running = new EnumMap<>(ChecksumAlgorithm.class);

    private final Map<ChecksumAlgorithm, byte[]> digests = new EnumMap<>(ChecksumAlgorithm.class);
    private final NamedDigests ofContent;

    /** RFC 9530 means the body as it is sent. A client whose SDK adds aws-chunked can only know the content. So either may match. */
    private final NamedDigests ofChunks;

    private Optional<ChecksumAlgorithm> algorithm;
    private @Nullable AwsChunkedStream chunks;
    private long leastBytes;
    private long mostBytes = Long.MAX_VALUE;
    private long size;
    private volatile boolean verified;

    VerifiedBody(BodyClaims claims, Requester sender) {
        this.claims = claims;
        this.seed = sender.seed().filter(any -> claims.hasSignedChunks());
        if (claims.hasSignedChunks() && seed.isEmpty()) {
            throw S3Error.INVALID_REQUEST.because("signed chunks need a request with Signature V4");
        }
        this.ofContent = claims.checkOfDigests();
        this.ofChunks = claims.checkOfDigests();
        this.algorithm = claims.algorithm();
        compute(ChecksumAlgorithm.MD5);
        algorithm.ifPresent(this::compute);
        claims.sha256().ifPresent(hash -> compute(ChecksumAlgorithm.SHA256));
    }

    /**
     * The body of a request.
     *
     * @param takesBody false for an operation without one, such as a copy
     */
    public static VerifiedBody of(S3Request request, Requester sender, boolean takesBody) {
        return new VerifiedBody(BodyClaims.of(request, takesBody), sender);
    }

    private void compute(ChecksumAlgorithm one) {
        running.computeIfAbsent(one, ChecksumAlgorithm::start);
    }

    /** Whether the request names a hash or a checksum of its body. */
    public boolean hasHash() {
        return claims.md5().isPresent()
                || !ofContent.isEmpty()
                || claims.sha256().isPresent()
                || claims.algorithm().isPresent();
    }

    /** Refuses other sizes with EntityTooSmall or EntityTooLarge: at once if the size is declared, else while reading. */
    public void limitSize(long least, long most) {
        leastBytes = Math.max(leastBytes, least);
        mostBytes = Math.min(mostBytes, most);
        claims.size().ifPresent(this::checkSize);
    }

    /** Makes {@link #checksum} one of this algorithm, as an upload in parts needs. Refuses a request that brings another one. */
    public void useAlgorithm(ChecksumAlgorithm needed) {
        if (algorithm.isPresent() && algorithm.get() != needed) {
            throw S3Error.INVALID_REQUEST.because(
                    "the upload needs a checksum of " + needed + ", not " + algorithm.get());
        }
        algorithm = Optional.of(needed);
        compute(needed);
    }

    /** Gives an object or a part the checksum that AWS adds, unless it has another. */
    public void useDefaultAlgorithm() {
        useAlgorithm(algorithm.orElse(ChecksumAlgorithm.DEFAULT));
    }

    /** Returns the content. The thread that reads it does the hashing. */
    public PushedStream stream(PushedStream body) {
        chunks = claims.isChunked()
                ? new AwsChunkedStream(
                        new Tapped(body, ofChunks::update, () -> {}),
                        seed.map(ChunkSignatures::new).orElse(null))
                : null;
        return new Tapped(chunks == null ? body : chunks, this::add, this::end);
    }

    /** Returns the content of a body that has arrived as a whole. */
    public byte[] bytes(byte[] body) {
        if (!claims.isChunked()) {
            add(ByteBuffer.wrap(body));
            end();
            return body;
        }
        try {
            return stream(PushedStream.of(body)).readAllBytes();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** The MD5 of the content in hexadecimal digits, which is its ETag. */
    String md5() {
        checkVerified();
        return HexFormat.of().formatHex(digest(ChecksumAlgorithm.MD5));
    }

    /** Empty unless the client or {@link #useAlgorithm} has asked for one. */
    public Optional<Checksum> checksum() {
        checkVerified();
        return algorithm.map(this::checksumOf);
    }

    private void checkVerified() {
        checkState(verified, "the body was not read to its end, or has failed a check");
    }

    private void add(ByteBuffer bytes) {
        size += bytes.remaining();
        if (size > claims.size().orElse(Long.MAX_VALUE)) {
            throw wrongSize();
        } else if (size > mostBytes) {
            checkSize(size);
        }
        ofContent.update(bytes);
        for (RunningHash digest : running.values()) {
            digest.update(bytes.duplicate());
        }
    }

    private void end() {
        if (verified) {
            return;
        } else if (size != claims.size().orElse(size)) {
            throw wrongSize();
        }
        checkSize(size);
        claims.sha256().ifPresent(this::checkSha256);
        claims.md5().ifPresent(md5 -> checksumOf(ChecksumAlgorithm.MD5).require(md5));
        checkDigests();
        checkTrailersAreAnnounced();
        claims.algorithm().ifPresent(one -> claimedChecksum(one).ifPresent(checksumOf(one)::require));
        verified = true;
    }

    private void checkDigests() {
        Optional<String> mismatch = ofContent.mismatch();
        if (mismatch.isPresent() && (chunks == null || ofChunks.mismatch().isPresent())) {
            throw S3Error.BAD_DIGEST.because(mismatch.get());
        }
    }

    private S3Exception wrongSize() {
        return S3Error.INCOMPLETE_BODY.because(
                "the content does not have the " + claims.size().orElseThrow() + " bytes that the request names");
    }

    private void checkSize(long bytes) {
        if (bytes > mostBytes) {
            throw S3Error.ENTITY_TOO_LARGE
                    .because("the content may have at most " + mostBytes + " bytes")
                    .withDetail("ProposedSize", bytes)
                    .withDetail("MaxSizeAllowed", mostBytes);
        } else if (bytes < leastBytes) {
            throw S3Error.ENTITY_TOO_SMALL
                    .because("the content needs at least " + leastBytes + " bytes")
                    .withDetail("ProposedSize", bytes)
                    .withDetail("MinSizeAllowed", leastBytes);
        }
    }

    private void checkSha256(String claimed) {
        String computed = HexFormat.of().formatHex(digest(ChecksumAlgorithm.SHA256));
        if (!computed.equalsIgnoreCase(claimed)) {
            throw S3Error.X_AMZ_CONTENT_SHA256_MISMATCH
                    .because("the body has the SHA-256 " + computed + ", but x-amz-content-sha256 is " + claimed)
                    .withDetail("ClientComputedContentSHA256", claimed)
                    .withDetail("S3ComputedContentSHA256", computed);
        }
    }

    /** The content has passed by now, so nobody can check a checksum that comes unannounced. */
    private void checkTrailersAreAnnounced() {
        Optional<String> announced =
                claims.algorithm().filter(any -> claims.hasTrailer()).map(ChecksumAlgorithm::header);
        for (String name : chunks == null ? Set.<String>of() : chunks.trailers().keySet()) {
            if ((name.startsWith(Checksum.PREFIX)
                            || NamedDigests.ALL_HEADERS.stream().anyMatch(name::equalsIgnoreCase))
                    && !announced.equals(Optional.of(name))) {
                throw S3Error.MALFORMED_TRAILER.because(
                        "the body has the trailer " + name + ", which x-amz-trailer does not announce");
            }
        }
    }

    private Optional<String> claimedChecksum(ChecksumAlgorithm one) {
        if (chunks == null || !claims.hasTrailer()) {
            return claims.checksum();
        }
        String value = Optional.ofNullable(chunks.trailers().get(one.header()))
                .orElseThrow(() -> S3Error.MALFORMED_TRAILER.because(
                        "the body lacks the trailer " + one.header() + ", which x-amz-trailer announces"));
        return Optional.of(Checksum.claimed(one, value).value());
    }

    private Checksum checksumOf(ChecksumAlgorithm one) {
        return Checksum.of(one, digest(one));
    }

    private byte[] digest(ChecksumAlgorithm one) {
        return digests.computeIfAbsent(
                one,
                unfinished -> Objects.requireNonNull(running.get(unfinished)).finish());
    }

    /** It takes no {@link #offerTo}, because the bytes would then be hashed on the event loop. */
    private static final class Tapped extends PushedStream {
        private final PushedStream source;
        private final Consumer<ByteBuffer> tap;
        private final Runnable atEnd;

        Tapped(PushedStream source, Consumer<ByteBuffer> tap, Runnable atEnd) {
            this.source = source;
            this.tap = tap;
            this.atEnd = atEnd;
        }

        @Override
        public @Nullable ByteBuffer poll(int most) throws IOException {
            ByteBuffer bytes = source.poll(most);
            if (bytes != null) {
                tap.accept(bytes);
            } else {
                atEnd.run();
            }
            return bytes;
        }

        @Override
        public void whenReadable(Runnable reader) {
            source.whenReadable(reader);
        }
    }
}
