package io.keplerfs.gateway.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the line before each piece of a chunked body (RFC 9112, section 7.1), before Netty parses it. Netty 4.1 reads
 * {@code "4 4"} as 4, and a proxy may read it as 0x44. Confined to its event loop.
 */
final class ChunkSizeLines {
    /** The size, and extensions, which Netty checks. */
    private static final Pattern LINE = Pattern.compile("0*(\\p{XDigit}{1,8})([ \\t]*;.*)?\\r", Pattern.DOTALL);

    private static final int CRLF_BYTES = 2;

    private boolean inBody;
    private long bytesToNextLine;

    /** The next byte is the first one of a chunked body. */
    void beginBody() {
        inBody = true;
        bytesToNextLine = 0;
    }

    void consumed(int bytes) {
        bytesToNextLine -= bytes;
    }

    /** Returns false if a whole line with a size comes next, and is malformed. Consumes nothing. */
    boolean accept(ByteBuf in) {
        int length = inBody && bytesToNextLine <= 0 ? in.bytesBefore((byte) '\n') : -1;
        if (length < 0) {
            return true;
        }
        Matcher line = LINE.matcher(in.toString(in.readerIndex(), length, ISO_8859_1));
        if (!line.matches()) {
            return false;
        }
        long size = Long.parseLong(line.group(1), 16);
        inBody = size > 0;
        bytesToNextLine = length + 1 + size + CRLF_BYTES;
        return true;
    }
}
