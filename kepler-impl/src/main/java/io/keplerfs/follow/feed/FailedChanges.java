package io.keplerfs.follow.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Change;
import io.keplerfs.admin.FollowerStatus.FailedKey;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.text.Excerpt;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The changes that a target has refused, the newest of each key. Used by one thread at a time.
 *
 * <pre>
 * {"format":1,"failed":[{"key":"a.jpg","version":"0195...","deleted":false,"reason":"...","unacknowledged":true}]}
 * </pre>
 */
public final class FailedChanges {
    /** So many refusals have a common cause. The page that reaches this number may add more. */
    static final int MAX_KEYS = 1000;

    private static final int MAX_REASON_LENGTH = 300;
    private static final int FORMAT = 1;

    /** @param isUnacknowledged whether each writer of a refused state has got a failure */
    private record Refusal(Change change, String reason, boolean isUnacknowledged) {}

    private static final Codec<Refusal> REFUSAL = Codec.object(json -> new Refusal(
            new Change(
                    json.field("key", of -> of.change.key(), Codec.TEXT),
                    json.field("version", of -> of.change.version(), Codec.VERSION_ID),
                    json.field("deleted", of -> of.change.deleted(), Codec.BOOLEAN),
                    "",
                    Optional.empty(),
                    false),
            json.field("reason", Refusal::reason, Codec.TEXT),
            json.fieldUnless(false, "unacknowledged", Refusal::isUnacknowledged, Codec.BOOLEAN)));

    private static final Codec<List<Refusal>> JSON = REFUSAL.listIn(FORMAT, "failed");

    private final Map<String, Refusal> byKey = new TreeMap<>();

    /** The keys that have succeeded since {@link #markStored}. */
    private final Map<String, Refusal> removed = new TreeMap<>();

    private boolean hasNewRefusal;

    void add(Change change, String reason, boolean isUnacknowledged) {
        Refusal earlier = byKey.get(change.key());
        Refusal refusal = new Refusal(
                new Change(change.key(), change.version(), change.deleted(), "", Optional.empty(), false),
                Excerpt.of(reason, MAX_REASON_LENGTH),
                isUnacknowledged && (earlier == null || earlier.isUnacknowledged));
        hasNewRefusal |= !refusal.equals(byKey.put(change.key(), refusal));
    }

    /** Returns whether the key had failed. */
    boolean remove(String key) {
        Refusal former = byKey.remove(key);
        if (former != null) {
            removed.put(key, former);
        }
        return former != null;
    }

    int size() {
        return byKey.size();
    }

    List<Change> changes() {
        return byKey.values().stream().map(Refusal::change).toList();
    }

    /** The keys of which the target lacks no acknowledged state. */
    List<String> unacknowledgedKeys() {
        return byKey.values().stream()
                .filter(Refusal::isUnacknowledged)
                .map(refusal -> refusal.change.key())
                .toList();
    }

    public List<FailedKey> keys() {
        return byKey.values().stream()
                .map(refusal -> new FailedKey(refusal.change.key(), refusal.reason))
                .toList();
    }

    /** What must be stored before the follower's state, whose cursor may have passed a new refusal. It still has the keys that have succeeded. */
    Optional<byte[]> bytesBeforeState() {
        if (!hasNewRefusal) {
            return Optional.empty();
        }
        Map<String, Refusal> all = new TreeMap<>(removed);
        all.putAll(byKey);
        return Optional.of(JSON.bytes(List.copyOf(all.values())));
    }

    /** What may be stored only after that state, whose note tells whether the success of a key has had all its effects. */
    Optional<byte[]> bytesAfterState() {
        return removed.isEmpty() ? Optional.empty() : Optional.of(toBytes());
    }

    void markStored() {
        hasNewRefusal = false;
        removed.clear();
    }

    byte[] toBytes() {
        return JSON.bytes(List.copyOf(byKey.values()));
    }

    /** Empty if somebody has put another file in its place. */
    public static Optional<FailedChanges> fromBytes(byte[] content) {
        return JSON.parse(new String(content, UTF_8)).map(refusals -> {
            FailedChanges read = new FailedChanges();
            refusals.forEach(refusal -> read.add(refusal.change, refusal.reason, refusal.isUnacknowledged));
            read.markStored();
            return read;
        });
    }
}
