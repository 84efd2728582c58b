package io.keplerfs.cluster.view.policy;

import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Decides when this node lets the members make it an owner: once it is stable, and never while it closes. Until then it refuses their
 * {@code LevelPromise}, so that members keep it out and ask again. Thread-safe.
 *
 * <p>A node that waits is a <em>candidate</em>. It follows the views ({@code CandidateEntry}), and serves calls as a member without data
 * does. A node that only leaves at its stop, and has no host to wait for, is stable from its start, and is never a candidate.
 */
public final class Candidacy {
    /** Startup code that never returns, or that waits for this node to own data, delays the join by this time. */
    private static final Duration LONGEST_START = Duration.ofMinutes(10);
    /** So long the host of a new node may run its startup tasks. Those of a worker never end. */
    private static final Duration LONGEST_TASKS = Duration.ofMinutes(2);
    /** A member that has a promise proposes the next view within this time, unless something holds the view up. */
    private static final Duration PROMISE_IS_USED_WITHIN = Duration.ofSeconds(5);

    private final Loop loop;

    private final CompletableFuture<Void> stable = new CompletableFuture<>();

    private volatile Autopilot autopilot = Autopilot.LEAVING;
    private volatile boolean awaitsHost;
    /** Whether the store has ever belonged to a member of its present cluster. */
    private volatile boolean wasMember;
    /** Whether this run has been in a view of its present cluster. */
    private volatile boolean hasJoined;

    private volatile boolean closing;
    private volatile Optional<Long> promisedNanos = Optional.empty();

    public Candidacy(Loop loop) {
        this.loop = loop;
    }

    /** Call it before any message arrives. A host may call it again before the stop begins. */
    public void use(Autopilot rules) {
        autopilot = rules;
    }

    /** Makes this node wait for {@link #hostRunsTasks} and {@link #hostIsReady}. Call it before any message arrives. */
    public void awaitHost() {
        awaitsHost = true;
    }

    /** Is told that an earlier run on this store was a member. */
    public void noteFormerMembership() {
        wasMember = true;
    }

    /** Begins to count the time. Call it once. */
    public void start() {
        if (awaitsHost) {
            joinWithin(LONGEST_START);
        } else {
            hostIsReady();
        }
    }

    /** Is told that the host has built all its parts, and now runs tasks that can still make its start fail. */
    public void hostRunsTasks() {
        joinWithin(wasMember ? Autopilot.STABLE_AFTER : LONGEST_TASKS);
    }

    /** Is told that the host has started, or that it waits for this node to own data. */
    public void hostIsReady() {
        joinWithin(!wasMember ? Autopilot.STABLE_AFTER : Duration.ZERO);
    }

    public void joinWithin(Duration time) {
        if (!isStable()) {
            loop.schedule(time, () -> stable.complete(null));
        }
    }

    /** Runs the action on the loop once this node is stable, unless it closes first. Call it on the loop. */
    public void whenStable(Runnable action) {
        if (isDelayed()) {
            loop.when(stable, (done, never) -> {
                if (!closing) {
                    action.run();
                }
            });
        } else {
            action.run();
        }
    }

    /** Is told of each view that has this node, before the rest of the node is. */
    public void noteMembership() {
        wasMember = true;
        hasJoined = true;
        promisedNanos = Optional.empty();
    }

    /** Is told that this node has given up its cluster, in which it had nothing. */
    public void forgetCluster() {
        wasMember = false;
        hasJoined = false;
    }

    /** Answers a member that wants to let this node in. */
    public boolean agreesToJoin() {
        if (closing || (isCandidate() && !isStable())) {
            return false;
        }
        promisedNanos = Optional.of(loop.nanoTime());
        return true;
    }

    /** Refuses every further request to join. */
    public void close() {
        closing = true;
    }

    /** Whether this node is outside the view, and has agreed to join. A member may use that promise at any time. */
    public boolean hasPromised() {
        return promisedNanos.isPresent();
    }

    /** Whether a view with this node may be under way. A member that hands over asks again right before it proposes. */
    public boolean mayBeJoining() {
        return promisedNanos
                .filter(at -> loop.nanoTime() - at < PROMISE_IS_USED_WITHIN.toNanos())
                .isPresent();
    }

    public boolean isDelayed() {
        return awaitsHost || autopilot.handsOver();
    }

    public boolean isStable() {
        return !isDelayed() || stable.isDone();
    }

    /** Whether this node serves from outside the view, and has yet to join. */
    public boolean isCandidate() {
        return isDelayed() && !hasJoined;
    }

    /** Whether this node has restarted, and is about to undo the drain of its last run. */
    public boolean isReturning() {
        return wasMember && isCandidate() && isStable() && !closing;
    }

    public boolean wasMember() {
        return wasMember;
    }

    /** Whether the disk of this node may end with its process, and nobody would wait for it. */
    public boolean mayAbandonDisk() {
        return isCandidate() || isHandingOver();
    }

    /** Whether this node is stopping, and its autopilot may drain it. */
    public boolean isHandingOver() {
        return closing && autopilot.handsOver();
    }

    public Autopilot autopilot() {
        return autopilot;
    }

    /** Says what a node that is not stable waits for. */
    public String reasonToWait() {
        return "this node serves calls, and joins the owners "
                + (!wasMember ? Autopilot.STABLE_AFTER.toSeconds() + " s after " : "when ")
                + (awaitsHost ? "the application" : "it") + " has started";
    }
}
