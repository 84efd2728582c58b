package io.keplerfs.node.backup;

import io.keplerfs.NodeHealth;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.context.ApplicationCalls;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.follow.backup.BackupFlush;
import io.keplerfs.spi.MemberInfo;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Decides what the mirrors and the backup of a node mean for its calls, its health and its stop. Thread-safe. */
public final class Mirroring {
    private final Loop loop;
    private final ApplicationCalls calls;
    private final NodeTargets targets;
    private final Optional<NodeBackup> backup;
    private final MirrorHealth mirrors;
    private final Optional<FinalBackup> finalBackup;

    /**
     * Must be called before any message can arrive.
     *
     * @param files the cluster of the node, without the gate of the backup
     * @param hasTemporaryDisks whether the files end with the last owner, whose stop must then wait for the backup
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
        this.finalBackup = backup.filter(own -> hasTemporaryDisks)
                .flatMap(own -> own.plan()
                        .backup()
                        .map(target ->
                                new BackupFlush(files, files::newestBucketInfo, target.name(), loop.time()::millis))
                        .map(flush -> new FinalBackup(node, own, flush, mirrors, members)));
    }

    /** Empty if the node neither backs up nor restores. */
    public Optional<NodeBackup> backup() {
        return backup;
    }

    /** Empty if a stop never waits for the backup. */
    public Optional<FinalBackup> finalBackup() {
        return finalBackup;
    }

    /** Keeps the calls to these files out for as long as a restore may be due. */
    public EmbeddedCluster behindGate(EmbeddedCluster files) {
        return backup.map(own -> files.behind(own.gate())).orElse(files);
    }

    /**
     * Adds the state of the mirrors and of the backup to the reason.
     *
     * @param withCauses false for the gateway, where any access key may ask
     */
    public CompletableFuture<NodeHealth> addTo(NodeHealth own, boolean withCauses) {
        // Without a majority, health would only advise to bring the other outdated disks back.
        Optional<String> outdated = backup.flatMap(NodeBackup::reasonToRefuseCalls)
                .filter(why -> !own.reason().contains(why));
        if (outdated.isPresent()) {
            return CompletableFuture.completedFuture(MirrorHealth.addTo(own, List.of(outdated.get())));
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
