import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;

/** The calls of one thread. A file is random bytes with its id in each block, so no store can compress or deduplicate it. */
final class Caller {
    private static final int BLOCK_BYTES = 4096;

    private final Storage storage;
    private final byte[] content;
    private final byte[] buffer = new byte[64 * 1024];

    Caller(Storage storage, int sizeBytes) {
        this.storage = storage;
        this.content = new byte[sizeBytes];
        new SplittableRandom(sizeBytes).nextBytes(content);
    }

    void put(long file) throws Exception {
        storage.put(Long.toHexString(file), contentOf(file));
    }

    /** Reads the file as a stream, and compares every byte. */
    void get(long file) throws Exception {
        byte[] expected = contentOf(file);
        String key = Long.toHexString(file);
        try (InputStream in = storage.open(key)) {
            int at = 0;
            for (int count; (count = in.read(buffer)) >= 0; at += count) {
                if (at + count > expected.length || !Arrays.equals(buffer, 0, count, expected, at, at + count)) {
                    throw new IOException(key + " has wrong bytes after offset " + at);
                }
            }
            if (at < expected.length) {
                throw new IOException(key + " ends after " + at + " of " + expected.length + " bytes");
            }
        }
    }

    private byte[] contentOf(long file) {
        ByteBuffer blocks = ByteBuffer.wrap(content);
        for (int at = 0; at + Long.BYTES <= content.length; at += BLOCK_BYTES) {
            blocks.putLong(at, file);
        }
        return content;
    }
}
