package io.keplerfs.backup.index;

import com.google.common.collect.Lists;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads runs side by side, and gives the latest line of each key, in the order of the keys. It holds one part of each run. */
final class MergedLines {
    /** Fetches the object of a part. */
    interface Parts {
        byte[] get(String name) throws IOException;
    }

    private final List<Cursor> latestFirst = new ArrayList<>();

    /**
     * @param runs the oldest first
     * @param latest lines that replace those of all runs
     */
    MergedLines(List<IndexHead.Run> runs, List<IndexLine> latest) {
        latestFirst.add(new Cursor(List.of(), latest));
        Lists.reverse(runs)
                .forEach(run -> latestFirst.add(new Cursor(run.partNames().toList(), List.of())));
    }

    /** Begins at the first selected key. The caller stops at the first line that is not selected. */
    static MergedLines from(KeySelection selection, IndexHead head, Parts parts) throws IOException {
        if (selection.isAll()) {
            return new MergedLines(head.runs(), head.lines());
        }
        PartSearch search = new PartSearch(selection.prefix(), parts);
        List<IndexLine> lines = search.fromKey(head.lines());
        MergedLines merged = new MergedLines(List.of(), lines);
        for (IndexHead.Run run : Lists.reverse(head.runs())) {
            if (selection.isOneKey()
                    && !lines.isEmpty()
                    && selection.includes(lines.get(0).key())) {
                break; // This line replaces those of all earlier runs.
            }
            PartSearch.Rest rest = search.in(run);
            lines = rest.lines();
            merged.latestFirst.add(new Cursor(selection.isOneKey() ? List.of() : rest.parts(), lines));
        }
        return merged;
    }

    /** Empty at the end. After a failure, the call may be repeated. */
    Optional<IndexLine> next(Parts parts) throws IOException {
        IndexLine first = null;
        for (Cursor cursor : latestFirst) {
            IndexLine line = cursor.peek(parts);
            if (line != null && (first == null || RegisterKey.compareKeys(line.key(), first.key()) < 0)) {
                first = line;
            }
        }
        if (first != null) {
            for (Cursor cursor : latestFirst) {
                cursor.pass(first.key());
            }
        }
        return Optional.ofNullable(first);
    }

    private static final class Cursor {
        private final Deque<String> partsLeft;
        private final Deque<IndexLine> lines;

        Cursor(List<String> parts, List<IndexLine> lines) {
            this.partsLeft = new ArrayDeque<>(parts);
            this.lines = new ArrayDeque<>(lines);
        }

        @Nullable
        IndexLine peek(Parts parts) throws IOException {
            while (lines.isEmpty() && !partsLeft.isEmpty()) {
                String name = partsLeft.getFirst();
                lines.addAll(IndexFormat.decodePart(name, parts.get(name)));
                partsLeft.removeFirst();
            }
            return lines.peekFirst();
        }

        void pass(String key) {
            if (!lines.isEmpty() && lines.getFirst().key().equals(key)) {
                lines.removeFirst();
            }
        }
    }
}
