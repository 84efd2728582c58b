package io.keplerfs.base.wire;

/**
 * A set of formats that all members of a cluster can read. This is the one list of what each level brings.
 *
 * <p>A node writes and sends only what the level of its cluster has. So nodes of two releases work together, and an operator
 * can go back to the older one until the level rises. Code that needs a format asks {@code
 * views.level().has(FormatLevel.TWO)}. A reader never asks: a peer may learn of a rise first.
 */
public enum FormatLevel {
    /** The formats of release eb7be69e, which announces no level. */
    ONE(1),

    /**
     * The formats of release ded580ac. Brings:
     *
     * <ul>
     *   <li>the level in the view, the request {@code LEVEL_PROMISE}, and format 2 of {@code node.json}
     *   <li>marks of runs and the stamp to skip to in STAMPED, and format 2 of the cursor of a change feed
     *   <li>spaces for buckets that are made anew, with format 3 of the bucket record and the notices of a delete
     *   <li>quotas, with format 4 of the bucket record, and the registers of the bucket {@code $usage}
     *   <li>the message {@code RUNS}, by which members notice a node that has forgotten
     *   <li>hidden register values, and the request to list without them
     *   <li>escapes in the key of an upload's record, see {@link UploadPositions}
     *   <li>the request for only the summary of a value in {@code QUERY}
     *   <li>zeros behind the last group of the commit log
     *   <li>the messages {@code FORWARD} and {@code STILL_WAITING}, and the time of the last overwrite in a register value
     *   <li>{@code CHUNK_PUT} without a {@code PIN} before it. eb7be69e would check neither its room nor an old copy
     *   <li>mirrors and webhooks: the {@link ReservedNotes} and the bucket {@code kepler-system}. eb7be69e would not guard them
     *   <li>the base ballot in {@code ACCEPT}
     * </ul>
     */
    TWO(2),

    /**
     * The formats of release 9536aa84. Brings:
     *
     * <ul>
     *   <li>format 3 of {@code node.json}
     *   <li>the note with the expiry rules of a bucket. ded580ac would neither apply nor guard it
     *   <li>format 4 of the payload of a file, which tells since when its newest version is the newest
     *   <li>the index of a backup, and its note in the state of a follower. A mirror of ded580ac would let it go out of date
     *   <li>the weight 0 in gossip, for members that own no data. ded580ac drops each packet that names one
     *   <li>a delta in place of the value in {@code ACCEPT}, and the answer that an owner lacks its base
     *   <li>content of kind 6 in a manifest: a small file with its CRC
     *   <li>content of kind 7 in a manifest: a compressed small file
     *   <li>{@code SYNC_PULL} without values, and the messages {@code SYNC_VALUES} and {@code SYNC_HURRY}
     *   <li>the message {@code FIRST_KEYS}
     *   <li>buckets with 512 shards. ded580ac would deliver a fast write to the wrong shard of a bucket that was made anew
     *   <li>compressed chunk files, and logged changes of {@code chunks.saved}. ded580ac would take such a file for damaged
     *   <li>encryption of files that do not come through S3. ded580ac would give their readers the cipher text
     * </ul>
     */
    THREE(3),

    /**
     * The formats of release c786ab62. Brings:
     *
     * <ul>
     *   <li>format 4 of {@code node.json}
     *   <li>the messages {@code CHUNK_CHAIN} and {@code CHUNK_RECEIPT}
     * </ul>
     */
    FOUR(4),

    /**
     * The formats of release 161394af. Brings:
     *
     * <ul>
     *   <li>format 5 of {@code node.json}
     *   <li>prefixes in {@code STAMPED}, the answer that tells how far the owner has scanned, and the message {@code FEED_WAKEUP}
     *   <li>the messages {@code BULK_QUERY} and {@code BULK_ACCEPT}
     * </ul>
     */
    FIVE(5),

    /**
     * Brings:
     *
     * <ul>
     *   <li>format 6 of {@code node.json}
     *   <li>content of kind 8 in a manifest: chunks and an inline tail
     *   <li>prefix versions in a history, and format 2 of a page of versions
     *   <li>at the target of a mirror: tables of parts that name their object and are deleted with it, and the inactive ACL of a
     *       noncurrent copy. A release of level 5 could not restore such a noncurrent copy
     * </ul>
     */
    SIX(6);

    /** The lowest level at which this release works. */
    public static final FormatLevel OLDEST = ONE;

    /** The highest level that this release knows. */
    public static final FormatLevel NEWEST = SIX;

    private final int number;

    FormatLevel(int number) {
        this.number = number;
    }

    /** @throws IllegalArgumentException if this release does not know the level */
    public static FormatLevel of(int number) {
        if (number < OLDEST.number() || number > NEWEST.number()) {
            throw new IllegalArgumentException(
                    "format level " + number + " is unknown to this release, which knows the levels " + OLDEST.number()
                            + " to " + NEWEST.number() + ": use a release that knows it");
        }
        return values()[number - 1];
    }

    /** The number that operators see, and that is stored and sent. It begins at 1. */
    public int number() {
        return number;
    }

    /** Whether this level has all formats of the other one. */
    public boolean has(FormatLevel other) {
        return compareTo(other) >= 0;
    }
}
