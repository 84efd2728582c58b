package io.keplerfs.cluster.register.level6;

import com.google.common.cache.CacheBuilder;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Judges a pending fast write by the {@link Recollection} of its owners, if their promises cannot tell whether it is new. Thread-safe. */
public final class FastWriteDoubts {
    /** A write that is forgotten here stays in doubt, and can become a conflict. */
    private static final int MOST_WRITES = 10_000;

    private final Loop loop;
    private final long startNanos;

    /** The writes whose requests have claimed to be first attempts, and which this node has not delivered in doubt. */
    private final Set<Map.Entry<RegisterKey, VersionId>> firstAttempts =
            Collections.newSetFromMap(CacheBuilder.newBuilder()
                    .maximumSize(MOST_WRITES)
                    .<Map.Entry<RegisterKey, VersionId>, Boolean>build()
                    .asMap());

    private final Set<Map.Entry<RegisterKey, VersionId>> olderThanMemory = ConcurrentHashMap.newKeySet();

    public FastWriteDoubts(Loop loop) {
        this.loop = loop;
        this.startNanos = loop.nanoTime();
    }

    public void noteFirstAttempt(RegisterKey key, VersionId write) {
        firstAttempts.add(Map.entry(key, write));
        long startMillis = loop.time().millis() - TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos);
        if (write.notBeforeMillis().orElse(startMillis) < startMillis) {
            olderThanMemory.add(Map.entry(key, write));
        }
    }

    public void noteEnded(RegisterKey key, VersionId write) {
        firstAttempts.remove(Map.entry(key, write));
        olderThanMemory.remove(Map.entry(key, write));
    }

    /** Whether the id is from before this node's start. An earlier run may have seen the write replaced, which no owner knows. */
    public boolean isOlderThanMemory(RegisterKey key, VersionId write) {
        return olderThanMemory.contains(Map.entry(key, write));
    }

    /** Chooses the change that delivers the write. If another request with its id has happened, that change keeps the value. */
    public ChangeFunction choose(
            RegisterKey key, VersionId write, Recollection known, ChangeFunction asNew, ChangeFunction inDoubt) {
        if (known == Recollection.NONE && !isOlderThanMemory(key, write)) {
            return asNew;
        } else if (known == Recollection.CHOSEN && firstAttempts.contains(Map.entry(key, write))) {
            return current -> new ChangeFunction.Keep();
        }
        firstAttempts.remove(Map.entry(key, write));
        return inDoubt;
    }
}
