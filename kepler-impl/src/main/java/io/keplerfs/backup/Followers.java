package io.keplerfs.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.backup.site.SourceNode.BackupOwner;
import io.keplerfs.follow.feed.AwaitedWrites;
import io.keplerfs.values.Target;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Runs the mirrors and webhooks of a node, with one thread for each target while it waits for the lease. Thread-safe. */
public final class Followers implements AutoCloseable {
    /** Time to release the leases. If the cluster does not answer, they end after their ttl. */
    private static final Duration END_TIMEOUT = Duration.ofSeconds(2);

    private final FollowEnvironment environment;
    private final List<Thread> threads;

    /** @param awaited finds the requests of writers by the name of their target */
    public Followers(
            FollowEnvironment environment,
            Collection<Target> targets,
            Optional<BackupOwner> backup,
            Function<String, AwaitedWrites> awaited) {
        Deliveries deliveries = new Deliveries(
                new SourceNode(environment.random().nextLong(), environment.forcedEpoch(), environment.keys(), backup));
        this.environment = environment;
        this.threads = targets.stream()
                .map(target -> environment
                        .threads()
                        .newThread(new TargetFollower(environment, target, deliveries, awaited.apply(target.name()))))
                .toList();
    }

    public void start() {
        threads.forEach(Thread::start);
    }

    /** Breaks off the deliveries. A second interrupt breaks off a release that waits for other nodes. */
    @Override
    public void close() {
        interruptAndJoin();
        interruptAndJoin();
    }

    private void interruptAndJoin() {
        threads.forEach(Thread::interrupt);
        long deadlineNanos = environment.clock().nanoTime() + END_TIMEOUT.toNanos();
        for (Thread thread : threads) {
            Uninterruptibles.joinUninterruptibly(
                    thread, deadlineNanos - environment.clock().nanoTime(), TimeUnit.NANOSECONDS);
        }
    }
}
