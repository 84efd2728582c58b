package io.keplerfs.gateway.web.message;

/** Ends the handling of a request with a problem for the client. It is an expected outcome, so it has no stack trace. */
public final class RefusedRequestException extends Exception {
    private final transient Problem problem;

    public RefusedRequestException(Problem problem) {
        super(problem.detail(), null, false, false);
        this.problem = problem;
    }

    public static RefusedRequestException invalid(String detail) {
        return new RefusedRequestException(Problem.invalid(detail));
    }

    public Problem problem() {
        return problem;
    }
}
