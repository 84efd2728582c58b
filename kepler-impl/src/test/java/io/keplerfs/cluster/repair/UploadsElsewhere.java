package io.keplerfs.cluster.repair;

import io.keplerfs.cluster.repair.context.UploadNeedCheck;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Answers that every upload is needed, and that none of them runs on this node. */
public final class UploadsElsewhere implements UploadNeedCheck {
    @Override
    public CompletableFuture<Verdict> judge(Pin pin) {
        return CompletableFuture.completedFuture(Verdict.NEEDED);
    }

    @Override
    public Predicate<VersionId> neededHere(Store.Snapshot tables) {
        return upload -> false;
    }

    @Override
    public CompletableFuture<Boolean> isUnused(Pin pin) {
        return CompletableFuture.completedFuture(false);
    }
}
