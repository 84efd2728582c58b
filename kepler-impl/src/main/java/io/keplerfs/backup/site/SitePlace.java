package io.keplerfs.backup.site;

import io.keplerfs.values.Target;

/**
 * Where a {@link Site} lies at its target.
 *
 * @param bucket at the target
 * @param folder below the {@linkplain Target#prefix prefix} of the target, with a slash at its end. Empty for the root
 */
public record SitePlace(String bucket, String folder) {
    public SitePlace {
        if (!folder.matches("|" + SiteKeys.BUCKETS.replace(".", "\\.") + "[^/]{1,63}/")) {
            throw new IllegalArgumentException("'" + folder + "' is no folder for the copies of a bucket");
        }
    }

    /** The root of the bucket that the target names, or else of the one with the name of the source. */
    public static SitePlace root(Target target, String source) {
        return new SitePlace(target.bucket().orElse(source), "");
    }

    /** The place for the copies of this source, in the same bucket at the target. */
    public SitePlace below(String source) {
        return new SitePlace(bucket, SiteKeys.BUCKETS + source + "/");
    }

    public boolean isRoot() {
        return folder.isEmpty();
    }
}
