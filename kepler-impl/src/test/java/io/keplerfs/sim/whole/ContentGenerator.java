package io.keplerfs.sim.whole;

import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/** Generates file contents from a few chunks, so that many files share them, and some chunks are unneeded for a while. */
public final class ContentGenerator {
    private static final int COMMON = 8;
    /** Each of these is uploaded again every few seconds, often while it is being collected. */
    private static final int RARE = 24;

    private static final int MAX_CHUNKS = 4;
    private static final int REPEATED_BYTES = 4;

    private final byte[][] blocks = new byte[COMMON + RARE][WholeNode.CHUNK];

    /** Whether small files repeat a few bytes, so that most of them compress. It changes no random draw. */
    public boolean repeats;

    public ContentGenerator() {
        Random same = new Random(7);
        Arrays.stream(blocks).forEach(same::nextBytes);
    }

    public byte[] draw(SplittableRandom random) {
        if (random.nextInt(3) == 0) {
            byte[] small = Arrays.copyOf(blocks[random.nextInt(COMMON)], random.nextInt(WholeNode.INLINE));
            for (int i = REPEATED_BYTES; repeats && i < small.length; i++) {
                small[i] = small[i - REPEATED_BYTES];
            }
            return small;
        }
        int chunks = random.nextInt(1, MAX_CHUNKS + 1);
        boolean rare = random.nextBoolean();
        ByteBuffer all = ByteBuffer.allocate(chunks * WholeNode.CHUNK);
        for (int i = 0; i < chunks; i++) {
            all.put(blocks[rare ? COMMON + random.nextInt(RARE) : random.nextInt(COMMON)]);
        }
        // The last chunk is whole or half, so that files share it too.
        return Arrays.copyOf(all.array(), all.capacity() - (random.nextBoolean() ? WholeNode.CHUNK / 2 : 0));
    }

    /** Bytes that no other file has. A third of these files is small, and some have a medium size. */
    public byte[] unique(SplittableRandom random) {
        if (random.nextInt(3) > 0) {
            return unique(random, WholeNode.INLINE + 1);
        }
        byte[] small = new byte[random.nextInt(16, random.nextBoolean() ? WholeNode.INLINE : 4 * WholeNode.INLINE)];
        random.nextBytes(small);
        Arrays.fill(small, repeats ? 12 : small.length, small.length, (byte) 0);
        return small;
    }

    /** The last chunk has at least eight bytes, so that it is unique too. */
    public byte[] unique(SplittableRandom random, int leastBytes) {
        int size = random.nextInt(leastBytes, 3 * WholeNode.CHUNK);
        byte[] content = new byte[size % WholeNode.CHUNK < 8 ? size + 8 : size];
        random.nextBytes(content);
        return content;
    }

    public static List<ChunkId> chunksOf(byte[] content) {
        return chunksOf(content, WholeNode.INLINE);
    }

    public static List<ChunkId> chunksOf(byte[] content, int inlineBytes) {
        List<ChunkId> ids = new ArrayList<>();
        if (content.length > inlineBytes) {
            for (int at = 0; at < content.length; at += WholeNode.CHUNK) {
                ids.add(ChunkId.of(ByteBuffer.wrap(content, at, Math.min(WholeNode.CHUNK, content.length - at))));
            }
        }
        return ids;
    }
}
