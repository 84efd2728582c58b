package io.keplerfs.base.notes;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import java.util.Map;
import java.util.Optional;

/**
 * The notes of a bucket that the cluster acts on. At a gateway they need the right {@code operate}.
 *
 * <p>Users of the first release could choose any name. So a note is reserved only if its value begins as ours do, and the bucket {@value
 * #SYSTEM_BUCKET} belongs to the cluster only if it has the mark.
 */
public final class ReservedNotes {
    /** Keeps the leases of targets and the states of followers. */
    public static final String SYSTEM_BUCKET = "kepler-system";

    /** Below this prefix, the system bucket has an empty file for each access key that {@code config apply} must not add again. */
    public static final String KEY_MARKS = "applied/keys/";

    /** Has the {@link FollowRule}s of its bucket. */
    public static final String FOLLOWERS = "kepler.followers";

    private static final String MARK = "kepler.system";
    private static final String START = "{\"format\":";

    /** Those of the cluster's own bucket. */
    public static final BucketSettings SYSTEM_SETTINGS = BucketSettings.DEFAULTS.withNote(MARK, START + "1}");

    private ReservedNotes() {}

    /** Whether this is the cluster's own bucket. */
    public static boolean isSystem(BucketInfo bucket) {
        return isSystem(bucket.name(), bucket.settings());
    }

    public static boolean isSystem(String bucket, BucketSettings settings) {
        return bucket.equals(SYSTEM_BUCKET) && find(settings.notes(), MARK).isPresent();
    }

    /** Whether a change of notes adds, changes or removes a reserved one. */
    public static boolean differ(Map<String, String> before, Map<String, String> after) {
        return !find(before, FOLLOWERS).equals(find(after, FOLLOWERS))
                || !find(before, MARK).equals(find(after, MARK));
    }

    /** Empty also for a user's own note with this name. */
    static Optional<String> find(Map<String, String> notes, String name) {
        return Optional.ofNullable(notes.get(name)).filter(value -> value.startsWith(START));
    }
}
