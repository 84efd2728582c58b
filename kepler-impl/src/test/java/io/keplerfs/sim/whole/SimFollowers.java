package io.keplerfs.sim.whole;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.backup.cluster.BackupEnvironment;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.follow.feed.AwaitedWrites;
import io.keplerfs.follow.feed.BucketFollower;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Runs the production {@link BucketFollower} and {@link Lease} on simulated nodes, as {@code TargetFollower} does on real ones. */
public final class SimFollowers {
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);
    private static final int KEYS_AT_ONCE = 3;

    private final SimThreads threads;
    private final String bucket;
    private final Consumer<Throwable> bugs;

    /** Is added to the time of the cluster, so that the work of each hour or week becomes due. */
    public Duration skipped = Duration.ZERO;

    /** Of the leases. The known seeds of the planted bugs depend on this value. */
    public Duration ttl = Duration.ofSeconds(12);

    /** Ends all followers. */
    public boolean isOver;

    /** Whether a follower that ends releases its lease. The known seeds of the planted bugs depend on the default. */
    public boolean releasesLeases;

    /** Whether each other bucket with a rule gets a follower too. */
    public boolean followsAllBuckets;

    /** Empty if no writer waits for the target. The known seeds of the planted bugs depend on the default. */
    public Optional<AwaitedWrites> awaited = Optional.empty();

    private CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);

    public SimFollowers(SimThreads threads, String bucket, Consumer<Throwable> bugs) {
        this.threads = threads;
        this.bucket = bucket;
        this.bugs = bugs;
    }

    /** Makes a node that has just begun to serve wait for the lease of a target. */
    public void start(WholeNode node, Target target, Delivery.Factory deliveries) {
        SimProcess life = node.life();
        KeplerCluster cluster = threads.blocking(node.cluster());
        EmbeddedCluster files = (EmbeddedCluster) node.cluster();
        TargetLink link = linkOf(life, target);

        threads.start(life, () -> {
                    while (!isOver) {
                        try {
                            Lease lease = acquire(
                                    SystemBucket.create(cluster),
                                    SystemBucket.lease(target.name()),
                                    LeaseOptions.of(node.name(), ttl).withPatience(Duration.ofDays(1)),
                                    link.clock(),
                                    link.random());
                            hold(
                                    files,
                                    lease,
                                    new BucketFollower.Setup(
                                            cluster,
                                            source -> threads.ended(files.newestBucketInfo(source)),
                                            node.name(),
                                            link,
                                            deliveries,
                                            this::runAll,
                                            lease.token(),
                                            awaited.orElseGet(AwaitedWrites::new)));
                        } catch (KeplerException unavailable) {
                            // The next attempt may find the cluster.
                        }
                        threads.sleep(LOOK_EVERY);
                    }
                    return true;
                })
                .whenComplete((ended, failure) -> {
                    if (failure instanceof Exception) {
                        bugs.accept(failure);
                    }
                });
    }

    public TargetLink linkOf(SimProcess life, Target target) {
        return new TargetLink(
                target, clockOf(life), Thread::new, count -> MoreExecutors.newDirectExecutorService(), life.random());
    }

    /** Ends all followers, and completes when the last lease is given up. */
    public CompletableFuture<Boolean> end() {
        isOver = true;
        return released;
    }

    private void hold(EmbeddedCluster files, Lease lease, BucketFollower.Setup setup) throws InterruptedException {
        released = new CompletableFuture<>();
        Renewals renewals = new Renewals(lease);
        SimProcess life = threads.life();
        setup.awaited().beginTerm(task -> onThread(life, Executors.callable(task)::call), lease::isHeld);
        if (followsAllBuckets) {
            followOthers(files, setup, () -> !isOver && !renewals.isEnded && lease.isHeld());
        }
        try (BucketFollower follower = new BucketFollower(setup, bucket)) {
            while (!isOver && lease.isHeld() && !follower.isFenced()) {
                threads.sleep(follower.step().orElse(LOOK_EVERY));
            }
        } finally {
            renewals.isEnded = true;
            setup.awaited().endTerm();
        }
        if (releasesLeases) {
            renewals.release();
        }
        released.complete(true);
    }

    private void followOthers(EmbeddedCluster files, BucketFollower.Setup setup, BooleanSupplier goesOn) {
        Set<String> followed = new HashSet<>(Set.of(bucket));
        onThread(() -> {
            for (; goesOn.getAsBoolean(); threads.sleep(LOOK_EVERY)) {
                for (String name : new TreeSet<>(threads.ended(files.followedBuckets())
                        .exceptionally(unavailable -> Set.of())
                        .join())) {
                    if (followed.add(name)) {
                        onThread(() -> follow(new BucketFollower(setup, name), goesOn) && followed.remove(name));
                    }
                }
            }
            return true;
        });
    }

    private boolean follow(BucketFollower follower, BooleanSupplier goesOn) throws InterruptedException {
        try (follower) {
            for (Optional<Duration> pause = follower.step();
                    pause.isPresent();
                    pause = goesOn.getAsBoolean() ? follower.step() : Optional.empty()) {
                threads.sleep(pause.get());
            }
        }
        return true;
    }

    private void onThread(SimThreads.Work<Boolean> work) {
        onThread(threads.life(), work);
    }

    private void onThread(SimProcess life, SimThreads.Work<?> work) {
        threads.start(life, work).whenComplete((ended, failure) -> {
            if (failure instanceof Exception) {
                bugs.accept(failure);
            }
        });
    }

    /** Holds a lease as {@link BackupEnvironment.Leases} does. */
    public void holdWhile(Bucket system, String key, LeaseOptions options, BackupEnvironment.Work work)
            throws IOException {
        Lease lease = acquire(
                system, key, options, clockOf(threads.life()), threads.life().random());
        Renewals renewals = new Renewals(lease);
        try {
            work.run(lease);
        } finally {
            renewals.release();
        }
    }

    /** Renews a lease on a thread of its own. */
    private final class Renewals {
        private final Lease lease;
        private boolean isEnded;
        private boolean isRenewing;

        Renewals(Lease lease) {
            this.lease = lease;
            threads.start(threads.life(), () -> {
                for (threads.sleep(ttl.dividedBy(3)); !isEnded; threads.sleep(ttl.dividedBy(3))) {
                    isRenewing = true;
                    try {
                        lease.renew();
                    } catch (KeplerException failed) {
                        // The lease ends by itself.
                    }
                    isRenewing = false;
                }
                return true;
            });
        }

        /** A renewal holds a real lock of the lease, on which no thread of the simulation may wait. */
        void release() {
            isEnded = true;
            while (isRenewing) {
                threads.sleep(Duration.ofMillis(10));
            }
            lease.close();
        }
    }

    private void runAll(List<Runnable> tasks) {
        Iterator<Runnable> left = tasks.iterator();
        threads.await(CompletableFuture.allOf(IntStream.range(0, Math.min(KEYS_AT_ONCE, tasks.size()))
                .mapToObj(worker -> threads.start(threads.life(), () -> {
                    while (left.hasNext()) {
                        left.next().run();
                    }
                    return true;
                }))
                .toArray(CompletableFuture<?>[]::new)));
    }

    /** The package of the lease keeps its clock to itself. */
    private Lease acquire(Bucket system, String key, LeaseOptions options, FollowClock clock, RandomGenerator random)
            throws KeplerException {
        try {
            Class<?> type = Class.forName("io.keplerfs.lock.LeaseEnvironment");
            Object environment = Proxy.newProxyInstance(
                    type.getClassLoader(),
                    new Class<?>[] {type},
                    (self, method, arguments) -> switch (method.getName()) {
                        case "nanoTime" -> clock.nanoTime();
                        case "newId" -> Long.toHexString(random.nextLong());
                        default -> {
                            clock.pause((Duration) arguments[0]);
                            yield null;
                        }
                    });
            Method acquire =
                    Lease.class.getDeclaredMethod("acquire", Bucket.class, String.class, LeaseOptions.class, type);
            acquire.setAccessible(true);
            return (Lease) acquire.invoke(null, system, key, options, environment);
        } catch (InvocationTargetException failed) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(failed.getCause()));
            throw (KeplerException) failed.getCause();
        } catch (ReflectiveOperationException renamed) {
            throw new LinkageError("cannot give a lease another clock", renamed);
        }
    }

    public FollowClock clockOf(SimProcess life) {
        return new FollowClock() {
            @Override
            public long nanoTime() {
                return life.nanoTime();
            }

            @Override
            public long clusterMillis() {
                return life.time().millis() + skipped.toMillis();
            }

            @Override
            public Instant wall() {
                return Instant.ofEpochMilli(life.wallMillis());
            }

            @Override
            public void pause(Duration time) {
                threads.sleep(time);
            }

            @Override
            public void pauseUntil(CompletableFuture<?> event, Duration atMost) {
                threads.await(life.awaitAtMost(atMost, event));
            }
        };
    }
}
