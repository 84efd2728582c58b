package io.keplerfs.nio.memory;

import io.keplerfs.work.Spool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Knows where the blocks of one file lie in a spool. It needs about ten bytes for each block, so that a small heap can serve a large file.
 * Guarded by its {@link LocalBlocks}.
 */
final class SpooledBlocks {
    private static final int BLOCKS_PER_PAGE = 64;

    /** The array, and its entry in the map. */
    private static final int PAGE_BYTES = BLOCKS_PER_PAGE * Long.BYTES + 80;

    private final Spool spool;
    private final ChannelMemory memory;
    private final NavigableMap<Long, long[]> pages = new TreeMap<>();

    SpooledBlocks(Spool spool, ChannelMemory memory) {
        this.spool = spool;
        this.memory = memory;
    }

    private long placeOf(long index) {
        long[] page = pages.get(index / BLOCKS_PER_PAGE);
        return page == null ? Spool.NOWHERE : page[(int) (index % BLOCKS_PER_PAGE)];
    }

    boolean has(long index) {
        return placeOf(index) != Spool.NOWHERE;
    }

    long countFrom(long first) {
        return pages.tailMap(first / BLOCKS_PER_PAGE).keySet().stream()
                .flatMapToLong(page -> LongStream.range(page * BLOCKS_PER_PAGE, (page + 1) * BLOCKS_PER_PAGE))
                .filter(index -> index >= first && has(index))
                .count();
    }

    /** The length of the array that was put. 0 if there is none. */
    int length(long index) {
        return has(index) ? Spool.length(placeOf(index)) : 0;
    }

    void read(long index, int offset, ByteBuffer target, int length) throws IOException {
        spool.read(placeOf(index), offset, target, length);
    }

    /** Adds a block that it does not have. */
    void put(long index, byte[] block) throws IOException {
        long place = spool.write(block);
        long[] page = pages.computeIfAbsent(index / BLOCKS_PER_PAGE, unused -> {
            memory.charge(PAGE_BYTES);
            return new long[BLOCKS_PER_PAGE];
        });
        page[(int) (index % BLOCKS_PER_PAGE)] = place;
    }

    /** Removes the blocks from the first index to below the second. */
    void remove(long from, long to) {
        Iterator<Map.Entry<Long, long[]>> touched = pages.subMap(
                        from / BLOCKS_PER_PAGE, true, to / BLOCKS_PER_PAGE, true)
                .entrySet()
                .iterator();
        while (touched.hasNext()) {
            Map.Entry<Long, long[]> page = touched.next();
            long[] places = page.getValue();
            for (int at = 0; at < BLOCKS_PER_PAGE; at++) {
                long index = page.getKey() * BLOCKS_PER_PAGE + at;
                if (index >= from && index < to && places[at] != Spool.NOWHERE) {
                    spool.free(places[at]);
                    places[at] = Spool.NOWHERE;
                }
            }
            if (Arrays.stream(places).allMatch(place -> place == Spool.NOWHERE)) {
                touched.remove();
                memory.charge(-PAGE_BYTES);
            }
        }
    }
}
