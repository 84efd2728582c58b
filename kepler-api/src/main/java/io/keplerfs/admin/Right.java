package io.keplerfs.admin;

import java.util.Locale;

/** One thing that an access key may do. No right includes another one. */
public enum Right {
    /** Reads and lists the files of a bucket, and signs links to them. */
    READ,

    /** Writes and deletes the files of a bucket. */
    WRITE,

    /** Creates and deletes a bucket. */
    BUCKETS,

    /** Changes keys, secrets, members and repair, and writes backups. Its holder can give itself every other right. */
    OPERATE,

    /**
     * Keeps working at a node that has not reached a majority for over a minute. Such a node cannot learn that the key was revoked, or that a policy denies its calls.
     */
    OFFLINE;

    /** Whether this right is granted for buckets. The others hold for the whole cluster, and take only the pattern {@code *}. */
    public boolean isForBuckets() {
        return this != OPERATE && this != OFFLINE;
    }

    /** The name in JSON and on the command line. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
