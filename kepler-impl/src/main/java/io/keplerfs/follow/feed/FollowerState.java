package io.keplerfs.follow.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.BucketInfo;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.base.wire.FollowRule;
import io.keplerfs.base.wire.StrictJson;
import java.util.Locale;
import java.util.Optional;

/**
 * How far a follower has come, as one line of JSON with these fields and {@code "format":1}. Times are those of the cluster, in
 * milliseconds. An empty field is left out. Its one {@link BucketFollower} changes it.
 */
public final class FollowerState {
    private static final int FORMAT = 1;

    private final FollowerStatus.Kind kind;

    /** The creation of the bucket, and the start of the rule. The state means nothing for others. */
    private final long created;

    private final long start;

    /** Lies behind all changes that were delivered or recorded as failed. */
    Optional<String> cursor = Optional.empty();

    /** See {@link Delivery#select}. Release ded580ac drops it. */
    String memo = "";

    /** Up to when the cursor has passed everything. Empty until a pass over all files has ended. */
    Optional<Long> complete = Optional.empty();

    /** The position of a comparison that runs, or is due as soon as the first pass has ended. */
    Optional<String> comparing = Optional.empty();

    /** When the last comparison ended. */
    long compared;

    /** See {@link Delivery.Position#note()}. */
    String note = "";

    int failedKeys;

    /** When the failed keys were last tried, and the {@link FollowRule#resumes} of that time. */
    long retried;

    int resumes;
    long changes;
    long bytes;
    String node = "";
    String problem = "";

    /** Whether the problem needs an operator. */
    boolean stopped;

    private FollowerState(FollowerStatus.Kind kind, long created, long start) {
        this.kind = kind;
        this.created = created;
        this.start = start;
    }

    FollowerState(BucketInfo source, FollowRule rule) {
        this(rule.kind(), source.createdAt().toEpochMilli(), rule.startMillis());
    }

    public boolean isOf(BucketInfo source) {
        return created == source.createdAt().toEpochMilli();
    }

    public boolean isOf(BucketInfo source, FollowRule rule) {
        return isOf(source) && start == rule.startMillis() && kind == rule.kind();
    }

    public FollowerStatus.Kind kind() {
        return kind;
    }

    public Optional<Long> completeMillis() {
        return complete;
    }

    public int failedKeys() {
        return failedKeys;
    }

    public long changes() {
        return changes;
    }

    public long bytes() {
        return bytes;
    }

    public String node() {
        return node;
    }

    public String problem() {
        return problem;
    }

    public boolean isStopped() {
        return stopped;
    }

    byte[] toBytes() {
        JsonObject json = new JsonObject();
        json.addProperty("format", FORMAT);
        json.addProperty("kind", kind.word());
        json.addProperty("created", created);
        json.addProperty("start", start);
        cursor.ifPresent(text -> json.addProperty("cursor", text));
        if (!memo.isEmpty()) {
            json.addProperty("memo", memo);
        }
        complete.ifPresent(millis -> json.addProperty("complete", millis));
        comparing.ifPresent(position -> json.addProperty("comparing", position));
        json.addProperty("compared", compared);
        if (!note.isEmpty()) {
            json.addProperty("note", note);
        }
        json.addProperty("failedKeys", failedKeys);
        json.addProperty("retried", retried);
        json.addProperty("resumes", resumes);
        json.addProperty("changes", changes);
        json.addProperty("bytes", bytes);
        json.addProperty("node", node);
        json.addProperty("problem", problem);
        json.addProperty("stopped", stopped);
        return (json + "\n").getBytes(UTF_8);
    }

    /** Empty if somebody has put another file in its place. */
    public static Optional<FollowerState> fromBytes(byte[] content) {
        try {
            JsonObject json = StrictJson.parse(new String(content, UTF_8)).getAsJsonObject();
            return json.get("format").getAsInt() == FORMAT ? Optional.of(fromJson(json)) : Optional.empty();
        } catch (RuntimeException malformed) {
            return Optional.empty();
        }
    }

    private static FollowerState fromJson(JsonObject json) {
        FollowerState state = new FollowerState(
                FollowerStatus.Kind.valueOf(json.get("kind").getAsString().toUpperCase(Locale.ROOT)),
                json.get("created").getAsLong(),
                json.get("start").getAsLong());
        state.cursor = Optional.ofNullable(json.get("cursor")).map(JsonElement::getAsString);
        state.memo = json.has("memo") ? json.get("memo").getAsString() : "";
        state.complete = Optional.ofNullable(json.get("complete")).map(JsonElement::getAsLong);
        state.comparing = Optional.ofNullable(json.get("comparing")).map(JsonElement::getAsString);
        state.compared = json.get("compared").getAsLong();
        state.note = json.has("note") ? json.get("note").getAsString() : "";
        state.failedKeys = json.get("failedKeys").getAsInt();
        state.retried = json.get("retried").getAsLong();
        state.resumes = json.get("resumes").getAsInt();
        state.changes = json.get("changes").getAsLong();
        state.bytes = json.get("bytes").getAsLong();
        state.node = json.get("node").getAsString();
        state.problem = json.get("problem").getAsString();
        state.stopped = json.get("stopped").getAsBoolean();
        return state;
    }
}
