package io.keplerfs.follow.feed;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.INT;
import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.BucketInfo;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.Fields;
import java.util.Optional;

/**
 * How far a follower has come, as one line of JSON with these fields and {@code "format":1}. Times are those of the cluster, in
 * milliseconds. An empty field is left out. Its one {@link BucketFollower} changes it.
 *
 * <p>The {@code note} of a mirror has the {@code id} and {@code serial} of its index, and says
 * whether a {@code PASS} or a {@code COMPARISON} is filling it, or it is {@code DONE}. The {@code FailedChanges} count
 * only while {@code failedKeys} is above 0. {@code src/test/resources/follow} has samples.
 */
public final class FollowerState {
    private static final int FORMAT = 1;
    private static final long BEFORE_ANY_RULE = -1;
    private static final Codec<FollowerState> JSON = Codec.object(FollowerState::shape);

    private final FollowerStatus.Kind kind;

    /** The creation of the bucket, and the start of the rule. The state means nothing for others. */
    private final long created;

    private long start;

    /** Lies behind all changes that were delivered or recorded as failed. */
    Optional<String> cursor = Optional.empty();

    /** See {@link Delivery#select}. */
    String memo = "";

    /** Up to when the cursor has passed everything. Empty until a pass over all files has ended. */
    Optional<Long> complete = Optional.empty();

    /** The position of a comparison that runs, or is due as soon as the first pass has ended. */
    Optional<String> comparing = Optional.empty();

    /** When the last comparison ended. */
    long compared;

    /** See {@link Delivery.Position#note()}. */
    String note = "";

    /** See {@link Delivery.Position#isExact}. An earlier release drops this field when it takes its turn. */
    boolean exact;

    int failedKeys;

    /** When the failed keys were last tried, and the {@link FollowRule#resumes} of that time. */
    long retried;

    int resumes;

    /** The {@link FollowRule#resumes} after which the target has got the whole feed. A stopping owner of 0.1.0-M8 waits for it. */
    int caughtUp;

    long changes;
    long bytes;
    String node = "";
    String problem = "";

    /** Whether the problem needs an operator. */
    boolean stopped;

    /** Confirms a pause: no request is on its way, and none follows until this is taken back. */
    boolean paused;

    /** The fencing token of the lease under which it was stored. 0 in a state of an early release. */
    long token;

    private FollowerState(FollowerStatus.Kind kind, long created, long start) {
        this.kind = kind;
        this.created = created;
        this.start = start;
    }

    FollowerState(BucketInfo source, FollowRule rule) {
        this(rule.kind(), source.createdAt().toEpochMilli(), rule.startMillis());
    }

    /** See {@link MirrorStart}. */
    static FollowerState ofRestore(BucketInfo source) {
        return new FollowerState(FollowerStatus.Kind.MIRROR, source.createdAt().toEpochMilli(), BEFORE_ANY_RULE);
    }

    /** Gives the state that a restore has left to the first mirror of its bucket. Any other state stays as it is. */
    FollowerState takenOver(BucketInfo source, FollowRule rule) {
        if (start == BEFORE_ANY_RULE && isOf(source) && kind == rule.kind()) {
            start = rule.startMillis();
        }
        return this;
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

    public boolean isPaused() {
        return paused;
    }

    /** False if the holder of this token has certainly not begun to follow the bucket. */
    public boolean mayBeOfHolder(long ofLease) {
        return token == 0 || token == ofLease;
    }

    byte[] toBytes() {
        return JSON.bytes(this);
    }

    /** Empty if somebody has put another file in its place. */
    public static Optional<FollowerState> fromBytes(byte[] content) {
        return JSON.parse(new String(content, UTF_8));
    }

    private static FollowerState shape(Fields<FollowerState> json) {
        json.format(FORMAT);
        FollowerState state = new FollowerState(
                json.field("kind", of -> of.kind, Codec.word(FollowerStatus.Kind.class)),
                json.field("created", of -> of.created, LONG),
                json.field("start", of -> of.start, LONG));
        state.cursor = json.optional("cursor", of -> of.cursor, TEXT);
        state.memo = json.fieldUnless("", "memo", of -> of.memo, TEXT);
        state.complete = json.optional("complete", of -> of.complete, LONG);
        state.comparing = json.optional("comparing", of -> of.comparing, TEXT);
        state.compared = json.field("compared", of -> of.compared, LONG);
        state.note = json.fieldUnless("", "note", of -> of.note, TEXT);
        state.exact = json.fieldUnless(false, "exact", of -> of.exact, BOOLEAN);
        state.failedKeys = json.field("failedKeys", of -> of.failedKeys, INT);
        state.retried = json.field("retried", of -> of.retried, LONG);
        state.resumes = json.field("resumes", of -> of.resumes, INT);
        state.caughtUp = json.fieldUnless(0, "caughtUp", of -> of.caughtUp, INT);
        state.changes = json.field("changes", of -> of.changes, LONG);
        state.bytes = json.field("bytes", of -> of.bytes, LONG);
        state.node = json.field("node", of -> of.node, TEXT);
        state.problem = json.field("problem", of -> of.problem, TEXT);
        state.stopped = json.field("stopped", of -> of.stopped, BOOLEAN);
        state.paused = json.fieldUnless(false, "paused", of -> of.paused, BOOLEAN);
        state.token = json.fieldUnless(0L, "token", of -> of.token, LONG);
        return state;
    }
}
