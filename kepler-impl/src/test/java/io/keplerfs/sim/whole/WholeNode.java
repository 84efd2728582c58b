package io.keplerfs.sim.whole;

import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.SignedLink;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Listeners;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.RegisterHolders;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.space.TombstoneSweep;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.cluster.view.LevelAdmin;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Releases;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewPolicy;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.node.NodeInternals;
import io.keplerfs.node.NodeParts;
import io.keplerfs.node.backup.NodeTargets;
import io.keplerfs.node.discovery.Discovery;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** Runs the production parts of one node on a simulated disk and network, through crashes and restarts. */
public class WholeNode {
    public static final int CHUNK = 1024;
    public static final int INLINE = 64;
    private static final int BUFFERS = 8;

    private final World world;
    private final int number;
    private final NodeId id;
    private final boolean founds;
    public final DiskContent diskContent = new DiskContent();

    public final SimDisk.DiskFaults diskFaults = new SimDisk.DiskFaults();
    /** For the next start. */
    public RetentionTimes retention = World.AGES;
    /** For the next start. */
    public Release release = Release.THIS;
    /** Set before the first start. A node without data has only one life. */
    public boolean ownsData = true;
    /** For the next start. */
    public boolean compresses;
    /** For the next start. */
    public boolean compressesChunks;
    /** For the next start. */
    public SimLimits limits = SimLimits.PRODUCTION;

    public String zone = "";
    /** For the next start. */
    public Autopilot autopilot = Autopilot.LEAVING;

    /** For the next start. */
    public OptionalInt minimumOwners = OptionalInt.empty();

    public int replication = World.REPLICATION;

    /** Whether it has the default key for encrypted buckets. For the next start. */
    public boolean hasKeys;

    /** The member whose label it has from the next start on. */
    public WholeNode labelOf = this;
    /** Whether it goes on after it has found no twin. */
    public BooleanSupplier goesOnAlone = () -> true;
    /** Whether it looks among its seeds for a copy of itself at the next start, see {@link SimMembership#copiesAreSeeds}. */
    public boolean awaitsSeeds;

    /** Wraps the store at the next start. */
    public UnaryOperator<Store> storeWrapper = UnaryOperator.identity();

    /** Duration of every read of a caller's stream. */
    public Duration readDelay = Duration.ZERO;

    /** For the next start. */
    public long rebalanceBytesPerSecond = 1 << 20;

    /** So many of the next starts end before the node listens, as if its port were taken. Each is repeated at once. */
    public int failingStarts;
    /** So many starts after those crash when their run has entered the store, and before a member hears of it. */
    public int shortStarts;

    /** Why the last start has refused a rolling update. */
    public Optional<String> refusedStart = Optional.empty();

    private SimProcess life;
    private @Nullable SimDisk disk;
    private @Nullable NodeParts parts;
    private Optional<Ownership> knownAtCrash = Optional.empty();
    private Optional<View> afterCancelAtCrash = Optional.empty();
    private Duration skew = Duration.ZERO;
    private int lives;
    /** Whether its disk is gone, so that it never returns. */
    public boolean destroyed;

    protected WholeNode(World world, int number, boolean founds) {
        this(world, number, new NodeId(new UUID(0, number + 1)), founds);
    }

    protected WholeNode(World world, int number, NodeId id, boolean founds) {
        this.world = world;
        this.number = number;
        this.id = id;
        this.founds = founds;
        this.life = new SimProcess(world.loop, 0);
        life.kill();
    }

    public NodeId id() {
        return id;
    }

    /** A stopped node with a snapshot of this one's disk, on the machine with that number. */
    public WholeNode copyTo(int machine) {
        WholeNode copy = new WholeNode(world, machine, id, founds);
        copy.diskContent.restore(diskContent);
        copy.release = release;
        copy.limits = limits;
        return copy;
    }

    public NodeId machine() {
        return FaultyNetwork.machineAt("host" + number);
    }

    /** Whether this node has noticed that a node, perhaps itself, was put back and has yet to heal. */
    public boolean knowsToHaveForgotten(NodeId node) {
        return parts != null && new NodeInternals(parts).context().rpc().hasForgotten(node);
    }

    public boolean isTwin() {
        return parts != null && parts.isTwin();
    }

    public String name() {
        return FaultyNetwork.shortName(id);
    }

    public int lives() {
        return lives;
    }

    public boolean isUp() {
        return !life.isDead();
    }

    /** Whether it runs and has finished starting. */
    public boolean isServing() {
        return isUp() && parts != null;
    }

    public boolean isPaused() {
        return life.isPaused();
    }

    /** Whether a process of this release would start on the disk, or would refuse its format level. */
    public boolean opensWith(Release other) {
        return other.knows(diskContent.formatLevel);
    }

    public boolean hasFailedDisk() {
        return disk != null && disk.failed().isPresent();
    }

    public SimProcess life() {
        return life;
    }

    /** The time of the cluster, as this node knows it. */
    public long clusterMillis() {
        return life.time().millis();
    }

    /** What a correct wall clock beside this node shows. */
    public long trueMillis() {
        return world.outside().wallMillis();
    }

    public void start() {
        if (isUp() || destroyed || (!ownsData && lives > 0)) {
            return;
        }
        lives++;
        world.trace().note("start " + name());
        SimProcess fresh = new SimProcess(world.loop, skew.toMillis(), limits.thresholds());
        SimDisk store = new SimDisk(world, fresh, id, diskContent, diskFaults);
        life = fresh;
        disk = store;
        parts = null;
        CompletableFuture<Run> begun = Run.begin(store, fresh.random().nextLong());
        HybridClock.open(fresh, store, id)
                .thenCombine(store.write(NodeParts::nextIncarnation), (clock, incarnation) -> {
                    if (failingStarts > 0) {
                        failingStarts--;
                        startAgain("failed starts");
                    } else if (shortStarts > 0) {
                        shortStarts--;
                        begun.join().advance().thenRun(() -> startAgain("short starts"));
                    } else {
                        run(fresh, store, clock, begun.join(), incarnation);
                    }
                    return true;
                });
    }

    private void run(SimProcess loop, SimDisk store, HybridClock clock, Run run, long incarnation) {
        Transport transport = transport(loop);
        Membership membership = membership(loop);
        NodeContext.Workers workers =
                new NodeContext.Workers(loop::execute, read -> loop.schedule(readDelay, read), loop::execute);
        NodeContext.Limits limits = limits();
        Listeners listeners = new Listeners(task -> {
            throw new IllegalStateException("simulated nodes have no event listeners");
        });
        NodeParts built = new NodeParts(
                new NodeParts.Environment(
                        loop,
                        storeWrapper.apply(store),
                        clock,
                        run,
                        transport,
                        membership,
                        listeners,
                        workers,
                        limits,
                        TestCalls.of(name(), limits.budget()),
                        SignedLink.Signer.NONE,
                        Runnable::run,
                        keys(loop),
                        targets(),
                        registry(),
                        Optional::empty),
                policy(),
                release);
        built(built);
        MemberInfo self = info(incarnation);
        NodeAddress address = self.address();
        List<MemberInfo> known =
                store.read(tables -> NodeParts.known(tables, self)).join();
        try {
            transport.start(new Transport.Local(id, "", 0, Keyring.of(""), Thread::new), built.handler());
        } catch (java.io.IOException impossible) {
            throw new IllegalStateException(impossible);
        }
        store.started();
        if (awaitsSeeds) {
            built.holdForSeeds();
        }
        // An older release goes on at its stored level.
        CompletableFuture<Void> lifted = release.oldestLevel() < FormatLevel.OLDEST.number()
                ? CompletableFuture.completedFuture(null)
                : built.views().lift().run();
        lifted.whenComplete((done, refusal) -> {
            refusedStart =
                    Optional.ofNullable(refusal).map(CompletionFailures::unwrap).map(Throwable::getMessage);
            if (refusal != null) {
                // A supervisor repeats a start that has failed at the disk. A refused one would only be refused again.
                boolean isRefused = CompletionFailures.unwrap(refusal) instanceof PreconditionFailedException;
                loop.execute(isRefused ? this::crash : () -> startAgain("failed starts"));
            }
        });
        lifted.thenCompose(done -> built.isAlone(address.host(), address.transferPort()))
                .thenAccept(isAlone -> {
                    parts = built;
                    if (isAlone && goesOnAlone.getAsBoolean()) {
                        join(built, loop, self, known);
                        if (awaitsSeeds) {
                            var unused = built.awaitSeeds();
                        }
                    }
                });
    }

    protected Transport transport(SimProcess loop) {
        return world.network().of(machine(), loop);
    }

    protected Membership membership(SimProcess loop) {
        return world.membership().of(loop);
    }

    protected NodeTargets targets() {
        return NodeTargets.NONE;
    }

    protected Optional<Discovery.Registry> registry() {
        return Optional.empty();
    }

    protected NodeParts.Policy policy() {
        return new NodeParts.Policy(
                new ViewPolicy(world.evictAfter, true, minimumOwners, autopilot),
                rebalanceBytesPerSecond,
                retention,
                true,
                ownsData,
                compressesChunks);
    }

    protected MemberInfo info(long incarnation) {
        NodeAddress address = new NodeAddress("host" + number, 0, 1, 1);
        return new MemberInfo(id, labelOf.name(), zone, ownsData ? 1 : 0, address, incarnation, MemberState.ALIVE);
    }

    /** The limits of the run that is starting. */
    protected NodeContext.Limits limits() {
        return new NodeContext.Limits(
                limits.smallBytes(),
                limits.mediumBytes(),
                limits.largeBytes(),
                compresses ? OptionalInt.of(0) : OptionalInt.empty(),
                TestCalls.budget(CHUNK, BUFFERS),
                retention.upload(),
                world.conflictsKept,
                TombstoneSweep.AGE,
                Duration.ofHours(12));
    }

    /** Is called at each start, before any message can arrive. */
    protected void built(NodeParts built) {}

    protected void startJobs(NodeParts built, Membership.Local local) {
        built.start(local.self(), replication, local);
    }

    /** Opens the disk for a test, while the node is down or paused. */
    protected Store openDisk() {
        return new SimDisk(world, world.outside(), id, diskContent, diskFaults);
    }

    /** Lets each sync take so long at most. */
    protected void syncWithin(Duration time) {
        diskFaults.maxSyncNanos = time.toNanos();
    }

    protected WrappingKeys keys(SimProcess loop) {
        if (!hasKeys) {
            return new WrappingKeys(Optional.empty(), new SplittableRandom(1));
        }
        SecretKey key = new SecretKeySpec(new byte[32], "AES");
        WrappingKeys keys = new WrappingKeys(Optional.of(() -> Map.of("default", List.of(key))), loop.random());
        keys.loadOn(Runnable::run).join();
        return keys;
    }

    private void join(NodeParts built, SimProcess loop, MemberInfo self, List<MemberInfo> known) {
        if (world.bug == PlantedNodeBug.UPLOADS_DROPPED_WITHOUT_ASKING) {
            onDisk(tables -> tables.uploadsIn(Reference.State.INTENT, Long.MAX_VALUE, 100))
                    .forEach(pin -> world.nodes.forEach(node -> node.drop(pin.upload())));
        }
        startJobs(
                built,
                new Membership.Local(
                        self,
                        founds ? List.of() : List.of("seed:1"),
                        known,
                        Keyring.of(""),
                        Network.LAN,
                        Duration.ofSeconds(1),
                        Duration.ofMillis(500),
                        loop.random(),
                        Thread::new));
    }

    private void drop(VersionId upload) {
        SimDisk running = disk;
        if (isUp() && running != null) {
            running.write(tables -> tables.release(upload, 100)).thenCompose(running::collect);
        }
    }

    public void crash() {
        if (isUp()) {
            world.trace().note("crash " + name());
            knownAtCrash = lastOwnership();
            afterCancelAtCrash = knownAtCrash.map(Ownership::current).filter(this::isAfterCancel);
            life.kill();
            parts = null;
            if (disk != null) {
                disk.crash();
            }
            world.membership().announce(machine(), MemberState.ALIVE);
            world.died(this);
        }
    }

    /** Lets some of the next starts fail or crash, often more than a report of a node has runs. */
    public WholeNode spoilStarts(SplittableRandom random) {
        failingStarts = random.nextInt(12);
        shortStarts = random.nextInt(12);
        return this;
    }

    private void startAgain(String fault) {
        world.count(fault);
        crash();
        start();
    }

    /** Sets its wall clock this far ahead of the true time. */
    public void setSkew(Duration ahead) {
        skew = ahead;
        life.setSkew(ahead.toMillis());
    }

    public KeplerCluster cluster() {
        return running().cluster();
    }

    /** See {@link NodeParts#openToApplication}. */
    public KeplerCluster openToApplication() {
        return running().openToApplication();
    }

    public Transport.Handler handler() {
        return running().handler();
    }

    public LevelAdmin levels() {
        return running().levels();
    }

    public Releases releases() {
        return running().views().releases();
    }

    public FormatLevel level() {
        return running().views().level();
    }

    /** Whether this node has seen a cancelled move end in this view, even if it has crashed since. */
    public boolean isAfterCancel(View view) {
        return afterCancelAtCrash.equals(Optional.of(view))
                || (parts != null && parts.views().isAfterCancel(view));
    }

    public Store store() {
        return Objects.requireNonNull(disk);
    }

    private NodeParts running() {
        NodeParts running = parts;
        if (running == null) {
            throw new IllegalStateException(name() + " is down");
        }
        return running;
    }

    @Nullable
    public Ownership ownership() {
        return parts == null ? null : parts.views().ownership().orElse(null);
    }

    /** What it knows, or knew when it last ran. */
    public Optional<Ownership> lastOwnership() {
        return Optional.ofNullable(ownership()).or(() -> knownAtCrash);
    }

    /** The cluster that it has left last, while it runs. */
    public Optional<UUID> formerCluster() {
        return parts == null ? Optional.empty() : parts.views().former().latest();
    }

    /** Who may have a copy of a register, while it runs. It knows that also in a cluster that has ended. */
    public Optional<RegisterHolders> holdersOf(RegisterKey key) {
        return parts == null ? Optional.empty() : parts.views().holdersOf(key);
    }

    /** Whether it has moved, and the other cluster has yet to hear of that. */
    public boolean isAnnouncingMerge() {
        return parts == null || parts.views().isAnnouncingMerge();
    }

    /** The time of the last merge that it knows of, or 0. */
    public long mergedMillis() {
        return parts == null ? 0 : parts.views().mergedMillis();
    }

    /** Whether it still brings files of its former cluster. */
    public boolean isHandingOver() {
        return parts == null || parts.views().former().isHandingOver();
    }

    /** Whether its health asks for the command that merges two clusters. Sends no message. */
    public boolean awaitsMergeOrder() {
        return isServing()
                && parts != null
                && !new NodeInternals(parts).mergeOrders().waiting().isEmpty();
    }

    public <T> T onDisk(java.util.function.Function<Store.Snapshot, T> query) {
        return diskContent.tables.read(query::apply);
    }
}
