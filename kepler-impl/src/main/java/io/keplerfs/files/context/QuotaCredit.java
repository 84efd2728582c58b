package io.keplerfs.files.context;

/**
 * Corrects the quota check of a write whose bytes would otherwise count twice.
 *
 * @param spareBytes the bytes in the usage that go away when the write, or its upload, is complete
 * @param countedBytes the bytes of the write that the usage has already
 */
public record QuotaCredit(long spareBytes, long countedBytes, Limit limit) {

    public static final QuotaCredit NONE = new QuotaCredit(0, 0);

    /** For the copy of a move whose source a client will delete. All files may be in a move at once, but no client is trusted further. */
    public static final QuotaCredit RENAME = new QuotaCredit(0, 0, Limit.TWICE_THE_QUOTA);

    /** For the copy of a move whose source this node deletes in the same call. */
    public static final QuotaCredit FREE = new QuotaCredit(0, 0, Limit.UNCHECKED);

    /** What the usage may reach with the write. */
    public enum Limit {
        QUOTA,
        TWICE_THE_QUOTA,
        UNCHECKED
    }

    public QuotaCredit(long spareBytes, long countedBytes) {
        this(spareBytes, countedBytes, Limit.QUOTA);
    }
}
