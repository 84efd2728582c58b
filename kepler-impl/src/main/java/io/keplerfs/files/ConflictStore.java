package io.keplerfs.files;

import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Durability;
import io.keplerfs.KeplerEvent;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.register.Change;
import io.keplerfs.register.ChangeResult;
import io.keplerfs.register.ListResult;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the losing versions of conflicts, each in a register of its own ({@link ConflictRecord}), and drops them after their
 * retention. Thread-safe.
 *
 * <p>Before the references of an invisible version are released, {@link #keepsUpload} must be asked.
 */
final class ConflictStore {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** Longest time between two sweeps, each a local scan. A conflict may outlive its retention by this. */
    private static final Duration LONGEST_SWEEP = Duration.ofMinutes(10);

    private static final int SWEEP_BATCH = 200;
    private static final Logger log = LoggerFactory.getLogger(ConflictStore.class);

    private final NodeContext node;
    private final CurrentVersionReader versions;
    private final ManifestCommitter committer;
    private final Consumer<KeplerEvent> events;

    /** @param events told of every conflict that this node stores, on any thread. It must not block */
    ConflictStore(
            NodeContext node,
            CurrentVersionReader versions,
            ManifestCommitter committer,
            Consumer<KeplerEvent> events) {
        this.node = node;
        this.versions = versions;
        this.committer = committer;
        this.events = events;
    }

    /** Starts the sweeps. Called once, on the loop. */
    void start() {
        Duration kept = node.limits().conflictRetention();
        Duration period = kept.compareTo(LONGEST_SWEEP) < 0 ? kept : LONGEST_SWEEP;
        node.loop().schedule(period, () -> {
            sweep();
            start();
        });
    }

    /** Makes the loser of a conflict durable on a majority. Does nothing if the conflict is stored already, or was dropped. */
    CompletableFuture<Void> keep(RegisterKey file, RegisterValue loser, VersionId winner) {
        ConflictRecord record = new ConflictRecord(winner, node.loop().wallMillis(), loser);
        Change change = current ->
                current.isNone() ? new Change.Write(record.toBytes(), false) : (Change.Decision) new Change.Keep();
        return node.newId()
                .thenCompose(id -> change(ConflictRecord.registerOf(file, loser.id()), id, change)
                        .thenAccept(done -> {
                            if (done.value().id().equals(id)) {
                                log.info(
                                        "version {} of {} lost against {} and is kept as a conflict",
                                        loser.id(),
                                        ManifestCommitter.name(file),
                                        winner);
                                events.accept(new KeplerEvent.ConflictRecorded(record.describe(file)));
                            }
                        }));
    }

    private CompletableFuture<ChangeResult.Done> change(RegisterKey conflict, VersionId id, Change change) {
        return committer.commit(conflict, id, false, change, Durability.QUORUM, TIMEOUT);
    }

    /**
     * Whether the upload stored a version that is kept as the loser of a conflict. Its references must stay as long. Fails if the
     * answer is unknown.
     */
    CompletableFuture<Boolean> keepsUpload(RegisterKey file, VersionId version, VersionId upload) {
        return find(file.bucket(), file.key(), version, TIMEOUT)
                .thenApply(found -> found.filter(record -> Manifest.isOf(record.loser(), upload))
                        .isPresent());
    }

    /** The same for a reference, which does not name its version. Lists the conflicts of the file, so it asks more nodes. */
    CompletableFuture<Boolean> keepsUpload(RegisterKey file, VersionId upload) {
        return keepsUpload(file.bucket(), file.key(), upload, ConflictRecord.prefixOf(file.bucket()));
    }

    private CompletableFuture<Boolean> keepsUpload(String bucket, String key, VersionId upload, String after) {
        String prefix = ConflictRecord.prefixOf(bucket) + key + "/";
        return node.list(ConflictRecord.CONFLICTS, ConflictRecord.SHARDS, prefix, after, "", SWEEP_BATCH, TIMEOUT)
                .thenCompose(page -> {
                    boolean found = page.entries().stream()
                            .anyMatch(entry ->
                                    ConflictRecord.fileOf(entry.key()).key().equals(key) && isOf(entry, upload));
                    return found || !page.more()
                            ? CompletableFuture.completedFuture(found)
                            : keepsUpload(
                                    bucket,
                                    key,
                                    upload,
                                    page.entries()
                                            .get(page.entries().size() - 1)
                                            .key());
                });
    }

    private static boolean isOf(ListResult.Entry entry, VersionId upload) {
        return ConflictRecord.fromBytes(entry.value().payload())
                .manifest()
                .upload()
                .equals(upload);
    }

    CompletableFuture<ConflictRecord> require(String bucket, String key, VersionId loser, Duration timeout) {
        return find(bucket, key, loser, timeout)
                .thenCompose(found -> found.map(CompletableFuture::completedFuture)
                        .orElseGet(() ->
                                CompletableFuture.failedFuture(new NotFoundException("version " + loser + " of '" + key
                                        + "' in bucket '" + bucket + "' is not kept as the loser of a conflict"))));
    }

    private CompletableFuture<Optional<ConflictRecord>> find(
            String bucket, String key, VersionId loser, Duration timeout) {
        return versions.newest(ConflictRecord.registerOf(bucket, key, loser), timeout)
                .thenApply(value ->
                        value.absent() ? Optional.empty() : Optional.of(ConflictRecord.fromBytes(value.payload())));
    }

    CompletableFuture<ConflictPage> list(String bucket, ListOptions options) {
        String prefix = ConflictRecord.prefixOf(bucket);
        String after = options.after().map(last -> prefix + last).orElse("");
        return node.list(
                        ConflictRecord.CONFLICTS,
                        ConflictRecord.SHARDS,
                        prefix + options.prefix(),
                        after,
                        "",
                        Math.min(options.pageSize(), Lister.BATCH),
                        PutOptions.DEFAULT_TIMEOUT)
                .thenApply(page -> page(prefix, page));
    }

    private static ConflictPage page(String prefix, ListResult.Page page) {
        List<Conflict> conflicts = new ArrayList<>();
        String last = "";
        int weight = 0;
        for (ListResult.Entry entry : page.entries()) {
            if (weight >= ListingPageBuilder.FULL_WEIGHT) {
                return new ConflictPage(conflicts, Optional.of(last));
            }
            Conflict conflict =
                    ConflictRecord.fromBytes(entry.value().payload()).describe(ConflictRecord.fileOf(entry.key()));
            conflicts.add(conflict);
            weight += ListingPageBuilder.weight(conflict.loser());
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
    CompletableFuture<Boolean> drop(String bucket, String key, VersionId loser, VersionId tombstoneId) {
        AtomicBoolean existed = new AtomicBoolean();
        Change tombstone = current -> {
            existed.set(!current.absent());
            return current.absent() ? new Change.Keep() : new Change.Write(new byte[0], true);
        };
        return change(ConflictRecord.registerOf(bucket, key, loser), tombstoneId, tombstone)
                .thenApply(done -> existed.get());
    }

    CompletableFuture<Boolean> drop(String bucket, String key, VersionId loser) {
        return node.newId().thenCompose(id -> drop(bucket, key, loser, id));
    }

    /**
     * Every owner of a record scans its own copy. The first one drops an expired conflict, the others find it dropped.
     *
     * <p>A node that is no longer an owner may still have a row from before. It would retry for ever. Every retry makes the
     * owners promise a new ballot, and the tombstone would never be old enough to be removed.
     */
    private void sweep() {
        for (int shard = 0; shard < ConflictRecord.SHARDS; shard++) {
            if (owns(shard)) {
                sweep(shard, null);
            }
        }
    }

    private boolean owns(int shard) {
        return node.views()
                .ownership()
                .filter(known -> {
                    int partition = known.newest().ring().partitionOf(ConflictRecord.CONFLICTS, shard);
                    return known.ownerSets(partition).stream()
                            .anyMatch(owners -> owners.contains(node.rpc().self()));
                })
                .isPresent();
    }

    private void sweep(int shard, @Nullable String after) {
        long expiredMillis =
                node.loop().time().millis() - node.limits().conflictRetention().toMillis();
        node.loop()
                .when(
                        node.store()
                                .read(tables ->
                                        tables.registers(ConflictRecord.CONFLICTS, shard, "", after, SWEEP_BATCH)),
                        (rows, failure) -> {
                            if (rows != null) {
                                rows.forEach(row -> dropIfExpired(row, expiredMillis));
                                if (rows.size() == SWEEP_BATCH) {
                                    sweep(shard, rows.get(rows.size() - 1).key().key());
                                }
                            }
                        });
    }

    private void dropIfExpired(RegisterRow row, long expiredMillis) {
        RegisterValue value = RegisterValue.decode(row.value());
        if (value.absent() || value.millis() > expiredMillis) {
            return;
        }
        ConflictRecord record = ConflictRecord.fromBytes(value.payload());
        RegisterKey file = ConflictRecord.fileOf(row.key().key());
        drop(file.bucket(), file.key(), record.loser().id()).whenComplete((dropped, failure) -> {
            if (failure != null) {
                log.debug(
                        "conflict {} is over and cannot be ended yet: {}",
                        row.key().key(),
                        failure.toString());
            }
        });
    }
}
