package io.keplerfs.sim.platform;

import io.keplerfs.backend.swim.VirtualGossip;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Starts instances from one configuration, stops them with a grace period, and kills them after it. It lets no time pass. */
final class Platform implements VirtualGossip.Routes {

    final World world;
    final PlatformPlan plan;
    final SeedDatabase database;
    /** All processes of the application, in the order of their starts. */
    final List<Instance> instances = new ArrayList<>();

    Duration grace = PlatformPlan.FULL_GRACE;

    /** Whether the sizes of the volumes count. */
    boolean limitsDisks;

    /** For the instances that start from now on, if the plan has a backup. */
    InstanceBackup.Settings backup = InstanceBackup.Settings.PRODUCTION;

    InstanceBackup.Settings backupOfStaging = InstanceBackup.Settings.CLONE;

    /** The setting {@code restore-without} of the instances that start from now on. */
    List<String> restoreWithout = List.of();

    private final PlatformRun run;
    private final Map<String, Instance> byHost = new HashMap<>();
    /** The instances whose disks wait for the next start. */
    private final Deque<Instance> freeDisks = new ArrayDeque<>();

    private final Deque<Integer> freeAddresses = new ArrayDeque<>();
    private int addresses;
    private int disks;

    Platform(PlatformRun run) {
        this.run = run;
        world = run.world;
        plan = run.plan;
        database = new SeedDatabase(world);
        world.network().networkFaults.maxDelayMillis = plan.latencyMillis;
    }

    /** Starts an instance, on a free disk if there is one. */
    Instance start() {
        return start(freeDisks.peek(), true);
    }

    /**
     * @param diskOf the ended instance whose disk the new one gets, or null for an empty disk
     * @param works false if the application never finishes its start
     */
    Instance start(@Nullable Instance diskOf, boolean works) {
        Instance instance = create(diskOf == null ? newId() : diskOf.id(), database, true);
        if (diskOf != null) {
            freeDisks.remove(diskOf);
            instance.mount(diskOf);
        }
        instances.add(instance);
        instance.launch(works);
        return instance;
    }

    /** Starts an instance of another environment in the same network. It has another secret. */
    Instance startStranger(SeedDatabase itsDatabase) {
        Instance stranger = create(newId(), itsDatabase, true);
        stranger.launch(true);
        return stranger;
    }

    /** Starts a job of the same application with {@code owns-data: false}. No deploy replaces it, and it gets no traffic. */
    Instance startJob() {
        Instance job = create(newId(), database, false);
        job.launch(true);
        return job;
    }

    private NodeId newId() {
        return new NodeId(new UUID(world.random.nextLong(), ++disks));
    }

    private Instance create(NodeId id, SeedDatabase itsDatabase, boolean ownsData) {
        Instance instance = new Instance(
                run, freeAddresses.isEmpty() ? addresses++ : freeAddresses.pop(), id, itsDatabase, ownsData);
        byHost.put(instance.host(), instance);
        return instance;
    }

    /** Sends SIGTERM, and SIGKILL after the grace period. */
    void stop(Instance instance) {
        if (!instance.isUp() || instance.isStopping()) {
            return;
        }
        boolean isAmple = grace.equals(PlatformPlan.FULL_GRACE);
        run.traffic.burst(instance);
        world.note("stop", instance);
        instance.terminate(() -> end(instance, "exit"));
        world.loop.after(grace, () -> {
            if (instance.isUp() && isAmple) {
                run.judge.outlastsGrace(instance);
            }
            kill(instance);
        });
    }

    void kill(Instance instance) {
        if (instance.isUp()) {
            end(instance, "kill");
            run.judge.killed(instance);
        }
    }

    /** The machine vanishes with its disk and its address, and resets no connection. */
    void loseMachine(Instance instance) {
        world.wipe(instance);
        run.judge.killed(instance);
    }

    private void end(Instance instance, String how) {
        world.note(how, instance);
        instance.exit();
        if (plan.keepsDisks && instances.contains(instance)) {
            freeDisks.push(instance);
        }
        if (plan.keepsAddresses) {
            freeAddresses.push(instance.addressNumber);
        }
    }

    /** Freezes the machine of an instance, which also drops its packets. The network must be healed afterwards. */
    void freeze(Instance instance, Duration time) {
        world.note("freeze", instance);
        instance.life().pause(time);
        for (Instance other : running()) {
            if (other != instance) {
                world.network().cut(instance.machine(), other.machine());
                world.network().cut(other.machine(), instance.machine());
            }
        }
    }

    /** Deletes the disk of an instance that has ended. */
    void discardDisk(Instance instance) {
        freeDisks.remove(instance);
    }

    List<Instance> freeDisks() {
        return List.copyOf(freeDisks);
    }

    /** The processes that run, even if they are stopping. */
    List<Instance> running() {
        return instances.stream().filter(Instance::isUp).toList();
    }

    /** The instances that are to keep running. */
    List<Instance> wanted() {
        return running().stream().filter(instance -> !instance.isStopping()).toList();
    }

    Optional<Instance> at(String host) {
        return Optional.ofNullable(byHost.get(host)).filter(Instance::isUp);
    }

    @Override
    public Optional<VirtualGossip> listenerAt(String host) {
        return at(host).flatMap(Instance::gossip);
    }

    @Override
    public boolean swallows(String host) {
        Instance last = byHost.get(host);
        return last == null || last.destroyed || (!last.isUp() && !plan.keepsAddresses);
    }

    @Override
    public boolean isCut(String from, String to) {
        return at(from).flatMap(one -> at(to).map(other -> !world.network().isOpen(one.machine(), other.machine())))
                .orElse(false);
    }
}
