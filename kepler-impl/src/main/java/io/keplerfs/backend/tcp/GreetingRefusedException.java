package io.keplerfs.backend.tcp;

import java.io.IOException;

/** Says why one of two nodes refused the other in the {@link Greeting}. Each side words it for its own log. */
final class GreetingRefusedException extends IOException {
    private final boolean needsOperator;

    GreetingRefusedException(String message, boolean needsOperator) {
        super(message);
        this.needsOperator = needsOperator;
    }

    /** Returns whether an operator must change a setting first. */
    boolean needsOperator() {
        return needsOperator;
    }
}
