package io.keplerfs.gateway.s3.browser;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.signature.FramedStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Cuts a multipart body into sections. It ends at a delimiter, and goes on when it is given the next one. For one reader at a time. */
final class DelimitedStream extends FramedStream {
    /** A limit for the size of a file must also limit what is sent after it. */
    private static final int MAX_SKIPPED_BYTES = 1 << 20;

    private long skippedBytes;
    private byte[] delimiter;

    /** How many bytes of the delimiter have been read. */
    private int matched;

    /** Bytes that looked like the start of the delimiter, and were content after all. */
    private ByteBuffer heldBack = ByteBuffer.allocate(0);

    /** @param first begins with a line end, which may be missing at the start of the body */
    DelimitedStream(PushedStream source, String first) {
        super(source);
        delimiter = first.getBytes(ISO_8859_1);
        matched = "\r\n".length();
    }

    /** @param next its first character occurs in it only once, so that no match can begin inside a failed one */
    void until(String next) {
        delimiter = next.getBytes(ISO_8859_1);
        matched = 0;
    }

    @Override
    public @Nullable ByteBuffer poll(int mostBytes) throws IOException {
        while (!heldBack.hasRemaining()) {
            if (matched == delimiter.length) {
                return null;
            } else if (!refill()) {
                throw S3Error.MALFORMED_POST_REQUEST.because("the form ends before its last boundary");
            }
            int content = matched == 0 ? bytesBeforeDelimiter(mostBytes) : 0;
            if (content > 0 || !input.hasRemaining()) {
                return take(input, content);
            }
            matchOn();
        }
        return take(heldBack, mostBytes);
    }

    /** Stops also where the input ends with the start of the delimiter. */
    private int bytesBeforeDelimiter(int mostBytes) {
        int most = Math.min(mostBytes, input.remaining());
        for (int count = 0; count < most; count++) {
            int at = input.position() + count;
            if (input.get(at) == delimiter[0]) {
                int length = commonLength(at, 0);
                if (length == delimiter.length || at + length == input.limit()) {
                    return count;
                }
            }
        }
        return most;
    }

    private void matchOn() {
        int length = commonLength(input.position(), matched);
        input.position(input.position() + length);
        matched += length;
        if (matched < delimiter.length && input.hasRemaining()) {
            heldBack = ByteBuffer.wrap(Arrays.copyOf(delimiter, matched));
            matched = 0;
        }
    }

    private int commonLength(int inInput, int inDelimiter) {
        int most = Math.min(input.limit() - inInput, delimiter.length - inDelimiter);
        int length = 0;
        while (length < most && input.get(inInput + length) == delimiter[inDelimiter + length]) {
            length++;
        }
        return length;
    }

    /** Drops what has arrived of the body, and returns whether the body has ended. */
    boolean skipRest() throws IOException {
        do {
            skippedBytes += take(input, input.remaining()).remaining();
            if (skippedBytes > MAX_SKIPPED_BYTES) {
                throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.because(
                        "a form may have " + MAX_SKIPPED_BYTES + " bytes after its file");
            } else if (!refill()) {
                return true;
            }
        } while (input.hasRemaining());
        return false;
    }
}
