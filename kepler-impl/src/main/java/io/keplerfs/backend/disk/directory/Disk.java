package io.keplerfs.backend.disk.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * Makes files and directories durable, step by step. The order of these calls is what an acknowledgement relies on, so tests
 * replace this interface by a recording or failing disk. Of the reads only those of chunks are here, because a read error and
 * damaged bytes mean different things.
 */
public interface Disk {
    /** Creates the file, or empties it. */
    Output create(Path file) throws IOException;

    /** Opens or creates a segment of the commit log, and cuts it to this length. The bytes that stay are then durable. */
    Output append(Path file, long length) throws IOException;

    /** Opens an existing file to overwrite parts of it. An interrupt does not close it. */
    InPlace openInPlace(Path file) throws IOException;

    /** Opens a chunk's file. */
    FileChannel open(Path file) throws IOException;

    /** Creates the directory unless it exists. Its parent must exist. */
    void createDirectory(Path directory) throws IOException;

    /** Replaces the target atomically. Both paths are on one file system. */
    void rename(Path from, Path to) throws IOException;

    /** Makes all creations, renames and removals in the directory durable. */
    void forceDirectory(Path directory) throws IOException;

    /** Runs the step that commits the open SQLite transaction. The next checkpoint makes it durable. */
    default void commit(SqlStep step) throws SQLException {
        step.run();
    }

    /** Bytes that an unprivileged process may still write on the file system of the path. */
    long freeBytes(Path path);

    /** Size of the file system of the path, in bytes. */
    long totalBytes(Path path);

    /** One statement for SQLite. */
    interface SqlStep {
        void run() throws SQLException;
    }

    /** A file whose bytes are overwritten where they are. Used by one thread at a time. */
    interface InPlace extends Closeable {
        long length() throws IOException;

        /** Returns a new buffer with exactly these bytes. */
        ByteBuffer read(long offset, int bytes) throws IOException;

        void write(long offset, byte[] bytes) throws IOException;

        /** Makes the bytes durable. */
        void force() throws IOException;
    }

    /** A file being written. */
    interface Output extends Closeable {
        /** Writes the bytes between position and limit. The buffer's position does not move. */
        void write(ByteBuffer bytes) throws IOException;

        /** As {@link #write}, for the whole content of a new file. Avoids the page cache if it can. */
        default void writeUncached(ByteBuffer bytes) throws IOException {
            write(bytes);
        }

        /**
         * Appends zeros, over which the next writes go. Their {@link #force} then changes neither the length of the file nor its
         * blocks. A disk may ignore this.
         */
        default void pad(int bytes) throws IOException {}

        /** Makes the bytes durable. The name needs {@link #forceDirectory}. */
        void force() throws IOException;
    }
}
