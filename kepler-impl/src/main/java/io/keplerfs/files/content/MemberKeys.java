package io.keplerfs.files.content;

import java.util.concurrent.CompletableFuture;

/** Lets an encrypted write wait until this node knows the keys of the other members. Thread-safe. */
public interface MemberKeys {
    /**
     * Completes at once, unless a member is new. It waits only briefly for an unreachable one.
     *
     * @param needsOthers false for a fast write. Any other fails as unavailable if it needs another owner, and none has ever responded
     */
    CompletableFuture<Void> known(boolean needsOthers);

    /** Asks the members again, so that a write is not refused for a difference that has ended. Never fails. */
    CompletableFuture<Void> askAgain();
}
