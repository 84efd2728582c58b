package io.keplerfs.files.fast;

import static io.keplerfs.files.format.ConflictRecord.CONFLICTS;

import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.KeplerEvent;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.files.lookup.ListingPageBuilder;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the losing versions of conflicts, each in a register of its own ({@link ConflictRecord}), and drops them after their
 * retention. Those of a merge stay until somebody drops them. Thread-safe.
 *
 * <p>A bucket is named by its {@linkplain BucketNames space} here.
 *
 * <p>Before the references of an invisible version are released, {@link #keepsUpload} must be asked.
 *
 * @param events told of every conflict that this node stores, on any thread. It must not block
 */
public record ConflictStore(
        NodeContext node,
        RegisterReader reader,
        CurrentVersionReader versions,
        BucketCatalog buckets,
        ManifestCommitter committer,
        Consumer<KeplerEvent> events) {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** Longest time between two sweeps, each a local scan. A conflict may outlive its retention by this. */
    private static final Duration LONGEST_SWEEP = Duration.ofMinutes(10);

    private static final int PAGE = 200;
    private static final Logger log = LoggerFactory.getLogger(ConflictStore.class);

    /** Starts the sweeps. Called once, on the loop. */
    public void start() {
        Duration pause = Times.min(node.limits().conflictRetention(), LONGEST_SWEEP);
        node.loop().jobs().withPause("conflict-sweep", pause, this::sweep).startAfter(pause);
    }

    private CompletableFuture<Void> sweep() {
        Map<String, CompletableFuture<Boolean>> endedSpaces = new ConcurrentHashMap<>();
        return node.disk().forEachPage(CONFLICTS, rows -> Futures.all(rows, row -> dropIfExpired(row, endedSpaces)));
    }

    /** Makes the loser of a conflict durable on a majority. Does nothing if the conflict is stored already, or was dropped. */
    CompletableFuture<Void> keep(RegisterKey file, RegisterValue loser, VersionId winner, boolean isOfMerge) {
        // Nobody reviews the leases and cursors of mirrors.
        boolean stays = isOfMerge && !BucketNames.bucketOf(file.bucket()).equals(ReservedNotes.SYSTEM_BUCKET);
        ConflictRecord record = new ConflictRecord(winner, node.loop().wallMillis(), loser, stays);
        ChangeFunction change = current ->
                current.isNone() ? new ChangeFunction.Write(record.toBytes(), false) : new ChangeFunction.Keep();
        RegisterKey register = ConflictRecord.registerOf(file, record.loser().id());
        String name = ManifestCommitter.name(file);
        return committer
                .newId()
                .thenCompose(id -> committer
                        .commit(register, id, change, TIMEOUT)
                        .thenAccept(done -> {
                            if (done.value().id().equals(id)) {
                                log.info(
                                        "version {} of {} lost against {} and is kept as a conflict",
                                        record.loser().id(),
                                        name,
                                        winner);
                                events.accept(new KeplerEvent.ConflictRecorded(record.describe(file)));
                            }
                        }));
    }

    /**
     * Whether the upload stored a version that is kept as the loser of a conflict. Its references must stay as long. Fails if the
     * answer is unknown.
     */
    public CompletableFuture<Boolean> keepsUpload(RegisterKey file, VersionId version, VersionId upload) {
        return find(file.bucket(), file.key(), version, TIMEOUT)
                .thenApply(found -> found.filter(record -> Manifest.isOf(record.loser(), upload))
                        .isPresent());
    }

    /** The same for a reference, which does not name its version. Lists the conflicts of the file, so it asks more nodes. */
    public CompletableFuture<Boolean> keepsUpload(RegisterKey file, VersionId upload) {
        String prefix = ConflictRecord.prefixOf(file.bucket()) + file.key() + "/";
        return keepsUpload(prefix, "", upload);
    }

    private CompletableFuture<Boolean> keepsUpload(String prefix, String after, VersionId upload) {
        return reader.listRecords(CONFLICTS, prefix, after, PAGE, TIMEOUT).thenCompose(page -> {
            boolean found = page.entries().stream()
                    .map(entry -> ConflictRecord.fromBytes(entry.value().payload()))
                    .anyMatch(conflict -> Manifest.isOf(conflict.loser(), upload));
            return found || !page.more()
                    ? CompletableFuture.completedFuture(found)
                    : keepsUpload(prefix, page.next().orElseThrow(), upload);
        });
    }

    public CompletableFuture<ConflictRecord> require(String bucket, String key, VersionId loser, Duration timeout) {
        return find(bucket, key, loser, timeout)
                .thenCompose(found -> found.map(CompletableFuture::completedFuture)
                        .orElseGet(() -> CompletableFuture.failedFuture(
                                new NotFoundException("version " + loser + " of '" + key + "' in bucket '"
                                        + BucketNames.bucketOf(bucket) + "' is not kept as the loser of a conflict"))));
    }

    private CompletableFuture<Optional<ConflictRecord>> find(
            String bucket, String key, VersionId loser, Duration timeout) {
        return versions.newest(ConflictRecord.registerOf(bucket, key, loser), timeout)
                .thenApply(value ->
                        value.absent() ? Optional.empty() : Optional.of(ConflictRecord.fromBytes(value.payload())));
    }

    public CompletableFuture<ConflictPage> list(String bucket, ListOptions options) {
        String prefix = ConflictRecord.prefixOf(bucket);
        String after = options.after().map(last -> prefix + last).orElse("");
        String keys = prefix + options.prefix();
        int limit = Math.min(options.pageSize(), Lister.BATCH);
        return reader.listRecords(CONFLICTS, keys, after, limit, PutOptions.DEFAULT_TIMEOUT)
                .thenApply(page -> page(prefix, options.prefix(), page));
    }

    private static ConflictPage page(String prefix, String keyPrefix, ListResult page) {
        List<Conflict> conflicts = new ArrayList<>();
        String last = "";
        int weight = 0;
        for (ListResult.Entry entry : page.entries()) {
            if (weight >= ListingPageBuilder.FULL_WEIGHT) {
                return new ConflictPage(conflicts, Optional.of(last));
            }
            Conflict conflict =
                    ConflictRecord.fromBytes(entry.value().payload()).describe(ConflictRecord.fileOf(entry.key()));
            // The prefix "a/" also finds the records of the file "a".
            if (conflict.loser().key().startsWith(keyPrefix)) {
                conflicts.add(conflict);
                weight += ListingPageBuilder.weight(conflict.loser());
            }
            last = entry.key().substring(prefix.length());
        }
        return new ConflictPage(conflicts, page.more() ? Optional.of(last) : Optional.empty());
    }

    /**
     * Drops a conflict. Its register keeps a tombstone, so that a late delivery does not bring the conflict back.
     *
     * @param tombstoneId id of the tombstone
     * @return whether there was one
     */
    public CompletableFuture<Boolean> drop(
            String bucket, String key, VersionId loser, VersionId tombstoneId, Patience patience) {
        AtomicBoolean existed = new AtomicBoolean();
        RegisterKey register = ConflictRecord.registerOf(bucket, key, loser);
        return committer
                .commit(register, tombstoneId, ManifestCommitter.removal(existed), Terms.quorum(patience, TIMEOUT))
                .thenApply(done -> existed.get());
    }

    /** Drops the conflicts of a deleted bucket. Never fails: a conflict that is left expires. */
    public CompletableFuture<Void> dropAll(String bucket, ListOptions from) {
        return list(bucket, from)
                .thenCompose(page -> node.loop()
                        .forEach(
                                page.conflicts(),
                                conflict -> drop(
                                        bucket,
                                        conflict.loser().key(),
                                        conflict.loser().version()))
                        .thenApply(dropped -> page.next()))
                .thenCompose(Futures.ifPresent(after -> dropAll(bucket, from.withAfter(after))))
                .exceptionally(leftToExpiry -> null);
    }

    CompletableFuture<Boolean> drop(String bucket, String key, VersionId loser) {
        return committer.newId().thenCompose(id -> drop(bucket, key, loser, id, Patience.ENDLESS));
    }

    /**
     * Every owner of a record scans its own copy. The first one drops an expired conflict, the others find it dropped.
     *
     * <p>A node that is no longer an owner may still have a row from before. It would retry for ever. Every retry makes the
     * owners promise a new ballot, and the tombstone would never be old enough to be removed.
     */
    private CompletableFuture<?> dropIfExpired(RegisterRow row, Map<String, CompletableFuture<Boolean>> endedSpaces) {
        RegisterValue value = RegisterValue.decode(row.value());
        long ageMillis = node.nowMillis() - value.writtenMillis();
        Set<NodeId> owners = node.views().ownersOf(row.key()).owners();
        if (ageMillis < node.limits().conflictRetention().toMillis()
                || !owners.contains(node.rpc().self())) {
            return CompletableFuture.completedFuture(false);
        }
        RegisterKey file = ConflictRecord.fileOf(row.key().key());
        ConflictRecord record = ConflictRecord.fromBytes(value.payload());
        CompletableFuture<Boolean> mayGo = record.isOfMerge()
                ? endedSpaces.computeIfAbsent(file.bucket(), space -> buckets.hasEnded(space, TIMEOUT))
                : CompletableFuture.completedFuture(true);
        return mayGo.thenCompose(goes -> goes
                        ? drop(file.bucket(), file.key(), record.loser().id())
                        : CompletableFuture.completedFuture(false))
                .exceptionally(failure -> {
                    log.debug("conflict {} is over and cannot be ended yet: {}", row.key(), failure.toString());
                    return false;
                });
    }
}
