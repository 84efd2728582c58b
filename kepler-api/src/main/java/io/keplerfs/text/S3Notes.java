package io.keplerfs.text;

import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Names the notes of the S3 endpoint that copies, restores and events have to mind too. */
public final class S3Notes {
    /** The id of the owner of a bucket or an object. */
    public static final String OWNER = "s3.owner";

    public static final String ACL = "s3.acl";
    public static final String TAGS = "s3.tags";
    public static final String POLICY = "s3.policy";
    public static final String OWNERSHIP = "s3.ownership";
    public static final String BLOCK = "s3.publicAccessBlock";

    /** The ObjectLockConfiguration of a bucket, which has its default retention. */
    public static final String LOCK = "s3.lock";

    /** Of a bucket, its {@link EncryptionRule}. Of a file or an upload, its wrapped data key. */
    public static final String ENCRYPTION = "s3.encryption";

    public static final String CHECKSUM = "s3.checksum";

    /** Present and empty if the tags of the parts of a file count. Those of an encrypted file have the salts. */
    public static final String MULTIPART = "s3.multipart";

    /** The notes of a file that are true only of its stored bytes. They end when its content is encrypted anew. */
    public static final List<String> OF_STORED_BYTES = List.of(ENCRYPTION, CHECKSUM, MULTIPART);

    /** A restore writes these rules last. They would expire an older version that is the current one for a moment. */
    public static final String LIFECYCLE = "s3.lifecycle";

    /** A cluster writes this note by itself in each round of the lifecycle rules, so no copy of a bucket keeps it. */
    public static final String LIFECYCLE_ROUND = "s3.lifecycle-round";

    /** A bucket has this note from the start of a restore to its end. */
    public static final String RESTORING = "kepler.restoring";

    /** Begins the value of {@link #RESTORING} between two commands of a restore. The policy then binds every caller. */
    public static final String RESTORE_WAITS = "waits:";

    /** The notes that keep headers of an object byte for byte, by the names of the headers in lower case. */
    public static final Map<String, String> OF_HEADERS = Map.of(
            "cache-control", "s3.cache-control",
            "content-disposition", "s3.content-disposition",
            "content-encoding", "s3.content-encoding",
            "content-language", "s3.content-language",
            "expires", "s3.expires",
            "x-amz-website-redirect-location", "s3.redirect");

    private S3Notes() {}

    /** Whether the S3 endpoint may have written or described a file. A caller with few permissions sees only its tag. */
    public static boolean describeObject(String tag, Map<String, String> notes) {
        return AttributeNotes.isTagOfWriter(tag)
                || notes.keySet().stream()
                        .anyMatch(name -> isOfS3(name) && !name.equals(ENCRYPTION) && !name.equals(MULTIPART));
    }

    /** Whether a note belongs to the S3 endpoint. */
    public static boolean isOfS3(String name) {
        return name.startsWith("s3.");
    }

    /** The entries of the ACL in these notes, such as {@code READ:*all} and {@code FULL_CONTROL:ann}. Only groups have a star. */
    public static Set<String> grantsIn(Map<String, String> notes) {
        return Arrays.stream(notes.getOrDefault(ACL, "").split(","))
                .filter(grant -> !grant.isEmpty())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Whether a node needs one of its keys to read a file with these notes. That of SSE-C comes with each request. */
    public static boolean needsKeyOfNode(Map<String, String> notes) {
        return notes.containsKey(ENCRYPTION)
                && !notes.getOrDefault(ENCRYPTION, "").startsWith("CUSTOMER ");
    }
}
