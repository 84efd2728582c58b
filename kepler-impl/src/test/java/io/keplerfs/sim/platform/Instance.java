package io.keplerfs.sim.platform;

import com.google.common.base.Throwables;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NodeHealth;
import io.keplerfs.backend.swim.SimSeeds;
import io.keplerfs.backend.swim.VirtualGossip;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.view.ViewPolicy;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.jdbc.VirtualSeeds;
import io.keplerfs.node.NodeInternals;
import io.keplerfs.node.NodeParts;
import io.keplerfs.node.backup.NodeTargets;
import io.keplerfs.node.discovery.Discovery;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.OnShutdown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One process of the application, from its start to its end. It treats its node as Spring or a plain Java program does. */
final class Instance extends WholeNode {

    private static final Duration PROBE_UNREADY = Duration.ofSeconds(1);
    private static final Duration PROBE_READY = Duration.ofSeconds(10);
    private static final Duration LEAVE_TIMEOUT = Duration.ofMillis(500);
    /** A closing node waits so long for its calls. */
    private static final Duration REQUESTS_END_WITHIN = Duration.ofSeconds(5);

    final int addressNumber;
    /** Whether the startup code reads a file as soon as it has a node. */
    boolean readsAtStart;

    private final PlatformRun run;
    private final World world;
    private final KeplerOptions options;
    private final SimSeeds seeds;
    private final String secret;
    private final InstanceBackup.Settings backupSettings;
    private final boolean hasBackup;
    private final long launchedNanos;
    private final CompletableFuture<Boolean> hasNode = new CompletableFuture<>();
    private final List<CompletableFuture<?>> requests = new ArrayList<>();

    private @Nullable Sockets sockets;
    private @Nullable Volume volume;
    private @Nullable VirtualGossip gossip;
    private @Nullable NodeInternals node;
    private @Nullable KeplerCluster application;
    private Optional<InstanceBackup> backup = Optional.empty();
    private boolean works;
    private boolean hasBucket;
    /** False while the platform asks for no readiness. */
    boolean isProbed = true;

    private boolean isNodeReady;
    private boolean isStopping;
    private Optional<String> obstacle = Optional.of("starting");
    private OptionalLong startedNanos = OptionalLong.empty();
    private long closingNanos = Long.MAX_VALUE;

    Instance(PlatformRun run, int addressNumber, NodeId id, SeedDatabase database, boolean ownsData) {
        super(run.world, addressNumber, id, true);
        this.ownsData = ownsData;
        this.run = run;
        this.addressNumber = addressNumber;
        world = run.world;
        launchedNanos = world.loop.nowNanos();
        hasBackup = run.plan.hasBackup;
        secret = database == run.platform.database ? "production" : "staging";
        backupSettings = database == run.platform.database ? run.platform.backup : run.platform.backupOfStaging;
        KeplerOptions.Builder settings =
                KeplerOptions.builder().label(name()).ownsData(ownsData).seedProvider(List::of);
        if (run.plan.statesDisks) {
            settings.disks(run.plan.disks())
                    .backup(run.plan.hasBackup ? Offsite.TARGET.name() : KeplerOptions.NO_BACKUP);
        } else {
            settings.disks(run.plan.disks()).expectedNodes(run.plan.expectedNodes);
        }
        if (run.plan.statesExpectedNodes) {
            settings.expectedNodes(run.plan.expectedNodes);
        }
        if (run.plan.onlyLeaves) {
            settings.onShutdown(OnShutdown.LEAVE);
        }
        options = (run.plan.autopilot ? settings : settings.autopilot(false)).build();
        JdbcSeeds provider = VirtualSeeds.of(database.newPool(), "shop", world.loop::nowNanos);
        provider.nodeStarts(options, gossipAddress());
        seeds = new SimSeeds(provider);
        release = run.plan.release;
        retention = RetentionTimes.of(options.collectAfter(), options.trashRetention());
        storeWrapper = disk -> volume = new Volume(run.platform, disk);
    }

    void mount(Instance predecessor) {
        diskContent.restore(predecessor.diskContent);
        diskContent.formatLevel = predecessor.diskContent.formatLevel;
    }

    void launch(boolean finishesItsStart) {
        works = finishesItsStart;
        world.note(works ? "start" : "broken start", this + " at " + host());

        syncWithin(Duration.ofMillis(run.plan.latencyMillis));
        start();
    }

    @Override
    protected Transport transport(SimProcess loop) {
        sockets = new Sockets(run.platform, loop, super.transport(loop));
        return sockets;
    }

    @Override
    protected Membership membership(SimProcess loop) {
        gossip = new VirtualGossip(world.loop, loop, run.platform, seeds, secret);
        return gossip;
    }

    @Override
    protected NodeTargets targets() {
        return hasBackup
                ? InstanceBackup.targetsOf(backupSettings, run.platform.restoreWithout, run.plan.hasReceiver)
                : NodeTargets.NONE;
    }

    @Override
    protected Optional<Discovery.Registry> registry() {
        return Optional.of(new Discovery.Registry(seeds.history(), seeds::problem, true));
    }

    /** The files are so small that only the lowest bandwidth lets a move take any time. */
    @Override
    protected NodeParts.Policy policy() {
        ViewPolicy views = new ViewPolicy(
                options.evictAfter(),
                options.replaceSameLabel(),
                options.minimumOwners(),
                Autopilot.of(options, options.onShutdown()));
        return new NodeParts.Policy(views, Bandwidth.LEAST, retention, true, ownsData, false);
    }

    @Override
    protected void built(NodeParts built) {
        node = new NodeInternals(built);
        built.holdForSeeds();
        if (hasBackup) {
            backup = Optional.of(new InstanceBackup(run, this, built));
        }
        if (run.plan.isSpring) {
            built.views().candidacy().awaitHost();
        }
    }

    @Override
    protected void startJobs(NodeParts built, Membership.Local local) {

        built.views().onChange(ownership -> run.judge.learned(this, ownership));
        node().startWithProvider(replication, local);
        application = built.openToApplication();
        run.judge.nodeStarted(this, Duration.ofNanos(world.loop.nowNanos() - launchedNanos));
        if (!run.plan.isSpring) {
            startedNanos = OptionalLong.of(launchedNanos);
        }
        life().when(built.awaitSeeds(), (isAlone, never) -> startApplication());
    }

    private void startApplication() {
        if (readsAtStart) {
            run.traffic.readAtStart(this);
        }
        backup.ifPresent(InstanceBackup::start);
        provideBucket();
        probe();
        if (works && run.plan.isSpring) {
            life().schedule(world.upTo(4_000), this::finishStart);
        }
        if (run.plan.isSpring && (works || world.oneIn(2))) {
            // A broken start then fails in a runner.
            node().parts().views().candidacy().hostRunsTasks();
        }
        hasNode.complete(true);
    }

    private void finishStart() {
        if (!isStopping) {
            startedNanos = OptionalLong.of(world.loop.nowNanos());
            node().parts().views().candidacy().hostIsReady();
        }
    }

    /** Does what {@code kepler.buckets} does. */
    private void provideBucket() {
        if (backup.filter(own -> !own.isOpen()).isPresent()) {
            life().schedule(Duration.ofMillis(50), this::provideBucket);
            return;
        }
        life().when(
                        cluster()
                                .bucketInfoAsync(World.BUCKET)
                                .thenApply(exists -> true)
                                .exceptionallyCompose(unknown -> cluster()
                                        .createBucketAsync(World.BUCKET)
                                        .thenApply(created -> true)),
                        (exists, failure) -> {
                            hasBucket = failure == null;
                            if (!hasBucket) {
                                life().schedule(Duration.ofSeconds(1), this::provideBucket);
                            }
                        });
    }

    /** Asks as the health indicator of Spring does. */
    private void probe() {
        if (!isProbed) {
            life().schedule(PROBE_UNREADY, this::probe);
            return;
        }
        boolean tookCalls = takesCalls();
        CompletableFuture<Optional<String>> answer = node().health(false).thenCompose(health -> {
            isNodeReady = health.ready() && hasBucket;
            if (!health.ready()) {
                return node().parts().rolloutObstacle().thenApply(why -> works ? why : Optional.of(health.reason()));
            }
            return works && hasBucket && startedNanos.isPresent()
                    ? node().parts().rolloutObstacle()
                    : CompletableFuture.completedFuture(Optional.of("starting"));
        });
        world.when(answer, (now, failure) -> {
            if (failure != null) {
                world.violation("a probe has failed: " + Throwables.getStackTraceAsString(failure));
            } else if (isUp() && !isStopping) {
                if (!now.equals(obstacle)) {
                    world.note(now.isEmpty() ? "ready" : "unready", this + " " + now.orElse(""));
                }
                obstacle = now;
                if (!tookCalls) {
                    run.traffic.burst(this);
                }
                life().schedule(isReady() ? PROBE_READY : PROBE_UNREADY, this::probe);
            }
        });
    }

    /** Whether the last probe has failed only because of the rollout gate. */
    boolean isHeldByRollout() {
        return isNodeReady && obstacle.filter(why -> !why.equals("starting")).isPresent();
    }

    <T> CompletableFuture<T> serve(Function<KeplerCluster, CompletableFuture<T>> call) {
        CompletableFuture<T> request = world.call(this, inner -> call.apply(Objects.requireNonNull(application)));
        requests.add(request);
        return request.whenComplete((result, failure) -> requests.removeIf(CompletableFuture::isDone));
    }

    /** Handles SIGTERM: the node hands over, lets its calls end, gives up its row, and leaves. */
    void terminate(Runnable exit) {
        isStopping = true;
        CompletableFuture<?> closed = hasNode.thenCompose(started -> handOver())
                .thenCompose(handedOver ->
                        backup.map(InstanceBackup::stop).orElseGet(() -> CompletableFuture.completedFuture(null)))
                .thenAcceptAsync(handedOver -> leaveIfJoining(), life()::execute)
                .thenCompose(handedOver -> CompletableFuture.anyOf(
                        CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new))
                                .exceptionally(failed -> null),
                        life().elapsed(REQUESTS_END_WITHIN)))
                .thenComposeAsync(idle -> leave(), life()::execute)
                .thenCompose(left ->
                        backup.map(InstanceBackup::release).orElseGet(() -> CompletableFuture.completedFuture(null)));
        life().when(closed, (done, failure) -> {
            if (failure != null) {
                world.violation("a stop has failed: " + Throwables.getStackTraceAsString(failure));
            }
            exit.run();
        });
    }

    private CompletableFuture<?> handOver() {
        closingNanos = world.loop.nowNanos();
        return node().parts().handOver(Optional.empty());
    }

    private void leaveIfJoining() {
        if (node().parts().views().candidacy().hasPromised()) {
            gossip().orElseThrow().leave(LEAVE_TIMEOUT);
        }
    }

    private CompletableFuture<?> leave() {
        seeds.close();
        VirtualGossip membership = gossip().orElseThrow();
        membership.leave(LEAVE_TIMEOUT);
        return membership.departure();
    }

    /** Ends the process on a machine that stays. */
    void exit() {
        closingNanos = Math.min(closingNanos, world.loop.nowNanos());
        crash();
        Optional.ofNullable(sockets).ifPresent(Sockets::close);
    }

    /** The time from the end of the application's start until now, or until its node began to close. Empty if it has not started. */
    Optional<Duration> timeInService() {
        return startedNanos.stream()
                .mapToObj(since -> Duration.ofNanos(Math.min(closingNanos, world.loop.nowNanos()) - since))
                .findAny();
    }

    boolean hasBeenClosingFor(Duration time) {
        return world.loop.nowNanos() - time.toNanos() > closingNanos;
    }

    /** Lets time pass. */
    NodeHealth askForHealth() {
        return await(node().health(true)
                .thenCompose(own -> node().parts().mirroring().addTo(own, true)));
    }

    /** Lets time pass. */
    Optional<String> askForUnfinishedWork() {
        return await(node().unfinishedWork());
    }

    <T> T await(CompletableFuture<T> answer) {
        world.failureOf(answer);
        return answer.join();
    }

    /** The result of the last probe. */
    boolean isReady() {
        return obstacle.isEmpty() && !isStopping;
    }

    /** Code that has waited for its node makes calls even before the balancer sends requests. */
    boolean takesCalls() {
        return isUp() && isNodeReady && !isStopping;
    }

    /** Whether the application has its node, and so can call it. */
    boolean hasNode() {
        return hasNode.isDone();
    }

    /** Whether its restore has ended, if it has had one. */
    boolean servesFiles() {
        return backup.filter(InstanceBackup::isOpen).isPresent();
    }

    InstanceBackup backup() {
        return backup.orElseThrow();
    }

    void orderAdoption() {
        backup.orElseThrow().orderAdoption();
    }

    boolean isJob() {
        return !ownsData;
    }

    boolean isStopping() {
        return isStopping;
    }

    String host() {
        return "host" + addressNumber;
    }

    String gossipAddress() {
        return host() + ":1";
    }

    Sockets sockets() {
        return Objects.requireNonNull(sockets);
    }

    Volume volume() {
        return Objects.requireNonNull(volume);
    }

    Optional<VirtualGossip> gossip() {
        return Optional.ofNullable(gossip);
    }

    private NodeInternals node() {
        return Objects.requireNonNull(node);
    }

    /** Lets time pass. */
    String describe() {
        return this + (isReady() ? " is ready, " + askForHealth().reason() : " " + obstacle.orElse("stops"));
    }

    @Override
    public String toString() {
        return name();
    }
}
