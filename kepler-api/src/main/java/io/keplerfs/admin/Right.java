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
    OPERATE;

    /** The name in JSON and on the command line. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
