package io.keplerfs.backup.index;

import com.google.common.collect.Lists;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the index of one target, for as long as its node holds the lease. Only {@link #add} and {@link #announceDeletes} run on several threads. After an
 * {@link IndexException} that is no loss, a call may be repeated.
 *
 * <p>A commit is one write of the head. Lines that no longer fit there become a run, and runs are merged. Each holder of the lease
 * writes to a head with a higher number. So one that was paused past its lease only changes a head that no longer counts.
 */
public final class IndexWriter {
    /** A target keeps each version of the head, so it stays small. */
    private static final int HEAD_LINES = 100;

    /** Servers limit the versions of one key, and get slow before that. */
    private static final int WRITES_OF_A_HEAD = 200;

    private static final int MERGE_STEPS = 4;

    /** A short wait by the clock of the follower. Unlike that for a monitor, an interrupt ends it. */
    public interface Pause {
        void run() throws IOException;
    }

    private final AtomicBoolean isAnnouncing = new AtomicBoolean();
    private final Map<String, IndexLine> unwritten = new ConcurrentHashMap<>();

    /** The keys whose delete was announced, and that have no later line. */
    private final Set<String> announced = ConcurrentHashMap.newKeySet();

    /** As the target has it. */
    private volatile IndexHead head = new IndexHead("", 0, Coverage.NONE, List.of(), List.of());

    /** The last head that was whole, and its name. It serves restores until this index is whole. */
    private volatile IndexHead whole = head;

    private String nameOfWhole = "";

    private long highestNumber;

    /** Of the head that it writes, or 0. */
    private long number;

    private int writes;
    private int runsBegun;
    private @Nullable RunMerge merge;
    private boolean hasGarbage;

    /** Reads what earlier holders of the lease have left. */
    public void load(IndexObjects objects) throws IOException {
        List<String> names = IndexSearch.headsIn(objects.list());
        highestNumber = names.isEmpty() ? 0 : IndexFormat.headNumber(names.get(0));
        for (String name : names) {
            try {
                IndexHead found = IndexFormat.decodeHead(name, objects.get(name, Optional.empty()));
                if (name.equals(names.get(0))) {
                    head = found;
                }
                if (found.coverage().isWhole()) {
                    whole = found;
                    nameOfWhole = name;
                    return;
                }
            } catch (IndexException failure) {
                if (!failure.isLoss()) {
                    throw failure;
                }
            }
        }
    }

    public String id() {
        return head.id();
    }

    public long serial() {
        return head.serial();
    }

    public Coverage coverage() {
        return head.coverage();
    }

    /** Begins an index without lines, in a head of its own. */
    public void restart(String id) {
        head = new IndexHead(id, 0, Coverage.NONE, List.of(), List.of());
        unwritten.clear();
        announced.clear();
        merge = null;
        number = 0;
    }

    /** Whether the target has an index that a restore would use. */
    public boolean hasWholeHead() {
        return whole.coverage().isWhole();
    }

    public void add(IndexLine line) {
        announced.remove(line.key());
        unwritten.put(line.key(), line);
    }

    /**
     * Returns when the target has a line that excuses the absence of each of these copies. Threads share their commits.
     *
     * @param wait runs while another thread commits
     */
    public void announceDeletes(IndexObjects objects, List<String> keys, Pause wait) throws IOException {
        List<String> fresh =
                keys.stream().filter(key -> !announced.contains(key)).toList();
        fresh.forEach(key -> add(IndexLine.leaving(key)));
        while (fresh.stream().anyMatch(unwritten::containsKey)) {
            if (isAnnouncing.compareAndSet(false, true)) {
                try {
                    commitAnnouncements(objects);
                } finally {
                    isAnnouncing.set(false);
                }
            } else {
                wait.run();
            }
        }
        announced.addAll(fresh);
    }

    private void commitAnnouncements(IndexObjects objects) throws IOException {
        if (number == 0) {
            throw IndexException.lost(IndexFormat.PREFIX, "has just begun anew");
        }
        commit(objects, head.coverage());
    }

    public boolean hasUnwritten(String key) {
        return unwritten.containsKey(key);
    }

    public int unwrittenLines() {
        return unwritten.size();
    }

    /** Whether {@link #useNumber} must come before the next commit. */
    public boolean needsNumber() {
        return number == 0 || writes >= WRITES_OF_A_HEAD;
    }

    /** @param step was taken before the node has last proved that it holds the lease, so each later holder has higher ones */
    public void useNumber(long step) {
        number = Math.max(step, highestNumber + 1);
        highestNumber = number;
        writes = 0;
        runsBegun = 0;
    }

    /** Makes the lines that were added durable. */
    public void commit(IndexObjects objects, Coverage coverage) throws IOException {
        Map<String, IndexLine> added = new HashMap<>(unwritten);
        List<IndexLine> leaving =
                added.values().stream().filter(IndexLine::isLeaving).toList();
        if (!head.coverage().isWhole() && hasWholeHead() && !leaving.isEmpty()) {
            // Restores still use that head, as during the first pass after a restore.
            IndexHead next = extended(objects, whole, leaving, whole.coverage());
            objects.put(nameOfWhole, IndexFormat.encode(next));
            whole = next;
        }
        write(objects, extended(objects, head, added.values(), coverage));
        added.forEach(unwritten::remove);
    }

    private IndexHead extended(IndexObjects objects, IndexHead before, Collection<IndexLine> added, Coverage coverage)
            throws IOException {
        Map<String, IndexLine> byKey = new TreeMap<>(RegisterKey::compareKeys);
        before.lines().forEach(line -> byKey.put(line.key(), line));
        added.forEach(line -> byKey.put(line.key(), line));
        List<IndexLine> lines = List.copyOf(byKey.values());
        List<IndexHead.Run> runs = new ArrayList<>(before.runs());
        if (lines.size() > HEAD_LINES) {
            runs.add(writeRun(objects, lines));
            lines = List.of();
        }
        return new IndexHead(before.id(), before.serial() + 1, coverage, runs, lines);
    }

    private IndexHead.Run writeRun(IndexObjects objects, List<IndexLine> lines) throws IOException {
        List<List<IndexLine>> parts = Lists.partition(lines, IndexFormat.PART_LINES);
        IndexHead.Run run = new IndexHead.Run(nameOfRun(), parts.size(), lines.size());
        for (int part = 0; part < parts.size(); part++) {
            objects.put(run.part(part), IndexFormat.encodePart(parts.get(part)));
        }
        return run;
    }

    private String nameOfRun() {
        return number + "-" + runsBegun++;
    }

    private void write(IndexObjects objects, IndexHead next) throws IOException {
        objects.put(IndexFormat.headName(number), IndexFormat.encode(next));
        hasGarbage |=
                writes == 0 || next.coverage().isWhole() != head.coverage().isWhole();
        writes++;
        head = next;
        if (head.coverage().isWhole()) {
            whole = head;
            nameOfWhole = IndexFormat.headName(number);
        }
    }

    /** Does a bounded piece of the merges that are due, once this holder has written a head. */
    public void compact(IndexObjects objects) throws IOException {
        for (int step = 0; step < MERGE_STEPS && number > 0 && writes > 0; step++) {
            if (merge == null) {
                merge = RunMerge.dueIn(head.runs(), this::nameOfRun).orElse(null);
            }
            if (merge == null) {
                return;
            } else if (merge.step(objects)) {
                List<IndexHead.Run> runs = merge.appliedTo(head.runs());
                write(objects, new IndexHead(head.id(), head.serial() + 1, head.coverage(), runs, head.lines()));
                merge = null;
                hasGarbage = true;
            }
        }
    }

    /** Whether objects have lost their use since the last {@link #audit}. */
    public boolean hasGarbage() {
        return hasGarbage;
    }

    /**
     * Checks that the target still has the index, and returns the objects that nothing needs. The caller proves that it holds the lease
     * before it deletes them.
     */
    public List<String> audit(IndexObjects objects) throws IOException {
        if (number == 0 || writes == 0) {
            return List.of();
        }
        Set<String> present = new TreeSet<>(objects.list());
        for (String name : IndexSearch.headsIn(present)) {
            highestNumber = Math.max(highestNumber, IndexFormat.headNumber(name));
        }
        if (highestNumber > number) {
            throw IndexException.lost(IndexFormat.headName(highestNumber), "is from another writer");
        }
        Optional<String> missing =
                head.partNames().filter(name -> !present.contains(name)).findFirst();
        if (missing.isPresent()) {
            throw IndexException.lost(missing.get(), "is missing");
        }
        hasGarbage = false;
        present.removeAll(objectsOf(IndexFormat.headName(number), head));
        present.removeAll(objectsOf(nameOfWhole, whole));
        if (merge != null) {
            merge.partNames().forEach(present::remove);
        }
        // Heads sort first, so none is left without its parts.
        return List.copyOf(present);
    }

    private static Set<String> objectsOf(String name, IndexHead head) {
        return Stream.concat(Stream.of(name), head.partNames()).collect(Collectors.toSet());
    }
}
