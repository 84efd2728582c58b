package io.keplerfs;

import io.keplerfs.work.Hashes;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;

/** Reads one part of a local file. For one thread at a time, but any thread may ask how far it is. */
final class FileRange extends InputStream {
    private final Path file;
    private final InputStream content;
    private final long length;
    private final AtomicLong readBytes = new AtomicLong();

    FileRange(Path file, PartLayout layout, int part) throws IOException {
        this.file = file;
        this.length = layout.lengthOf(part);
        this.content = Channels.newInputStream(Files.newByteChannel(file).position(layout.offsetOf(part)));
    }

    long readBytes() {
        return readBytes.get();
    }

    @Override
    public int read() throws IOException {
        byte[] one = readNBytes(1);
        return one.length == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int most) throws IOException {
        long left = length - readBytes();
        if (left == 0) {
            return -1;
        }
        int count = content.read(into, offset, (int) Math.min(most, left));
        if (count < 0) {
            throw new EOFException(file + " has become shorter during its upload");
        }
        readBytes.addAndGet(count);
        return count;
    }

    /** Reads the range, and returns its hash in hexadecimal digits. */
    String sha256() throws IOException {
        MessageDigest hash = Hashes.sha256();
        new DigestInputStream(this, hash).transferTo(OutputStream.nullOutputStream());
        return HexFormat.of().formatHex(hash.digest());
    }

    @Override
    public void close() throws IOException {
        content.close();
    }
}
