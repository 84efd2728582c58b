package io.keplerfs.spring;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.spring.sweeps.SweepAnswers;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.lang.Nullable;

/**
 * Shows and operates the cluster at {@code /actuator/kepler}, with the JSON of the HTTP API. Many applications expose all endpoints, so
 * changes need {@code management.endpoint.kepler.access=unrestricted}.
 *
 * <p>Spring Boot 3.5 knows an optional parameter only by Spring's own {@code Nullable}.
 */
@Endpoint(id = "kepler", defaultAccess = Access.READ_ONLY)
final class KeplerEndpoint {
    private static final int MOST_MISSING_FILES = 500;
    private static final Logger log = LoggerFactory.getLogger(KeplerEndpoint.class);

    private final KeplerCluster cluster;
    private final Supplier<Optional<KeplerNode>> ownNode;
    private final Supplier<Map<String, UploadSweeper>> sweepers;

    KeplerEndpoint(KeplerCluster cluster, Supplier<Map<String, UploadSweeper>> sweepers) {
        this(cluster, Optional::empty, sweepers);
    }

    /** @param node empty for a client of a remote cluster */
    KeplerEndpoint(
            KeplerCluster cluster, Supplier<Optional<KeplerNode>> node, Supplier<Map<String, UploadSweeper>> sweepers) {
        this.cluster = cluster;
        this.ownNode = node;
        this.sweepers = sweepers;
    }

    @ReadOperation
    public WebEndpointResponse<Object> status() {
        return EndpointAnswer.of(() -> ClusterJson.STATUS.tree(cluster.status()));
    }

    @ReadOperation
    public WebEndpointResponse<Object> show(@Selector String topic) {
        return EndpointAnswer.of(() -> switch (topic) {
            case "view" -> ClusterJson.VIEW.tree(cluster.admin().views().status());
            case "repair" -> ClusterJson.REPAIR.tree(cluster.admin().repair().status());
            case "upgrade" -> ClusterJson.UPGRADE.tree(cluster.admin().upgrade().status());

            case "uploads" -> json(sweeps().lastSweeps());
            default -> throw unknownTopic(topic);
        });
    }

    /**
     * Makes a change, and returns the state of its topic after it.
     *
     * @param node labels or ids, separated by commas
     * @param clusterId the other cluster of a merge
     */
    @WriteOperation
    public WebEndpointResponse<Object> change(
            @Selector String topic,
            String action,
            @Nullable String node,
            @Nullable String job,
            @Nullable Long bytesPerSecond,
            @Nullable Boolean acceptDataLoss,
            @Nullable UUID clusterId) {
        return EndpointAnswer.of(() -> {
            List<NodeId> nodes = node == null ? List.of() : find(node);
            JsonObject after = switch (topic) {
                case "view" ->
                    ClusterJson.VIEW.tree(changeView(action, nodes, Boolean.TRUE.equals(acceptDataLoss), clusterId));
                case "repair" ->
                    action.equals("missing")
                            ? missingFiles()
                            : ClusterJson.REPAIR.tree(
                                    changeRepair(action, nodes.toArray(NodeId[]::new), job, bytesPerSecond));
                case "upgrade" -> ClusterJson.UPGRADE.tree(changeUpgrade(action));
                case "uploads" -> json(sweeps().run(action));
                case "backup" -> changeBackup(action);
                default -> throw unknownTopic(topic);
            };
            log.info("the actuator has run '{} {}' for {}", topic, action, nodes.isEmpty() ? "the cluster" : nodes);
            return after;
        });
    }

    /** As {@link #change} with the topic {@code uploads}, for one entry of {@code kepler.uploads}. */
    @WriteOperation
    public WebEndpointResponse<Object> sweep(@Selector String topic, @Selector String name, String action) {
        return EndpointAnswer.of(() -> {
            if (!topic.equals("uploads")) {
                throw new NotFoundException("only the topic uploads has entries");
            }
            JsonObject report = json(sweeps().only(name).run(action));
            log.info("the actuator has run 'uploads {}' for {}", action, name);
            return report;
        });
    }

    private SweepAnswers sweeps() {
        return new SweepAnswers(sweepers.get());
    }

    private static JsonObject json(Map<String, Object> answer) {
        return new Gson().toJsonTree(answer).getAsJsonObject();
    }

    private ViewStatus changeView(String action, List<NodeId> nodes, boolean acceptsDataLoss, @Nullable UUID clusterId)
            throws KeplerException {
        ClusterViews views = cluster.admin().views();
        switch (action) {
            case "drain" -> views.drain(only(nodes));
            case "cancel-drain" -> views.cancelDrain(only(nodes));
            case "shrink-to" -> views.drainAllBut(nodes);
            case "shrink-and-wait" -> shrinkAndWait(views, nodes);
            case "evict" -> views.evict(only(nodes));
            case "merge" -> views.merge(required("clusterId", clusterId));
            case "force" -> {
                if (!acceptsDataLoss || nodes.isEmpty()) {
                    throw new InvalidRequestException(
                            "this loses all data that only the lost nodes had. Read docs/operating/recovery.md, then name all survivors in 'node' and set 'acceptDataLoss'");
                }
                views.force(nodes);
            }
            default ->
                throw unknownAction(action, "drain, cancel-drain, shrink-to, shrink-and-wait, evict, merge or force");
        }
        return views.status();
    }

    /** It changes nothing, but the names of files must not show at an endpoint that is only readable. */
    private JsonObject missingFiles() throws KeplerException {
        return ClusterJson.MISSING_FILES.tree(cluster.admin().repair().missingFiles("", MOST_MISSING_FILES));
    }

    private static void shrinkAndWait(ClusterViews views, List<NodeId> nodes) throws KeplerException {
        try {
            views.shrinkTo(nodes);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("the wait was interrupted, and the shrink continues. Repeat the call");
        }
    }

    private RepairReport changeRepair(
            String action, NodeId[] nodes, @Nullable String job, @Nullable Long bytesPerSecond) throws KeplerException {
        ClusterRepair repair = cluster.admin().repair();
        return switch (action) {
            case "start" -> repair.start(RepairJob.parse(required("job", job)), nodes);
            case "pause" -> repair.pause(RepairJob.parse(required("job", job)), nodes);
            case "resume" -> repair.resume(RepairJob.parse(required("job", job)), nodes);
            case "throttle" -> repair.throttle(required("bytesPerSecond", bytesPerSecond), nodes);
            default -> throw unknownAction(action, "missing, start, pause, resume or throttle");
        };
    }

    private JsonObject changeBackup(String action) throws KeplerException {
        if (!action.equals("adopt")) {
            throw unknownAction(action, "adopt");
        }
        NodeAdmin.of(ownNode.get()
                        .orElseThrow(() -> new InvalidRequestException("this application runs no node of the cluster")))
                .adoptBackup();
        return json(Map.of("adopts", true));
    }

    private UpgradeStatus changeUpgrade(String action) throws KeplerException {
        ClusterUpgrade upgrade = cluster.admin().upgrade();
        return switch (action) {
            case "hold" -> upgrade.hold();
            case "resume" -> upgrade.resume();
            case "finish" -> upgrade.finish();
            default -> throw unknownAction(action, "hold, resume or finish");
        };
    }

    private List<NodeId> find(String names) throws KeplerException {
        ViewStatus view = cluster.admin().views().status();
        List<NodeId> nodes = new ArrayList<>();
        for (String name : names.split(",", -1)) {
            nodes.add(view.find(name.strip()));
        }
        return nodes;
    }

    private static NodeId only(List<NodeId> nodes) throws InvalidRequestException {
        if (nodes.size() != 1) {
            throw new InvalidRequestException("this action needs one label or id in 'node', but got " + nodes.size());
        }
        return nodes.get(0);
    }

    private static <T> T required(String name, @Nullable T value) throws InvalidRequestException {
        if (value == null) {
            throw new InvalidRequestException("this action needs '" + name + "'");
        }
        return value;
    }

    private static NotFoundException unknownTopic(String topic) {
        return new NotFoundException(
                "there is no topic '" + Excerpt.of(topic) + "'. Choose uploads, view, repair or upgrade");
    }

    private static InvalidRequestException unknownAction(String action, String known) {
        return new InvalidRequestException("there is no action '" + Excerpt.of(action) + "'. Choose " + known);
    }
}
