package io.keplerfs.text;

import java.util.Set;

/** Names the notes that a file system keeps on its files. They grant nothing, so every writer of a bucket may change them. */
public final class AttributeNotes {

    /** In ISO 8601. The upload of a folder writes it too, and its download reads it. */
    public static final String MODIFIED_AT = "folder-modified-at";

    /** As in {@code rw-r--r--}. */
    public static final String PERMISSIONS = "nio-permissions";

    public static final String OWNER = "nio-owner";
    public static final String GROUP = "nio-group";
    public static final String ACCESSED_AT = "nio-accessed-at";
    public static final String CREATED_AT = "nio-created-at";

    /** The attributes that a file keeps when a file system replaces all its content. */
    public static final Set<String> OF_FILE = Set.of(PERMISSIONS, OWNER, GROUP, CREATED_AT, ACCESSED_AT);

    private AttributeNotes() {}

    public static boolean isOfFileSystem(String name) {
        return name.startsWith("nio-") || name.equals(MODIFIED_AT);
    }

    /**
     * Whether a file keeps a note when a part of it changes. It loses those that tell of the old content, or of its origin. The old data
     * key stays, because it tells the node how to encrypt.
     */
    public static boolean outlivesChange(String name) {
        return !name.startsWith("folder-")
                && !name.startsWith("kepler.")
                && !name.equals(MoveNote.NAME)
                && (name.equals(S3Notes.ENCRYPTION) || !S3Notes.OF_STORED_BYTES.contains(name));
    }

    /** Whether the writer of a file has chosen this tag, as the S3 endpoint does for the ETag. */
    public static boolean isTagOfWriter(String tag) {
        return !tag.isEmpty() && !MoveNote.isTagOfClaim(tag);
    }
}
