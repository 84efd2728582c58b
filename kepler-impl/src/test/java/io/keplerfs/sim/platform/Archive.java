package io.keplerfs.sim.platform;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Plays an application that uses all that a backup must keep, and checks {@link Law#SAME_STORE}. It lets time pass. */
final class Archive {
    /** The backup has a change after this time, even if the instances are then killed. */
    private static final Duration DELIVERED_WITHIN = Duration.ofSeconds(30);

    /** Its versioning is turned on and suspended again and again. */
    private static final String SWITCHED = "drafts";

    private static final String TRASH = new UploadPath(SWITCHED, "").trash();
    private static final String VAULT = "vault";

    private final PlatformRun run;
    private final StoreChanges changes;

    Archive(PlatformRun run) {
        this.run = run;
        changes = new StoreChanges(run.world.random, 3 * WholeNode.CHUNK);
    }

    /** Returns the image of the cluster after so many changes. Empty if it has not answered. */
    Optional<StoreImage> change(int count) {
        Optional<Boolean> isDone = ask(cluster -> {
            createBuckets(cluster);
            for (int left = count; left > 0; left--) {
                changeOnce(cluster);
                run.world.threads.sleep(run.world.upTo(1L << run.world.random.nextInt(11)));
            }
            return true;
        });
        run.world.pass(DELIVERED_WITHIN);
        return isDone.flatMap(done -> ask(StoreImage::of));
    }

    private static void createBuckets(KeplerCluster cluster) throws IOException {
        cluster.createBucket(SWITCHED);
        cluster.createBucket(TRASH, BucketSettings.DEFAULTS.withNote(UploadPath.TRASH_MARK, SWITCHED));
        cluster.createBucket(
                VAULT, BucketSettings.DEFAULTS.withVersioning(Versioning.ON).withHolds());
    }

    private void changeOnce(KeplerCluster cluster) throws IOException {
        int number = run.world.random.nextInt(1000);
        switch (run.world.random.nextInt(30)) {
            case 0 -> changes.switchVersioning(cluster, SWITCHED);
            case 1 -> cluster.admin().quotas().set(VAULT, Quota.NONE.withFiles(10_000 + number));
            case 2 -> cluster.admin().accessKeys().create(AccessKeyOptions.named("reader " + number));
            case 3 -> cluster.changeBucket(VAULT, now -> now.withNote("team", "number " + number));
            default ->
                changes.changeFile(
                        cluster, run.world.anyOf(List.of(World.BUCKET, SWITCHED, SWITCHED, TRASH, VAULT, VAULT)));
        }
    }

    void requireSameAs(StoreImage before) {
        Optional<StoreImage> now = ask(StoreImage::of);
        now.ifPresent(image -> run.world.count("compared restore"));
        List<String> differences = now.map(before::differencesTo).orElse(List.of());
        if (!differences.isEmpty()) {
            run.judge.broken(Law.SAME_STORE, "the restored cluster differs:\n" + String.join("\n", differences));
        }
    }

    /** Empty if the cluster is unavailable, which other laws judge. */
    <T> Optional<T> ask(Offsite.Call<T> call) {
        KeplerCluster cluster =
                run.world.threads.blocking(run.platform.wanted().get(0).cluster());
        SimThreads.Work<T> work = () -> call.on(cluster);
        CompletableFuture<T> answer = run.world.threads.start(run.world.outside(), work);
        run.world.becomesTrue(answer::isDone, Duration.ofMinutes(10));
        Optional<Throwable> failure = run.world.failureOf(answer);
        if (failure.filter(cause -> !(cause instanceof UnavailableException || cause instanceof IndeterminateException))
                .isPresent()) {
            throw new AssertionError(failure.get());
        }
        return failure.isEmpty() ? Optional.of(answer.join()) : Optional.empty();
    }
}
