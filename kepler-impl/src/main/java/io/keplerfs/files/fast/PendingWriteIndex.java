package io.keplerfs.files.fast;

import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Finds pending writes by their upload and by their encryption key, so that nobody has to read them all. Thread-safe.
 *
 * <p>A write enters the index in the transaction that stores it, and leaves it after its removal is durable. So the index may have
 * more than the table, and each answer is confirmed there.
 */
final class PendingWriteIndex {
    private record WriteId(RegisterKey key, VersionId version) {
        static final WriteId LOWEST = new WriteId(new RegisterKey("", 0, ""), VersionId.NONE);
        static final WriteId HIGHEST = new WriteId(new RegisterKey("\uffff", 0, ""), VersionId.NONE);
        static final Comparator<WriteId> ORDER =
                Comparator.comparing(WriteId::key).thenComparing(WriteId::version);
    }

    private final Column<VersionId> uploads =
            new Column<>(value -> Manifest.ifChunked(value).map(Manifest::upload));
    private final Column<String> fingerprints;
    private volatile boolean isComplete;

    PendingWriteIndex(WrappingKeys keys) {
        this.fingerprints = new Column<>(value -> value.absent()
                ? Optional.empty()
                : keys.fingerprintIn(Manifest.of(value).notes()));
    }

    void add(PendingWriteRow write) {
        WriteId id = new WriteId(write.key(), write.id());
        RegisterValue value = RegisterValue.decode(write.value());
        uploads.add(id, value);
        fingerprints.add(id, value);
    }

    /** Says that the pending writes of earlier runs have been added. */
    void complete() {
        isComplete = true;
    }

    boolean isComplete() {
        return isComplete;
    }

    /** False for a write that has neither chunks nor a data key. */
    boolean has(RegisterKey key, VersionId version) {
        WriteId id = new WriteId(key, version);
        return uploads.byWrite.containsKey(id) || fingerprints.byWrite.containsKey(id);
    }

    /** Takes a transaction, because a retry of the write may store it again at any time. */
    void removeUnlessPending(Store.Transaction tables, RegisterKey key, VersionId version) {
        if (CurrentVersionReader.pendingWrite(tables, key, version).isEmpty()) {
            uploads.remove(new WriteId(key, version));
            fingerprints.remove(new WriteId(key, version));
        }
    }

    /** Whether a pending write has this upload. Until the index is complete, any of them may. */
    boolean mayHaveUpload(Store.Snapshot tables, VersionId upload) {
        return isComplete
                ? uploads.anyMatch(tables, upload, upload::equals)
                : !tables.pendingKeysAfter(null, 1).isEmpty();
    }

    /** The {@linkplain WrappingKeys#fingerprintIn fingerprints} of the keys that pending writes need. */
    Set<String> fingerprints(Store.Snapshot tables) {
        Set<String> found = new TreeSet<>();
        if (!isComplete) {
            tables.pendingWrites((String) null)
                    .forEach(write -> fingerprints.of(write).ifPresent(found::add));
            return found;
        }
        // One write is enough for each key, unless this node has loaded or dropped that key since.
        for (String indexed : fingerprints.distinct()) {
            fingerprints.anyMatch(tables, indexed, present -> {
                found.add(present);
                return present.equals(indexed);
            });
        }
        return found;
    }

    /** Indexes the writes by one of their properties. */
    private static final class Column<T extends Comparable<T>> {
        private record Entry<T>(T property, WriteId write) {}

        private final Function<RegisterValue, Optional<T>> property;
        private final NavigableSet<Entry<T>> entries = new ConcurrentSkipListSet<>(
                Comparator.<Entry<T>, T>comparing(Entry::property).thenComparing(Entry::write, WriteId.ORDER));
        /** A write has had several uploads if its chunks were sent again. */
        private final Map<WriteId, Set<T>> byWrite = new ConcurrentHashMap<>();

        Column(Function<RegisterValue, Optional<T>> property) {
            this.property = property;
        }

        Optional<T> of(PendingWriteRow write) {
            return property.apply(RegisterValue.decode(write.value()));
        }

        void add(WriteId write, RegisterValue value) {
            property.apply(value)
                    .ifPresent(found -> byWrite.compute(write, (same, before) -> {
                        entries.add(new Entry<>(found, write));
                        Set<T> all = new HashSet<>(before == null ? Set.of() : before);
                        all.add(found);
                        return Set.copyOf(all);
                    }));
        }

        void remove(WriteId write) {
            byWrite.computeIfPresent(write, (same, all) -> {
                all.forEach(found -> entries.remove(new Entry<>(found, write)));
                return null;
            });
        }

        Set<T> distinct() {
            Set<T> all = new TreeSet<>();
            Iterator<Entry<T>> rest = entries.iterator();
            while (rest.hasNext()) {
                T next = rest.next().property();
                all.add(next);
                rest = entries.tailSet(new Entry<>(next, WriteId.HIGHEST)).iterator();
            }
            return all;
        }

        /** Tests what the table has now of the writes that were indexed under this property, up to the first match. */
        boolean anyMatch(Store.Snapshot tables, T indexed, Predicate<T> test) {
            for (Entry<T> entry : entries.tailSet(new Entry<>(indexed, WriteId.LOWEST))) {
                if (!entry.property().equals(indexed)) {
                    return false;
                }
                WriteId write = entry.write();
                if (CurrentVersionReader.pendingWrite(tables, write.key(), write.version())
                        .flatMap(this::of)
                        .filter(test)
                        .isPresent()) {
                    return true;
                }
            }
            return false;
        }
    }
}
