package io.keplerfs.backup.mirror;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.backup.site.Site;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows from one listing which names a site does not have, so that a new file needs no request but its put. It takes about three bytes
 * for each name. In doubt, and until the listing has ended, the answer is that the site may have a name. Thread-safe.
 */
final class KnownNames {
    /** A large site is listed bit by bit, between the pages of changes. */
    private static final int PAGES_AT_ONCE = 4;

    /**
     * A listing may have so many more old versions than current files. With more, it begins anew without them, and the put of each new
     * file asks the site for the names that could be in its way. So no cost grows with the history of the site.
     */
    private static final int SPARE_OLD_VERSIONS = 3000;

    private static final int FIRST_CAPACITY = 4096;
    private static final double DOUBTS = 0.0005;

    private static final Logger log = LoggerFactory.getLogger(KnownNames.class);

    /** Each has twice the capacity of the one before. A folder stands there with its slash. */
    @GuardedBy("this")
    private final List<BloomFilter<CharSequence>> filters = new ArrayList<>();

    @GuardedBy("this")
    private long freePlaces;

    private volatile boolean isComplete;
    private volatile boolean hasOldNames = true;
    private long allowedOldVersions = SPARE_OLD_VERSIONS;
    private Optional<String> next = Optional.empty();

    /** Goes on with the listing. One thread calls it, while no file is written. A failure only costs requests. */
    void learn(Site site) throws InterruptedIOException {
        try {
            for (int pages = 0; pages < PAGES_AT_ONCE && !isComplete; pages++) {
                Site.Page page = hasOldNames ? site.listNames(next) : site.list(next);
                page.files().forEach(file -> add(file.key()));
                next = page.next();
                isComplete = next.isEmpty();
                allowedOldVersions += 2 * currentFilesIn(page) - page.files().size();
                if (!isComplete && hasOldNames && allowedOldVersions < 0) {
                    hasOldNames = false;
                    next = Optional.empty();
                }
            }
        } catch (InterruptedIOException closing) {
            throw closing;
        } catch (IOException failure) {
            log.debug("the names at a target could not be listed", failure);
        }
    }

    private static long currentFilesIn(Site.Page page) {
        Map<String, Site.Listed> byKey = new HashMap<>();
        page.files().forEach(line -> byKey.merge(line.key(), line, (one, other) -> one.marker() ? one : other));
        return byKey.values().stream().filter(line -> !line.marker()).count();
    }

    /** Must come before each put. */
    synchronized void add(String key) {
        put("=" + key);
        for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
            put(key.substring(0, slash + 1));
        }
    }

    boolean lacks(String key) {
        return isComplete && !mayHave("=" + key);
    }

    /** Whether no name is a folder of this key, and none has this key as its folder. */
    boolean isApart(String key) {
        for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
            if (!lacks(key.substring(0, slash))) {
                return false;
            }
        }
        return isComplete && hasOldNames && !mayHave(key + "/");
    }

    private synchronized void put(String name) {
        if (mayHave(name)) {
            return;
        } else if (freePlaces == 0) {
            freePlaces = (long) FIRST_CAPACITY << filters.size();
            filters.add(BloomFilter.create(Funnels.unencodedCharsFunnel(), freePlaces, DOUBTS));
        }
        filters.get(filters.size() - 1).put(name);
        freePlaces--;
    }

    private synchronized boolean mayHave(String name) {
        return filters.stream().anyMatch(filter -> filter.mightContain(name));
    }
}
