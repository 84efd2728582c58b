package io.keplerfs.cli.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.BucketInfo;
import io.keplerfs.ClusterStatus;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.Notes;
import io.keplerfs.Receipt;
import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.text.KeyNames;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.Contact;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RecurringJob;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/** Builds the JSON that {@code --json} prints. Existing names never change, because scripts read them. */
public final class JsonShapes {
    private JsonShapes() {}

    public static JsonObject file(FileInfo file) {
        JsonObject object = new JsonObject();
        object.addProperty("bucket", file.bucket());
        object.addProperty("key", file.key());
        object.addProperty("sizeBytes", file.sizeBytes());
        object.addProperty("etag", file.etag());
        object.addProperty("contentType", file.contentType());
        object.addProperty("modifiedAt", file.modifiedAt().toString());
        JsonObject metadata = new JsonObject();
        file.metadata().forEach(metadata::addProperty);
        object.add("metadata", metadata);
        file.receipt().ifPresent(receipt -> object.add("receipt", receipt(receipt)));
        if (!file.notes().equals(Notes.NONE)) {
            object.add("notes", notes(file.notes()));
        }
        return object;
    }

    private static JsonObject notes(Notes notes) {
        JsonObject pairs = new JsonObject();
        new TreeMap<>(notes.pairs()).forEach(pairs::addProperty);
        JsonObject hold = new JsonObject();
        hold.addProperty("mode", word(notes.hold().mode()));
        if (notes.hold().mode() != Hold.Mode.NONE) {
            hold.addProperty("until", notes.hold().until().toString());
        }
        hold.addProperty("legal", notes.hold().legal());
        JsonObject object = new JsonObject();
        object.addProperty("tag", notes.tag());
        object.add("pairs", pairs);
        object.add("hold", hold);
        return object;
    }

    public static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static JsonObject receipt(Receipt receipt) {
        JsonObject object = new JsonObject();
        object.addProperty("durability", receipt.durability().word());
        object.addProperty("fsyncedCopies", receipt.fsyncedCopies());
        object.add("owners", ids(receipt.owners()));
        object.add("pending", ids(receipt.pending()));
        return object;
    }

    public static <T> JsonArray array(List<T> items, Function<T, JsonElement> shape) {
        JsonArray array = new JsonArray();
        items.forEach(item -> array.add(shape.apply(item)));
        return array;
    }

    private static JsonArray ids(List<NodeId> nodes) {
        return array(nodes, node -> new JsonPrimitive(node.toString()));
    }

    public static JsonObject bucket(BucketInfo bucket) {
        JsonObject object = new JsonObject();
        object.addProperty("bucket", bucket.name());
        object.addProperty("createdAt", bucket.createdAt().toString());
        object.addProperty("versioning", word(bucket.settings().versioning()));
        JsonArray rules = new JsonArray();
        for (ExpiryRule rule : bucket.settings().expiry()) {
            JsonObject one = new JsonObject();
            one.addProperty("prefix", rule.prefix());
            one.addProperty("of", rule.kind().word());
            one.addProperty("age", rule.ageText());
            rules.add(one);
        }
        if (!rules.isEmpty()) {
            object.add("expiry", rules);
        }
        bucket.settings()
                .encryptionKey()
                .ifPresent(key -> object.addProperty("encryptionKey", KeyNames.withoutKeys(key)));
        return object;
    }

    /** A folder of a listing with a delimiter. */
    public static JsonObject prefix(String bucket, String prefix) {
        JsonObject object = new JsonObject();
        object.addProperty("bucket", bucket);
        object.addProperty("prefix", prefix);
        return object;
    }

    public static JsonObject status(ClusterStatus status) {
        JsonObject object = new JsonObject();
        object.addProperty("self", status.self().toString());
        object.add("health", health(status.health()));
        object.addProperty("clusterId", status.clusterId().map(UUID::toString).orElse(""));
        object.addProperty("epoch", status.epoch());
        object.addProperty("settled", status.settled());
        object.addProperty("replicationFactor", status.replicationFactor());
        object.addProperty("queued", status.queued());
        object.addProperty("queuedCopies", status.queuedCopies());
        object.addProperty("localHealth", status.localHealth());
        object.add("members", array(status.members(), JsonShapes::member));
        status.s3Uri().ifPresent(uri -> object.addProperty("s3Uri", uri.toString()));
        return object;
    }

    private static JsonObject health(NodeHealth health) {
        JsonObject object = new JsonObject();
        object.addProperty("live", health.live());
        object.addProperty("ready", health.ready());
        object.addProperty("writableShare", health.writableShare());
        object.addProperty("reason", health.reason());
        if (!health.keyProblem().isEmpty()) {
            object.addProperty("keyProblem", health.keyProblem());
        }
        return object;
    }

    public static JsonObject repair(RepairReport report) {
        JsonObject object = new JsonObject();
        object.add("nodes", array(report.nodes(), JsonShapes::repair));
        object.add("silent", ids(report.silent()));
        return object;
    }

    private static JsonObject repair(RepairStatus status) {
        JsonObject object = new JsonObject();
        object.addProperty("node", status.node().toString());
        object.addProperty("label", status.label());
        object.addProperty("underReplicatedChunks", status.underReplicatedChunks());
        object.addProperty("copiesLeft", status.copiesLeft());
        object.addProperty("bytesLeft", status.bytesLeft());
        object.addProperty("bandwidthBytesPerSecond", status.bandwidthBytesPerSecond());
        object.addProperty("trashBytes", status.trashBytes());
        object.addProperty("unreferencedBytes", status.unreferencedBytes());
        JsonArray backlog = new JsonArray();
        for (Backlog one : status.backlog()) {
            JsonObject shape = new JsonObject();
            shape.addProperty("priority", one.priority().word());
            shape.addProperty("tasks", one.tasks());
            shape.addProperty("chunks", one.chunks());
            shape.addProperty("bytes", one.bytes());
            backlog.add(shape);
        }
        object.add("backlog", backlog);
        object.add("works", array(status.jobs(), JsonShapes::repair));
        object.add("recurringJobs", array(status.recurringJobs(), JsonShapes::repair));
        status.compression().ifPresent(compression -> object.add("compression", compression(compression)));
        return object;
    }

    public static JsonObject compression(CompressionStatus status) {
        JsonObject object = new JsonObject();
        object.addProperty("enabled", status.enabled());
        object.addProperty("obstacle", status.obstacle());
        object.add("progress", repair(status.progress()));
        object.addProperty("compressedChunks", status.compressedChunks());
        object.addProperty("originalBytes", status.originalBytes());
        object.addProperty("savedBytes", status.savedBytes());
        object.addProperty("pendingChunks", status.pendingChunks());
        object.addProperty("pendingBytes", status.pendingBytes());
        return object;
    }

    private static JsonObject repair(RecurringJob job) {
        JsonObject object = new JsonObject();
        object.addProperty("name", job.name());
        job.lastSuccess().ifPresent(at -> object.addProperty("lastSuccessAt", at.toString()));
        object.addProperty("failures", job.failures());
        object.addProperty("consecutiveFailures", job.consecutiveFailures());
        return object;
    }

    private static JsonObject repair(JobProgress job) {
        JsonObject object = new JsonObject();
        object.addProperty("name", job.job().word());
        object.addProperty("state", word(job.state()));
        object.addProperty("done", job.done());
        object.addProperty("total", job.total());
        object.addProperty("doneBytes", job.doneBytes());
        object.addProperty("totalBytes", job.totalBytes());
        object.addProperty("bytesPerSecond", job.bytesPerSecond());
        object.addProperty("found", job.found());
        job.lastFinished().ifPresent(at -> object.addProperty("lastFinishedAt", at.toString()));
        job.remaining().ifPresent(left -> object.addProperty("remainingSeconds", left.toSeconds()));
        return object;
    }

    public static JsonObject view(ViewStatus view) {
        JsonObject object = new JsonObject();
        object.addProperty("epoch", view.epoch());
        object.addProperty("settled", view.settled());
        object.addProperty("replicationFactor", view.replicationFactor());
        object.addProperty("forcedEpoch", view.forcedEpoch());
        object.addProperty("obstacle", view.obstacle());
        object.add("members", array(view.members(), JsonShapes::viewMember));
        object.add("departed", ids(view.departed()));
        return object;
    }

    private static JsonObject viewMember(ViewStatus.Member member) {
        JsonObject object = new JsonObject();
        object.addProperty("id", member.id().toString());
        object.addProperty("label", member.label());
        object.addProperty("zone", member.zone());
        object.addProperty("weight", member.weight());
        object.addProperty("state", word(member.state()));
        object.addProperty("leftToHandOver", member.leftToHandOver());
        return object;
    }

    public static JsonObject upgrade(UpgradeStatus upgrade) {
        JsonObject object = new JsonObject();
        object.addProperty("level", upgrade.level());
        object.addProperty("targetLevel", upgrade.targetLevel());
        object.addProperty("held", upgrade.held());
        upgrade.risesIn().ifPresent(left -> object.addProperty("risesInSeconds", left.toSeconds()));
        object.addProperty("obstacle", upgrade.obstacle());
        object.add("members", array(upgrade.members(), JsonShapes::upgradeMember));
        return object;
    }

    private static JsonObject upgradeMember(UpgradeStatus.Member member) {
        JsonObject object = new JsonObject();
        object.addProperty("id", member.id().toString());
        object.addProperty("label", member.label());
        object.addProperty("release", member.release());
        ReleaseNames.of(member.release())
                .filter(name -> !name.equals(member.release()))
                .ifPresent(name -> object.addProperty("releaseName", name));
        object.addProperty("oldestLevel", member.oldestLevel());
        object.addProperty("newestLevel", member.newestLevel());
        object.addProperty("answers", member.answers());
        return object;
    }

    public static JsonObject member(Member member) {
        JsonObject object = new JsonObject();
        object.addProperty("id", member.id().toString());
        object.addProperty("label", member.label());
        object.addProperty("zone", member.zone());
        object.addProperty("weight", member.weight());
        object.add("address", address(member.address()));
        object.addProperty("state", word(member.state()));
        object.addProperty("incarnation", member.incarnation());
        object.addProperty("owner", member.owner());
        object.addProperty("ringShare", member.ringShare());
        object.addProperty("chunks", member.chunks());
        object.addProperty("bytesUsed", member.bytesUsed());
        member.contact().ifPresent(contact -> object.add("contact", contact(contact)));
        return object;
    }

    private static JsonObject contact(Contact contact) {
        JsonObject object = new JsonObject();
        object.addProperty("sinceHeardMillis", contact.sinceHeard().toMillis());
        contact.roundTrip().ifPresent(time -> object.addProperty("roundTripMicros", time.toNanos() / 1_000));
        return object;
    }

    public static JsonObject address(NodeAddress address) {
        JsonObject object = new JsonObject();
        object.addProperty("host", address.host());
        object.addProperty("httpPort", address.httpPort());
        object.addProperty("gossipPort", address.gossipPort());
        object.addProperty("transferPort", address.transferPort());
        return object;
    }
}
