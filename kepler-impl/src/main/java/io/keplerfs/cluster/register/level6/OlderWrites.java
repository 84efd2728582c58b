package io.keplerfs.cluster.register.level6;

import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.RegisterValue.PastWrite;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps in memory the writes that have dropped out of the {@link WriteHistory} of an owner's rows. A busy register fills that history
 * within a second, and a proxy may repeat a request much later. Thread-safe.
 */
public final class OlderWrites {
    /** For all registers together, which takes 2 MB. */
    private static final int MOST_WRITES = 16_384;

    private static final int MOST_REGISTERS = 1024;

    /** What this owner knows about the completeness of the writes of one register. */
    private static final class Coverage {
        final RegisterKey key;

        /** Of the row's history after the last accept. A merge or a repair changes the history, and ends the coverage. */
        long fingerprint;

        /** A write of this time or before may be in neither the row nor the memory. */
        long forgottenUpTo;

        Coverage(RegisterKey key) {
            this.key = key;
        }
    }

    private record Dropped(Coverage register, long latestTime) {
        void forget() {
            register.forgottenUpTo = Math.max(register.forgottenUpTo, latestTime);
        }
    }

    private final Map<VersionId, Dropped> writes = new LinkedHashMap<>();
    private final Map<RegisterKey, Coverage> registers = new LinkedHashMap<>(16, 0.75f, true);

    /** Notes what a row has dropped when its owner accepted this value. */
    public synchronized void accepted(RegisterRow before, RegisterRow after, RegisterValue value) {
        WriteHistory now = WriteHistory.decode(after.memory());
        if (now.forgottenUpTo() == 0) {
            return;
        }
        WriteHistory earlier = WriteHistory.decode(before.memory());
        Coverage register = coverageOf(before);
        if (register == null) {
            register = new Coverage(before.key());
            register.forgottenUpTo = earlier.forgottenUpTo();
            registers.put(before.key(), register);
        }
        register.fingerprint = fingerprintOf(after);
        List<PastWrite> line = value.ancestors();
        if (!line.isEmpty()
                && !AcceptedWrites.remembers(earlier, line.get(line.size() - 1).id())) {
            // This owner has missed more writes than the value names.
            register.forgottenUpTo = Math.max(register.forgottenUpTo, value.forgottenUpTo());
        }
        Set<VersionId> kept = now.writes().stream().map(PastWrite::id).collect(Collectors.toSet());
        for (PastWrite write : Lists.reverse(earlier.writes())) {
            if (kept.contains(write.id())) {
                continue;
            }
            Dropped sameId = writes.put(write.id(), new Dropped(register, write.latestTime()));
            if (sameId != null) {
                sameId.forget();
            }
        }
        trim();
    }

    private void trim() {
        while (writes.size() > MOST_WRITES) {
            Map.Entry<VersionId, Dropped> oldest = writes.entrySet().iterator().next();
            oldest.getValue().forget();
            writes.remove(oldest.getKey());
        }
        if (registers.size() > MOST_REGISTERS) {
            registers.remove(registers.keySet().iterator().next());
        }
    }

    /** Whether this owner has accepted the write, itself or as an ancestor, as far as its row and its memory tell. */
    public boolean remembers(RegisterRow row, VersionId write) {
        return AcceptedWrites.remembers(WriteHistory.decode(row.memory()), write) || hasDropped(row.key(), write);
    }

    /**
     * Whether an accept repeats a write that this owner remembers, and may have skipped the prepare round, as a young unconditional write
     * does. Its proposer has then not asked this owner about earlier attempts.
     *
     * @param onOwnPromise whether only the proposer's own node has promised the ballot
     */
    public boolean isUnaskedRepetition(RegisterRow row, Ballot ballot, boolean onOwnPromise, RegisterValue value) {
        long age =
                ballot.time() - HybridClock.stamp(value.id().notBeforeMillis().orElse(0));
        return (onOwnPromise || value.overwrittenAt() == ballot.time())
                && Math.abs(age) <= HybridClock.stamp(WriteRequest.NEW.toMillis())
                && ballot.compareTo(row.promised()) > 0
                && ballot.compareTo(row.accepted()) > 0
                && remembers(row, value.id());
    }

    /** Whether the write is in the memory. */
    public synchronized boolean hasDropped(RegisterKey key, VersionId write) {
        Dropped dropped = writes.get(write);
        return dropped != null && dropped.register.key.equals(key);
    }

    /** Whether this owner remembers the write, or may have forgotten it. Only an id with a time counts as forgotten. */
    public synchronized boolean mayHaveAccepted(RegisterRow row, VersionId write) {
        Coverage register = coverageOf(row);
        long forgottenUpTo =
                register == null ? WriteHistory.decode(row.memory()).forgottenUpTo() : register.forgottenUpTo;
        long made = HybridClock.stamp(write.notBeforeMillis().orElse(0));
        return remembers(row, write) || (made > 0 && forgottenUpTo >= made);
    }

    private @Nullable Coverage coverageOf(RegisterRow row) {
        Coverage register = registers.get(row.key());
        return register != null && register.fingerprint == fingerprintOf(row) ? register : null;
    }

    private static long fingerprintOf(RegisterRow row) {
        return Hashing.farmHashFingerprint64().hashBytes(row.memory()).asLong();
    }
}
