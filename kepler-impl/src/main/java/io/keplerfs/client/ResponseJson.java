package io.keplerfs.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.BucketInfo;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ListPage;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.PartInfo;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.Receipt;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Contact;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import io.keplerfs.wire.NotesJson;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import okhttp3.Response;
import okio.BufferedSource;

/** Converts the JSON of responses to values of the API. Ignores unknown fields, so that gateways can be newer. */
final class ResponseJson {
    /** A full page of the longest keys and metadata is about 40 MB. */
    private static final long MAX_BYTES = 64L << 20;

    private ResponseJson() {}

    static FileInfo fileInfo(Response response) throws IOException {
        return parsed(response, ResponseJson::fileInfo);
    }

    static ListPage listPage(Response response) throws IOException {
        return parsed(
                response,
                page -> new ListPage(
                        list(page, "files", ResponseJson::fileInfo),
                        texts(page, "commonPrefixes"),
                        optional(page, "next").map(JsonElement::getAsString)));
    }

    static PartUploadPage uploadPage(Response response) throws IOException {
        return parsed(
                response,
                page -> new PartUploadPage(
                        list(page, "uploads", ResponseJson::upload),
                        optional(page, "next").map(JsonElement::getAsString)));
    }

    static PartUploadInfo upload(Response response) throws IOException {
        return parsed(response, ResponseJson::upload);
    }

    private static PartUploadInfo upload(JsonObject upload) {
        return new PartUploadInfo(
                text(upload, "key"),
                text(upload, "upload"),
                PartUploadInfo.State.valueOf(text(upload, "state").toUpperCase(Locale.ROOT)),
                optional(upload, "sizeBytes").map(size -> new PartLayout(size.getAsLong())),
                text(upload, "contentType"),
                pairs(field(upload, "metadata").getAsJsonObject()),
                optional(upload, "expiresAt").map(end -> Instant.parse(end.getAsString())),
                optionalTime(upload, "begunAt"),
                NotesJson.notes(NotesJson.object(upload, "notes")));
    }

    static List<PartInfo> parts(Response response, String field) throws IOException {
        return parsed(response, json -> list(json, field, ResponseJson::part));
    }

    static PartInfo part(Response response) throws IOException {
        return parsed(response, ResponseJson::part);
    }

    private static PartInfo part(JsonObject part) {
        return new PartInfo(
                field(part, "part").getAsInt(),
                field(part, "sizeBytes").getAsLong(),
                text(part, "tag"),
                optional(part, "receipt").map(receipt -> receipt(receipt.getAsJsonObject())),
                optionalTime(part, "modifiedAt"));
    }

    static ChangePage changePage(Response response) throws IOException {
        return parsed(
                response,
                page -> new ChangePage(
                        list(page, "changes", ResponseJson::change),
                        text(page, "cursor"),
                        field(page, "more").getAsBoolean()));
    }

    private static Change change(JsonObject change) {
        return new Change(
                text(change, "key"),
                VersionId.parse(text(change, "version")),
                field(change, "deleted").getAsBoolean(),
                text(change, "cursor"));
    }

    static ConflictPage conflictPage(Response response) throws IOException {
        return parsed(
                response,
                page -> new ConflictPage(
                        list(page, "conflicts", ResponseJson::conflict),
                        optional(page, "next").map(JsonElement::getAsString)));
    }

    private static Conflict conflict(JsonObject conflict) {
        return new Conflict(
                fileInfo(field(conflict, "loser").getAsJsonObject()),
                Optional.of(VersionId.parse(text(conflict, "winner"))).filter(id -> !id.equals(VersionId.NONE)),
                Instant.parse(text(conflict, "detectedAt")));
    }

    static List<BucketInfo> buckets(Response response) throws IOException {
        return parsed(response, answer -> list(answer, "buckets", ResponseJson::bucket));
    }

    static BucketInfo bucket(Response response) throws IOException {
        return parsed(response, ResponseJson::bucket);
    }

    private static BucketInfo bucket(JsonObject bucket) {
        return new BucketInfo(
                text(bucket, "name"),
                Instant.parse(text(bucket, "createdAt")),
                NotesJson.settings(NotesJson.object(bucket, "settings")));
    }

    static ClusterStatus status(Response response) throws IOException {
        return parsed(
                response,
                status -> new ClusterStatus(
                        NodeId.parse(text(status, "self")),
                        health(field(status, "health").getAsJsonObject()),
                        Optional.of(text(status, "clusterId"))
                                .filter(id -> !id.isEmpty())
                                .map(UUID::fromString),
                        field(status, "epoch").getAsLong(),
                        field(status, "settled").getAsBoolean(),
                        field(status, "replicationFactor").getAsInt(),
                        field(status, "queued").getAsLong(),
                        field(status, "queuedCopies").getAsLong(),
                        field(status, "localHealth").getAsInt(),
                        list(status, "members", ResponseJson::member)));
    }

    private static NodeHealth health(JsonObject health) {
        return new NodeHealth(
                field(health, "live").getAsBoolean(),
                field(health, "ready").getAsBoolean(),
                field(health, "writableShare").getAsDouble(),
                false,
                text(health, "reason"));
    }

    static ViewStatus view(Response response) throws IOException {
        return parsed(
                response,
                view -> new ViewStatus(
                        field(view, "epoch").getAsLong(),
                        field(view, "settled").getAsBoolean(),
                        field(view, "replicationFactor").getAsInt(),
                        field(view, "forcedEpoch").getAsLong(),
                        list(view, "members", ResponseJson::viewMember),
                        texts(view, "departed").stream().map(NodeId::parse).toList(),
                        text(view, "obstacle")));
    }

    static List<ChunkId> chunks(Response response) throws IOException {
        return parsed(
                response,
                answer -> texts(answer, "chunks").stream().map(ChunkId::parse).toList());
    }

    static RepairReport repair(Response response) throws IOException {
        return parsed(
                response,
                report -> new RepairReport(
                        list(report, "nodes", ResponseJson::repairStatus),
                        texts(report, "silent").stream().map(NodeId::parse).toList()));
    }

    private static RepairStatus repairStatus(JsonObject status) {
        return new RepairStatus(
                NodeId.parse(text(status, "node")),
                text(status, "label"),
                list(status, "works", ResponseJson::jobProgress),
                list(status, "backlog", ResponseJson::backlog),
                field(status, "underReplicatedChunks").getAsLong(),
                field(status, "bandwidthBytesPerSecond").getAsLong(),
                field(status, "trashBytes").getAsLong(),
                field(status, "unreferencedBytes").getAsLong());
    }

    private static Backlog backlog(JsonObject backlog) {
        return new Backlog(
                Priority.parse(text(backlog, "priority")),
                field(backlog, "tasks").getAsLong(),
                field(backlog, "chunks").getAsLong(),
                field(backlog, "bytes").getAsLong());
    }

    private static JobProgress jobProgress(JsonObject job) {
        return new JobProgress(
                RepairJob.parse(text(job, "name")),
                JobProgress.State.valueOf(text(job, "state").toUpperCase(Locale.ROOT)),
                field(job, "done").getAsLong(),
                field(job, "total").getAsLong(),
                field(job, "doneBytes").getAsLong(),
                field(job, "totalBytes").getAsLong(),
                field(job, "bytesPerSecond").getAsLong(),
                field(job, "found").getAsLong(),
                optional(job, "lastFinishedAt").map(at -> Instant.parse(at.getAsString())));
    }

    private static ViewStatus.Member viewMember(JsonObject member) {
        return new ViewStatus.Member(
                NodeId.parse(text(member, "id")),
                text(member, "label"),
                text(member, "zone"),
                field(member, "weight").getAsInt(),
                ViewStatus.State.valueOf(text(member, "state").toUpperCase(Locale.ROOT)),
                field(member, "leftToHandOver").getAsLong());
    }

    static List<Member> owners(Response response) throws IOException {
        return parsed(response, answer -> list(answer, "owners", ResponseJson::member));
    }

    static ChunkReport chunk(Response response) throws IOException {
        return parsed(
                response,
                report -> new ChunkReport(
                        ChunkId.parse(text(report, "id")),
                        field(report, "epoch").getAsLong(),
                        field(report, "settled").getAsBoolean(),
                        list(report, "copies", ResponseJson::copy)));
    }

    private static ChunkReport.Copy copy(JsonObject copy) {
        return new ChunkReport.Copy(
                NodeId.parse(text(copy, "node")),
                field(copy, "owner").getAsBoolean(),
                ChunkReport.Copy.State.valueOf(text(copy, "state").toUpperCase(Locale.ROOT)),
                text(copy, "why"),
                list(
                        copy,
                        "references",
                        need -> new ChunkReport.Need(
                                VersionId.parse(text(need, "upload")),
                                text(need, "bucket"),
                                text(need, "key"),
                                ChunkReport.Need.State.valueOf(
                                        text(need, "state").toUpperCase(Locale.ROOT)),
                                Instant.parse(text(need, "since")))));
    }

    static FileInfo fileInfo(JsonObject file) {
        return new FileInfo(
                text(file, "bucket"),
                text(file, "key"),
                field(file, "sizeBytes").getAsLong(),
                VersionId.parse(text(file, "version")),
                text(file, "contentType"),
                pairs(field(file, "metadata").getAsJsonObject()),
                Instant.parse(text(file, "modifiedAt")),
                optional(file, "receipt").map(receipt -> receipt(receipt.getAsJsonObject())),
                NotesJson.notes(NotesJson.object(file, "notes")),
                NotesJson.truth(file, "versioned"));
    }

    private static Receipt receipt(JsonObject receipt) {
        return new Receipt(
                Durability.parse(text(receipt, "durability")),
                field(receipt, "fsyncedCopies").getAsInt(),
                texts(receipt, "owners").stream().map(NodeId::parse).toList(),
                texts(receipt, "pending").stream().map(NodeId::parse).toList());
    }

    private static Member member(JsonObject member) {
        return new Member(
                NodeId.parse(text(member, "id")),
                text(member, "label"),
                text(member, "zone"),
                field(member, "weight").getAsInt(),
                address(field(member, "address").getAsJsonObject()),
                MemberState.valueOf(text(member, "state").toUpperCase(Locale.ROOT)),
                field(member, "incarnation").getAsLong(),
                field(member, "owner").getAsBoolean(),
                field(member, "ringShare").getAsDouble(),
                field(member, "chunks").getAsLong(),
                field(member, "bytesUsed").getAsLong(),
                optional(member, "contact").map(contact -> contact(contact.getAsJsonObject())));
    }

    static MetadataBackup backup(JsonObject json) {
        return new MetadataBackup(
                Path.of(text(json, "file")),
                field(json, "sizeBytes").getAsLong(),
                field(json, "registers").getAsLong(),
                field(json, "chunks").getAsLong());
    }

    private static Contact contact(JsonObject contact) {
        return new Contact(
                Duration.ofMillis(field(contact, "sinceHeardMillis").getAsLong()),
                optional(contact, "roundTripMicros").map(micros -> Duration.of(micros.getAsLong(), ChronoUnit.MICROS)));
    }

    private static NodeAddress address(JsonObject address) {
        return new NodeAddress(
                text(address, "host"),
                field(address, "httpPort").getAsInt(),
                field(address, "gossipPort").getAsInt(),
                field(address, "transferPort").getAsInt());
    }

    /** Parses a response. Everything that the parser or a record refuses becomes a ProtocolException. */
    static <T> T parsed(Response response, Function<JsonObject, T> parser) throws IOException {
        String json = text(response);
        try {
            return parser.apply(JsonParser.parseString(json).getAsJsonObject());
        } catch (RuntimeException unexpected) {
            ProtocolException malformed = new ProtocolException(
                    "the response to " + response.request().method() + " "
                            + response.request().url() + " is not what docs/reference/http.md says: "
                            + unexpected.getMessage());
            malformed.initCause(unexpected);
            throw malformed;
        }
    }

    private static String text(Response response) throws IOException {
        BufferedSource body = response.body().source();
        if (body.request(MAX_BYTES + 1)) {
            throw new ProtocolException("the response to " + response.request().url() + " has more than " + MAX_BYTES
                    + " bytes. Request a smaller page");
        }
        return body.readUtf8();
    }

    private static JsonElement field(JsonObject object, String name) {
        return optional(object, name)
                .orElseThrow(() -> new IllegalArgumentException("the field '" + name + "' is missing"));
    }

    private static Optional<JsonElement> optional(JsonObject object, String name) {
        return Optional.ofNullable(object.get(name)).filter(value -> !value.isJsonNull());
    }

    private static String text(JsonObject object, String name) {
        return field(object, name).getAsString();
    }

    static <T> List<T> list(JsonObject object, String name, Function<JsonObject, T> parser) {
        List<T> values = new ArrayList<>();
        for (JsonElement element : field(object, name).getAsJsonArray()) {
            values.add(parser.apply(element.getAsJsonObject()));
        }
        return values;
    }

    /** For times that older gateways do not send. */
    private static Instant optionalTime(JsonObject object, String name) {
        return optional(object, name)
                .map(time -> Instant.parse(time.getAsString()))
                .orElse(Instant.EPOCH);
    }

    static List<String> texts(JsonObject object, String name) {
        JsonArray array = field(object, name).getAsJsonArray();
        List<String> texts = new ArrayList<>(array.size());
        array.forEach(element -> texts.add(element.getAsString()));
        return texts;
    }

    private static Map<String, String> pairs(JsonObject object) {
        Map<String, String> pairs = new LinkedHashMap<>();
        object.entrySet()
                .forEach(pair -> pairs.put(pair.getKey(), pair.getValue().getAsString()));
        return pairs;
    }
}
