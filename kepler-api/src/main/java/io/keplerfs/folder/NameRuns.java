package io.keplerfs.folder;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** An external merge sort: keeps sorted runs of names in one temporary file, and merges them. For one thread. */
final class NameRuns implements Closeable {
    /** A hundred million names make some 1,400 runs, each with a buffer. */
    private static final int BUFFER_BYTES = 4 << 10;

    private final FileChannel file;
    private final PriorityQueue<Head> heads =
            new PriorityQueue<>(Comparator.comparing(Head::name, StoredFiles::compare));

    /** The lowest name that is left of a run. */
    private record Head(String name, int following, DataInputStream rest) {}

    NameRuns(Path directory) throws IOException {
        file = FileChannel.open(Files.createTempFile(directory, "kepler-names-", ".tmp"), READ, WRITE, DELETE_ON_CLOSE);
    }

    void add(SortedSet<String> run) throws IOException {
        long start = file.position();
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
        for (String name : run) {
            out.writeUTF(name);
        }
        out.flush();
        advance(run.size(), new DataInputStream(new BufferedInputStream(from(start), BUFFER_BYTES)));
    }

    /** Null after the last name. */
    @Nullable
    String peek() {
        return heads.isEmpty() ? null : heads.element().name();
    }

    /** A directory that changes while it is read can list a name twice. */
    void drop() throws IOException {
        String dropped = peek();
        while (dropped != null && dropped.equals(peek())) {
            Head head = heads.remove();
            advance(head.following(), head.rest());
        }
    }

    private void advance(int left, DataInputStream run) throws IOException {
        if (left > 0) {
            heads.add(new Head(run.readUTF(), left - 1, run));
        }
    }

    private InputStream from(long start) {
        return new InputStream() {
            private long position = start;

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                int count = file.read(ByteBuffer.wrap(buffer, offset, length), position);
                position += Math.max(count, 0);
                return count;
            }

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }
        };
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
