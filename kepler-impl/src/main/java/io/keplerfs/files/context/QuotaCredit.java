package io.keplerfs.files.context;

/**
 * Corrects the quota check of a write whose bytes would otherwise count twice.
 *
 * @param spareBytes the bytes in the usage that go away when the write, or its upload, is complete
 * @param countedBytes the bytes of the write that the usage has already
 */
public record QuotaCredit(long spareBytes, long countedBytes, Limit limit) {

    public static final QuotaCredit NONE = new QuotaCredit(0, 0);

    /** A client may never delete its sources. So it gets room for only so many concurrent moves, and at most the quota once more. */
    public static final int MOST_RENAMES = 16;

    /** For the copy of a move whose source this node deletes in the same call. */
    public static final QuotaCredit FREE = new QuotaCredit(0, 0, Limit.UNCHECKED);

    /** What the usage may reach with the write. */
    public enum Limit {
        QUOTA,
        QUOTA_AND_RENAMES,
        UNCHECKED
    }

    /** For the copy of a move whose source a client will delete. */
    public static QuotaCredit ofRename(long sizeBytes) {
        return new QuotaCredit(MOST_RENAMES * sizeBytes, 0, Limit.QUOTA_AND_RENAMES);
    }

    public QuotaCredit(long spareBytes, long countedBytes) {
        this(spareBytes, countedBytes, Limit.QUOTA);
    }
}
