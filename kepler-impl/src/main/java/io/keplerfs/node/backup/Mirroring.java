package io.keplerfs.node.backup;

import com.google.common.collect.Maps;
import io.keplerfs.NodeHealth;
import io.keplerfs.backup.cluster.BackupKeeper;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.BackupDuty;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.context.ApplicationCalls;
import io.keplerfs.files.context.Backup;
import io.keplerfs.files.context.CallGate;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.follow.feed.AwaitedWrites;
import io.keplerfs.follow.feed.AwaitedWrites.Answer;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.Target;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Decides what the mirrors and the backup of a node mean for its calls and its health. Thread-safe. */
public final class Mirroring {
    /** A minute later, another cluster may adopt the backup, and would miss a write that this one has acknowledged. */
    private static final Duration OLDEST_LEASE = Duration.ofMinutes(2);

    private final Loop loop;
    private final ApplicationCalls calls;
    private final NodeTargets targets;
    private final Optional<NodeBackup> backup;
    private final MirrorHealth mirrors;
    private final Map<String, AwaitedWrites> awaited;
    private final Optional<FirstPass> firstPass;
    private final Optional<CallGate> gate;

    /**
     * Must be called before any message can arrive.
     *
     * @param files the cluster of the node, without the gate of the backup
     * @param hasTemporaryDisks whether the files end with the last owner, so that each write must wait for the backup
     */
    public Mirroring(
            NodeContext node,
            EmbeddedCluster files,
            ApplicationCalls calls,
            Supplier<List<MemberInfo>> members,
            NodeTargets targets,
            Optional<NodeBackup> backup,
            boolean hasTemporaryDisks) {
        this.loop = node.loop();
        this.calls = calls;
        this.targets = targets;
        this.backup = backup;
        this.mirrors = new MirrorHealth(loop, targets.adminOf(files, loop)::listAsync);

        this.awaited = Maps.toMap(
                targets.byName().keySet(),
                name -> backup.filter(
                                own -> own.plan().backup().map(Target::name).equals(Optional.of(name)))
                        .map(own -> new AwaitedWrites(hasTemporaryDisks, () -> obstacleToWriters(own.keeper())))
                        .orElseGet(AwaitedWrites::new));
        SenderRpc senders = new SenderRpc(loop, node.rpc(), node.views()::clusterId, awaited);
        Views views = node.views();
        Optional<BackupSender> sender = backup.flatMap(own -> own.plan()
                .backup()
                .map(target ->
                        new BackupSender(loop, node.rpc(), senders, files, members, own.facts(), target.name())));
        Optional<Backup> wait = sender.map(known -> new BackupWait(loop, known, files, backup.orElseThrow()));
        this.firstPass = sender.filter(any -> hasTemporaryDisks)
                .map(known -> new FirstPass(
                        loop, known, files, backup.orElseThrow(), targets.adminOf(files, loop), views.releases()));
        this.gate = backup.map(NodeBackup::gate)
                .or(() -> views.ownsData() ? Optional.empty() : Optional.of(new CallGate(Optional.empty())));
        if (firstPass.isPresent()) {
            gate.orElseThrow().saveWritesTo(wait.orElseThrow());
        } else if (!views.ownsData()) {
            gate.orElseThrow().saveWritesTo(new BackupOfOwners(views, wait));
        }
        views.releases().announce(() -> dutyOf(views), backup.isPresent());
    }

    private BackupDuty dutyOf(Views views) {
        BackupDuty.Writes ofOwner = savesWrites() ? BackupDuty.Writes.NEED_BACKUP : BackupDuty.Writes.NEED_DISKS;
        return new BackupDuty(
                backup.filter(NodeBackup::awaitsRestore).isPresent(),
                views.ownsData() ? ofOwner : BackupDuty.Writes.UNTOLD);
    }

    private static Optional<Answer> obstacleToWriters(BackupKeeper keeper) {
        Optional<Duration> age = keeper.leaseAge();
        if (keeper.refusal().isPresent()) {
            return keeper.refusal().map(why -> new Answer(Status.STOPPED, why));
        } else if (age.isEmpty()) {
            return Optional.of(new Answer(Status.WAITING, "the cluster does not have the lease of the backup yet"));
        }
        return age.filter(time -> time.compareTo(OLDEST_LEASE) >= 0)
                .map(time -> new Answer(
                        Status.STOPPED, "the cluster has not renewed its lease there for " + time.toSeconds() + " s"));
    }

    /** Call it once, on the loop. */
    public void start() {
        firstPass.ifPresent(pass -> pass.start(backup.orElseThrow()::keepsCallsOut));
    }

    /** Empty if the node neither backs up nor restores. */
    public Optional<NodeBackup> backup() {
        return backup;
    }

    /** Whether each write waits for the backup. */
    public boolean savesWrites() {
        return firstPass.isPresent();
    }

    /** Why this node is not ready although it serves calls. */
    public Optional<String> obstacle() {
        return firstPass.flatMap(FirstPass::obstacle);
    }

    /** The requests of the writers who wait for this target of the node. */
    public AwaitedWrites awaitedAt(String target) {
        return Objects.requireNonNull(awaited.get(target));
    }

    /** Keeps the calls to these files out for as long as a restore may be due. */
    public EmbeddedCluster behindGate(EmbeddedCluster files) {
        return gate.map(files::behind).orElse(files);
    }

    /**
     * Adds the state of the mirrors and of the backup to the reason.
     *
     * @param withCauses false for the gateway, where any access key may ask
     */
    public CompletableFuture<NodeHealth> addTo(NodeHealth own, boolean withCauses) {
        // Without a majority, health would only advise to bring the other outdated disks back.
        Optional<String> outdated =
                backup.flatMap(known -> known.keeper().successor()).filter(why -> own.live());
        if (outdated.isPresent()) {
            return CompletableFuture.completedFuture(
                    new NodeHealth(true, false, own.writableShare(), own.redundant(), outdated.get(), ""));
        } else if (!own.live()
                || targets.byName().isEmpty()
                || backup.filter(NodeBackup::keepsCallsOut).isPresent()) {
            return CompletableFuture.completedFuture(own);
        }
        CompletableFuture<Boolean> read = own.ready()
                ? calls.probe(loop, () -> mirrors.refresh().thenApply(done -> true), () -> false)
                : CompletableFuture.completedFuture(false);
        return read.thenApply(done -> MirrorHealth.addTo(
                own,
                Stream.of(
                                mirrors.describe(withCauses),
                                backup.map(known -> known.problems(withCauses)).orElse(List.of()))
                        .flatMap(List::stream)
                        .toList()));
    }
}
