package io.keplerfs.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.Receipt;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Contact;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.wire.NotesJson;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Function;

/** Converts values of the API to the JSON of docs/reference/http.md. */
final class Json {

    private Json() {}

    /** Formats a time as ISO-8601 in UTC with three decimals. A formatter is too slow for listings. */
    static String time(Instant instant) {
        LocalDateTime at = LocalDateTime.ofEpochSecond(instant.getEpochSecond(), instant.getNano(), ZoneOffset.UTC);
        int millis = at.getNano() / 1_000_000;
        StringBuilder text = new StringBuilder(24).append(at.toLocalDate());
        appendTwoDigits(text.append('T'), at.getHour());
        appendTwoDigits(text.append(':'), at.getMinute());
        appendTwoDigits(text.append(':'), at.getSecond());
        appendTwoDigits(text.append('.').append(millis / 100), millis % 100);
        return text.append('Z').toString();
    }

    private static void appendTwoDigits(StringBuilder text, int number) {
        text.append((char) ('0' + number / 10)).append((char) ('0' + number % 10));
    }

    static JsonObject receipt(Receipt receipt) {
        JsonObject json = new JsonObject();
        json.addProperty("durability", receipt.durability().word());
        json.addProperty("fsyncedCopies", receipt.fsyncedCopies());
        json.add("owners", ids(receipt.owners()));
        json.add("pending", ids(receipt.pending()));
        return json;
    }

    static JsonArray ids(Collection<NodeId> ids) {
        JsonArray json = new JsonArray();
        ids.forEach(id -> json.add(id.toString()));
        return json;
    }

    static JsonObject buckets(List<BucketInfo> buckets) {
        JsonObject json = new JsonObject();
        json.add("buckets", array(buckets, Json::bucket));
        return json;
    }

    static JsonObject bucket(BucketInfo bucket) {
        JsonObject json = new JsonObject();
        json.addProperty("name", bucket.name());
        json.addProperty("createdAt", time(bucket.createdAt()));
        if (!bucket.settings().equals(BucketSettings.DEFAULTS)) {
            json.add("settings", NotesJson.of(bucket.settings()));
        }
        return json;
    }

    static JsonObject status(ClusterStatus status) {
        JsonObject json = new JsonObject();
        json.addProperty("self", status.self().toString());
        json.add("health", health(status.health()));
        json.addProperty("clusterId", status.clusterId().map(UUID::toString).orElse(""));
        json.addProperty("epoch", status.epoch());
        json.addProperty("settled", status.settled());
        json.addProperty("replicationFactor", status.replicationFactor());
        json.addProperty("queued", status.queued());
        json.addProperty("queuedCopies", status.queuedCopies());
        json.addProperty("localHealth", status.localHealth());
        json.add("members", array(status.members(), Json::member));
        return json;
    }

    static JsonObject owners(List<Member> owners) {
        JsonObject json = new JsonObject();
        json.add("owners", array(owners, Json::member));
        return json;
    }

    static JsonObject chunks(List<ChunkId> chunks) {
        JsonObject json = new JsonObject();
        JsonArray ids = new JsonArray();
        chunks.forEach(id -> ids.add(id.toString()));
        json.add("chunks", ids);
        return json;
    }

    static JsonObject chunk(ChunkReport report) {
        JsonObject json = new JsonObject();
        json.addProperty("id", report.id().toString());
        json.addProperty("epoch", report.epoch());
        json.addProperty("settled", report.settled());
        json.add("copies", array(report.copies(), Json::copy));
        return json;
    }

    private static JsonObject copy(ChunkReport.Copy copy) {
        JsonObject json = new JsonObject();
        json.addProperty("node", copy.node().toString());
        json.addProperty("owner", copy.owner());
        json.addProperty("state", copy.state().name().toLowerCase(Locale.ROOT));
        json.addProperty("why", copy.why());
        json.add("references", array(copy.references(), Json::need));
        return json;
    }

    private static JsonObject need(ChunkReport.Need need) {
        JsonObject json = new JsonObject();
        json.addProperty("upload", need.upload().toString());
        json.addProperty("bucket", need.bucket());
        json.addProperty("key", need.key());
        json.addProperty("state", need.state().name().toLowerCase(Locale.ROOT));
        json.addProperty("since", time(need.since()));
        return json;
    }

    static JsonObject member(Member member) {
        JsonObject json = new JsonObject();
        json.addProperty("id", member.id().toString());
        json.addProperty("label", member.label());
        json.addProperty("zone", member.zone());
        json.addProperty("weight", member.weight());
        json.add("address", address(member.address()));
        json.addProperty("state", member.state().name().toLowerCase(Locale.ROOT));
        json.addProperty("incarnation", member.incarnation());
        json.addProperty("owner", member.owner());
        json.addProperty("ringShare", member.ringShare());
        json.addProperty("chunks", member.chunks());
        json.addProperty("bytesUsed", member.bytesUsed());
        member.contact().ifPresent(contact -> json.add("contact", contact(contact)));
        return json;
    }

    static JsonObject contact(Contact contact) {
        JsonObject json = new JsonObject();
        json.addProperty("sinceHeardMillis", contact.sinceHeard().toMillis());
        contact.roundTrip().ifPresent(time -> json.addProperty("roundTripMicros", time.toNanos() / 1_000));
        return json;
    }

    private static JsonObject address(NodeAddress address) {
        JsonObject json = new JsonObject();
        json.addProperty("host", address.host());
        json.addProperty("httpPort", address.httpPort());
        json.addProperty("gossipPort", address.gossipPort());
        json.addProperty("transferPort", address.transferPort());
        return json;
    }

    static JsonObject liveness(NodeHealth health) {
        JsonObject json = new JsonObject();
        json.addProperty("live", health.live());
        json.addProperty("reason", health.reason());
        return json;
    }

    static JsonObject health(NodeHealth health) {
        JsonObject json = new JsonObject();
        json.addProperty("live", health.live());
        json.addProperty("ready", health.ready());
        json.addProperty("writableShare", health.writableShare());
        json.addProperty("reason", health.reason());
        return json;
    }

    static <T> JsonArray array(List<T> values, Function<T, ? extends JsonElement> converter) {
        JsonArray json = new JsonArray();
        values.forEach(value -> json.add(converter.apply(value)));
        return json;
    }
}
