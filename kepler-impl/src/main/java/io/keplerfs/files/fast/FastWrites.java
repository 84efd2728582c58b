package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Sets;
import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.files.commit.FileChange;
import io.keplerfs.files.commit.FileRules;
import io.keplerfs.files.content.ReleaseTask;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.lookup.SeenVersions;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores writes with {@code durability=fast} on this node, and delivers them to their registers in the background. Until then
 * they are pending writes.
 *
 * <p>A pending write names as its ancestors the versions that this node knew when it took the write. At delivery, {@link FileRules}
 * decides which version gives way, and whether that becomes a conflict.
 *
 * <p>A read or a change that depends on the current version lets the pending writes go first ({@link #deliverFirst}). Only a write that
 * replaces any version may discard them ({@link #overwritten}).
 *
 * <p>A write may be the repetition of an earlier one ({@link RepeatedFastWrites}). So it discards a pending write that is younger than its
 * id only when its delivery has shown that it is new.
 *
 * <p>If the register is empty and the write is older than an eviction of this node, the write is kept as a conflict too,
 * because the file may have been deleted long ago ({@link FastWriteAgeCheck}).
 *
 * <pre>
 * queue task "intent"  id: register | version     deliver this pending write (target: this node)
 * </pre>
 */
public final class FastWrites {
    private static final String INTENT = "intent";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** A first delivery within this time was not held up. An ordinary put may wait as long for a slow owner. */
    private static final Duration AT_ONCE = Duration.ofSeconds(2);

    /** A start loads the pending writes of so many registers at a time. */
    private static final int LOADED_TOGETHER = 200;

    private static final Duration LOAD_AGAIN = Duration.ofMinutes(1);

    private static final Logger log = LoggerFactory.getLogger(FastWrites.class);

    private final NodeContext node;
    private final HybridClock clock;
    private final FastWriteReupload reupload;
    private final FastWriteAgeCheck membershipCheck;
    private final ConflictStore conflicts;
    private final SeenVersions seen;
    private final HistoryDelivery histories;
    private final FastWriteTarget target;
    /**
     * Pending writes that a later write through this node has replaced. Some may be on their way to their owners all the same,
     * and the list of ancestors is too short to name them all. A delivery takes seconds, and 10,000 overwrites are a megabyte.
     */
    private final Set<VersionId> recentOverwrites = Collections.newSetFromMap(CacheBuilder.newBuilder()
            .maximumSize(10_000)
            .<VersionId, Boolean>build()
            .asMap());
    /** Pending writes of this run that are younger than {@link #AT_ONCE}. */
    private final Set<VersionId> takenJustNow;
    /** Keys with a pending write, and perhaps some without. It saves ordinary puts a look into the store. */
    private final Set<RegisterKey> keysWithPending = ConcurrentHashMap.newKeySet();

    /** The deliveries that are running. Callers that need the same pending write share one. */
    private final Map<Map.Entry<RegisterKey, VersionId>, CompletableFuture<Void>> running = new ConcurrentHashMap<>();

    private final RepeatedFastWrites repetitions;
    private final PendingDeletes deletes;
    private final PendingWriteIndex index;
    private final FastWriteReferences uploads;

    /**
     * One attempt to deliver a pending write.
     *
     * @param since see {@link FastWriteAgeCheck#since}
     * @param former see {@link FormerClusterWrites#mergedMillis}
     * @param replaced the pending writes that this one replaces if it is new
     * @param successors see {@link #successorsOf}
     */
    private record Attempt(
            PendingWriteRow pending,
            RegisterValue value,
            Optional<Long> since,
            OptionalLong former,
            List<VersionId> replaced,
            List<PendingWriteRow> successors,
            boolean firstTry) {
        static Attempt of(Store.Snapshot tables, PendingWriteRow pending, boolean firstTry) {
            RegisterValue value = RegisterValue.decode(pending.value());
            Optional<Long> since = FastWriteAgeCheck.since(tables, value);
            List<VersionId> replaced = tables.pendingWrites(pending.key()).stream()
                    .filter(earlier -> replaces(pending, earlier))
                    .map(PendingWriteRow::id)
                    .toList();
            return new Attempt(
                    pending,
                    value,
                    since,
                    FormerClusterWrites.mergedMillis(tables, value),
                    replaced,
                    successorsOf(tables, pending),
                    firstTry);
        }

        Attempt reuploaded(PendingWriteRow row) {
            return new Attempt(row, RegisterValue.decode(row.value()), since, former, replaced, successors, firstTry);
        }
    }

    @SuppressWarnings("deprecation") // the Android flavour of Guava takes no Duration
    public FastWrites(
            NodeContext node,
            HybridClock clock,
            ConflictStore conflicts,
            SeenVersions seen,
            HistoryDelivery histories,
            FastWriteTarget target) {
        this.histories = histories;
        this.target = target;
        this.node = node;
        this.clock = clock;
        this.index = new PendingWriteIndex(node.wrappingKeys());
        this.uploads =
                new FastWriteReferences(node.loop(), node.views(), node.limits().conflictRetention(), index);
        this.reupload = new FastWriteReupload(node, clock, index);
        this.membershipCheck = new FastWriteAgeCheck(
                node.loop(), node.views(), node.rpc().self(), node.limits().tombstoneRetention());
        this.conflicts = conflicts;
        this.seen = seen;
        this.takenJustNow = Collections.newSetFromMap(CacheBuilder.newBuilder()
                .expireAfterWrite(AT_ONCE.toNanos(), TimeUnit.NANOSECONDS)
                .ticker(new Ticker() {
                    @Override
                    public long read() {
                        return node.loop().nanoTime();
                    }
                })
                .<VersionId, Boolean>build()
                .asMap());
        this.repetitions = new RepeatedFastWrites(node.loop(), node.registers());
        this.deletes = new PendingDeletes(node.loop(), node.rpc(), node.views(), AT_ONCE);
        deletes.serve();
        node.queue().handle(INTENT, this::deliver);
    }

    /** The uploads that pending writes need on this node. */
    public FastWriteReferences uploads() {
        return uploads;
    }

    /** Whether a fast put with chunks should be a quorum put, because its delivery would wait for a join although all members answer. */
    public boolean sendsChunksFirst() {
        return node.views().isOutside()
                && node.views()
                        .ownership()
                        .filter(known -> known.allMembers().stream().allMatch(node.rpc()::reachable))
                        .isPresent();
    }

    FastWriteAgeCheck ageCheck() {
        return membershipCheck;
    }

    /** The fingerprints of the encryption keys that pending writes need. A transaction sees a write that moves to another register once. */
    public CompletableFuture<Set<String>> keysInUse() {
        return node.store().write(index::fingerprints);
    }

    /** Queues every pending write of earlier runs, even if its task was lost. Thread-safe. Called once. */
    public void start() {
        load(null, 0);
    }

    private record Loaded(List<RegisterKey> keys, List<QueueRow> tasks) {}

    private void load(@Nullable RegisterKey cursor, long foundBefore) {
        node.loop().when(node.store().read(tables -> loadPage(tables, cursor)), (page, failure) -> {
            if (page == null) {
                log.warn("fast writes of earlier runs cannot be read. Check this node's disk and restart it", failure);
                node.loop().schedule(LOAD_AGAIN, () -> load(cursor, foundBefore));
                return;
            }
            long found = foundBefore + page.tasks().size();
            // On a full disk the writes still have the tasks that were stored with them.
            node.loop().when(node.queue().add(page.tasks()), (queued, notQueued) -> {
                if (page.keys().size() == node.loop().thresholds().pageRows(LOADED_TOGETHER)) {
                    load(page.keys().get(page.keys().size() - 1), found);
                } else if (found > 0) {
                    log.info("{} fast writes of earlier runs wait for their delivery", found);
                }
            });
        });
    }

    /** The store may run it twice, which does no harm. */
    private Loaded loadPage(Store.Snapshot tables, @Nullable RegisterKey cursor) {
        List<RegisterKey> keys =
                tables.pendingKeysAfter(cursor, node.loop().thresholds().pageRows(LOADED_TOGETHER));
        List<QueueRow> tasks = new ArrayList<>();
        for (RegisterKey key : keys) {
            keysWithPending.add(key);
            for (PendingWriteRow pending : tables.pendingWrites(key)) {
                index.add(pending);
                tasks.add(task(key, pending.id()));
            }
        }
        if (keys.size() < node.loop().thresholds().pageRows(LOADED_TOGETHER)) {
            index.complete();
        }
        return new Loaded(keys, tasks);
    }

    /**
     * Makes the write durable on this node.
     *
     * @param isRetry whether the write may have been done before. Then its writer knew nothing that is newer than its id
     * @param more further changes for the same transaction
     * @return the value of the write
     */
    public CompletableFuture<RegisterValue> write(
            RegisterKey key,
            VersionId version,
            boolean isRetry,
            ChangeFunction.Write write,
            Consumer<Store.Transaction> more) {
        if (write.tombstone() && !repetitions.hasEnded(key, version)) {
            deletes.announce(key, version);
        }
        return clock.nextReserved().thenCompose(ballot -> {
            CompletableFuture<RegisterValue> stored = node.store().write(tables -> {
                RegisterValue unrelated =
                        new RegisterValue(version, ballot.time(), List.of(), 0, write.tombstone(), write.payload());
                more.accept(tables);
                Optional<PendingWriteRow> first = CurrentVersionReader.pendingWrite(tables, key, version);
                if (first.isPresent() || repetitions.hasEnded(key, version)) {
                    first.ifPresent(pending -> add(tables, pending));
                    return unrelated;
                }
                List<RegisterValue.PastWrite> known =
                        new FastWriteAncestors(node.loop(), seen).of(tables, key, unrelated, isRetry);
                RegisterValue value = new RegisterValue(
                                version, ballot.time(), known, 0, write.tombstone(), write.payload())
                        .fenced(Manifest.tokenOf(CurrentVersionReader.localValue(tables, key))
                                .orElse(0));
                removeOverwritten(tables, key, pending -> FastWriteAncestors.replacesAtOnce(value, pending));
                if (!isRetry) {
                    repetitions.noteFirstAttempt(key, version);
                }
                takenJustNow.add(version);
                FastWriteAgeCheck.note(tables, ballot.time());
                add(tables, new PendingWriteRow(key, version, ballot, value.encode()));
                return value;
            });
            node.disk()
                    .ifDiskHangs(
                            stored, () -> stored.completeExceptionally(new IOException("its disk does not answer")));
            return stored.exceptionallyCompose(
                            failure -> failedFuture(mayBeStored(version, CompletionFailures.unwrap(failure))))
                    .whenComplete((durable, failure) -> node.queue().wakeUp());
        });
    }

    /** Makes a value a pending write, and queues its delivery. */
    void add(Store.Transaction tables, PendingWriteRow pending) {
        index.add(pending);
        keysWithPending.add(pending.key());
        tables.putPendingWrite(pending);
        tables.enqueue(task(pending.key(), pending.id()));
    }

    /** Whether this node took one pending write in knowledge of the other. */
    private static boolean replaces(PendingWriteRow later, PendingWriteRow earlier) {
        return later.ballot().compareTo(earlier.ballot()) > 0
                && RegisterValue.decode(later.value()).descendsFrom(earlier.id());
    }

    /** The pending writes that replace this one if they are new, the latest first. */
    private static List<PendingWriteRow> successorsOf(Store.Snapshot tables, PendingWriteRow pending) {
        return tables.pendingWrites(pending.key()).stream()
                .filter(later -> replaces(later, pending))
                .sorted(Comparator.comparing(PendingWriteRow::ballot).reversed())
                .toList();
    }

    /** Removes pending writes that a later write through this node knew. No other node has seen them. */
    private List<PendingWriteRow> removeOverwritten(
            Store.Transaction tables, RegisterKey key, Predicate<PendingWriteRow> overwritten) {
        List<PendingWriteRow> removed = tables.pendingWrites(key).stream()
                .filter(overwritten)
                .filter(pending -> !histories.takes(key, RegisterValue.decode(pending.value())))
                .toList();
        for (PendingWriteRow pending : removed) {
            recentOverwrites.add(pending.id());
            repetitions.noteEnded(pending);
            abandon(tables, pending);
        }
        return removed;
    }

    /**
     * Delivers the pending writes of a register ahead of the queue, and waits for a delete that another node has announced. It waits no
     * longer than {@link #AT_ONCE}. A write that is still pending then may become a conflict. Never fails.
     *
     * @return what is left of the timeout
     */
    public CompletableFuture<Duration> deliverFirst(RegisterKey key, Duration timeout) {
        Optional<CompletableFuture<Void>> announced = deletes.deliveryOf(key);
        if ((announced.isEmpty() && !mayHavePending(key)) || !canDeliver(key)) {
            return completedFuture(timeout);
        }
        Deadline deadline = Deadline.after(node.loop(), timeout);
        CompletableFuture<Void> own = node.store()
                .read(tables -> tables.pendingWrites(key))
                .thenCompose(rows -> node.loop().forEach(rows, pending -> deliverOrJoin(key, pending.id())));
        CompletableFuture<Void> all =
                announced.map(delete -> CompletableFuture.allOf(own, delete)).orElse(own);
        return node.loop()
                .awaitAtMost(Times.min(AT_ONCE, timeout.dividedBy(2)), all)
                .thenApply(over -> deadline.left());
    }

    private boolean mayHavePending(RegisterKey key) {
        return !index.isComplete() || keysWithPending.contains(key);
    }

    private boolean canDeliver(RegisterKey key) {
        return node.rpc().reachable(node.rpc().self())
                && node.views().ownersOf(key).isMajority(node.rpc()::reachable);
    }

    /**
     * Removes the pending writes that a put or delete through this node has overwritten. That write must not depend on any version.
     *
     * @param newest the value that the commit has found or made. After a retry, it can be much later than the write
     */
    public CompletableFuture<Void> overwritten(RegisterKey key, VersionId write, RegisterValue newest) {
        if (!mayHavePending(key)) {
            return completedFuture(null);
        }
        long time = Stream.concat(Stream.of(newest.asPastWrite()), newest.ancestors().stream())
                .filter(past -> past.id().equals(write))
                .mapToLong(RegisterValue.PastWrite::time)
                .findFirst()
                .orElse(0);
        // This node made both ballots, so they tell which write came first.
        List<PendingWriteRow> replaced = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> removed = node.disk()
                .write(tables -> {
                    replaced.addAll(removeOverwritten(
                            tables, key, pending -> pending.ballot().time() < time));
                    forgetKeyIfIdle(tables, key);
                })
                .thenCompose(gone -> Futures.all(replaced, pending -> repetitions.noteReplaced(pending, AT_ONCE)))
                .thenAccept(noted -> {});
        return removed.exceptionally(failure -> {
            log.info("overwritten fast writes of {} may become conflicts: {}", key, failure.toString());
            return null;
        });
    }

    private void forgetKeyIfIdle(Store.Snapshot tables, RegisterKey key) {
        if (tables.pendingWrites(key).isEmpty()) {
            keysWithPending.remove(key);
        }
    }

    /** A disk that fails at its commit may have stored the write all the same. A restart will show it. */
    private static IndeterminateException mayBeStored(VersionId version, @Nullable Throwable failure) {
        return new IndeterminateException(
                "this node's disk failed while it stored version " + version + ": " + failure
                        + ". It may still appear after a restart. Repeating it is safe",
                version,
                failure);
    }

    private QueueRow task(RegisterKey key, VersionId version) {
        byte[] id = new WireWriter().register(key).version(version).toBytes();
        return node.queue().ownTask(INTENT, id, "fast write");
    }

    private CompletableFuture<Void> deliver(QueueRow task) {
        WireReader id = new WireReader(task.id());
        RegisterKey key = id.register();
        VersionId version = id.version();
        // A delivery that is running may not have seen what this task was queued for.
        CompletableFuture<Void> earlier = running.get(Map.entry(key, version));
        return (earlier == null ? completedFuture(null) : node.loop().awaitAtMost(TIMEOUT, earlier))
                .thenCompose(over -> start(key, version, task.attempts() == 0));
    }

    private CompletableFuture<Void> deliverOrJoin(RegisterKey key, VersionId version) {
        CompletableFuture<Void> earlier = running.get(Map.entry(key, version));
        return earlier == null ? start(key, version, true) : earlier;
    }

    /** Two deliveries of one write can still overlap, which does no harm. */
    private CompletableFuture<Void> start(RegisterKey key, VersionId version, boolean firstTry) {
        CompletableFuture<Void> delivery = deliver(key, version, firstTry);
        running.put(Map.entry(key, version), delivery);
        return delivery.whenComplete((done, failure) -> {
            running.remove(Map.entry(key, version), delivery);
            deletes.attempted(key, version);
            if (failure != null) {
                takenJustNow.remove(version);
            }
        });
    }

    /** The writes that may replace this one go first, because a new one spares it the delivery. */
    private CompletableFuture<Void> deliver(RegisterKey key, VersionId version, boolean firstTry) {
        Function<Store.Snapshot, Optional<Attempt>> find =
                tables -> CurrentVersionReader.pendingWrite(tables, key, version)
                        .map(pending -> Attempt.of(tables, pending, firstTry));
        return node.store()
                .read(find)
                .thenCompose(found -> {
                    List<PendingWriteRow> successors =
                            found.map(Attempt::successors).orElse(List.of());
                    return successors.isEmpty()
                            ? completedFuture(found)
                            : node.loop()
                                    .forEach(successors, later -> deliverOrJoin(key, later.id()))
                                    .thenCompose(delivered -> node.store().read(find));
                })
                .thenCompose(Futures.ifPresent(attempt ->
                        target.spaceOf(key, attempt.value()).thenCompose(space -> deliverTo(space, attempt))))
                .thenCompose(ended -> index.has(key, version)
                        ? node.disk().write(tables -> index.removeUnlessPending(tables, key, version))
                        : completedFuture(null));
    }

    /** @param space of the bucket that the write belongs to, empty if that is deleted */
    private CompletableFuture<Void> deliverTo(Optional<String> space, Attempt attempt) {
        RegisterKey key = attempt.pending().key();
        if (space.isEmpty()) {
            log.info(
                    "fast write {} of {} is dropped, because its bucket was deleted",
                    attempt.pending().id(),
                    ManifestCommitter.name(key));
            return node.disk().write(tables -> abandon(tables, attempt.pending()));
        } else if (!space.get().equals(key.bucket())) {
            return move(attempt, new RegisterKey(space.get(), key.shard(), key.key()));
        }
        RegisterKey register = target.inShardOfBucket(key);
        if (!register.equals(key)) {
            return reshard(attempt.pending(), register);
        } else if (attempt.former().isEmpty() && reupload.awaitsJoin(attempt.value())) {
            return failedFuture(new UnavailableException("the write waits until this node has joined its cluster"));
        }
        return histories.takes(key, attempt.value()) ? addToHistory(attempt) : deliver(attempt);
    }

    /** References name no shard, so the write keeps its upload. */
    private CompletableFuture<Void> reshard(PendingWriteRow pending, RegisterKey to) {
        return node.disk()
                .write(tables -> CurrentVersionReader.pendingWrite(tables, pending.key(), pending.id())
                        .ifPresent(now -> {
                            add(tables, new PendingWriteRow(to, now.id(), now.ballot(), now.value()));
                            tables.removePendingWrite(now.key(), now.id());
                            forgetKeyIfIdle(tables, now.key());
                        }))
                .thenRun(node.queue()::wakeUp);
    }

    /** Makes the write a pending write of another register. References name their register, so the chunks need a new upload. */
    private CompletableFuture<Void> move(Attempt attempt, RegisterKey to) {
        PendingWriteRow pending = attempt.pending();
        RegisterValue value =
                target.formerClusterOf(Manifest.writtenOf(attempt.value())).isPresent()
                        ? FormerClusterWrites.asFastWrite(attempt.value())
                        : attempt.value();
        CompletableFuture<RegisterValue> pinned = Manifest.ifChunked(value)
                .map(old ->
                        reupload.pinAnew(to, old).thenApply(manifest -> HistoryFormat.withManifest(value, manifest)))
                .orElseGet(() -> completedFuture(value));
        return pinned.thenCompose(moved -> node.disk().write(tables -> {
                    if (CurrentVersionReader.pendingWrite(tables, pending.key(), pending.id())
                            .isPresent()) {

                        add(tables, new PendingWriteRow(to, pending.id(), pending.ballot(), moved.encode()));
                        abandon(tables, pending);
                    }
                }))
                .thenRun(node.queue()::wakeUp);
    }

    /** Removes a pending write. Its delivery may be under way, so the register is asked a little later whether its chunks can go. */
    private void abandon(Store.Transaction tables, PendingWriteRow pending) {
        tables.removePendingWrite(pending.key(), pending.id());
        forgetKeyIfIdle(tables, pending.key());
        Manifest.ifChunked(RegisterValue.decode(pending.value()))
                .map(old -> ReleaseTask.ended(node.queue(), pending.key(), pending.id(), old, node.nowMillis()))
                .ifPresent(tables::enqueue);
    }

    private CompletableFuture<Void> addToHistory(Attempt attempt) {
        RemovalDoubt doubt = new RemovalDoubt(
                conflicts,
                histories.writer().date,
                attempt.pending().key(),
                attempt.value(),
                attempt.former(),
                mayHideDelete(attempt));
        return histories.deliver(doubt, reupload).thenCompose(added -> remove(attempt.pending()));
    }

    private CompletableFuture<Void> deliver(Attempt attempt) {
        if (reupload.isNeeded(attempt.value())) {
            return isDelivered(attempt.pending())
                    .thenCompose(delivered -> delivered
                            ? remove(attempt.pending())
                            : reupload.reupload(attempt.pending(), attempt.value())
                                    .thenCompose(Futures.ifPresent(row -> deliver(attempt.reuploaded(row)))));
        }
        return deliver(attempt, Set.of()).thenCompose(outcome -> finish(attempt, outcome));
    }

    /** Whether an earlier attempt has delivered the write, or another node of its former cluster. */
    private CompletableFuture<Boolean> isDelivered(PendingWriteRow pending) {
        return node.registers()
                .read(pending.key(), TIMEOUT)
                .thenApply(ReadResult::value)
                .thenApply(current -> current.id().equals(pending.id()) || current.descendsFrom(pending.id()))
                .exceptionallyCompose(Futures.fallback(UnavailableException.class, false));
    }

    /**
     * Delivers a pending write. A version that would be lost is kept as a conflict before it is replaced, so that no crash can
     * lose it. Every further turn is about another such version, because the key is being written meanwhile.
     *
     * @param kept versions that may be replaced now
     */
    private CompletableFuture<ChangeResult> deliver(Attempt attempt, Set<VersionId> kept) {
        RegisterKey key = attempt.pending().key();
        return change(attempt, kept).thenCompose(outcome -> {
            if (!(outcome instanceof ChangeResult.Refused refused)) {
                return completedFuture(outcome);
            }
            RegisterValue current = refused.current();
            CompletableFuture<Void> dropped = dropIfOverwritten(key, kept, current);
            if (!refused.forNow()) {
                return dropped.thenApply(ended -> outcome);
            }
            return dropped.thenCompose(ended -> conflicts.keep(
                            key, current, attempt.value.id(), attempt.former().isPresent()))
                    .thenCompose(durable ->
                            deliver(attempt, Set.copyOf(Sets.union(kept, Set.of(StoredVersion.idOf(current))))));
        });
    }

    /**
     * Drops a conflict that turned out to be none. Its version was kept, but then replaced by a write that did not have to keep
     * it, so its chunks may already have been released. Only a direct successor proves this. Behind a later one there may have
     * been a fast write of another node, which relies on the conflict. If in doubt, the conflict stays listed.
     *
     * @param current the value that the register certainly holds
     */
    private CompletableFuture<Void> dropIfOverwritten(RegisterKey key, Set<VersionId> kept, RegisterValue current) {
        if (current.ancestors().isEmpty() || Manifest.isFast(current)) {
            return completedFuture(null);
        }
        VersionId before = current.ancestors().get(0).id();
        // New notes make a new value, but replace no version.
        return kept.contains(before) && !StoredVersion.idOf(current).equals(before)
                ? conflicts.drop(key.bucket(), key.key(), before).thenApply(ended -> null)
                : completedFuture(null);
    }

    /** Several nodes deliver the same write of a former cluster, and its own rules decide if the owners cannot tell. */
    private CompletableFuture<ChangeResult> change(Attempt attempt, Set<VersionId> kept) {
        PendingWriteRow pending = attempt.pending();
        DeliveryChange change =
                new DeliveryChange(attempt.value(), attempt.former(), current -> decide(attempt, kept, current));
        Terms terms = Terms.quorum(reupload.ballots(attempt.value()), TIMEOUT);
        return attempt.former().isPresent()
                ? node.registers().repeat(pending.key(), pending.id(), change, terms)
                : repetitions.deliver(
                        pending,
                        change,
                        terms.with(WriteRequest.delivery(pending.id(), node.nowMillis())),
                        () -> recentOverwrites.addAll(attempt.replaced()));
    }

    private ChangeFunction.Decision decide(Attempt attempt, Set<VersionId> kept, RegisterValue current) {
        RegisterValue written = attempt.value();
        FileRules.Verdict verdict = FileRules.decide(
                histories.writer().stateOf(attempt.pending().key(), current, History.of(current), histories.buckets()),
                new FileChange.Delivery(
                        written, isAtOnce(attempt), mayHideDelete(attempt), recentOverwrites, kept, attempt.former()));
        if (verdict instanceof FileRules.Replacement replacement) {
            return isBroughtAlong(attempt)
                    ? FormerClusterWrites.withPast(replacement.write(), written)
                    : replacement.write();
        } else if (verdict == FileRules.Plain.CONFLICT_FIRST) {
            return ChangeFunction.Refuse.forNow("the current version must be kept as a conflict first");
        } else if (verdict == FileRules.Plain.JOINS_HISTORY) {
            return DeliveryChange.JOINS_HISTORY;
        }
        return verdict == FileRules.Plain.UNCHANGED
                ? new ChangeFunction.Keep()
                : new ChangeFunction.Refuse("it cannot replace " + current);
    }

    /** Whether this is a fast write that was still pending when its cluster ended. */
    private boolean isBroughtAlong(Attempt attempt) {
        WriteTime taken = Manifest.writtenOf(attempt.value());
        return attempt.former().isEmpty()
                && (taken.isTakenOver() || target.formerClusterOf(taken).isPresent());
    }

    private boolean mayHideDelete(Attempt attempt) {
        return attempt.former().isPresent()
                ? membershipCheck.mayHideDelete(attempt.former().getAsLong())
                : membershipCheck.mayHideDelete(attempt.since(), attempt.value()) || mayBeOfNamesake(attempt.pending());
    }

    /** A node that had missed the new bucket may have taken the copy of a request that has run in the deleted one. */
    private static boolean mayBeOfNamesake(PendingWriteRow pending) {
        return pending.id().notBeforeMillis().orElse(Long.MAX_VALUE)
                < WriteRequest.recreatedMillis(pending.key().bucket());
    }

    private boolean isAtOnce(Attempt attempt) {
        return attempt.firstTry() && takenJustNow.contains(attempt.pending().id());
    }

    private CompletableFuture<Void> finish(Attempt attempt, ChangeResult outcome) {
        PendingWriteRow pending = attempt.pending();
        if (outcome instanceof ChangeResult.Unavailable unavailable) {
            return failedFuture(new UnavailableException(unavailable.reason()));
        } else if (outcome instanceof ChangeResult.Indeterminate maybe) {
            return failedFuture(new IllegalStateException(maybe.reason()));
        } else if (outcome instanceof ChangeResult.Done done) {
            Manifest.ifChunked(done.value()).ifPresent(reupload::confirm);
        } else if (outcome instanceof ChangeResult.Refused refused) {
            return History.of(refused.current()).provesVersioning()
                    ? addToHistory(attempt)
                    : keepAsConflict(attempt, refused.current()).thenCompose(kept -> remove(pending));
        }
        seen.note(pending.key(), attempt.value());
        return remove(pending);
    }

    /** Keeps the loser, unless it is a delete that has lost nothing, or a later write through this node has replaced it meanwhile. */
    private CompletableFuture<Void> keepAsConflict(Attempt attempt, RegisterValue winner) {
        PendingWriteRow pending = attempt.pending();
        RegisterValue written = attempt.value();
        if (written.absent() && (attempt.former().isPresent() || LostDeletes.hasLostNothing(written, winner))) {
            return completedFuture(null);
        }
        RegisterValue loser = written.absent() ? LostDeletes.asLoser(written) : written;
        return node.store()
                .read(tables -> CurrentVersionReader.pendingWrite(tables, pending.key(), pending.id())
                        .filter(stored -> successorsOf(tables, stored).stream().noneMatch(repetitions::isNew)))
                .thenCompose(Futures.ifPresent(stored -> conflicts.keep(
                        pending.key(), loser, winner.id(), attempt.former().isPresent())));
    }

    private CompletableFuture<Void> remove(PendingWriteRow pending) {
        boolean isNew = repetitions.isNew(pending);
        return node.disk().write(tables -> {
            if (isNew) {
                removeOverwritten(tables, pending.key(), earlier -> replaces(pending, earlier));
            }
            repetitions.noteEnded(pending);
            tables.removePendingWrite(pending.key(), pending.id());
            forgetKeyIfIdle(tables, pending.key());
        });
    }
}
