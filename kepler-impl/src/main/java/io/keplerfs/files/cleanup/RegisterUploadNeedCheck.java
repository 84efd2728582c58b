package io.keplerfs.files.cleanup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.context.UploadNeedCheck;
import io.keplerfs.files.content.RunningUploads;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.fast.ConflictStore;
import io.keplerfs.files.fast.FastWriteReferences;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.HistoryReader;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Decides by registers, conflicts and this node's unfinished work whether an upload is needed. Thread-safe. */
public record RegisterUploadNeedCheck(
        Store store,
        RegisterReader reader,
        BucketCatalog buckets,
        ConflictStore conflicts,
        RunningUploads uploads,
        FastWriteReferences fastWrites,
        HistoryReader history)
        implements UploadNeedCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public CompletableFuture<Verdict> judge(Pin pin) {
        return store.read(tables -> neededHere(tables).test(pin.upload()))
                .thenCompose(here -> here ? completedFuture(Verdict.UNKNOWN) : ask(pin))
                .exceptionally(unknown -> Verdict.UNKNOWN);
    }

    private CompletableFuture<Verdict> ask(Pin pin) {
        return registerOf(pin).thenCompose(key -> read(key, pin.upload()));
    }

    private CompletableFuture<RegisterKey> registerOf(Pin pin) {
        return buckets.registerEvenIfDeleted(pin.bucket(), pin.key(), TIMEOUT);
    }

    @Override
    public CompletableFuture<Boolean> isUnused(Pin pin) {
        return registerOf(pin)
                .thenCompose(key -> reader.read(key).thenCompose(found -> uses(key, found.value(), pin.upload())))
                .thenApply(used -> !used);
    }

    private CompletableFuture<Boolean> uses(RegisterKey key, RegisterValue current, VersionId upload) {
        return history.needs(key, current, upload)
                .thenCompose(needed -> needed ? completedFuture(true) : conflicts.keepsUpload(key, upload));
    }

    /** Most uploads are needed, and a read proves that without an fsync. */
    private CompletableFuture<Verdict> read(RegisterKey key, VersionId upload) {
        return reader.read(key)
                .thenCompose(found -> history.needs(key, found.value(), upload))
                .thenCompose(needed -> needed ? completedFuture(Verdict.NEEDED) : resolve(key, upload));
    }

    private CompletableFuture<Verdict> resolve(RegisterKey key, VersionId upload) {

        return reader.resolve(key, upload, uploads.sealBallots(upload))
                .thenCompose(resolved -> uses(key, resolved.current(), upload))
                .thenApply(needed -> needed ? Verdict.NEEDED : Verdict.NOT_NEEDED);
    }

    @Override
    public Predicate<VersionId> neededHere(Store.Snapshot tables) {
        Set<VersionId> running = new HashSet<>(uploads.ids());
        return upload -> running.contains(upload) || fastWrites.keeps(tables, upload);
    }
}
