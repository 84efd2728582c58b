package io.keplerfs.backup.index;

import com.google.gson.JsonPrimitive;
import io.keplerfs.base.wire.StrictJson;

/**
 * What the mirror has last done with one key. Its text is {@code identity step "key"}, with the key as a string of JSON.
 *
 * <p>The identity is the first 16 digits of the copy's SHA-256, and the second half of its fingerprint. It is {@code -}
 * for a deleted file, {@code !} while its copy is being deleted, and {@code ?} for a refused key. A leading zero of the step
 * stands for {@code wasDeletedWhilePrivate}. Earlier releases ignore that zero, and drop it when they compact the index.
 *
 * <p>{@code ! 1} stands for a deleted file that has a list of versions. Earlier releases take it for a delete under way.
 *
 * @param identity tells the bytes and the description of the copy from those of other versions
 * @param step of the mirror when it wrote that copy
 * @param wasDeletedWhilePrivate whether the copy is kept although its file was deleted, at a time when no policy made that public
 */
public record IndexLine(String key, String identity, long step, boolean wasDeletedWhilePrivate) {
    private static final String DELETED = "-";
    private static final String LEAVING = "!";
    private static final String REFUSED = "?";

    public IndexLine(String key, String identity, long step) {
        this(key, identity, step, false);
    }

    public static IndexLine deleted(String key) {
        return new IndexLine(key, DELETED, 0);
    }

    /** The mirror is about to delete the copy, so the target may have it or not. */
    static IndexLine leaving(String key) {
        return new IndexLine(key, LEAVING, 0);
    }

    /** The file is deleted, and the target has its older versions or its token. */
    public static IndexLine onlyList(String key) {
        return new IndexLine(key, LEAVING, 1);
    }

    public boolean hasOnlyList() {
        return isLeaving() && step == 1;
    }

    /** Also true for {@link #onlyList}. */
    public boolean isLeaving() {
        return identity.equals(LEAVING);
    }

    /** The file exists, and its current version has not reached the target. */
    public static IndexLine refused(String key, long step) {
        return new IndexLine(key, REFUSED, step);
    }

    boolean isDeleted() {
        return identity.equals(DELETED);
    }

    public boolean isRefused() {
        return identity.equals(REFUSED);
    }

    String toText() {
        return identity + (wasDeletedWhilePrivate ? " 0" : " ") + step + " " + new JsonPrimitive(key);
    }

    /** @throws RuntimeException if the text is no such line */
    static IndexLine parse(String text) {
        String[] fields = text.split(" ", 3);
        boolean hasLeadingZero = fields[1].length() > 1 && fields[1].startsWith("0");
        return new IndexLine(
                StrictJson.parse(fields[2]).getAsString(), fields[0], Long.parseLong(fields[1]), hasLeadingZero);
    }
}
