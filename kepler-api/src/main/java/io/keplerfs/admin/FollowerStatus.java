package io.keplerfs.admin;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Says how far a mirror or a webhook has come. Both follow the changes of one bucket, and send them to one target.
 *
 * @param bucket the source
 * @param target the name of the target
 * @param kind what is sent
 * @param state what it does now
 * @param lag the target has every change that is older, but for the failed keys. Empty until the first pass has ended
 * @param failedKeys number of keys that the target has refused. They are tried again each hour
 * @param changes number of changes that were handled since it was added or restarted
 * @param bytes bytes that were sent in that time
 * @param node label of the node that has worked on it last. Empty if none has
 * @param problem why it retries, is stopped or is unattended. Otherwise empty
 * @param options those of a mirror. Empty for a webhook
 * @param filters those of a webhook. Empty for a mirror
 * @param replacedFilters those that the webhook had, and has lost by {@link Mirrors#addWebhook}. Empty but in the result of that call
 */
public record FollowerStatus(
        String bucket,
        String target,
        Kind kind,
        State state,
        Optional<Duration> lag,
        int failedKeys,
        long changes,
        long bytes,
        String node,
        String problem,
        Optional<MirrorOptions> options,
        List<EventFilter> filters,
        List<EventFilter> replacedFilters) {
    /** A lag above this deserves a {@link #warning}. */
    public static final Duration LONG_LAG = Duration.ofMinutes(5);

    public FollowerStatus {
        filters = List.copyOf(filters);
        replacedFilters = List.copyOf(replacedFilters);
    }

    /** Replaces {@link #replacedFilters()}. */
    public FollowerStatus withReplacedFilters(List<EventFilter> value) {
        return new FollowerStatus(
                bucket, target, kind, state, lag, failedKeys, changes, bytes, node, problem, options, filters, value);
    }

    /** What a follower sends. */
    public enum Kind {
        /** Files. */
        MIRROR,
        /** Events. */
        WEBHOOK;

        /** The name in JSON and on the command line. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a follower does. */
    public enum State {
        /** Its first pass has not ended. */
        STARTING,
        /** It sends changes as they come. */
        FOLLOWING,
        /** The target, the source or the sending node has failed. It tries again by itself, and loses nothing. */
        RETRYING,
        /** An operator has paused it. */
        PAUSED,
        /** It waits for an operator. */
        STOPPED,
        /** No node works on it, for example because no running node has the target. */
        UNATTENDED;

        /** The name in JSON and on the command line. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A key that the target has refused.
     *
     * @param key the file
     * @param reason the last refusal
     */
    public record FailedKey(String key, String reason) {}

    /** Says in a sentence why the target may lack changes. Empty if all is well. */
    public Optional<String> warning() {
        String subject = "the " + kind.word() + " of " + bucket + " to " + target;
        Optional<Duration> longLag = lag.filter(time -> time.compareTo(LONG_LAG) > 0);
        String behind =
                longLag.map(time -> " and " + time.toMinutes() + " min behind").orElse("");
        if (!problem.isEmpty()) {
            return Optional.of(subject + " is " + state.word() + behind + ": " + problem);
        } else if (failedKeys > 0) {
            return Optional.of(subject + " lacks " + failedKeys + (failedKeys == 1 ? " key" : " keys")
                    + " that the target has refused. See 'kepler " + kind.word() + " list --failed'");
        } else if (lag.isEmpty()) {
            return Optional.of(subject + " is " + state.word() + ", and has not ended its first pass");
        }
        return longLag.map(time -> subject + " is " + state.word() + behind);
    }
}
