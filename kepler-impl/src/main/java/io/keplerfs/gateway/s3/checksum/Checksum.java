package io.keplerfs.gateway.s3.checksum;

import com.google.common.base.Ascii;
import com.google.common.primitives.Longs;
import io.keplerfs.base.wire.Crc;
import io.keplerfs.base.wire.RunningHash;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The checksum of an object or a part.
 *
 * @param value base64 of the big-endian bytes, as S3 shows it. A composite one ends with a hyphen and the number of parts
 */
public record Checksum(ChecksumAlgorithm algorithm, String value) {
    /** Begins the name of each header and trailer about checksums. */
    public static final String PREFIX = "x-amz-checksum-";

    private static final Set<String> NO_VALUES = Set.of(PREFIX + "algorithm", PREFIX + "mode", PREFIX + "type");
    private static final Pattern CLAIM =
            Pattern.compile("((?:[A-Za-z0-9+/]{4}){1,21}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=))(?:-[0-9]{1,5})?");

    public enum Type {
        /** Over the content, however it was uploaded. */
        FULL_OBJECT,
        /** Over the checksums of the parts. */
        COMPOSITE
    }

    /** The checksum of one part of an upload, and its length in bytes. */
    public record OfPart(Checksum checksum, long size) {}

    public static Checksum of(ChecksumAlgorithm algorithm, byte[] digest) {
        return new Checksum(algorithm, Base64.getEncoder().encodeToString(digest));
    }

    /** Reads the value that a client has sent. Refuses what cannot be one with InvalidRequest. */
    public static Checksum claimed(ChecksumAlgorithm algorithm, String value) {
        Matcher parts = CLAIM.matcher(value);
        if (!parts.matches() || Base64.getDecoder().decode(parts.group(1)).length != algorithm.lengthBytes()) {
            throw S3Error.INVALID_REQUEST.because(
                    algorithm.header() + " must be the base64 of " + algorithm.lengthBytes() + " bytes");
        }
        return new Checksum(algorithm, value);
    }

    /** The checksum in the head of a request. Refuses several, and one of an unknown algorithm, with InvalidRequest. */
    public static Optional<Checksum> claimedBy(S3Request request) {
        Set<Checksum> claims = new HashSet<>();
        for (Map.Entry<String, String> header : request.headers()) {
            String name = Ascii.toLowerCase(header.getKey());
            if (name.startsWith(PREFIX) && !NO_VALUES.contains(name)) {
                claims.add(claimed(ChecksumAlgorithm.parse(name.substring(PREFIX.length())), header.getValue()));
            }
        }
        if (claims.size() > 1) {
            throw S3Error.INVALID_REQUEST.because("a request may have only one " + PREFIX + " header");
        }
        return claims.stream().findFirst();
    }

    /** The checksum of an object made of these parts. There is at least one, and all have the same algorithm. */
    public static Checksum ofParts(Type type, List<OfPart> parts) {
        ChecksumAlgorithm algorithm = parts.get(0).checksum.algorithm;
        return type == Type.COMPOSITE ? composite(algorithm, parts) : combined(algorithm, parts);
    }

    private static Checksum composite(ChecksumAlgorithm algorithm, List<OfPart> parts) {
        RunningHash digest = algorithm.start();
        parts.forEach(part -> digest.update(ByteBuffer.wrap(part.checksum.bytes())));
        return new Checksum(algorithm, of(algorithm, digest.finish()).value + "-" + parts.size());
    }

    private static Checksum combined(ChecksumAlgorithm algorithm, List<OfPart> parts) {
        Crc crc = algorithm.crc().orElseThrow();
        long whole = 0;
        for (OfPart part : parts) {
            whole = crc.combine(whole, new BigInteger(1, part.checksum.bytes()).longValue(), part.size);
        }
        return of(
                algorithm,
                Arrays.copyOfRange(Longs.toByteArray(whole), Long.BYTES - crc.bits() / Byte.SIZE, Long.BYTES));
    }

    /** Reads what {@link #toString} has written. */
    public static Checksum parse(String text) {
        int colon = text.indexOf(':');
        return new Checksum(ChecksumAlgorithm.valueOf(text.substring(0, colon)), text.substring(colon + 1));
    }

    /** Whether {@link #parse} reads the text. A writer of the native API may have put any text into a note. */
    public static boolean isReadable(String text) {
        return Arrays.stream(ChecksumAlgorithm.values()).anyMatch(algorithm -> text.startsWith(algorithm + ":"));
    }

    public Type type() {
        return value.contains("-") ? Type.COMPOSITE : Type.FULL_OBJECT;
    }

    /** A client may leave out the number of parts. */
    public boolean matches(String claimed) {
        return value.equals(claimed) || value.startsWith(claimed + "-");
    }

    /** Refuses another value with BadDigest. */
    public void require(String claimed) {
        if (!matches(claimed)) {
            throw S3Error.BAD_DIGEST.because(
                    "the content does not have the " + algorithm + " that the request names, '" + claimed + "'");
        }
    }

    public Xml toXml() {
        return Xml.leaf(algorithm.element(), value);
    }

    public Xml addWithTypeTo(Xml parent) {
        return parent.with(toXml()).with("ChecksumType", type());
    }

    /** GetObjectAttributes shows no number of parts. */
    public Xml toAttribute() {
        String bare = type() == Type.COMPOSITE ? value.substring(0, value.indexOf('-')) : value;
        return Xml.of("Checksum").with(algorithm.element(), bare).with("ChecksumType", type());
    }

    private byte[] bytes() {
        return Base64.getDecoder().decode(value);
    }

    /** Such as {@code CRC32:NhCmhg==}. */
    @Override
    public String toString() {
        return algorithm + ":" + value;
    }
}
