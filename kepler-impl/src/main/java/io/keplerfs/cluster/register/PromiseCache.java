package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Caches ballots that a majority has already promised to this node, so that the next change of a key skips the prepare
 * round. An accept can ask for the promise of the next ballot. The cache keeps that ballot and the accepted value for
 * the keys changed last. A restart loses it, which costs one round trip per key and nothing else. Confined to the loop.
 * See docs/internals/protocol.md#one-round-trip.
 */
final class PromiseCache {
    /** A new version carries the time of its ballot, so this is how far that time may lag behind the clock. */
    static final Duration LIFETIME = Duration.ofSeconds(2);

    private static final int MAX_ENTRIES = 4_096;
    /** Enough for 250 keys with 64 KiB of inline content. */
    private static final long MAX_BYTES = 16 << 20;

    /**
     * A promised ballot.
     *
     * @param value the value that every owner of the majority had accepted when it promised
     * @param accepted the ballot of that value
     * @param made when the promise was cached, on the nanosecond clock of the loop
     */
    record Promise(OwnerSets ownerSets, Ballot ballot, RegisterValue value, Ballot accepted, long made) {}

    private final Map<RegisterKey, Promise> entries = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    void put(RegisterKey key, Promise promise) {
        remove(key);
        entries.put(key, promise);
        bytes += promise.value().payload().length;
        while (entries.size() > MAX_ENTRIES || bytes > MAX_BYTES) {
            remove(entries.keySet().iterator().next());
        }
    }

    /**
     * Removes and returns the promise for the key. Empty if there is none, if it is too old, or if other owners made
     * it.
     */
    Optional<Promise> take(RegisterKey key, OwnerSets ownerSets, long now) {
        return Optional.ofNullable(remove(key))
                .filter(promise -> now - promise.made() <= LIFETIME.toNanos())
                .filter(promise -> promise.ownerSets().equals(ownerSets));
    }

    private @Nullable Promise remove(RegisterKey key) {
        Promise entry = entries.remove(key);
        bytes -= entry == null ? 0 : entry.value().payload().length;
        return entry;
    }
}
