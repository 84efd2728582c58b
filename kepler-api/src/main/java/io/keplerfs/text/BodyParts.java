package io.keplerfs.text;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Ranges of a file that make up one response body, with the text around each of them.
 *
 * @param length length of the body in bytes
 */
public record BodyParts(List<Part> parts, byte[] suffix, long length) {
    private static final byte[] NO_BYTES = {};

    public record Part(byte[] prefix, ByteRange range) {}

    public static BodyParts of(ByteRange range) {
        return new BodyParts(List.of(new Part(NO_BYTES, range)), NO_BYTES, range.length());
    }

    /** Several ranges as {@code multipart/byteranges} (RFC 9110, section 14.6). */
    public static BodyParts multipart(String boundary, List<ByteRange> ranges, String contentType, long fileSize) {
        List<Part> parts = new ArrayList<>();
        byte[] suffix = ("\r\n--" + boundary + "--\r\n").getBytes(StandardCharsets.ISO_8859_1);
        long length = suffix.length;
        for (ByteRange range : ranges) {
            String prefix = "\r\n--" + boundary + "\r\nContent-Type: " + contentType + "\r\nContent-Range: "
                    + range.contentRange(fileSize) + "\r\n\r\n";
            Part part = new Part(prefix.getBytes(StandardCharsets.ISO_8859_1), range);
            parts.add(part);
            length += part.prefix().length + range.length();
        }
        return new BodyParts(parts, suffix, length);
    }
}
