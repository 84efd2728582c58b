package io.keplerfs.base.policy;

import java.util.Optional;

/**
 * Counts the work of one decision. The owner of a bucket chooses the patterns and the caller the texts, so together they could keep a
 * thread of the node busy for seconds. Confined to the thread that decides.
 */
final class Evaluation {
    /** About a millisecond. It suffices for 200 patterns such as {@code *.jpg} and the longest key. */
    static final int MAX_STEPS = 250_000;

    /** Ends a decision that has used up its steps. */
    static final class TooMuchWorkException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private TooMuchWorkException() {
            super("the policy needs more than " + MAX_STEPS + " steps for this request", null, false, false);
        }
    }

    private final Optional<String> user;
    private int steps;

    Evaluation(Optional<String> user) {
        this.user = user;
    }

    Optional<String> user() {
        return user;
    }

    int steps() {
        return steps;
    }

    void spend(int more) {
        steps += more;
        if (steps > MAX_STEPS) {
            throw new TooMuchWorkException();
        }
    }
}
