package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonObject;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.cluster.monitor.ClusterSnapshot;
import io.keplerfs.cluster.monitor.EventLog;
import io.keplerfs.cluster.monitor.RepairSummary;
import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Turns a series of snapshots into server-sent events, and remembers what listeners know. Confined to the feed. */
final class ClusterEvents {
    private static final Duration HEARTBEAT = Duration.ofSeconds(10);

    /** These fields of a member change all the time, which is no event. */
    private static final List<String> RESTLESS_FIELDS =
            List.of("chunks", "bytesUsed", "diskBytes", "freeBytes", "compression", "contact", "evictedInSeconds");

    private final EventLog log;
    private ClusterSnapshot cluster;
    private List<EventLog.Entry> entries;
    private Map<NodeId, JsonObject> members = Map.of();
    private JsonObject repair = new JsonObject();
    private long totalBytes;
    private boolean viewMovedData;
    private long nextTrafficNanos;
    private long nextHeartbeatNanos;

    ClusterEvents(ClusterSnapshot first, EventLog log, long nowNanos) {
        this.log = log;
        this.cluster = first;
        this.entries = log.entries();
        this.nextTrafficNanos = nowNanos + TrafficMeter.PERIOD.toNanos();
        this.nextHeartbeatNanos = nowNanos + HEARTBEAT.toNanos();
    }

    static String event(String name, JsonObject data) {
        return "event: " + name + "\ndata: " + data + "\n\n";
    }

    /** All that a new listener must know about the last snapshot. */
    String opening() {
        return status() + event("repair", repair) + event("traffic", MonitorJson.traffic(cluster, true));
    }

    boolean hasOtherView(ClusterSnapshot next) {
        return next.status().epoch() != cluster.status().epoch()
                || next.status().settled() != cluster.status().settled();
    }

    /** Returns the events that lead from the last snapshot to this one. */
    String advance(ClusterSnapshot next, long nowNanos) {
        NodeHealth health = next.status().health();
        String healthChange =
                health.equals(cluster.status().health()) ? "" : event("health", ClusterJson.HEALTH.tree(health));
        String upgradeChange = next.upgrade().equals(cluster.upgrade())
                ? ""
                : event("upgrade", ClusterJson.UPGRADE.tree(next.upgrade()));
        cluster = next;
        return healthChange
                + upgradeChange
                + repairChange()
                + newEntries()
                + memberChanges()
                + traffic(nowNanos)
                + heartbeat(nowNanos);
    }

    private String status() {
        return event("status", MonitorJson.status(cluster, entries));
    }

    private String repairChange() {
        RepairSummary summary = cluster.repair();
        long left = summary.leftBytes();
        // A member that has done its part forgets it. The total must not shrink because of that.
        totalBytes = left == 0 ? 0 : Math.max(totalBytes, left + summary.work().doneBytes());
        viewMovedData |= left > 0 && summary.cause().isPresent();
        if (viewMovedData && summary.isComplete()) {
            viewMovedData = false;
            log.add(EventLog.Tone.GOOD, "copies-complete", "Every copy is in its place again");
        }
        JsonObject before = repair;
        repair = MonitorJson.repair(summary, totalBytes);
        return left == 0 && repair.equals(before) ? "" : event("repair", repair);
    }

    private String newEntries() {
        long told = entries.get(entries.size() - 1).number();
        entries = log.entries();
        return entries.stream()
                .filter(entry -> entry.number() > told)
                .map(entry -> event("log", MonitorJson.logEntry(entry)))
                .collect(Collectors.joining());
    }

    private String memberChanges() {
        Map<NodeId, JsonObject> before = members;
        members = new HashMap<>();
        StringBuilder events = new StringBuilder();
        for (Member member : cluster.status().members()) {
            JsonObject json = MonitorJson.member(cluster, member);
            JsonObject steady = json.deepCopy();
            // That such a field comes or goes is an event, so only its value is blanked.
            RESTLESS_FIELDS.stream().filter(json::has).forEach(field -> steady.addProperty(field, 0));
            members.put(member.id(), steady);
            if (!steady.equals(before.get(member.id()))) {
                JsonObject data = new JsonObject();
                data.add("member", json);
                events.append(event("member", data));
            }
        }
        boolean someAreForgotten = !members.keySet().containsAll(before.keySet());
        return someAreForgotten ? status() + event("repair", repair) : events.toString();
    }

    private String traffic(long nowNanos) {
        if (nowNanos - nextTrafficNanos < 0) {
            return "";
        }
        // Listeners draw one point for each period, so the delays of snapshots must not add up.
        long period = TrafficMeter.PERIOD.toNanos();
        nextTrafficNanos = nowNanos + period - (nowNanos - nextTrafficNanos) % period;
        return event("traffic", MonitorJson.traffic(cluster, false));
    }

    private String heartbeat(long nowNanos) {
        if (nowNanos - nextHeartbeatNanos < 0) {
            return "";
        }
        nextHeartbeatNanos = nowNanos + HEARTBEAT.toNanos();
        return ":\n\n";
    }
}
