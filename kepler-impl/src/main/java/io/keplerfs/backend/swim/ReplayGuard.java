package io.keplerfs.backend.swim;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * Refuses envelopes that were opened before, so that a recorded envelope has no effect when an attacker sends it again. Only
 * senders that know a cluster secret get an entry. Thread-safe.
 *
 * <p>It remembers the last {@value #MAX_RUNS} runs of nodes, about 400 bytes each. After a restart of this node, or for a
 * forgotten run, an old envelope is accepted once. That does no more harm than a late packet. Claims are ordered by
 * incarnation, acks must match a random sequence, and a request only makes this node send a sealed answer.
 */
final class ReplayGuard {
    /** Every member of the largest cluster, and one restart of each. */
    static final int MAX_RUNS = 2 * Roster.MAX_MEMBERS;

    @GuardedBy("this")
    private final Map<UUID, Run> runs;

    private static final class Run {
        private final ReplayWindow window = new ReplayWindow();
        private int keyId;
        private SecretKey key;

        Run(int keyId, SecretKey key) {
            this.keyId = keyId;
            this.key = key;
        }
    }

    ReplayGuard(int most) {
        runs = new LinkedHashMap<>(16, 0.75f, true) {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<UUID, Run> eldest) {
                return size() > most;
            }
        };
    }

    /** Returns the cached key of a run, or null. */
    synchronized @Nullable SecretKey key(UUID sender, int keyId) {
        Run run = runs.get(sender);
        return run != null && run.keyId == keyId ? run.key : null;
    }

    /** Returns whether the counter of this run is new. Only for envelopes whose seal was verified. */
    synchronized boolean first(UUID sender, long counter, int keyId, SecretKey key) {
        Run run = runs.computeIfAbsent(sender, unknown -> new Run(keyId, key));
        run.keyId = keyId;
        run.key = key;
        return run.window.first(counter);
    }
}
