package io.keplerfs.client;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.BlockStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.Objects;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range of one version of a file. For one thread at a time.
 *
 * <p>If the connection breaks, the stream requests the rest from the next gateway. Every request names the version, so bytes of
 * two versions never mix. The stream connects at the first read and holds the connection until its end or {@link #close}.
 */
final class RemoteStream extends BlockStream {
    /** Largest number of responses in a row that break off before their first byte. */
    private static final int MAX_EMPTY_RESPONSES = 3;
    /** What most networks send in the time of one more request. */
    private static final int LONGEST_READ_GAP = 256 << 10;

    private final FileInfo file;
    private final RemoteFile source;
    private final GatewayClient client;
    private final long end;
    private long position;
    private int emptyResponses;
    private boolean closed;
    private @Nullable Response response;

    /** Reads {@code length} bytes from {@code offset} on. */
    RemoteStream(FileInfo file, RemoteFile source, long offset, long length) {
        this.file = file;
        this.source = source;
        this.client = source.client();
        this.position = offset;
        this.end = offset + length;
    }

    /** Reads the whole file from an open response. */
    RemoteStream(FileInfo file, RemoteFile source, Response open) {
        this(file, source, 0, file.sizeBytes());
        this.response = open;
        if (end == 0) {
            release();
        }
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (closed) {
            throw new IOException("the stream of " + file.bucket() + "/" + file.key() + " is closed");
        }
        if (length == 0) {
            return 0;
        }
        while (position < end) {
            Response current = response == null ? request() : response;
            try {
                return readSome(current, target, offset, (int) Math.min(length, end - position));
            } catch (IOException broken) {
                responseFailed(current, broken);
            }
        }
        return -1;
    }

    /** Ends the response and requests the bytes behind the gap. A short gap is read, because that is quicker. */
    @Override
    public long skip(long count) throws IOException {
        long skipped = Math.min(count, end - position);
        if (closed || skipped <= LONGEST_READ_GAP) {
            return super.skip(skipped);
        }
        release();
        position += skipped;
        return skipped;
    }

    private int readSome(Response current, byte[] target, int offset, int length) throws IOException {
        int count = current.body().source().read(target, offset, length);
        if (count < 0) {
            throw new EOFException("the response ended " + (end - position) + " bytes early");
        }
        position += count;
        emptyResponses = 0;
        if (position == end) {
            release();
        }
        return count;
    }

    private Response request() throws KeplerException {
        try {
            Response open = source.range(position, end - 1, started -> {
                FileHeaders.checkRange(file, position, end - 1, started);
                return started;
            });
            source.checkDecrypted(file, open);
            response = open;
            return open;
        } catch (UnavailableException | CorruptFileException | ForbiddenException outcome) {
            throw outcome;
        } catch (IOException gone) {
            throw new UnavailableException(
                    "version " + file.version() + " of " + file.bucket() + "/" + file.key()
                            + " is no longer served, so the stream ends at byte " + position
                            + ". Open the file again: " + gone.getMessage(),
                    gone);
        }
    }

    /** Handles a broken response. Returns if the next gateway can be tried. */
    private void responseFailed(Response current, IOException failure) throws UnavailableException {
        release();
        boolean interrupted = Thread.currentThread().isInterrupted();
        if (interrupted || client.isClosed()) { // the gateway is not to blame
            throw lost(client.isClosed() ? "the client was closed" : "the calling thread was interrupted", failure);
        }
        client.responseFailed(Attempt.of(current.request()), String.valueOf(failure.getMessage()));
        emptyResponses++;
        if (emptyResponses >= MAX_EMPTY_RESPONSES) {
            throw lost("the connection broke " + emptyResponses + " times in a row: " + failure.getMessage(), failure);
        }
    }

    private UnavailableException lost(String why, IOException failure) {
        return new UnavailableException(
                "read " + file.bucket() + "/" + file.key() + " at byte " + position + " of " + end + ": " + why,
                failure);
    }

    /** Returns the connection to the pool, or closes it if bytes are left. */
    private void release() {
        if (response != null) {
            response.close();
            response = null;
        }
    }

    @Override
    public void close() {
        closed = true;
        release();
    }
}
