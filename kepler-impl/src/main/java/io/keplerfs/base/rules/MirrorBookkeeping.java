package io.keplerfs.base.rules;

/**
 * Names the claim, the index, the catalog and the leases that a backup keeps at its target. They have no content of a file, and a target without keys must store
 * and read them. So they are the only files that an encrypted bucket takes in the clear.
 */
public final class MirrorBookkeeping {
    /** The key of the file that marks a bucket as the target of a mirror. */
    public static final String CLAIM = ".kepler/claim";

    /** The keys of the index begin with this. */
    public static final String INDEX = ".kepler/index/";

    /** The key of the file that describes the whole cluster. */
    public static final String CATALOG = ".kepler/cluster";

    /** The keys of the files that say which cluster writes the backup begin with this. */
    public static final String LEASES = ".kepler/lease/";

    /** The longest prefix of a target, with the folder of the bucket with the longest name. */
    public static final int MAX_FOLDER_LENGTH = 208;

    private MirrorBookkeeping() {}

    /** A backup may lie in any folder of its bucket. */
    public static boolean includes(String key) {
        String path = "/" + key;
        return path.endsWith("/" + CLAIM)
                || path.endsWith("/" + CATALOG)
                || path.contains("/" + INDEX)
                || path.contains("/" + LEASES);
    }
}
