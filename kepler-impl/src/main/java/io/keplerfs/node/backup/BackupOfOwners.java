package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.Backup;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.follow.feed.SystemBucket;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Lets the writes of a node without data wait for the backup if those of the owners do, whatever its own settings say about disks. A write
 * that begins before the first view learns that after its commit. Thread-safe.
 *
 * @param own empty if the node has no backup, so that such writes fail
 */
record BackupOfOwners(Views views, Optional<Backup> own) implements Backup {
    @Override
    public boolean mayBeNeeded() {
        return views.ownership().isEmpty() || views.releases().ownersNeedBackup();
    }

    @Override
    public boolean covers(String bucket) {
        return own.map(backup -> backup.covers(bucket)).orElse(!bucket.equals(SystemBucket.NAME));
    }

    @Override
    public CompletableFuture<Boolean> admit(String bucket, CallContext call) {
        return ifNeeded(backup -> backup.admit(bucket, call)).thenApply(isToSave -> !Boolean.FALSE.equals(isToSave));
    }

    @Override
    public CompletableFuture<?> saveFile(String bucket, String key, CallContext call) {
        return ifNeeded(backup -> backup.saveFile(bucket, key, call));
    }

    @Override
    public CompletableFuture<?> saveCatalog(CallContext call) {
        return ifNeeded(backup -> backup.saveCatalog(call));
    }

    private CompletableFuture<?> ifNeeded(Function<Backup, CompletableFuture<?>> wait) {
        if (!views.releases().ownersNeedBackup()) {
            return completedFuture(true);
        }
        return own.isPresent()
                ? wait.apply(own.get())
                : failedFuture(
                        new UnavailableException("the owners have temporary disks, and this node has no BACKUP (backup)"
                                + " to wait for. Give it the backup and the target of the owners"));
    }
}
