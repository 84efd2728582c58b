package io.keplerfs.text;

import java.util.HashMap;
import java.util.Map;

/** Knows the metadata in which S3 clients keep a digest of the content. They refuse a download that does not match it. */
public final class ClientDigests {
    private static final String OF_RCLONE = "md5chksum";

    /** Its value has fields such as {@code gid:0/md5:9e10/mode:33188}. */
    private static final String OF_S3CMD = "s3cmd-attrs";

    private ClientDigests() {}

    /** Returns the metadata that a file keeps when a part of it changes. */
    public static Map<String, String> removedFrom(Map<String, String> metadata) {
        Map<String, String> kept = new HashMap<>(metadata);
        kept.remove(OF_RCLONE);
        kept.computeIfPresent(OF_S3CMD, (name, fields) -> fields.replaceAll("^md5:[^/]*/?|/md5:[^/]*", ""));
        kept.remove(OF_S3CMD, "");
        return kept;
    }
}
