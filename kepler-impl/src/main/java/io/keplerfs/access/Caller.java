package io.keplerfs.access;

import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;

/**
 * The sender of a request.
 *
 * @param id id of its key
 * @param rights what it may do
 */
public record Caller(String id, Rights rights) {
    /** Has no valid key, where one is needed. */
    public static final Caller STRANGER = new Caller("", Rights.NONE);

    /** Has no valid key, where files and buckets are open. */
    public static final Caller ANONYMOUS = new Caller(
            "anonymous",
            Rights.NONE
                    .with(Right.READ, Rights.EVERY_BUCKET)
                    .with(Right.WRITE, Rights.EVERY_BUCKET)
                    .with(Right.BUCKETS, Rights.EVERY_BUCKET));

    /** Knows a cluster secret. */
    public static final Caller ROOT = new Caller("root", ANONYMOUS.rights.with(Right.OPERATE, Rights.EVERY_BUCKET));

    /** Can read the data directory of a node without a cluster secret. */
    static final Caller ADMIN = new Caller("admin", ROOT.rights);

    /** Whether the caller has neither a valid key nor an open gateway. */
    public boolean isStranger() {
        return id.isEmpty();
    }

    /** Whether the caller may act on old keys and policies. The root key and the admin key cannot be given that right, and need none. */
    public boolean worksOffline() {
        return equals(ROOT) || equals(ADMIN) || rights.allows(Right.OFFLINE, Rights.EVERY_BUCKET);
    }

    /** Whether the caller has shown a valid key. */
    public boolean hasKey() {
        return !isStranger() && !id.equals(ANONYMOUS.id);
    }
}
