package io.keplerfs.sim.paths;

import com.google.common.reflect.Reflection;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.Quotas;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.expiry.WriteTimes;
import io.keplerfs.nio.AllowedDifference;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import java.lang.reflect.InvocationHandler;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** Runs one {@link Round} after the other in a bucket of its own. Each history must be one that a directory could have. */
class PathsWorkload implements Workload, Site {
    static final Duration ANSWERED_WITHIN = Duration.ofMinutes(10);

    private static final int ATTEMPTS = 20;

    final World world;
    final String bucket;
    final List<Round> rounds = new ArrayList<>();

    private final Optional<Focus> focus;
    private BucketSettings settings;
    private boolean hasQuota;

    PathsWorkload(World world, String bucket, Optional<Focus> focus) {
        this.focus = focus;
        this.world = world;
        this.bucket = bucket;
        BucketSettings kept = world.oneIn(2)
                ? BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON)
                : BucketSettings.DEFAULTS;
        settings = world.oneIn(3) ? kept.withEncryption() : kept;
        hasQuota = focus.isEmpty() && world.oneIn(5);
    }

    /** For a cluster whose format level may lack versions, encryption and quotas. */
    void keepBucketPlain() {
        settings = BucketSettings.DEFAULTS;
        hasQuota = false;
    }

    @Override
    public void begin() {
        insist("no bucket is created", this::createBucket);
    }

    private boolean createBucket() {
        try {
            connect(0).cluster().createBucket(bucket, settings);
            world.note("bucket", settings + (hasQuota ? " with a quota" : ""));
            return true;
        } catch (KeplerException failure) {
            return failure instanceof PreconditionFailedException;
        }
    }

    private void insist(String otherwise, Callable<Boolean> work) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            CompletableFuture<?> result = start(work);
            world.require(result::isDone, ANSWERED_WITHIN, "a call is never answered");
            if (Boolean.TRUE.equals(result.join())) {
                return;
            }
            world.pass(Duration.ofSeconds(1));
        }
        world.violation(otherwise);
    }

    @Override
    public CompletableFuture<?> step() {
        return newRound().run();
    }

    Round newRound() {
        Round round = new Round(this, bucket, "round" + rounds.size(), hasQuota, focus, world.random.split());
        rounds.add(round);
        return round;
    }

    @Override
    public void check() {
        for (Round round : rounds) {
            if (isDestroyed(round)) {
                continue;
            } else if (isFaulty()) {
                insist("a directory cannot be read", round::inspect);
            }
            round.violation(EnumSet.allOf(AllowedDifference.class)).ifPresent(world::violation);
        }
    }

    /** Whether faults have destroyed every replica of one of its keys. */
    boolean isDestroyed(Round round) {
        return false;
    }

    @Override
    public Connection connect(int caller) throws KeplerException {
        List<WholeNode> nodes = world.running(any -> true);
        if (nodes.isEmpty()) {
            throw new UnavailableException("no node runs");
        }
        WholeNode node = world.anyOf(nodes);
        SimProcess life = node.life();
        EmbeddedCluster cluster = (EmbeddedCluster) node.cluster();
        return new Connection(
                world.threads.blocking(cluster),
                () -> !life.isDead(),
                waiting(Quotas.class, cluster.admin().quotas()),
                Optional.of(waiting(WriteTimes.class, cluster.writeTimes())));
    }

    private <T> T waiting(Class<T> type, T real) {
        return Reflection.newProxy(
                type,
                (self, method, arguments) -> method.isDefault()
                        ? InvocationHandler.invokeDefault(self, method, arguments)
                        : world.threads.ended((CompletableFuture<?>) method.invoke(real, arguments)));
    }

    @Override
    public boolean isFaulty() {
        return false;
    }

    @Override
    public CompletableFuture<?> start(Callable<?> work) {
        return world.threads.start(world.outside(), work::call);
    }

    @Override
    public void sleep(Duration time) {
        world.threads.sleep(time);
    }

    @Override
    public long nanoTime() {
        return world.loop.nowNanos();
    }

    @Override
    public Instant now() {
        return Instant.ofEpochMilli(world.outside().wallMillis());
    }

    @Override
    public void note(String event, Object details) {
        world.note(event, details);
    }
}
