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

/**
 * Turns a series of snapshots into server-sent events, and remembers what listeners know. Confined to the feed.
 *
 * <p>Every valid access key may listen. A stream begins with {@code status}, {@code repair} and {@code traffic}, so a listener can
 * reconnect to any node. It must ignore unknown events and fields. A comment line comes every 10 s, so 25 s of silence mean a lost
 * connection. {@code bye} says that the node stops. {@code missed} says that the listener fell more than 256 KiB behind, and the
 * stream then begins again.
 *
 * <p>{@code status} is a ClusterStatus with {@code upgrade}, {@code writableShare} and the last 200 entries of {@code log}, oldest
 * first. It comes again when a member is removed. {@code health} and {@code upgrade} come when they change, and {@code view} when
 * {@code epoch} or {@code settled} does.
 *
 * <p>{@code member} has {@code {"member":Member}} when a member is new or has changed, apart from its usage and contact. In events,
 * a member has a {@code role}: joining, active, draining or gone. While it responds, it has {@code version}, {@code startedAt},
 * {@code diskBytes}, {@code freeBytes}, {@code diskFull} and possibly {@code compression}. A suspect has {@code
 * verdictWithinSeconds}. One that is dead or has left has {@code evictedInSeconds}, counted from the event, or else {@code
 * waitsBecause}: too-few-nodes, too-many-dead, whole-zone, only-replicas or no-room. {@code removable} says whether enough owners
 * would remain after its drain or eviction. {@code surplusBytes} are the chunks that it still holds, but no longer owns.
 *
 * <p>{@code log} is {@code {"at","tone","node","label","code","text"}}, without a node if it is about the whole cluster. The tone is
 * plain, good, warn or bad. The code is node-started, member-met, member-alive, member-suspect, member-dead, member-left,
 * member-moved, view-changed, copies-complete or scrub-finished.
 *
 * <p>{@code repair} comes after each status, on a change, and each second while there is work. It is {@code {"kind", "of",
 * "totalBytes", "leftBytes", "bytesPerSecond", "remainingSeconds", "lackingChunks", "lastCopyChunks", "doubtfulChunks",
 * "damagedCopies", "missingFiles", "capBytesPerSecond", "paused", "streams":[[from,to,bytesPerSecond]], "silent", "checking",
 * "complete"}}. The kind is repair while queued chunks lack replicas, move while they only change owners, and otherwise none. {@code
 * of} is the member that caused the work. The streams are the 14 fastest, and a node that fetches for itself is at both ends. {@code
 * lastCopyChunks} are the lacking chunks with one replica, and {@code doubtfulChunks} are further ones that may lack a replica,
 * mostly at a new owner. While a view change moves data, the figures count only that move.
 *
 * <p>A copy may be queued twice or not yet, so only {@code complete} says that nothing is missing. It is false while files are
 * missing, or while a member is unreachable, compares or sends data, or has a damaged replica.
 *
 * <p>{@code traffic} comes every 5 s, and leaves out gossip. Its {@code members} map each id to {@code
 * [receivedPerSecond,sentPerSecond,slowest1PercentMillis,bytesUsed,chunks]}, and {@code latest} maps it to {@code
 * {"diskBytes","freeBytes","surplusBytes","compression","contact"}}. Latency runs from the end of a request to the start of its response. The first
 * event has {@code "history":true}, and up to 120 points for each member that answers, oldest first.
 */
final class ClusterEvents {
    private static final Duration HEARTBEAT = Duration.ofSeconds(10);

    /** These fields of a member change all the time, which is no event. */
    private static final List<String> RESTLESS_FIELDS = List.of(
            "chunks",
            "bytesUsed",
            "diskBytes",
            "freeBytes",
            "surplusBytes",
            "compression",
            "contact",
            "evictedInSeconds");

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
