package io.keplerfs.sim.whole;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.follow.feed.BucketFollower;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.Target;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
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
                            Lease lease = acquire(SystemBucket.create(cluster), target, node.name(), link);
                            hold(
                                    lease,
                                    new BucketFollower.Setup(
                                            cluster,
                                            name -> threads.ended(files.newestBucketInfo(name)),
                                            node.name(),
                                            link,
                                            deliveries,
                                            this::runAll,
                                            lease.token()));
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

    private void hold(Lease lease, BucketFollower.Setup setup) throws InterruptedException {
        AtomicBoolean isReleased = new AtomicBoolean();
        threads.start(threads.life(), () -> {
            for (threads.sleep(ttl.dividedBy(3)); !isReleased.get(); threads.sleep(ttl.dividedBy(3))) {
                try {
                    lease.renew();
                } catch (KeplerException failed) {
                    // The lease ends by itself.
                }
            }
            return true;
        });
        try (BucketFollower follower = new BucketFollower(setup, bucket)) {
            while (!isOver && lease.isHeld() && !follower.isFenced()) {
                threads.sleep(follower.step().orElse(LOOK_EVERY));
            }
        } finally {
            isReleased.set(true);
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
    private Lease acquire(Bucket system, Target target, String node, TargetLink link) throws Exception {
        Class<?> type = Class.forName("io.keplerfs.lock.LeaseEnvironment");
        Object environment = Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> switch (method.getName()) {
                    case "nanoTime" -> link.clock().nanoTime();
                    case "newId" -> Long.toHexString(link.random().nextLong());
                    default -> {
                        link.clock().pause((Duration) arguments[0]);
                        yield null;
                    }
                });
        Method acquire = Lease.class.getDeclaredMethod("acquire", Bucket.class, String.class, LeaseOptions.class, type);
        acquire.setAccessible(true);
        LeaseOptions options = LeaseOptions.of(node, ttl).withPatience(Duration.ofDays(1));
        try {
            return (Lease) acquire.invoke(null, system, SystemBucket.lease(target.name()), options, environment);
        } catch (InvocationTargetException failed) {
            Throwables.throwIfInstanceOf(Objects.requireNonNull(failed.getCause()), Error.class);
            throw (Exception) failed.getCause();
        }
    }

    private FollowClock clockOf(SimProcess life) {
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
        };
    }
}
