import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * The bytes of files, for one thread. A file is random bytes with its id in each block, so no store can compress or deduplicate it. The
 * seed of the run draws four sizes, which differ from their mean by up to a fifth.
 */
final class Contents {
    private static final int BLOCK_BYTES = 4096;
    private static final int SIZES = 4;

    private final byte[][] files = new byte[SIZES][];
    private final byte[] buffer = new byte[64 * 1024];

    Contents(long seed, int meanBytes) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int pair = 0; pair < SIZES; pair += 2) {
            int difference = (int) (random.nextDouble(0.2) * meanBytes);
            files[pair] = new byte[meanBytes - difference];
            files[pair + 1] = new byte[meanBytes + difference];
        }
        Arrays.stream(files).forEach(random::nextBytes);
    }

    int sizeBytes(long id) {
        return files[Math.floorMod(id, SIZES)].length;
    }

    /** The next call may change the array. */
    byte[] of(long id) {
        ByteBuffer blocks = ByteBuffer.wrap(files[Math.floorMod(id, SIZES)]);
        for (int at = 0; at + Long.BYTES <= blocks.capacity(); at += BLOCK_BYTES) {
            blocks.putLong(at, id);
        }
        return blocks.array();
    }

    /** Reads the file as a stream, and compares every byte. */
    void require(Storage storage, String key, long id) throws Exception {
        try (InputStream in = storage.open(key)) {
            requireNext(in, key, id, 0, sizeBytes(id));
            requireEnd(in, key);
        }
    }

    /** Requires that the stream goes on with this range of the file that has the id. */
    void requireNext(InputStream in, String key, long id, int from, int length) throws IOException {
        byte[] expected = of(id);
        for (int at = from, end = from + length, count; at < end; at += count) {
            count = in.read(buffer, 0, Math.min(buffer.length, end - at));
            if (count < 0) {
                throw new IOException(key + " ends " + (end - at) + " bytes early");
            }
            if (!Arrays.equals(buffer, 0, count, expected, at, at + count)) {
                throw new IOException(key + " has wrong bytes after offset " + at);
            }
        }
    }

    static void requireEnd(InputStream in, String key) throws IOException {
        if (in.read() >= 0) {
            throw new IOException(key + " is too long");
        }
    }
}
