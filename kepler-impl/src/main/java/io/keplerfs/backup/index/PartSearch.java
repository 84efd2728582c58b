package io.keplerfs.backup.index;

import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.util.List;

/**
 * Finds the place of one key in the runs of an index, and reads few of their parts. It is a binary search whose first guess is the
 * relative place that the key had in the previous run, because the runs of one bucket tend to have similar keys.
 */
final class PartSearch {
    /**
     * The rest of a run, from the key on.
     *
     * @param parts the names of the unread parts that follow the lines
     */
    record Rest(List<IndexLine> lines, List<String> parts) {}

    private final String key;
    private final MergedLines.Parts parts;

    /** The share of the previous run's lines that come before the key. */
    private double share = 0.5;

    PartSearch(String key, MergedLines.Parts parts) {
        this.key = key;
        this.parts = parts;
    }

    Rest in(IndexHead.Run run) throws IOException {
        int low = 0;
        int high = run.parts() - 1;
        int guess = (int) (share * run.lines() / IndexFormat.PART_LINES);
        boolean triesNeighbour = share > 0 && share < 1;
        Rest rest = new Rest(List.of(), List.of());
        share = 1;
        while (low <= high) {
            int part = Math.max(low, Math.min(high, guess));
            List<IndexLine> lines = IndexFormat.decodePart(run.part(part), parts.get(run.part(part)));
            List<IndexLine> later = fromKey(lines);
            if (later.isEmpty()) {
                low = part + 1;
            } else {
                rest = new Rest(later, run.partNames().skip(part + 1L).toList());
                share = ((double) part * IndexFormat.PART_LINES + lines.size() - later.size()) / run.lines();
                if (later.size() < lines.size() || later.get(0).key().equals(key)) {
                    break;
                }
                high = part - 1;
            }
            guess = triesNeighbour ? part : (low + high) / 2;
            triesNeighbour = false;
        }
        return rest;
    }

    List<IndexLine> fromKey(List<IndexLine> lines) {
        return lines.stream()
                .dropWhile(line -> RegisterKey.compareKeys(line.key(), key) < 0)
                .toList();
    }
}
