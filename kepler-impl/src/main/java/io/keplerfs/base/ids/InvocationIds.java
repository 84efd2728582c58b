package io.keplerfs.base.ids;

import io.keplerfs.values.VersionId;

/**
 * Makes and reads the ids of calls whose client names them without a time, as the SDKs of S3 do. Versions are searched by the time in
 * their ids, so each attempt gets the time of its arrival. All attempts of a call share the 62 bits that follow:
 *
 * <pre>
 * mark    10 bits, 0x2d4
 * call    52 bits of a hash
 * </pre>
 */
public final class InvocationIds {
    private static final int HASH_BITS = 52;
    private static final long MARK = 0x2d4;
    private static final long MARK_MASK = 0x3ff;

    private InvocationIds() {}

    /** @param millis the time of the cluster, in milliseconds since 1970 */
    public static VersionId at(long millis, long hash) {
        return VersionId.notBefore(millis, (MARK << HASH_BITS) | (hash & ((1L << HASH_BITS) - 1)));
    }

    public static boolean isOne(VersionId id) {
        return ((bitsOf(id) >>> HASH_BITS) & MARK_MASK) == MARK
                && id.notBeforeMillis().isPresent();
    }

    /** Whether both are attempts of the same call. */
    public static boolean areOfOneCall(VersionId one, VersionId other) {
        return bitsOf(one) == bitsOf(other) && isOne(one) && isOne(other);
    }

    private static long bitsOf(VersionId id) {
        return id.uuid().getLeastSignificantBits();
    }
}
