package io.keplerfs.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** The application cannot start until somebody corrects a property or a dependency. The message never contains a secret. */
final class SetupException extends RuntimeException {
    private final String problem;
    private final String action;

    SetupException(String problem, String action) {
        this(problem, action, null);
    }

    SetupException(String problem, String action, @Nullable Throwable cause) {
        super(problem + ". " + action + ".", cause);
        this.problem = problem;
        this.action = action;
    }

    /** Lets Spring Boot print the problem and the action in place of a stack trace. {@code spring.factories} names it. */
    static final class Analyzer extends AbstractFailureAnalyzer<SetupException> {
        @Override
        protected FailureAnalysis analyze(Throwable failure, SetupException cause) {
            return new FailureAnalysis(cause.problem + ".", cause.action + ".", cause);
        }
    }
}
