package io.keplerfs.sim.platform;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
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

    private final PlatformRun run;
    private final StoreChanges changes;

    Archive(PlatformRun run) {
        this.run = run;
        changes = new StoreChanges(run.world.random, 3 * WholeNode.CHUNK);
    }

    /** Returns the image of the cluster after so many changes. Empty if it has not answered. */
    Optional<StoreImage> change(int count) {
        Optional<Boolean> isDone = ask(cluster -> {
            for (int left = count; left > 0; left--) {
                changeOnce(cluster);
                run.world.threads.sleep(run.world.upTo(1L << run.world.random.nextInt(11)));
            }
            return true;
        });
        run.world.pass(DELIVERED_WITHIN);
        return isDone.flatMap(done -> ask(StoreImage::of));
    }

    private void changeOnce(KeplerCluster cluster) throws IOException {
        changes.changeFile(cluster, World.BUCKET);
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
