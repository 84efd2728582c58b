package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.FormerClusterRows;
import io.keplerfs.cluster.view.FormerClusterRows.Page;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.usage.UsageRecord;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands over the files that this node owned in a cluster that has joined the present one. Each version becomes a pending write,
 * which {@link FastWrites} delivers. Several nodes hand over the same version, and the register takes it once. Confined to the
 * loop.
 */
public final class FormerClusterFiles {

    private static final Duration PERIOD = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /**
     * Time to become a member, and time for the delivery of the last files. Then a file that is missing here counts as
     * missing.
     */
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    /** Pending writes are often searched, so there must not be too many. */
    private static final int MOST_PENDING = 1000;

    private static final Logger log = LoggerFactory.getLogger(FormerClusterFiles.class);

    private final NodeContext node;
    private final HybridClock clock;
    private final ManifestCommitter committer;
    private final FastWrites fastWrites;
    private final FormerBuckets buckets;
    /** When this node last had nothing to hand over. */
    private long idleNanos;

    private long lastPageNanos;

    /** So many pending writes do not count as a backlog. They have not left in time, and may wait for a page or for the end. */
    private int stuck;

    public FormerClusterFiles(
            NodeContext node,
            HybridClock clock,
            ManifestCommitter committer,
            FastWrites fastWrites,
            FormerBuckets buckets) {
        this.buckets = buckets;
        this.node = node;
        this.clock = clock;
        this.idleNanos = node.loop().nanoTime();
        this.lastPageNanos = idleNanos;
        this.committer = committer;
        this.fastWrites = fastWrites;
    }

    /** Hands over one page after another, now and whenever this node has moved to another cluster. Called once, on the loop. */
    public void start() {
        Supplier<CompletableFuture<Duration>> step =
                () -> handOverSome().thenApply(more -> more ? Duration.ZERO : PERIOD);
        node.loop()
                .jobs()
                .selfPaced("former-cluster-files", failures -> PERIOD, step)
                .start();
    }

    private record Left(Optional<Page> page, int pending) {}

    /** Completes with whether there may be more to do at once. */
    private CompletableFuture<Boolean> handOverSome() {
        long started = node.loop().nanoTime();
        boolean isHandingOver = node.views().former().isHandingOver()
                && node.views().ownership().isPresent();
        if (!isHandingOver) {
            idleNanos = started;
            return completedFuture(false);
        } else if (!isMember() && started - idleNanos < PATIENCE.toNanos()) {
            // This node takes deletes already, and another one may be the first to hand their files over.
            return completedFuture(node.views().former().latest())
                    .thenCompose(Futures.ifPresent(
                            former -> buckets.enteredMillis(former).thenAccept(noted -> {})))
                    .thenApply(noted -> false);
        }
        int counted = stuck + MOST_PENDING;
        return node.loop()
                .onLoop(node.store()
                        .read(tables -> new Left(
                                FormerClusterRows.first(tables),
                                tables.pendingKeysAfter(null, counted).size())))
                .thenCompose(left -> {
                    long now = node.loop().nanoTime();
                    boolean hasWaited = now - lastPageNanos > PATIENCE.toNanos();
                    stuck = hasWaited ? left.pending() : Math.min(stuck, left.pending());
                    if (left.page().isEmpty() && (left.pending() == 0 || hasWaited)) {
                        node.views().former().handedOver();
                    } else if (left.page().isPresent()
                            && left.pending() - stuck < node.loop().thresholds().longBacklog(MOST_PENDING)) {
                        lastPageNanos = now;
                        return handOver(left.page().get()).thenApply(done -> true);
                    }
                    return completedFuture(false);
                });
    }

    /** Before this node is a member, its chunks would be copied to the members and back. Some nodes never become one. */
    private boolean isMember() {
        return node.views()
                .ownership()
                .filter(known -> known.current().has(node.rpc().self()))
                .isPresent();
    }

    private CompletableFuture<Void> handOver(Page page) {
        // Later writes through this node must not look as if they came from the former cluster.
        page.rows().forEach(row -> clock.observe(row.accepted().time()));
        // A node of 0.1.0-M8 tells only when it has begun.
        return buckets.beganMillis(page.cluster())
                .thenCompose(began -> takeOverBuckets(page, began)
                        .thenCompose(taken -> buckets.enteredMillis(page.cluster()))
                        .thenCompose(entered -> handOverRows(page, Math.min(began, entered))))
                .thenAccept(done -> node.queue().wakeUp());
    }

    private CompletableFuture<?> handOverRows(Page page, long mergedMillis) {
        Map<String, Optional<String>> spaces = new ConcurrentHashMap<>();
        return findSpaces(page, spaces)
                .thenCompose(found -> Futures.all(page.rows(), row -> copyRecord(row, spaces, mergedMillis)))
                .thenCompose(copied -> node.disk().write(tables -> {
                    page.rows().stream()
                            .filter(row -> !isRecord(row.key())
                                    && presentSpace(row, spaces).isPresent())
                            .forEach(row -> takeOver(tables, row, mergedMillis));
                    FormerClusterRows.removeFirst(tables);
                }));
    }

    private CompletableFuture<Void> takeOverBuckets(Page page, long beganMillis) {
        List<RegisterRow> records = page.rows().stream()
                .filter(row -> row.key().bucket().equals(BucketRecord.BUCKETS) && row.value().length > 0)
                .toList();
        return Futures.all(
                records,
                row -> buckets.takeOver(
                        page.cluster(), beganMillis, row.key().key(), RegisterValue.decode(row.value())));
    }

    /** Notes for each former space in the page which one it has become. */
    private CompletableFuture<Void> findSpaces(Page page, Map<String, Optional<String>> spaces) {
        List<String> former = page.rows().stream()
                .flatMap(row -> formerSpace(row).stream())
                .distinct()
                .toList();
        Set<String> withFiles = page.rows().stream()
                .filter(row -> RegisterValue.isLive(row.value()))
                .flatMap(row -> formerSpace(row).stream())
                .collect(Collectors.toSet());
        return Futures.all(
                former,
                space -> buckets.presentSpace(page.cluster(), space, withFiles.contains(space))
                        .thenAccept(present -> spaces.put(space, present)));
    }

    /** The space of a file, a delete or a conflict. Empty for all other rows. */
    private static Optional<String> formerSpace(RegisterRow row) {
        RegisterKey key = row.key();
        if (key.bucket().equals(ConflictRecord.CONFLICTS) && row.live()) {
            return Optional.of(ConflictRecord.fileOf(key.key()).bucket());
        }
        return isRecord(key) || row.value().length == 0 || BucketRecord.isDeleteNotice(key)
                ? Optional.empty()
                : Optional.of(key.bucket());
    }

    /** Empty for what a deleted bucket has left. */
    private static Optional<String> presentSpace(RegisterRow row, Map<String, Optional<String>> spaces) {
        return formerSpace(row).flatMap(space -> spaces.getOrDefault(space, Optional.empty()));
    }

    private void takeOver(Store.Transaction tables, RegisterRow row, long mergedMillis) {
        try {
            RegisterValue value = RegisterValue.withHistory(row);
            if (!value.isNone()) {
                FormerClusterWrites.note(tables, value.time(), mergedMillis);
                Ballot ballot = new Ballot(value.time(), node.rpc().self());
                byte[] pending = FormerClusterWrites.asFastWrite(value).encode();
                fastWrites.add(tables, new PendingWriteRow(row.key(), value.id(), ballot, pending));
            }
        } catch (MalformedMessageException unreadable) {
            log.error("a version of {} cannot be read and is set aside: {}", row.key(), unreadable.getMessage());
            tables.putRegister(row);
            tables.setAsideRegister(row.key());
        }
    }

    /** Copies a conflict or the like, unless this cluster has or had the same record. */
    private CompletableFuture<?> copyRecord(RegisterRow row, Map<String, Optional<String>> spaces, long mergedMillis) {
        RegisterKey key = row.key();
        // An unfinished upload in parts ends with its cluster, and its sender begins anew. Usage is counted anew.
        if (!isRecord(key)
                || key.bucket().equals(BucketRecord.BUCKETS)
                || key.bucket().equals(UsageRecord.USAGE)
                || PartUploadName.isRecord(key)
                || PartUploadName.isPart(key)) {
            return completedFuture(null);
        }
        RegisterValue value = RegisterValue.decode(row.value());
        if (key.bucket().equals(BucketRecord.KEYS) && !value.isNone()) {
            return copyAccessKey(key, value, fastWrites.ageCheck().mayHideDelete(mergedMillis));
        }
        Optional<RegisterKey> copy = key.bucket().equals(ConflictRecord.CONFLICTS)
                ? presentSpace(row, spaces).map(space -> ConflictRecord.movedTo(space, key))
                : Optional.of(key);
        return value.absent() || copy.isEmpty()
                ? completedFuture(null)
                : buckets.writeIfNew(copy.get(), value.payload());
    }

    /** The copy keeps its id, which has its time. */
    private CompletableFuture<?> copyAccessKey(RegisterKey key, RegisterValue value, boolean mayHideRemoval) {
        return markOf(key.key()).thenCompose(mark -> {
            boolean wasRemoved = mark.filter(removal -> value.isFirst() || !value.isLaterThan(removal))
                    .isPresent();
            ChangeFunction change = current ->
                    (current.isNone() ? !mayHideRemoval && !wasRemoved : replaces(value, current, mayHideRemoval))
                            ? new ChangeFunction.Write(value.payload(), value.absent(), 0, value.ancestors())
                            : new ChangeFunction.Keep();
            return committer.repeat(key, value.id(), change, TIMEOUT);
        });
    }

    /**
     * The later change of an access key wins, also a removal, so that a merge undoes no revocation. Its creation is no change, because a
     * new cluster creates the key of its settings at any time.
     */
    private static boolean replaces(RegisterValue former, RegisterValue current, boolean mayHideRemoval) {
        return !former.isFirst() && (former.isLaterThan(current) || (current.isFirst() && !mayHideRemoval));
    }

    /** The mark that this cluster has had an access key, which outlasts its tombstone. One that a merge has brought does not count. */
    private CompletableFuture<Optional<RegisterValue>> markOf(String id) {
        String system = ReservedNotes.SYSTEM_BUCKET;
        return node.registers()
                .read(BucketRecord.registerOf(system), TIMEOUT)
                .thenCompose(found -> BucketRecord.of(found.value())
                        .filter(record -> ReservedNotes.isSystem(system, record.settings()))
                        .map(record -> node.registers()
                                .read(record.registerOf(system, ReservedNotes.KEY_MARKS + id), TIMEOUT)
                                .thenApply(mark -> Optional.of(mark.value())
                                        .filter(value -> !value.absent()
                                                && !Manifest.writtenOf(value).isTakenOver())))
                        .orElseGet(() -> completedFuture(Optional.empty())));
    }

    private static boolean isRecord(RegisterKey key) {
        return key.bucket().startsWith("$");
    }
}
