package io.keplerfs.gateway.s3.signature;

import io.keplerfs.base.s3.SigningKey;
import io.keplerfs.base.wire.RunningHash;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the signatures of the chunks of one body. Each covers the one before, so that nobody can drop or reorder chunks. For one
 * thread at a time.
 */
final class ChunkSignatures {
    private static final String OF_NO_HEADERS = SignatureV4.sha256("");

    private final Seed seed;
    private String previous;
    private RunningHash chunk = ChecksumAlgorithm.SHA256.start();

    /**
     * What the chunks take over from the signature of the request.
     *
     * @param time as in {@code x-amz-date}
     */
    record Seed(SigningKey key, String time, String signature) {}

    ChunkSignatures(Seed seed) {
        this.seed = seed;
        this.previous = seed.signature;
    }

    void add(ByteBuffer bytes) {
        chunk.update(bytes);
    }

    /** Checks the bytes that were added since the last chunk. */
    void checkChunk(String shown) {
        check("AWS4-HMAC-SHA256-PAYLOAD", OF_NO_HEADERS + "\n" + HexFormat.of().formatHex(chunk.finish()), shown);
        chunk = ChecksumAlgorithm.SHA256.start();
    }

    void checkTrailers(Map<String, String> trailers, String shown) {
        StringBuilder lines = new StringBuilder();
        new TreeMap<>(trailers)
                .forEach((name, value) ->
                        lines.append(name).append(':').append(value).append('\n'));
        check("AWS4-HMAC-SHA256-TRAILER", SignatureV4.sha256(lines.toString()), shown);
    }

    private void check(String kind, String hashes, String shown) {
        if (!seed.key.signed(String.join("\n", kind, seed.time, seed.key.scope(), previous, hashes), shown)) {
            throw S3Error.SIGNATURE_DOES_NOT_MATCH.because("a chunk or trailer of the body has a wrong signature");
        }
        previous = shown;
    }
}
