package io.keplerfs.backup.mirror;

import io.keplerfs.backup.index.IndexLine;
import io.keplerfs.backup.index.IndexSearch;
import io.keplerfs.backup.index.IndexTable;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteIndexObjects;
import io.keplerfs.backup.site.SiteKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Compares the index of a site at rest with its copies, on the caller's thread. */
public final class IndexCheck {
    private IndexCheck() {}

    public static List<String> faultsAt(Site site) throws IOException {
        return faultsAt(site, key -> false);
    }

    /** @param isUnreadable accepts the keys that the source cannot read. Their lines stay in doubt */
    public static List<String> faultsAt(Site site, Predicate<String> isUnreadable) throws IOException {
        Optional<IndexTable> found = new IndexSearch(new SiteIndexObjects(site)).current();
        if (found.isEmpty()) {
            return List.of("there is no whole index");
        }
        List<String> faults = new ArrayList<>();
        try (IndexTable index = found.get()) {
            for (Site.Listed copy : site.list(Optional.empty()).files()) {
                Optional<String> key = SiteKeys.ofFile(copy.key());
                Optional<String> identity = site.stat(copy.key(), Optional.empty())
                        .flatMap(Site.Entry::origin)
                        .map(Origin::identity);
                if (key.isPresent()
                        && !index.tick(key.get()).map(IndexLine::identity).equals(identity)
                        && !isUnreadable.test(key.get())) {
                    faults.add(key.get() + " is " + identity + ", and the index has " + index.find(key.get()));
                }
            }
            index.eachUnticked(line -> {
                if (!line.isLeaving() && !isUnreadable.test(line.key())) {
                    faults.add("only the index has " + line);
                }
            });
        }
        return faults;
    }
}
