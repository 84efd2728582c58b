package io.keplerfs.node;

import com.google.common.collect.Maps;
import io.keplerfs.ClusterStatus;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.Member;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.cluster.monitor.ClusterSnapshot;
import io.keplerfs.cluster.monitor.ClusterSnapshot.Role;
import io.keplerfs.cluster.monitor.CopiesRpc;
import io.keplerfs.cluster.monitor.EventLog;
import io.keplerfs.cluster.monitor.FileCopies;
import io.keplerfs.cluster.monitor.NodeReport;
import io.keplerfs.cluster.monitor.RepairSummary;
import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.cluster.repair.redundancy.RedundancyCheck;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.content.EmbeddedFileSnapshot;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Measure;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Gathers what the gateway of this node shows about the cluster. It sends no message unless it is asked. Thread-safe. */
final class NodeMonitor implements ClusterMonitor {
    private final NodeParts.Environment environment;
    private final Loop loop;
    private final Views views;
    private final ViewAdmin viewAdmin;
    private final EmbeddedCluster cluster;
    private final TrafficMeter traffic;
    private final NodeReportRpc reports;
    private final RedundancyCheck redundancy;
    private final CopiesRpc copies;
    private final EventLog log;
    private long sampledNanos;

    /** This and the next field are confined to the loop. */
    private Optional<View> lastView;

    private Optional<NodeId> lastCameOrWent = Optional.empty();

    /** Must be called before any message can arrive. */
    NodeMonitor(
            String label,
            NodeParts.Environment environment,
            NodeRpc rpc,
            Views views,
            ViewAdmin viewAdmin,
            NodeReportRpc reports,
            RedundancyCheck redundancy,
            EmbeddedCluster cluster) {
        this.environment = environment;
        this.loop = environment.loop();
        this.views = views;
        this.viewAdmin = viewAdmin;
        this.cluster = cluster;
        this.traffic = rpc.traffic();
        this.reports = reports;
        this.redundancy = redundancy;
        this.copies = new CopiesRpc(loop, rpc, environment.store(), EmbeddedCluster::versionIn);
        this.log = new EventLog(new EventLog.Subject(rpc.self(), label), loop::wallMillis);
        this.lastView = views.ownership().map(Ownership::newest);
    }

    /** Starts to record traffic and events, so that the first watcher sees what has happened before. Call once. */
    void start() {
        environment.listeners().add(log);
        views.onChange(ownership -> noteView(ownership.newest()));
        sampledNanos = loop.nanoTime();
        Scheduler.Job sampling = loop.jobs().every("traffic-sampling", TrafficMeter.PERIOD, this::sampleTraffic);
        loop.execute(() -> sampling.startAfter(TrafficMeter.PERIOD));
    }

    private void sampleTraffic() {
        traffic.endPeriod(loop.nanoTime() - sampledNanos, environment.store().usage());
        sampledNanos = loop.nanoTime();
    }

    private void noteView(View view) {
        lastView.filter(before -> before.epoch() != view.epoch()).ifPresent(before -> {
            ViewChange change = ViewChange.between(before, view);
            lastCameOrWent = change.member();
            log.add(EventLog.Tone.PLAIN, "view-changed", "View " + view.epoch() + ": " + change.text());
        });
        lastView = Optional.of(view);
    }

    @Override
    public CompletableFuture<ClusterSnapshot> snapshot(boolean withHistory) {
        CompletableFuture<ClusterStatus> status = cluster.statusAsync();
        CompletableFuture<Map<NodeId, NodeReport>> answers = reports.ask(members(), withHistory);
        CompletableFuture<UpgradeStatus> upgrade = cluster.upgrade().statusAsync();
        CompletableFuture<MissingFiles> missing = cluster.repair().missingFilesAsync("", 0);
        CompletableFuture<Boolean> outsidersOweNothing = redundancy.outsidersOweNothing();
        return CompletableFuture.allOf(status, answers, upgrade, missing, outsidersOweNothing)
                .thenApplyAsync(
                        all -> combine(
                                status.join(),
                                answers.join(),
                                upgrade.join(),
                                missing.join(),
                                outsidersOweNothing.join()),
                        loop::execute);
    }

    private Set<NodeId> members() {
        return views.ownership()
                .map(Ownership::allMembers)
                .orElse(Set.of(environment.store().nodeId()));
    }

    private ClusterSnapshot combine(
            ClusterStatus status,
            Map<NodeId, NodeReport> answers,
            UpgradeStatus upgrade,
            MissingFiles missing,
            boolean outsidersOweNothing) {
        return new ClusterSnapshot(
                status,
                status.members().stream().collect(Collectors.toMap(Member::id, this::role)),
                answers,
                viewAdmin.proposer().evictions(),
                views.ownership()
                        .map(Ownership::newest)
                        .map(viewAdmin::removable)
                        .orElse(Set.of()),
                environment.membership().longestSuspicion(),
                summary(Maps.transformValues(answers, NodeReport::copies), missing, outsidersOweNothing),
                upgrade);
    }

    private Role role(Member member) {
        Optional<Ownership> known = views.ownership();
        if (known.isEmpty()) {
            return Role.JOINING;
        } else if (member.weight() == 0) {
            return Role.STATELESS;
        }
        View newest = known.get().newest();
        Optional<ViewMember> inView = newest.member(member.id());
        if (inView.isEmpty()) {
            boolean wantsIn =
                    member.state() == MemberState.ALIVE && !newest.departed().contains(member.id());
            return wantsIn ? Role.JOINING : Role.GONE;
        } else if (inView.get().draining()) {
            return Role.DRAINING;
        }
        return known.get().current().has(member.id()) ? Role.ACTIVE : Role.JOINING;
    }

    /** Judges by the view of this moment. If that has changed since the question, no answer counts as checked. */
    private RepairSummary summary(
            Map<NodeId, NodeReport.Copies> answers, MissingFiles missing, boolean outsidersOweNothing) {
        long settledEpoch = views.ownership()
                .filter(known -> known.next().isEmpty())
                .map(known -> known.current().epoch())
                .orElse(0L);
        boolean moving = settledEpoch == 0 || answers.values().stream().anyMatch(NodeReport.Copies::rebalancing);
        List<NodeId> silent =
                members().stream().filter(id -> !answers.containsKey(id)).toList();
        return new RepairSummary(
                settledEpoch,
                answers,
                silent,
                moving ? lastCameOrWent : Optional.empty(),
                missing.count(),
                // While a node outside the view owes something, no member can say that nothing is missing.
                outsidersOweNothing ? missing.unchecked() : List.copyOf(answers.keySet()));
    }

    @Override
    public CompletableFuture<FileCopies> copies(String bucket, String key, long from, int limit) {
        return cluster.bucket(bucket)
                .snapshotAsync(key, GetOptions.defaults().withStoredBytes())
                .thenCompose(file -> ((EmbeddedFileSnapshot) file)
                        .chunks(from, limit)
                        .thenCompose(chunks -> askOwners(file.info(), chunks)));
    }

    private CompletableFuture<FileCopies> askOwners(FileInfo file, List<ChunkId> chunks) {
        return cluster.registerOf(file.bucket(), file.key()).thenCompose(register -> {
            List<NodeId> owners = views.ownersOf(register).sets().stream()
                    .flatMap(List::stream)
                    .distinct()
                    .toList();
            return copies.holders(register, file.version(), owners)
                    .thenCombine(
                            copies.ask(chunks, this::owners),
                            (holders, found) -> new FileCopies(file, owners, holders, found));
        });
    }

    private List<NodeId> owners(ChunkId chunk) {
        return views.ownership().stream()
                .flatMap(known -> known.ownerSets(known.current().ring().partitionOf(chunk)).stream())
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    @Override
    public CompletableFuture<List<Measure>> usageMeasures() {
        return cluster.usageMeasures();
    }

    @Override
    public TrafficMeter traffic() {
        return traffic;
    }

    @Override
    public EventLog log() {
        return log;
    }
}
