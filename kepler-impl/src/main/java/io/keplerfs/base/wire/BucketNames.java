package io.keplerfs.base.wire;

import io.keplerfs.text.BucketAndKey;

/**
 * Says which names a bucket can have. They need no escaping in a URL.
 *
 * <p>Registers and references name the <em>space</em> of a bucket. That is its name, or {@code name~since} if a deleted namesake has
 * used that. See docs/internals/protocol.md#re-created-buckets.
 */
public final class BucketNames {
    /** Follows a refused name in a message. */
    public static final String REFUSAL = BucketAndKey.NO_BUCKET_NAME;

    private static final char SINCE = '~';

    private BucketNames() {}

    public static boolean isValid(String name) {
        return BucketAndKey.isBucketName(name);
    }

    /** The space of a bucket that has followed a namesake at this time of the cluster. */
    public static String space(String bucket, long sinceMillis) {
        return bucket + SINCE + sinceMillis;
    }

    /** The name of the bucket that has this space. */
    public static String bucketOf(String space) {
        int mark = space.indexOf(SINCE);
        return mark < 0 ? space : space.substring(0, mark);
    }

    /** The time in the name of a space, 0 if it has none. */
    public static long sinceOf(String space) {
        int mark = space.indexOf(SINCE);
        return mark < 0 ? 0 : Long.parseLong(space.substring(mark + 1));
    }
}
