package io.keplerfs.sim;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.register.AcceptorServer;
import io.keplerfs.cluster.register.DamagedRegisters;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.ReplacedValueListener;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A node of the register simulation. Its disk survives restarts. */
final class SimNode implements SimHost {
    /** What all nodes of a run share. */
    record World(
            SimLoop loop,
            SimNetwork network,
            SimOwnership.Script script,
            Duration roundTimeout,
            Thresholds thresholds) {
        World(SimLoop loop, SimNetwork network, SimOwnership.Script script, Duration roundTimeout) {
            this(loop, network, script, roundTimeout, Thresholds.PRODUCTION);
        }
    }

    private final World world;
    private final NodeId id;
    private long skewMillis;
    private SimStore store;
    private SimProcess process;
    private SimOwnership ownership;
    private TombstoneRemovalRpc tombstones;
    private @Nullable Registers registers;
    private Rpc rpc;
    private int removedTombstones;
    private int lives;

    SimNode(World world, NodeId id, long skewMillis, SimStore store) {
        this.world = world;
        this.id = id;
        this.skewMillis = skewMillis;
        this.store = store;
        this.process = new SimProcess(world.loop(), skewMillis, world.thresholds()).founding();
        this.ownership = boot();
        this.tombstones = tombstones(ownership);
    }

    private TombstoneRemovalRpc tombstones(SimOwnership own) {
        TombstoneRemovalRpc made = new TombstoneRemovalRpc(process, rpc, store, own, own, Duration.ZERO);
        made.start();
        return made;
    }

    /** Removes tombstones of its store that are older than this, unless the register is moving. */
    void removeTombstones(Duration age, List<NodeId> members) {
        OwnerSets ownerSets = ownership.ownersOf(world.script().key());
        if (isUp() && ownerSets.sets().size() == 1) {
            long until = process.time().millis() - age.toMillis();
            process.when(store.read(tables -> tables.tombstonesAfter(null, 10)), (rows, failure) -> {
                if (rows != null) {
                    List<RegisterRow> ripe = rows.stream()
                            .filter(row -> TombstoneRemovalRpc.isRemovable(row, until))
                            .toList();
                    tombstones
                            .remove(ripe, ownerSets.stage(), members, world.roundTimeout())
                            .thenAccept(batch -> removedTombstones += batch.removed());
                }
            });
        }
    }

    /** Removes these tombstones if all nodes agree, at any age. Returns how many were removed. */
    int remove(List<RegisterRow> tombs, List<NodeId> members) {
        long stage = ownership.ownersOf(world.script().key()).stage();
        CompletableFuture<Integer> removed = tombstones
                .remove(tombs, stage, members, world.roundTimeout())
                .thenApply(TombstoneRemovalRpc.Removal::removed);
        world.loop().runUntil(removed::isDone, Duration.ofMinutes(1));
        return removed.join();
    }

    /** The number of tombstones removed so far. */
    int removedTombstones() {
        return removedTombstones;
    }

    private SimOwnership boot() {
        lives++;
        rpc = world.network().attach(id, process);
        SimOwnership own = new SimOwnership(world.script(), process, rpc, store);
        own.start();
        new AcceptorServer(
                        rpc, store, own, ReplacedValueListener.IGNORED, (anyKey, anyValue) -> false, Optional.empty())
                .start();
        SimProcess life = process;
        HybridClock.open(life, store, id)
                .thenAccept(clock -> registers = new Registers(life, rpc, clock, own, world.roundTimeout()));
        return own;
    }

    void crash() {
        if (!process.isDead()) {
            world.loop().note("crash " + id);
            process.kill();
            registers = null;
            store = store.crash();
        }
    }

    void restart() {
        if (process.isDead()) {
            world.loop().note("restart " + id);
            process = new SimProcess(world.loop(), skewMillis, world.thresholds());
            // A real node that crashed before it stored the time of the cluster learns it again from a view.
            store.whileStarting(() -> store.read(tables -> tables.setting("clock"))
                    .thenAccept(stored -> {
                        if (stored.isEmpty()) {
                            process.founding();
                        }
                    }));
            ownership = boot();
            tombstones = tombstones(ownership);
        }
    }

    /** Sets its wall clock, for this run and later ones. */
    void setSkew(long millis) {
        world.loop().note("clock of " + id + " is " + millis + " ms ahead");
        skewMillis = millis;
        process.setSkew(millis);
    }

    /** Replaces damaged rows of its store, if it is up. */
    void replaceDamaged() {
        if (registers != null) {
            new DamagedRegisters(process, store, registers).replaceAll();
        }
    }

    void pause(Duration time) {
        world.loop().note("pause " + id);
        process.pause(time);
    }

    @Override
    public NodeId id() {
        return id;
    }

    /** The time of its wall clock. */
    @Override
    public long wallMillis() {
        return process.wallMillis();
    }

    SimProcess process() {
        return process;
    }

    SimStore store() {
        return store;
    }

    @Override
    public int lives() {
        return lives;
    }

    @Override
    public boolean isUp() {
        return !process.isDead();
    }

    @Override
    public @Nullable Registers registers() {
        return registers;
    }

    SimOwnership ownership() {
        return ownership;
    }
}
