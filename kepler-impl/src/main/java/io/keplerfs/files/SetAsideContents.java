package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.CorruptFileException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.level6.AcceptedWrites;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.view.SetAsideFiles;
import io.keplerfs.files.content.ChunkOffsets;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.HistoryReader;
import io.keplerfs.files.write.PrefixCheck;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.ChunkId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Decides whether the cluster lacks a version or the settings of a bucket that this node has set aside, and brings the chunks of such a
 * version to this node. Thread-safe.
 *
 * <p>A later time proves nothing, because an append, a conditional write or the delete of a rotated log may have followed an older state.
 * The cluster has a version if its register was built on that write, or has that version with its notes. An unversioned one is also
 * accounted for if a later blind put would have replaced it anyway, if it is a fast put that loses to the present fast put, or if the
 * present content begins with it.
 * {@link UserFiles} says which files and notes count, here and in a rebuild.
 */
final class SetAsideContents implements SetAsideFiles.Contents {
    private final Store store;
    private final Loop loop;
    private final ChunkReader reader;
    private final RegisterReader registers;
    private final HistoryReader histories;
    private final PrefixCheck prefixes;
    private final LongSupplier nowMillis;

    /** Chunks that no member has. Asking for them again in each comparison would only fill the log. */
    private final Set<ChunkId> gone = ConcurrentHashMap.newKeySet();

    SetAsideContents(NodeContext node, RegisterReader registers, HistoryReader histories, PrefixCheck prefixes) {
        this.store = node.store();
        this.loop = node.loop();
        this.reader = node.chunkReader();
        this.registers = registers;
        this.histories = histories;
        this.prefixes = prefixes;
        this.nowMillis = node::nowMillis;
    }

    @Override
    public CompletableFuture<Boolean> isLacking(
            RegisterKey key, RegisterValue aside, boolean isCovered, Consumer<ChunkId> keep) {
        boolean isBucket = key.bucket().equals(BucketRecord.BUCKETS);
        if (BucketRecord.isDeleteNotice(key) || (isBucket && isCovered)) {
            return completedFuture(false);
        }
        // The replica is read first, so that it is not newer than the present value.
        return store.read(tables -> Optional.of(tables.register(key)))
                .exceptionally(damaged -> Optional.empty())
                .thenCompose(replica -> registers.read(key).thenCompose(found -> {
                    RegisterValue present = found.value();
                    boolean isKnown = isCovered
                            || present.ancestors().contains(aside.asPastWrite())
                            || replica.filter(row -> remembers(row, aside, present))
                                    .isPresent();
                    boolean hasHadIt = isKnown || isInLedger(aside, present);
                    if (isBucket) {
                        return completedFuture(lacksSettings(key.key(), aside, present, hasHadIt));
                    }
                    return hasHadIt && !History.of(present).hasStandIn()
                            ? completedFuture(false)
                            : new Pair(key, aside, present, keep).compare();
                }))
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof MalformedMessageException
                        ? completedFuture(!isCovered)
                        : failedFuture(failure));
    }

    /**
     * Whether this node's replica of the present value remembers the write. The time must match too, because a client may have repeated
     * the write on an older state.
     */
    private static boolean remembers(RegisterRow replica, RegisterValue aside, RegisterValue present) {
        return present.names(RegisterValue.writeOf(replica.value()).id())
                && AcceptedWrites.remembers(replica, aside.asPastWrite());
    }

    /** A ledger goes further back than the ancestors. The entries must be equal, because a client may have repeated the write on an older state. */
    private static boolean isInLedger(RegisterValue aside, RegisterValue present) {
        return aside.ledger().find(aside.id()).filter(present.ledger()::has).isPresent();
    }

    /** The cluster lacks settings if a merge with the record that was set aside would change its own. */
    private static boolean lacksSettings(String bucket, RegisterValue aside, RegisterValue present, boolean hasHadIt) {
        BucketRecord then = BucketRecord.of(aside).orElse(BucketRecord.LOST);
        BucketRecord now = BucketRecord.of(present).orElse(BucketRecord.LOST);
        if (!present.absent() && now.isLost()) {
            return !then.isLost();
        } else if (hasHadIt || then.isLost() || isDeletedSince(then.space(bucket), aside, present)) {
            return false;
        } else if (now.isLost()) {
            return true;
        }
        BucketRecord own = withoutProgress(now);
        BucketRecord merged = own.mergedWith(withoutProgress(then), true);
        return !merged.settings().equals(own.settings()) || !merged.quota().equals(own.quota());
    }

    /** The nodes write this note themselves. */
    private static BucketRecord withoutProgress(BucketRecord record) {
        return record.with(record.settings().withoutNote(S3Notes.LIFECYCLE_ROUND));
    }

    private static boolean isDeletedSince(String space, RegisterValue aside, RegisterValue bucket) {
        return bucket.time() > aside.time() && BucketRecord.hasEnded(space, bucket);
    }

    /** A value that was set aside, and the present value of its register. */
    private final class Pair {
        private final RegisterKey key;
        private final RegisterValue aside;
        private final RegisterValue present;
        private final History presentHistory;
        private final Consumer<ChunkId> keep;
        private final AtomicBoolean lacks = new AtomicBoolean();

        Pair(RegisterKey key, RegisterValue aside, RegisterValue present, Consumer<ChunkId> keep) {
            this.key = key;
            this.aside = aside;
            this.present = present;
            this.presentHistory = History.of(present);
            this.keep = keep;
        }

        CompletableFuture<Boolean> compare() {
            List<History.Item> items = History.of(aside).items();
            return wasBucketDeleted()
                    .thenCompose(deleted -> loop.forEach(deleted ? List.of() : items, this::compare))
                    // A rebuild finds the versions through their pages.
                    .thenCompose(done -> loop.forEach(
                            lacks.get() ? History.of(aside).pages().toList() : List.of(),
                            page -> keepChunks(page.manifest())))
                    .thenApply(done -> lacks.get());
        }

        /** A rebuild restores no file of a bucket that was deleted. */
        private CompletableFuture<Boolean> wasBucketDeleted() {
            return present.absent()
                    ? registers
                            .read(BucketRecord.registerOf(BucketNames.bucketOf(key.bucket())))
                            .thenApply(record -> isDeletedSince(key.bucket(), aside, record.value()))
                    : completedFuture(false);
        }

        private CompletableFuture<?> compare(History.Item item) {
            if (item instanceof StoredVersion version) {
                return isInCluster(version).thenCompose(is -> {
                    lacks.compareAndSet(false, !is);
                    return is ? completedFuture(null) : keepChunks(version.manifest());
                });
            }
            return presentHistory.items().contains(item)
                    ? completedFuture(null)
                    : unlessLost(histories.read(key, (HistoryPage) item)).thenCompose(versions -> {
                        lacks.compareAndSet(false, versions.isEmpty());
                        return loop.forEach(versions.orElse(List.of()), this::compare);
                    });
        }

        private CompletableFuture<Boolean> isInCluster(StoredVersion version) {
            if (version.isMarker()
                    || !UserFiles.includes(key.key(), version.manifest().sizeBytes())
                    || new History(List.of(version)).hasStandIn()) {
                return completedFuture(true);
            }
            return unlessLost(histories.findAmongKept(key, presentHistory, version.id()))
                    .thenCompose(found -> found.flatMap(same -> same)
                            .map(same -> completedFuture(keepsNotes(same, version)))
                            .orElseGet(() -> isSuperseded(version)));
        }

        private boolean keepsNotes(StoredVersion same, StoredVersion version) {
            Instant now = Instant.ofEpochMilli(nowMillis.getAsLong());
            return UserFiles.lackingNotes(same.info(key), version.info(key), now)
                    .isEmpty();
        }

        private CompletableFuture<Boolean> isSuperseded(StoredVersion version) {
            boolean stays =
                    version.versioned() || !version.manifest().notes().hold().equals(Hold.NONE);
            if (stays || present.time() <= aside.time()) {
                return completedFuture(false);
            } else if (present.isOverwrittenSince(aside) || isLaterFastPut()) {
                return completedFuture(true);
            }
            return StoredVersion.current(present)
                    .filter(current -> keepsChangeOfNotes(current, version))
                    .map(current -> Futures.start(() -> prefixes.beginsWith(key, current, version))
                            .exceptionally(unproven -> false))
                    .orElseGet(() -> completedFuture(false));
        }

        /** A value has another id than its version after a change of notes. The content cannot tell whether that was missed. */
        private boolean keepsChangeOfNotes(StoredVersion current, StoredVersion version) {
            return aside.id().equals(version.id())
                    || UserFiles.haveSameLastingNotes(
                            current.manifest().notes(), version.manifest().notes());
        }

        /** Only among fast puts does the later one win. Any other value may be a log that was rotated without its last lines. */
        private boolean isLaterFastPut() {
            return !present.absent()
                    && Manifest.isFast(aside)
                    && Manifest.isFast(present)
                    && !presentHistory.provesVersioning()
                    && Manifest.writtenOf(present).compareWith(Manifest.writtenOf(aside)) > 0;
        }

        private CompletableFuture<?> keepChunks(Manifest manifest) {
            Pin pin = new Pin(manifest.upload(), key.bucket(), key.key());
            return !manifest.hasChunks()
                    ? completedFuture(null)
                    : new ChunkOffsets(reader, manifest, pin, GetOptions.defaults())
                            .givingUp(lostIndex -> true)
                            .forAll(chunks -> {
                                chunks.forEach(chunk -> keep.accept(chunk.id()));
                                return loop.forEach(chunks, chunk -> bringHere(chunk, pin));
                            });
        }
    }

    /** Other nodes do not know that the chunk is wanted, and collect it. After a failure, the next comparison tries again. */
    private CompletableFuture<?> bringHere(ChunkRef chunk, Pin pin) {
        ChunkId id = chunk.id();
        return store.read(tables -> tables.chunk(id).filter(row -> row.state() == ChunkRow.State.LIVE))
                .thenCompose(live -> live.isPresent() ? completedFuture(true) : store.restore(id))
                .thenCompose(
                        isHere -> isHere || gone.contains(id) || store.usage().isNearlyFull()
                                ? completedFuture(null)
                                : fetch(chunk, pin))
                .exceptionally(failure -> null);
    }

    private CompletableFuture<Void> fetch(ChunkRef chunk, Pin pin) {
        return unlessLost(reader.fetchWhole(chunk, pin, PutOptions.DEFAULT_TIMEOUT))
                .thenCompose(copy -> {
                    if (copy.isPresent()) {
                        return copy.get()
                                .chunk()
                                .writeTo(store, copy.get().bytes().copyAndRelease());
                    }
                    gone.add(chunk.id());
                    return completedFuture(null);
                });
    }

    /** Is empty if no member has a good copy of a chunk that the read needs. */
    private static <T> CompletableFuture<Optional<T>> unlessLost(CompletableFuture<T> read) {
        return read.thenApply(Optional::of)
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof CorruptFileException
                        ? completedFuture(Optional.empty())
                        : failedFuture(failure));
    }
}
