package io.keplerfs.base.async;

/**
 * Lowers the sizes at which a node changes its behaviour, so that a simulation with 50 files reaches a second page, a backlog of hints
 * and index chunks. Each size is a constant of the class that needs it, and a real node uses that constant.
 *
 * <p>All nodes of a cluster must have the same {@code pageRows}, because a page with fewer rows tells the receiver that it is the last.
 *
 * @param pageRows most rows in a page of a move, a comparison, a listing or a scan, and most small tasks in a batch
 * @param longBacklog number of hints from which a node is catching up
 * @param longQueue number of queued copies from which repair adds no more
 * @param fullQueue number of tasks from which those for absent nodes are dropped
 * @param directChunks most chunks that a manifest lists itself, without index chunks
 * @param ledgerEntries most entries of each kind in the ledger of a register
 * @param promisedBytes most content that a promise carries although its proposer may not need it
 */
public record Thresholds(
        int pageRows,
        int longBacklog,
        int longQueue,
        int fullQueue,
        int directChunks,
        int ledgerEntries,
        int promisedBytes) {
    /** Lowers nothing. */
    public static final Thresholds PRODUCTION = new Thresholds(
            Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);

    public Thresholds {
        if (pageRows < 2
                || longBacklog < 1
                || longQueue < 1
                || fullQueue < 1
                || directChunks < 1
                || ledgerEntries < 1
                || promisedBytes < 1) {
            throw new IllegalArgumentException("a page needs 2 rows, and each other threshold must be positive");
        }
    }

    /** Leaves the ledgers and promises as they are. */
    public Thresholds(int pageRows, int longBacklog, int longQueue, int fullQueue, int directChunks) {
        this(pageRows, longBacklog, longQueue, fullQueue, directChunks, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    public Thresholds withLedgerEntries(int most) {
        return new Thresholds(pageRows, longBacklog, longQueue, fullQueue, directChunks, most, promisedBytes);
    }

    public Thresholds withPromisedBytes(int most) {
        return new Thresholds(pageRows, longBacklog, longQueue, fullQueue, directChunks, ledgerEntries, most);
    }

    public int promisedBytes(int usual) {
        return Math.min(usual, promisedBytes);
    }

    public int ledgerEntries(int usual) {
        return Math.min(usual, ledgerEntries);
    }

    public int pageRows(int usual) {
        return Math.min(usual, pageRows);
    }

    public long longBacklog(long usual) {
        return Math.min(usual, longBacklog);
    }

    public long longQueue(long usual) {
        return Math.min(usual, longQueue);
    }

    public long fullQueue(long usual) {
        return Math.min(usual, fullQueue);
    }

    public int directChunks(int usual) {
        return Math.min(usual, directChunks);
    }
}
