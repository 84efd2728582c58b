package io.keplerfs.files.lookup;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.RegisterValue.PastWrite;
import io.keplerfs.spi.RegisterKey;
import java.util.Optional;

/**
 * Remembers the last version of each file that was read or written through this node, even if the node does not own the file. A
 * fast write through this node counts as written in knowledge of that version. The least recently used files are forgotten, and
 * all files at a restart. Then a fast write may leave a conflict too many. Thread-safe.
 */
public final class SeenVersions {
    /** About 2 MB. */
    private static final int CAPACITY = 10_000;

    /** @param writtenMillis see {@link RegisterValue#writtenMillis} */
    private record Seen(PastWrite write, long writtenMillis) {}

    private final Cache<RegisterKey, Seen> latest =
            CacheBuilder.newBuilder().maximumSize(CAPACITY).build();

    public void note(RegisterKey key, RegisterValue value) {
        if (!value.isNone()) {
            latest.put(key, new Seen(value.asPastWrite(), value.writtenMillis()));
        }
    }

    /** Empty also if the version was written after this time of the cluster. */
    public Optional<PastWrite> of(RegisterKey key, long latestMillis) {
        return Optional.ofNullable(latest.getIfPresent(key))
                .filter(seen -> seen.writtenMillis <= latestMillis)
                .map(Seen::write);
    }
}
