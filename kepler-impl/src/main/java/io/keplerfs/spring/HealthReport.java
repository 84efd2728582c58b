package io.keplerfs.spring;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.ListOptions;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.node.Provisioning;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The answer of a health indicator. Spring Boot 3.5 and 4.x have different classes for that.
 *
 * @param status {@link #UP}, {@link #OUT_OF_SERVICE} or {@link #DOWN}
 */
record HealthReport(String status, Map<String, Object> details) {
    static final String UP = "UP";
    static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";
    static final String DOWN = "DOWN";

    /** A probe of Kubernetes waits one second, and the status takes as long while a member is silent. */
    private static final Duration DETAILS_TIMEOUT = Duration.ofMillis(700);

    /** Lets a client try a second gateway. */
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(5);

    /** Says if the application can store files through its node. A new node also waits until an update may go on. */
    static HealthReport readiness(KeplerNode node, Provisioning buckets) {
        CompletableFuture<Map<String, Object>> cluster =
                node.cluster().statusAsync().thenApply(HealthReport::describe).exceptionally(unknown -> Map.of());
        NodeHealth health = node.health();
        Map<String, Object> details = new TreeMap<>(within(DETAILS_TIMEOUT, cluster, Map.of()));
        details.put("redundant", health.redundant());
        details.put("writableShare", health.writableShare());
        Optional<String> obstacle = NodeAdmin.find(node)
                .map(NodeAdmin::rolloutObstacle)
                .orElseGet(() -> health.ready() ? Optional.empty() : Optional.of(health.reason()));
        Optional<String> loss = buckets.knownLoss();
        if (health.live() && loss.isPresent()) {
            return of(OUT_OF_SERVICE, loss.get(), details);
        } else if (!health.ready()) {
            return of(!health.live() ? DOWN : obstacle.isEmpty() ? UP : OUT_OF_SERVICE, health.reason(), details);
        }
        return obstacle.map(work -> of(
                        OUT_OF_SERVICE, "this node is new and waits until all copies are in place: " + work, details))
                .orElseGet(() -> serving(buckets, health.reason(), details));
    }

    /** Says if a restart of the application is needed. No restart helps against silent members. */
    static HealthReport liveness(KeplerNode node) {
        NodeHealth health = node.health();
        return health.live() ? new HealthReport(UP, Map.of()) : of(DOWN, health.reason(), Map.of());
    }

    /** Says if a gateway answers and takes the key. It lists a bucket, because every key may do that. */
    static HealthReport remote(KeplerCluster cluster, Provisioning buckets) {
        CompletableFuture<HealthReport> report = cluster.bucketPageAsync(
                        ListOptions.prefix("").withPageSize(1))
                .thenApply(answer -> serving(buckets, "a gateway answers", Map.of()))
                .exceptionally(failure -> of(
                        DOWN,
                        String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure)
                                .getMessage()),
                        Map.of()));
        return within(CLIENT_TIMEOUT, report, of(DOWN, "no gateway answers", Map.of()));
    }

    /** Adds details under one name, if there are any. They never change the status. */
    HealthReport with(String name, Map<String, Object> more) {
        Map<String, Object> all = new TreeMap<>(details);
        all.put(name, more);
        return more.isEmpty() ? this : new HealthReport(status, all);
    }

    /** The timeouts of a future start a thread of the JDK, which keeps the class loader of its first caller for ever. */
    static <T> T within(Duration timeout, CompletableFuture<T> answer, T otherwise) {
        try {
            return Objects.requireNonNull(
                    Uninterruptibles.getUninterruptibly(answer, timeout.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException | ExecutionException unknown) {
            return otherwise;
        }
    }

    private static HealthReport serving(Provisioning buckets, String reason, Map<String, Object> details) {
        return buckets.obstacle()
                .map(missing -> of(OUT_OF_SERVICE, missing, details))
                .orElseGet(() -> of(UP, reason, details));
    }

    private static HealthReport of(String status, String reason, Map<String, Object> more) {
        Map<String, Object> details = new TreeMap<>(more);
        details.put("reason", reason);
        return new HealthReport(status, details);
    }

    private static Map<String, Object> describe(ClusterStatus status) {
        long owners = status.members().stream().filter(Member::owner).count();
        return status.clusterId()
                .map(id -> Map.<String, Object>of("clusterId", id.toString(), "owners", owners))
                .orElse(Map.of());
    }
}
