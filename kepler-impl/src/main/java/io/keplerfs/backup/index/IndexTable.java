package io.keplerfs.backup.index;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import com.google.common.io.FileBackedOutputStream;
import io.keplerfs.spi.RegisterKey;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The files of an index, to be looked up and ticked off in any order, since not every server lists in the order of the keys. A large
 * one lies in a temporary file, and the heap holds one bit for each line and one key for each block. Thread-safe.
 */
public final class IndexTable implements Closeable {
    private static final int BLOCK_LINES = 256;
    private static final int BYTES_IN_MEMORY = 8 << 20;

    /** Takes lines. */
    public interface Listener {
        void accept(IndexLine line) throws IOException;
    }

    private record Block(long offset, int length, int firstLine) {}

    private final IndexHead head;
    private final FileBackedOutputStream spool = new FileBackedOutputStream(BYTES_IN_MEMORY);
    private final NavigableMap<String, Block> byFirstKey = new TreeMap<>(RegisterKey::compareKeys);
    private final BitSet ticked = new BitSet();
    private long spooledBytes;

    /** The workers of a restore are at neighbouring keys, which lie in a few blocks. */
    private final Cache<Block, List<IndexLine>> recent =
            CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(4).build();

    private IndexTable(IndexHead head) {
        this.head = head;
    }

    static IndexTable of(IndexHead head, KeySelection selection, MergedLines.Parts parts) throws IOException {
        IndexTable table = new IndexTable(head);
        try {
            MergedLines lines = MergedLines.from(selection, head, parts);
            List<IndexLine> block = new ArrayList<>();
            for (Optional<IndexLine> line = lines.next(parts);
                    line.isPresent() && selection.includes(line.get().key());
                    line = lines.next(parts)) {
                line.filter(found -> !found.isDeleted()).ifPresent(block::add);
                if (block.size() == BLOCK_LINES) {
                    table.append(block);
                    block.clear();
                }
            }
            table.append(block);
            return table;
        } catch (IOException | RuntimeException failure) {
            table.close();
            throw failure;
        }
    }

    private void append(List<IndexLine> block) throws IOException {
        if (!block.isEmpty()) {
            byte[] bytes = IndexFormat.encodePart(block);
            spool.write(bytes);
            byFirstKey.put(block.get(0).key(), new Block(spooledBytes, bytes.length, byFirstKey.size() * BLOCK_LINES));
            spooledBytes += bytes.length;
        }
    }

    public Coverage coverage() {
        return head.coverage();
    }

    public String id() {
        return head.id();
    }

    public long serial() {
        return head.serial();
    }

    /** Empty if the bucket had no such file. */
    public Optional<IndexLine> find(String key) throws IOException {
        return find(key, false);
    }

    /** As {@link #find}, and takes the line out of {@link #eachUnticked}. */
    public Optional<IndexLine> tick(String key) throws IOException {
        return find(key, true);
    }

    private synchronized Optional<IndexLine> find(String key, boolean ticks) throws IOException {
        Map.Entry<String, Block> block = byFirstKey.floorEntry(key);
        if (block == null) {
            return Optional.empty();
        }
        List<IndexLine> lines = linesOf(block.getValue());
        int place = Collections.binarySearch(Lists.transform(lines, IndexLine::key), key, RegisterKey::compareKeys);
        if (place >= 0 && ticks) {
            ticked.set(block.getValue().firstLine() + place);
        }
        return place < 0 ? Optional.empty() : Optional.of(lines.get(place));
    }

    /** The listener may wait for other threads that use the table. */
    public void eachUnticked(Listener listener) throws IOException {
        for (Block block : byFirstKey.values()) {
            for (IndexLine line : untickedIn(block)) {
                listener.accept(line);
            }
        }
    }

    private synchronized List<IndexLine> untickedIn(Block block) throws IOException {
        List<IndexLine> lines = linesOf(block);
        return IntStream.range(0, lines.size())
                .filter(place -> !ticked.get(block.firstLine() + place))
                .mapToObj(lines::get)
                .toList();
    }

    private List<IndexLine> linesOf(Block block) throws IOException {
        List<IndexLine> lines = recent.getIfPresent(block);
        if (lines == null) {
            byte[] bytes =
                    spool.asByteSource().slice(block.offset(), block.length()).read();
            lines = IndexFormat.decodePart("in its temporary file", bytes);
            recent.put(block, lines);
        }
        return lines;
    }

    @Override
    public synchronized void close() throws IOException {
        spool.reset();
    }
}
