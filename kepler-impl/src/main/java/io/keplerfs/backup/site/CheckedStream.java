package io.keplerfs.backup.site;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.CorruptFileException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.BlockStream;
import java.io.IOException;
import java.io.InputStream;

/** Fails in place of returning the last bytes of a file, if the file has another SHA-256. So no put of it can succeed. */
public final class CheckedStream extends BlockStream {
    private final InputStream in;
    private final String key;
    private final String sha256;
    private final Hasher hasher = Hashing.sha256().newHasher();
    private long leftBytes;

    private CheckedStream(InputStream in, String key, long sizeBytes, String sha256) {
        this.in = in;
        this.key = key;
        this.sha256 = sha256;
        this.leftBytes = sizeBytes;
    }

    /** Opens the whole file. */
    public static InputStream open(String key, Site.Content content, String sha256) throws IOException {
        if (content.sizeBytes() == 0) {
            check(key, Hashing.sha256().newHasher(), sha256);
            return InputStream.nullInputStream();
        }
        return new CheckedStream(content.stream(0, content.sizeBytes()), key, content.sizeBytes(), sha256);
    }

    /** Reads the whole file. */
    public static String sha256(Site.Content content) throws IOException {
        Hasher hasher = Hashing.sha256().newHasher();
        if (content.sizeBytes() > 0) {
            try (InputStream bytes = content.peek(0, content.sizeBytes())) {
                bytes.transferTo(Funnels.asOutputStream(hasher));
            }
        }
        return hasher.hash().toString();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (leftBytes == 0) {
            return -1;
        }
        int count = in.read(into, offset, (int) Math.min(length, leftBytes));
        if (count < 0) {
            throw new UnavailableException("the stream of '" + key + "' has ended " + leftBytes + " bytes early");
        }
        hasher.putBytes(into, offset, count);
        if (count == leftBytes) {
            check(key, hasher, sha256);
        }
        leftBytes -= count;
        return count;
    }

    private static void check(String key, Hasher hasher, String expected) throws CorruptFileException {
        String found = hasher.hash().toString();
        if (!found.equals(expected)) {
            throw new CorruptFileException("the copy of '" + key + "' is damaged: its bytes have the SHA-256 " + found
                    + ", and the original had " + expected);
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
