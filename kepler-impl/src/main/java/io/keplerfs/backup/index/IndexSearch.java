package io.keplerfs.backup.index;

import io.keplerfs.work.Retry;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the selected lines of the index that a restore goes by. Each call is empty if the target has no index that is whole. */
public record IndexSearch(IndexObjects objects, KeySelection selection) {
    /** A mirror that runs may remove an object between the listing and the read. */
    private static final int ATTEMPTS = 3;

    public IndexSearch(IndexObjects objects) {
        this(objects, KeySelection.ALL);
    }

    /** The highest first. */
    static List<String> headsIn(Collection<String> names) {
        return names.stream()
                .filter(name -> IndexFormat.headNumber(name) > 0)
                .sorted(Comparator.reverseOrder())
                .toList();
    }

    public Optional<IndexTable> current() throws IOException {
        return Retry.atOnce(ATTEMPTS, IndexException.class).call(() -> {
            List<IndexObjects.Version> heads = headsIn(objects.list()).stream()
                    .map(name -> new IndexObjects.Version(name, Optional.empty(), Instant.EPOCH))
                    .toList();
            return firstWhole(heads, name -> objects.getPart(name, Optional.empty()));
        });
    }

    /** The index as the target had it at this time, by its own clock. */
    public Optional<IndexTable> at(Instant time) throws IOException {
        NavigableMap<String, IndexObjects.Version> heads = new TreeMap<>();
        Map<String, Optional<String>> parts = new HashMap<>();
        objects.eachVersion(version -> {
            if (IndexFormat.headNumber(version.name()) == 0) {
                // A part never changes, so any version of it will do.
                parts.putIfAbsent(version.name(), version.id());
            } else if (!version.arrivedAt().isAfter(time)) {
                heads.putIfAbsent(version.name(), version);
            }
        });
        return firstWhole(
                heads.descendingMap().values(),
                name -> objects.getPart(name, parts.getOrDefault(name, Optional.empty())));
    }

    private Optional<IndexTable> firstWhole(Collection<IndexObjects.Version> heads, MergedLines.Parts parts)
            throws IOException {
        for (IndexObjects.Version version : heads) {
            IndexHead head = IndexFormat.decodeHead(version.name(), objects.get(version.name(), version.id()));
            if (head.coverage().isWhole()) {
                return Optional.of(IndexTable.of(head, selection, parts));
            }
        }
        return Optional.empty();
    }
}
