package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Member;
import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.base.wire.JsonTime;
import io.keplerfs.cluster.monitor.ClusterSnapshot;
import io.keplerfs.cluster.monitor.EventLog;
import io.keplerfs.cluster.monitor.Eviction;
import io.keplerfs.cluster.monitor.FileCopies;
import io.keplerfs.cluster.monitor.NodeReport;
import io.keplerfs.cluster.monitor.RepairSummary;
import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/** Converts what the monitor has found to the JSON that {@link ClusterEvents} and {@link Routes} describe. */
final class MonitorJson {
    private MonitorJson() {}

    static JsonObject status(ClusterStatus status, UpgradeStatus upgrade) {
        JsonObject json = ClusterJson.STATUS.tree(status);
        json.add("upgrade", ClusterJson.UPGRADE.tree(upgrade));
        return json;
    }

    static JsonObject status(ClusterSnapshot cluster, List<EventLog.Entry> log) {
        JsonObject json = status(cluster.status(), cluster.upgrade());
        json.add("members", array(cluster.status().members(), member -> member(cluster, member)));
        json.addProperty("writableShare", cluster.status().health().writableShare());
        json.add("log", array(log, MonitorJson::logEntry));
        return json;
    }

    static JsonObject member(ClusterSnapshot cluster, Member member) {
        JsonObject json = ClusterJson.MEMBER.tree(member);
        json.addProperty("role", word(Objects.requireNonNull(cluster.roles().get(member.id()))));
        json.addProperty("removable", cluster.removable().contains(member.id()));
        Optional.ofNullable(cluster.reports().get(member.id())).ifPresent(report -> {
            json.addProperty("version", report.version());
            json.addProperty("startedAt", JsonTime.format(report.startedAt()));
            json.addProperty("diskFull", report.diskFull());
            addDisk(json, report);
        });
        Eviction eviction = cluster.evictions().get(member.id());
        if (member.state() == MemberState.SUSPECT) {
            cluster.longestSuspicion().ifPresent(time -> json.addProperty("verdictWithinSeconds", seconds(time)));
        } else if (member.state() != MemberState.ALIVE && eviction instanceof Eviction.Due due) {
            json.addProperty("evictedInSeconds", seconds(due.in()));
        } else if (member.state() != MemberState.ALIVE && eviction instanceof Eviction.Blocked reason) {
            json.addProperty("waitsBecause", word(reason));
        }
        return json;
    }

    private static void addDisk(JsonObject json, NodeReport report) {
        if (report.diskBytes() != Long.MAX_VALUE) {
            json.addProperty("diskBytes", report.diskBytes());
            json.addProperty("freeBytes", report.freeBytes());
        }
        json.addProperty("surplusBytes", report.copies().surplusBytes());
        report.compression()
                .filter(CompressionStatus::isInUse)
                .ifPresent(status -> json.add("compression", ClusterJson.COMPRESSION.tree(status)));
    }

    static JsonObject repair(RepairSummary repair, long totalBytes) {
        long lacking = repair.work().lackingChunks();
        long rate = repair.bytesPerSecond();
        JsonObject json = new JsonObject();
        json.addProperty("kind", repair.leftBytes() == 0 ? "none" : lacking > 0 ? "repair" : "move");
        repair.cause().ifPresent(member -> json.addProperty("of", member.toString()));
        json.addProperty("totalBytes", totalBytes);
        json.addProperty("leftBytes", repair.leftBytes());
        json.addProperty("bytesPerSecond", rate);
        if (rate > 0) {
            json.addProperty("remainingSeconds", repair.leftBytes() / rate);
        }
        json.addProperty("lackingChunks", lacking);
        json.addProperty("lastCopyChunks", repair.work().lastCopyChunks());
        json.addProperty("doubtfulChunks", repair.doubtfulChunks());
        json.addProperty("damagedCopies", repair.damagedCopies());
        json.addProperty("missingFiles", repair.missingFiles());
        json.addProperty("capBytesPerSecond", repair.capBytesPerSecond());
        json.addProperty("paused", repair.isPaused());
        json.add("streams", array(repair.largestFlows(), MonitorJson::flow));
        json.add("silent", ids(repair.silent()));
        json.add("checking", ids(repair.checking()));
        json.addProperty("complete", repair.isComplete());
        return json;
    }

    private static JsonArray flow(RepairSummary.Flow flow) {
        JsonArray json = ids(List.of(flow.from(), flow.to()));
        json.add(flow.bytesPerSecond());
        return json;
    }

    static JsonObject traffic(ClusterSnapshot cluster, boolean withHistory) {
        JsonObject members = new JsonObject();
        cluster.reports().forEach((id, report) -> {
            List<TrafficMeter.Sample> samples = report.traffic();
            if (withHistory) {
                members.add(id.toString(), array(samples, MonitorJson::point));
            } else if (!samples.isEmpty()) {
                members.add(id.toString(), point(samples.get(samples.size() - 1)));
            }
        });
        JsonObject json = new JsonObject();
        json.addProperty("history", withHistory);
        json.add("members", members);
        json.add("latest", latest(cluster));
        return json;
    }

    /** The fields of the members that change all the time, and are in no point. */
    private static JsonObject latest(ClusterSnapshot cluster) {
        JsonObject members = new JsonObject();
        for (Member member : cluster.status().members()) {
            JsonObject json = new JsonObject();
            member.contact().ifPresent(contact -> json.add("contact", ClusterJson.CONTACT.tree(contact)));
            Optional.ofNullable(cluster.reports().get(member.id())).ifPresent(report -> addDisk(json, report));
            members.add(member.id().toString(), json);
        }
        return members;
    }

    private static JsonArray point(TrafficMeter.Sample sample) {
        JsonArray json = new JsonArray();
        json.add(sample.receivedPerSecond());
        json.add(sample.sentPerSecond());
        json.add(sample.slowestMicros() / 1e3);
        json.add(sample.bytesUsed());
        json.add(sample.chunks());
        return json;
    }

    static JsonObject logEntry(EventLog.Entry entry) {
        JsonObject json = new JsonObject();
        json.addProperty("at", JsonTime.format(entry.at()));
        json.addProperty("tone", word(entry.tone()));
        entry.subject().ifPresent(member -> {
            json.addProperty("node", member.id().toString());
            json.addProperty("label", member.label());
        });
        json.addProperty("code", entry.code());
        json.addProperty("text", entry.text());
        return json;
    }

    static JsonObject copies(FileCopies copies) {
        JsonObject json = new JsonObject();
        json.addProperty("version", copies.file().version().toString());
        json.addProperty("sizeBytes", copies.file().sizeBytes());
        json.add("owners", ids(copies.owners()));
        json.add("holders", ids(copies.holders()));
        json.add("chunks", array(copies.chunks(), MonitorJson::chunk));
        return json;
    }

    private static JsonObject chunk(FileCopies.Chunk chunk) {
        JsonObject json = new JsonObject();
        json.addProperty("id", chunk.id().toString());
        chunk.sizeBytes().ifPresent(size -> json.addProperty("sizeBytes", size));
        json.add("copies", array(chunk.copies(), MonitorJson::copy));
        return json;
    }

    private static JsonObject copy(FileCopies.Copy copy) {
        JsonObject json = new JsonObject();
        json.addProperty("node", copy.node().toString());
        json.addProperty("state", word(copy.state()));
        copy.verifiedAt().ifPresent(time -> json.addProperty("verifiedAt", JsonTime.format(time)));
        return json;
    }

    private static JsonArray ids(Collection<NodeId> ids) {
        return array(ids, id -> new JsonPrimitive(id.toString()));
    }

    private static <T> JsonArray array(Collection<T> values, Function<T, ? extends JsonElement> converter) {
        JsonArray json = new JsonArray();
        values.forEach(value -> json.add(converter.apply(value)));
        return json;
    }

    private static long seconds(Duration time) {
        return (time.toMillis() + 999) / 1000;
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
