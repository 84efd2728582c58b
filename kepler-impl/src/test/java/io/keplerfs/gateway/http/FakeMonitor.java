package io.keplerfs.gateway.http;

import io.keplerfs.ClusterStatus;
import io.keplerfs.NodeHealth;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.FakeUpgrade;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.cluster.monitor.ClusterSnapshot;
import io.keplerfs.cluster.monitor.EventLog;
import io.keplerfs.cluster.monitor.FileCopies;
import io.keplerfs.cluster.monitor.RepairSummary;
import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Describes a cluster without members in which nothing changes, and counts how often it is asked. */
public final class FakeMonitor implements ClusterMonitor {
    private static final NodeId SELF = new NodeId(new UUID(0, 1));

    public static final ClusterSnapshot QUIET = new ClusterSnapshot(
            new ClusterStatus(
                    SELF,
                    new NodeHealth(true, true, 1, false, "", ""),
                    Optional.empty(),
                    1,
                    true,
                    3,
                    0,
                    0,
                    0,
                    List.of(),
                    Optional.empty()),
            Map.of(),
            Map.of(),
            Map.of(),
            Set.of(),
            Optional.empty(),
            new RepairSummary(1, Map.of(), List.of(), Optional.empty(), 0, List.of()),
            FakeUpgrade.MIXED);

    public final AtomicInteger snapshots = new AtomicInteger();
    public volatile CompletableFuture<ClusterSnapshot> answer = CompletableFuture.completedFuture(QUIET);

    private final TrafficMeter traffic = new TrafficMeter();
    private final EventLog log = new EventLog(new EventLog.Subject(SELF, "node-a"), () -> 0);

    @Override
    public CompletableFuture<ClusterSnapshot> snapshot(boolean withHistory) {
        snapshots.incrementAndGet();
        return answer;
    }

    @Override
    public CompletableFuture<FileCopies> copies(String bucket, String key, long from, int limit) {
        return CompletableFuture.failedFuture(new NotFoundException("the fake monitor knows no files"));
    }

    @Override
    public CompletableFuture<List<Measure>> usageMeasures() {
        return CompletableFuture.completedFuture(List.of());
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
