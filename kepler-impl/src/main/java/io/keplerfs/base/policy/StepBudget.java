package io.keplerfs.base.policy;

import java.util.concurrent.atomic.AtomicLong;

/** Adds up the work of all decisions of one request, which may name a thousand keys. Thread-safe. */
public final class StepBudget {
    /** Forty of the longest decisions. It suffices for 50 patterns such as {@code *.jpg} and 1,000 keys of 150 characters. */
    private static final long MAX_STEPS = 10_000_000;

    private final AtomicLong steps = new AtomicLong();

    /** Whether the request must not ask for more decisions. The budget never changes a verdict. */
    public boolean isSpent() {
        return steps.get() > MAX_STEPS;
    }

    void spend(int more) {
        steps.addAndGet(more);
    }
}
