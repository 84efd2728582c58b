package io.keplerfs.node.host;

/** The jars of a {@link LibraryFamily} do not fit together. */
public final class LibraryMismatchException extends IllegalStateException {
    private final String problem;
    private final String advice;

    LibraryMismatchException(String problem, String advice, Throwable cause) {
        super(problem + ". " + advice, cause);
        this.problem = problem;
        this.advice = advice;
    }

    /** What cannot run, with which jars. */
    public String problem() {
        return problem;
    }

    public String advice() {
        return advice;
    }
}
