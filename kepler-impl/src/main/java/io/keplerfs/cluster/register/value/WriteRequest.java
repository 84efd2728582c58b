package io.keplerfs.cluster.register.value;

import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.ids.InvocationIds;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * A write as the {@link Ledger} judges it. Times are milliseconds of the cluster's time, by the clock of whoever has sent the write.
 *
 * <pre>
 * long not before | long time | long sent anew | bool only copy | bool step
 * </pre>
 *
 * @param notBeforeMillis every earlier attempt has left an entry of at least this time
 * @param timeMillis the time of its entry, which is not below the {@code notBeforeMillis} of any later attempt
 * @param sentAnewMillis when its sender has declared it to be a new write, or 0. A refusal from before that time is not about it
 * @param isOnlyCopy whether nobody repeats it before its outcome is unknown. The attempts of an S3 client have different ids, so the
 *     horizon does not concern them
 * @param isStep whether the request goes on if this commit is refused, as an append does after a lost race
 */
public record WriteRequest(
        VersionId id, long notBeforeMillis, long timeMillis, long sentAnewMillis, boolean isOnlyCopy, boolean isStep) {
    /** How long after its id was made a write is certainly new. Clients repeat no write earlier than twice that time. */
    public static final Duration NEW = Duration.ofSeconds(1);

    private static final long DAY_MILLIS = ClientRequest.REPEATED_WITHIN.toMillis();

    /** The first attempt of a caller in this process. A retry may have been refused since the call began. */
    public static WriteRequest first(VersionId id, long begunMillis, long nowMillis) {
        long time = Math.max(nowMillis, latestTime(id, nowMillis));
        return new WriteRequest(id, time, time, begunMillis, true, false);
    }

    /** A first attempt that its caller has begun at this time. The caller has chosen the id, and may have used it for another call. */
    public static WriteRequest begunAt(VersionId id, long begunMillis, long nowMillis) {
        return new WriteRequest(
                id, begunMillis, first(id, begunMillis, nowMillis).timeMillis, begunMillis, false, false);
    }

    /** A write that any node may have tried since its id was made. */
    public static WriteRequest retry(VersionId id, long nowMillis) {
        long notBefore = possible(id.notBeforeMillis(), nowMillis).orElse(nowMillis - DAY_MILLIS);
        return new WriteRequest(id, notBefore, latestTime(id, nowMillis), 0, false, false);
    }

    /** The delivery of a fast write. Its request may have been sent later than its id was made, and a copy must not count as new. */
    public static WriteRequest delivery(VersionId id, long nowMillis) {
        WriteRequest retry = retry(id, nowMillis);
        return new WriteRequest(id, retry.notBeforeMillis, Math.max(retry.timeMillis, nowMillis), 0, false, false);
    }

    /** A write that has come through a gateway. */
    public static WriteRequest of(ClientRequest client, VersionId id, long nowMillis) {
        if (client.isOnlyCopy()) {
            WriteRequest first = first(id, nowMillis, nowMillis);
            return client.isStep() ? first.asStep() : first;
        }
        long sentAt = possible(client.sentAtMillis(), nowMillis).orElse(0);
        // A first attempt that is still on its way may tell a later time than the id does.
        long lastSentAt = client.isRetry() ? Math.max(sentAt, nowMillis) : sentAt;
        return new WriteRequest(
                id,
                possible(client.timeOf(id), nowMillis).orElse(nowMillis - DAY_MILLIS),
                Math.max(lastSentAt, latestTime(id, nowMillis)),
                client.isRetry() ? 0 : sentAt,
                false,
                client.isStep());
    }

    /** A request from before this time may have run in a deleted bucket of the same name, whose ledgers are gone. */
    public static long recreatedMillis(String space) {
        return space.startsWith("$") ? 0 : BucketNames.sinceOf(space);
    }

    /** One random id in 262,000 reads as a time, mostly as one that is thousands of years ahead. */
    private static OptionalLong possible(OptionalLong millis, long nowMillis) {
        return millis.orElse(0) <= nowMillis + DAY_MILLIS ? millis : OptionalLong.empty();
    }

    /** The time of an id that is too far ahead now can be possible for a later copy. */
    private static long latestTime(VersionId id, long nowMillis) {
        return possible(id.notBeforeMillis(), nowMillis + DAY_MILLIS).orElse(nowMillis);
    }

    /** The same request with a time above this horizon. That is safe only if no earlier attempt can have happened. */
    public WriteRequest after(long horizonMillis) {
        long time = Math.max(timeMillis, horizonMillis + 1);
        return new WriteRequest(id, time, time, sentAnewMillis, isOnlyCopy, isStep);
    }

    /** The same request, of which an attempt may have happened at this time. */
    public WriteRequest triedAt(long millis) {
        return new WriteRequest(id, Math.min(notBeforeMillis, millis), timeMillis, sentAnewMillis, isOnlyCopy, isStep);
    }

    /** The same request, of which every attempt has the time of its id, whenever it was sent. */
    public WriteRequest datedAt(long idMillis) {
        return new WriteRequest(id, Math.min(notBeforeMillis, idMillis), idMillis, sentAnewMillis, isOnlyCopy, isStep);
    }

    /** False if neither the id nor the sender tells a time. Such a request counts as a day old, by the clock of the node that got it. */
    public boolean tellsItsAge(long nowMillis) {
        return id.notBeforeMillis().isPresent() || notBeforeMillis > nowMillis - DAY_MILLIS / 2;
    }

    public WriteRequest asStep() {
        return new WriteRequest(id, notBeforeMillis, timeMillis, sentAnewMillis, isOnlyCopy, true);
    }

    /** The same request, which every stored refusal of its id is about, however early that was. */
    public WriteRequest neverSentAnew() {
        return new WriteRequest(id, notBeforeMillis, timeMillis, 0, isOnlyCopy, isStep);
    }

    /** The same request after an attempt whose outcome is unknown. */
    public WriteRequest again() {
        return new WriteRequest(id, notBeforeMillis, timeMillis, 0, false, isStep);
    }

    /** Whether it can arrive more than once. The ledger then also keeps an outcome that has changed nothing. */
    public boolean isRepeatable() {
        return !isOnlyCopy || InvocationIds.isOne(id);
    }

    /** The time of its entry if it is refused now. A first attempt that is still on its way was sent before the refusal of its retry. */
    public long refusedMillis(long nowMillis) {
        return sentAnewMillis == 0 ? Math.max(timeMillis, nowMillis) : timeMillis;
    }

    public void write(WireWriter out) {
        out.int64(notBeforeMillis)
                .int64(timeMillis)
                .int64(sentAnewMillis)
                .bool(isOnlyCopy)
                .bool(isStep);
    }

    public static WriteRequest read(VersionId id, WireReader in) {
        return new WriteRequest(id, in.int64(), in.int64(), in.int64(), in.bool(), in.bool());
    }
}
