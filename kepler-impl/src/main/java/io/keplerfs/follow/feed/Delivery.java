package io.keplerfs.follow.feed;

import io.keplerfs.BucketInfo;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.KeplerCluster;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Brings the changes of one bucket to one target: a mirror, or a webhook. Its calls block, and must end when their thread is
 * interrupted. Only {@link #deliver} runs on several threads at once, each with another key. {@link #deliverNow} runs beside all calls.
 *
 * <p>Each method may throw {@link TargetDownException} or {@link OperatorNeededException}. The follower then closes this delivery, and
 * opens another one for the next attempt, within a minute. Operators read the messages.
 */
public interface Delivery extends AutoCloseable {
    /** The pauses before the next attempt. */
    Backoff RETRIES = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

    /** Opens deliveries. */
    @FunctionalInterface
    interface Factory {
        /** @param source the bucket as it is now. The rule fits the target */
        Delivery open(KeplerCluster cluster, BucketInfo source, FollowRule rule, TargetLink link) throws IOException;
    }

    /** The position of the follower. It outlives a delivery, and is not for {@link #deliver}. */
    interface Position {
        /** Fails if the rule was paused or removed. It is cheap, and any thread may call it. */
        default void requireRunning() throws IOException {}

        /** The memory that all buckets of the target share. Any thread may ask for it. */
        default ByteBudget budget() {
            return new ByteBudget();
        }

        /** Makes the follower begin with every file, and empties the note. That is durable when the call returns. */
        void forget() throws IOException;

        /** Stores the position. That fails if a later holder of the lease has stored one. */
        void confirm() throws IOException;

        /** Whether no page of the pass over all files is done. */
        boolean isAtStart();

        /** Whether the last page of the feed had no more changes behind it. */
        boolean isCaughtUp();

        /** Up to when all changes are delivered, by the time of the cluster. Empty until a pass over all files has ended. */
        Optional<Long> completeMillis();

        /** Whether a comparison runs or is due. */
        boolean isComparing();

        /** Makes a comparison begin from the first key, and a page that has begun come again. */
        void compareAgain();

        /** A text of the delivery that is stored with the cursor. */
        String note();

        void note(String text);

        /** Whether ids, holds, tokens and older versions were sent with all changes before the cursor. */
        default boolean isExact() {
            return true;
        }

        /** Is stored with the cursor. */
        default void setExact(boolean value) {}

        /** The one object that the deliveries of this follower hand on to each other in memory. */
        <T> T kept(Class<T> type, Supplier<T> first);
    }

    /**
     * The changes of a page that must be delivered.
     *
     * @param memo is stored with the cursor behind the page
     */
    record Selection(List<Change> changes, String memo) {}

    /** The feed may leave out the keys that begin with none of these. */
    default List<String> prefixes() {
        return FeedQuery.ALL;
    }

    /** Runs for each page of the feed, with the memo of the page before it. The first memo is empty. */
    default Selection select(ChangePage page, String memo) {
        return new Selection(page.changes(), memo);
    }

    /**
     * How long a change of the feed should wait, so that later changes of its key are delivered with it. The answer replaces the earlier
     * one for that key. No change waits during a pass over all files, or when an operator resumes the follower.
     */
    default Duration delayOf(Change change) throws IOException {
        return Duration.ZERO;
    }

    /** Runs before all other calls. */
    default void begin(Position position) throws IOException {}

    /** Runs after {@link #begin} if the rule is new or restarted. It may run again until the first cursor is stored. */
    default void greet() throws IOException {}

    /** Runs as soon as a delivered change will not come again. That may be stored although {@link #afterChanges} never follows. */
    default void positionMoved() {}

    /** Runs after each page, unless the follower is interrupted first. */
    default void afterChanges(boolean hasPassedAllFiles, boolean hasFailedKeys) throws IOException {}

    /** Runs after changes were read, and before they are delivered. */
    default void beforeChanges(List<Change> changes) throws IOException {}

    /** What an operator should know although changes arrive. Empty if there is nothing. */
    default String problem() {
        return "";
    }

    /** Runs about every ten seconds, also in a quiet bucket, and after the first page that follows a change of the settings. */
    default void tick(BucketInfo source) throws IOException {}

    /**
     * Returns when the target has this change for good, or a later one of its key. The same change may come again.
     *
     * @param change has the version {@link io.keplerfs.values.VersionId#NONE} if it comes from {@link #compare}
     * @return the number of bytes that were sent
     * @throws KeyRefusedException if other keys may still succeed
     */
    long deliver(Change change) throws IOException;

    /**
     * Prepares for {@link #deliverNow}. Returns false while a restore would not accept the target as whole.
     *
     * @param unacknowledged the failed keys whose writers have got a failure, also from an earlier holder of the lease
     */
    default boolean admitWriters(List<String> unacknowledged) throws IOException {
        return false;
    }

    /**
     * Returns when the target has the present state of this key for good, or a later one.
     *
     * @throws KeyRefusedException if other keys may still succeed
     */
    default void deliverNow(String key) throws IOException {
        throw new IllegalStateException("this delivery admits no writers");
    }

    /** Whether the target may lack an acknowledged state of this key, which it has refused. */
    default boolean mayLackAcknowledged(String key) {
        return true;
    }

    /**
     * Compares the next page of source and target. A comparison begins after each pass over all files, and once a week. Its pages take
     * turns with those of the feed.
     *
     * @param position what the call before has returned, also on another node. Empty text at the beginning
     * @param differing takes the keys that must be delivered
     * @return the next position. Empty at the end
     */
    default Optional<String> compare(String position, Consumer<String> differing) throws IOException {
        return Optional.empty();
    }

    /**
     * Runs when the feed cannot go on from the stored cursor. If it returns, the follower begins again with every file.
     *
     * @param isOnlyOld false if the cluster may have lost a part of its past
     * @param why the refusal of the feed, for people
     * @throws OperatorNeededException if the operator must decide
     */
    void cursorExpired(boolean isOnlyOld, String why) throws IOException;

    /** May run beside other calls, which should then fail. */
    @Override
    default void close() {}
}
