package io.keplerfs.backup;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Termination;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.AwaitedWrites;
import io.keplerfs.follow.feed.BucketFollower;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.values.Target;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the lease of one target. While it holds that, it runs a {@link BucketFollower} for each bucket with a rule. It ends when its
 * thread is interrupted. Each target has threads of its own, so one that hangs delays no other.
 */
final class TargetFollower implements Runnable {
    /** Another node takes over after this time, a tenth more and two looks at the lease. That is well below 20 s. */
    private static final Duration TTL = Duration.ofSeconds(10);

    /** A request that runs out of patience forgets how long it has seen the holder silent. */
    private static final Duration PATIENCE = Duration.ofDays(3650);

    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** Follows a failure that will probably repeat, such as a user's bucket with the name of the system bucket. */
    private static final Duration REFUSED_PAUSE = Duration.ofSeconds(5);

    private static final Duration END_TIMEOUT = Duration.ofMillis(500);
    private static final int BUCKETS_AT_ONCE = 8;
    /** The receiver of a webhook is an application, which may have few threads. */
    private static final int EVENTS_AT_ONCE = 8;

    /** For the feed, and as many again for writers who wait. The {@code ByteBudget} admits fewer large files. */
    private static final int FILES_AT_ONCE = 64;

    private static final Logger log = LoggerFactory.getLogger(TargetFollower.class);

    private final FollowEnvironment environment;
    private final Target target;
    private final Delivery.Factory deliveries;
    private final AwaitedWrites awaited;
    private boolean wasRefused;

    TargetFollower(FollowEnvironment environment, Target target, Delivery.Factory deliveries, AwaitedWrites awaited) {
        this.environment = environment;
        this.target = target;
        this.deliveries = deliveries;
        this.awaited = awaited;
    }

    @Override
    public void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                environment.clock().pause(awaitAndHoldLease());
            }
        } catch (InterruptedException closing) {
            log.debug("stopped following for target {}", target);
        }
    }

    /** Returns the pause before the next attempt. */
    private Duration awaitAndHoldLease() throws InterruptedException {
        try {
            Bucket system = SystemBucket.create(environment.cluster());
            LeaseOptions options = LeaseOptions.of(environment.node(), TTL).withPatience(PATIENCE);
            try (Lease lease = Lease.acquire(system, SystemBucket.lease(target.name()), options);
                    Term term = new Term(lease)) {
                log.info("this node sends to target {}", target);
                term.run();
                log.info("this node has lost the lease of target {}", target);
            }
        } catch (PreconditionFailedException refused) {
            if (!wasRefused) {
                log.warn("target {} is not used yet: {}", target, refused.getMessage());
            }
            wasRefused = true;
            return REFUSED_PAUSE;
        } catch (KeplerException unavailable) {
            log.debug("the lease of target {} waits for the cluster", target, unavailable);
        } catch (RuntimeException bug) {
            log.warn("the work for target {} has failed, and begins again", target, bug);
            return REFUSED_PAUSE;
        }
        return LOOK_EVERY;
    }

    /** The time from acquiring the lease to its end. */
    private final class Term implements AutoCloseable {
        private final Lease lease;
        private final ScheduledThreadPoolExecutor renewals = pool(1);
        private final ScheduledThreadPoolExecutor steps = pool(BUCKETS_AT_ONCE);
        private final ScheduledThreadPoolExecutor keys =
                pool(target.kind() == Target.Kind.WEBHOOK ? EVENTS_AT_ONCE : FILES_AT_ONCE);
        private final ScheduledThreadPoolExecutor awaitedKeys = pool(FILES_AT_ONCE);
        private final Map<String, BucketFollower> followers = new ConcurrentHashMap<>();
        private final BucketFollower.Setup setup;
        private volatile boolean isLost;

        Term(Lease lease) {
            this.lease = lease;
            TargetLink link = new TargetLink(target, environment.clock(), environment.threads(), environment.random());
            this.setup = new BucketFollower.Setup(
                    environment.cluster(),
                    environment.newest(),
                    environment.node(),
                    link,
                    deliveries,
                    this::runAll,
                    lease.token(),
                    awaited);
        }

        private ScheduledThreadPoolExecutor pool(int threads) {
            ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(threads, environment.threads());
            pool.setKeepAliveTime(1, TimeUnit.MINUTES);
            pool.allowCoreThreadTimeOut(true);
            return pool;
        }

        private void runAll(List<Runnable> tasks) throws InterruptedException {
            keys.invokeAll(tasks.stream()
                    .map(task -> (Callable<Boolean>) () -> {
                        task.run();
                        return true;
                    })
                    .toList());
        }

        void run() throws InterruptedException {
            var unused = lease.keepRenewing(renewals, lost -> isLost = true);
            awaited.beginTerm(awaitedKeys, () -> !isLost && lease.isHeld());
            while (!isLost && lease.isHeld()) {
                try {
                    for (String bucket :
                            Waiting.forResult(environment.followed().get())) {
                        startIfNew(bucket);
                    }
                } catch (KeplerException unavailable) {
                    log.debug("the buckets of target {} cannot be found now", target, unavailable);
                }
                environment.clock().pause(LOOK_EVERY);
            }
        }

        private void startIfNew(String bucket) throws KeplerException {
            if (!followers.containsKey(bucket)
                    && FollowRule.in(environment.cluster().bucketInfo(bucket).settings(), target.name())
                            .isPresent()) {
                BucketFollower follower = new BucketFollower(setup, bucket);
                followers.put(bucket, follower);
                schedule(bucket, follower, Duration.ZERO);
            }
        }

        private void schedule(String bucket, BucketFollower follower, Duration pause) {
            var unused = steps.schedule(() -> step(bucket, follower), pause.toNanos(), TimeUnit.NANOSECONDS);
        }

        private void step(String bucket, BucketFollower follower) {
            boolean goesOn = false;
            try {
                Optional<Duration> pause = lease.isHeld() ? follower.step() : Optional.empty();
                pause.ifPresent(time -> schedule(bucket, follower, time));
                goesOn = pause.isPresent();
            } catch (InterruptedException | RejectedExecutionException ending) {
                log.debug("the follower of {} to {} ends", bucket, target);
            } catch (RuntimeException bug) {
                log.warn("the work for target {} has failed, and begins again", target, bug);
            } finally {
                if (!goesOn) {
                    // The next lease has a higher token, also if a restore has lowered the tokens.
                    if (follower.isFenced()) {
                        isLost = true;
                    }
                    follower.close();
                    followers.remove(bucket);
                }
            }
        }

        @Override
        public void close() {
            // A request that is broken off may still take effect, after those of the next holder.
            awaited.endTerm();
            awaitedKeys.shutdown();
            if (!Termination.await(awaitedKeys, END_TIMEOUT)) {
                log.debug("a writer has to ask the next holder of the lease of target {}", target);
            }

            List<ExecutorService> pools = List.of(steps, keys, awaitedKeys, renewals);
            pools.forEach(ExecutorService::shutdownNow);
            // An interrupted upload still needs the link, to abort its parts.
            if (!Termination.await(keys, Duration.ofSeconds(1))) {
                log.debug("a request to target {} is broken off", target);
            }
            setup.link().close();
            followers.values().forEach(BucketFollower::close);
            if (!pools.stream().allMatch(pool -> Termination.await(pool, END_TIMEOUT))) {
                log.debug("a request to target {} ends only with its timeout", target);
            }
        }
    }
}
