package io.keplerfs.base.async;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tells whether the caller of a write still waits for it. A caller that has given up goes on to write through another node, and a late
 * attempt would undo that. So a write takes the patience of its caller through all queues to the commit, and only the commit asks.
 * See docs/internals/protocol.md#callers-that-give-up. Thread-safe.
 */
@FunctionalInterface
public interface Patience {
    /** For the work of the node itself, and for a caller that waits for the outcome. */
    Patience ENDLESS = () -> false;

    /** Why a write has ended early, for messages. */
    String IS_OVER = "its caller has left, or the time for its attempts is over";

    /** Whether the caller is known to have given up. Once true, it stays true. */
    boolean isOver();

    /**
     * Completes with whether the caller still waited when this method was called. That can take a moment, for example after a pause of
     * the process. Never fails.
     */
    default CompletableFuture<Boolean> confirm() {
        return completedFuture(!isOver());
    }

    /** Returns {@link Long#MAX_VALUE} while no time limit runs. Queues may use it to serve the most urgent write first. */
    default long nanosLeft() {
        return Long.MAX_VALUE;
    }

    /** How long ago the caller began its call. It is zero for work that nobody else can repeat. */
    default Duration age() {
        return Duration.ZERO;
    }

    /** The request of the caller, if it can arrive more than once. */
    default Optional<ClientRequest> request() {
        return Optional.empty();
    }

    /** Is told that the answer describes a stored version, which any caller can claim by its id, and not what this caller has sent. */
    default void answersFromStore() {}

    /** The same caller, whose writes belong to this request. */
    default Patience withRequest(Optional<ClientRequest> other) {
        Patience caller = this;
        return new Patience() {
            @Override
            public boolean isOver() {
                return caller.isOver();
            }

            @Override
            public CompletableFuture<Boolean> confirm() {
                return caller.confirm();
            }

            @Override
            public long nanosLeft() {
                return caller.nanosLeft();
            }

            @Override
            public Duration age() {
                return caller.age();
            }

            @Override
            public Optional<ClientRequest> request() {
                return other;
            }

            @Override
            public void answersFromStore() {
                caller.answersFromStore();
            }
        };
    }

    /** An API object whose writes can follow a patience. */
    interface Follower<A> {
        A within(Patience patience);
    }

    /** Returns the API object for the calls of this caller. */
    @SuppressWarnings("unchecked") // a Follower returns an object of its own type
    default <A> A bind(A api) {
        return api instanceof Follower<?> follower ? (A) follower.within(this) : api;
    }
}
