package io.keplerfs.base.rules;

/**
 * Names the claim and the index that a mirror keeps at its target. They have no content of a file, and a target without keys must store
 * and read them. So they are the only files that an encrypted bucket takes in the clear.
 */
public final class MirrorBookkeeping {
    /** The key of the file that marks a bucket as the target of a mirror. */
    public static final String CLAIM = ".kepler/claim";

    /** The keys of the index begin with this. */
    public static final String INDEX = ".kepler/index/";

    private MirrorBookkeeping() {}

    public static boolean includes(String key) {
        return key.equals(CLAIM) || key.startsWith(INDEX);
    }
}
