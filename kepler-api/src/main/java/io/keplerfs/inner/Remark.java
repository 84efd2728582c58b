package io.keplerfs.inner;

/** What the finding of a backup can say beyond its outcome. The released record cannot grow, so its detail carries these. */
public enum Remark {
    /** The copy was accepted without a MAC. */
    WITHOUT_MAC,
    /** A restore has not read the copy. */
    UNREAD,
    /** A restore brings back a file that a client has deleted, or may have. */
    UNDONE_DELETE;

    public static final String NO_MAC = "no MAC was checked";
    private static final String NOT_READ = "its copy was not read";
    private static final String UNDONE = ", and the restore brings it back";

    /** {@link #WITHOUT_MAC} must stay at the beginning of the detail, and the others at its end. */
    public String addTo(String detail) {
        return switch (this) {
            case WITHOUT_MAC -> NO_MAC + ": " + detail;
            case UNREAD -> detail + (detail.isEmpty() ? "" : ". Also, ") + NOT_READ;
            case UNDONE_DELETE -> detail + UNDONE;
        };
    }

    public boolean isIn(String detail) {
        return switch (this) {
            case WITHOUT_MAC -> detail.startsWith(NO_MAC);
            case UNREAD -> detail.endsWith(NOT_READ);
            case UNDONE_DELETE -> detail.endsWith(UNDONE);
        };
    }
}
