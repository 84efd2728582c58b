package io.keplerfs.sim.platform;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.PathChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Stores files that are moved or deleted at once, and checks that each is as its last acknowledged change has left it, or as the next. */
final class ShortLives {
    private static final String PREFIX = "short-";

    private enum Stage {
        STORING,
        MOVING,
        MOVED,
        DELETING,
        DELETED
    }

    private static final class Life {
        final String key;
        Stage stage = Stage.STORING;

        Life(String key) {
            this.key = key;
        }

        String movedKey() {
            return key + "-moved";
        }

        /** The next access completes a move that has left its file under both keys. */
        boolean allows(boolean hasKey, boolean hasMovedKey) {
            return switch (stage) {
                case STORING, DELETING -> !hasMovedKey;
                case MOVING -> hasKey || hasMovedKey;
                case MOVED -> hasMovedKey && !hasKey;
                case DELETED -> !hasKey && !hasMovedKey;
            };
        }
    }

    private final PlatformRun run;
    private final List<Life> lives = new ArrayList<>();
    private int begun;

    ShortLives(PlatformRun run) {
        this.run = run;
    }

    CompletableFuture<Boolean> begin(Bucket bucket) {
        Life life = new Life(PREFIX + begun++);
        lives.add(life);
        boolean moves = run.world.oneIn(2);
        return bucket.putAsync(life.key, new byte[1])
                .thenCompose(stored -> moves ? move(bucket, life) : delete(bucket, life))
                .thenCompose(last -> {
                    life.stage = last;
                    run.world.count(moves ? "move" : "delete");
                    return completedFuture(true);
                });
    }

    private static CompletableFuture<Stage> move(Bucket bucket, Life life) {
        life.stage = Stage.MOVING;
        return ((InnerBucket) bucket)
                .changePathAsync(life.key, new PathChange.Move(life.movedKey(), false), PutOptions.defaults())
                .thenApply(id -> Stage.MOVED);
    }

    private static CompletableFuture<Stage> delete(Bucket bucket, Life life) {
        life.stage = Stage.DELETING;
        return bucket.deleteAsync(life.key).thenApply(existed -> Stage.DELETED);
    }

    CompletableFuture<Boolean> check(Bucket bucket) {
        return bucket.listPageAsync(ListOptions.prefix(PREFIX)).thenApply(page -> {
            Set<String> listed = page.files().stream().map(FileInfo::key).collect(Collectors.toSet());
            lives.stream()
                    .filter(life -> !life.allows(listed.contains(life.key), listed.contains(life.movedKey())))
                    .forEach(life -> run.judge.broken(life.key + " was " + life.stage + ", and the listing has "
                            + listed.stream()
                                    .filter(Set.of(life.key, life.movedKey())::contains)
                                    .toList()));
            return true;
        });
    }

    void forget() {
        lives.clear();
    }
}
