package io.keplerfs.cluster.rpc;

import io.keplerfs.base.wire.WireWriter;

/**
 * The first byte of every request between nodes. A number is never reused.
 *
 * <p>CHUNK_PUT, CHUNK_GET, CHUNK_CHAIN, SYNC_VALUES and the question {@code verify} of COMPARE use the bulk lane. All
 * others use the control lane.
 */
public enum MessageKind {
    /** Register: promise a ballot, tell the accepted value. */
    PREPARE(1),
    /** Register: accept a value. */
    ACCEPT(2),
    /** Register: tell what is accepted. */
    QUERY(3),
    /** Register: page of the keys in some shards. */
    LIST(4),
    /** Register: may these tombstones be removed, or remove them. */
    TOMBSTONES(5),
    /** Register: which registers of a bucket have you stamped since then. */
    STAMPED(46),
    /** Register: this key has changed, and one of your change feeds waits for that. */
    FEED_WAKEUP(110),
    /** Register: tell what is accepted in each of these. */
    BULK_QUERY(111),
    /** Register: accept each of these chosen values. */
    BULK_ACCEPT(112),
    /** Register: my row is damaged, return yours in any stage, or that it is damaged too. */
    SURVEY(47),
    /** Register: return whether you may have accepted this write. */
    RECALL(113),
    /** I have a pending fast delete of this file, or I have finished delivering it. */
    PENDING_DELETE(114),
    /** View: here is mine, return yours. */
    VIEW_OFFER(11),
    /** Here is how far the runs of the members have come, return what you know. */
    RUNS(60),
    /** View: page of registers for a new owner. */
    SYNC_PULL(12),
    /** View: these registers with their values, for a new owner. */
    SYNC_VALUES(80),
    /** View: the next view waits for this move, so copy beyond the bandwidth limit. */
    SYNC_HURRY(81),
    /** Registers and chunks: compare what two owners hold, return what one lacks. */
    COMPARE(15),
    /** View: how much a draining node still has to hand over. */
    DRAIN_PROGRESS(13),
    /** View: keep older releases away from your store, because the next view may have this format level. */
    LEVEL_PROMISE(50),
    /** View: force a view of these survivors, of which you are one. */
    FORCE_VIEW(101),
    /** View: return whether a merge with that cluster is ordered, and whether you have no file. */
    MERGE_ORDER(103),
    /** View: my cluster has joined yours at this time, so earlier requests may have run. */
    MERGED(104),
    /** View: return whether you are stopping, and want to be drained with me. */
    STOPPING(102),
    /** Send this key to the target now, if you hold its lease. A writer waits for it. 125 was a request of 0.1.0-M8. */
    DELIVER_NOW(126),
    /** Chunks: record references, return which bytes are missing. */
    PIN(20),
    /** Chunks: store these bytes. */
    CHUNK_PUT(21),
    /** Chunks: store these bytes, pass them on to the next owner, and send your receipt to the coordinator. */
    CHUNK_CHAIN(90),
    /** Chunks: here is my receipt for a chunk that came along your chain. */
    CHUNK_RECEIPT(91),
    /** Chunks: send these bytes. */
    CHUNK_GET(22),
    /** Chunks: release the references of these uploads. */
    UNPIN(23),
    /** Chunks: these uploads were committed. */
    CONFIRM(24),
    /** Chunks: return whether you know these uploads as committed or as released. */
    UPLOAD_STATE(44),
    /** Chunks: return why you keep this chunk, for the operator. */
    EXPLAIN_CHUNK(40),
    /** Chunks: return which references and copies of this upload you lack. */
    AUDIT(45),
    /** Chunks: record the references of many chunks that are stored already. */
    PIN_STORED(33),
    /** Return what this node holds, for the operator. */
    STATUS(30),
    /** Return or change the repair jobs of this node. */
    REPAIR(31),
    /** Return whether this node has all its copies and owes none. */
    REDUNDANCY(32),
    /** Return whether this node has the only replicas of something, and of which members it knows that. */
    SOLE_HOLDERS(100),
    /** Return the disk, copies and traffic of this node, for people who watch the cluster. */
    REPORT(34),
    /** Chunks: return state, size and last check of your copies of these. */
    CHUNK_COPIES(35),
    /** Register: return the id of the version on your disk, for people. */
    VERSION_HELD(36),
    /** Commit this put or delete of a key that several nodes write. */
    FORWARD(70),
    /** Return whether the callers of these forwarded writes still wait. */
    STILL_WAITING(71),
    /** Hold back the appends and plain puts of this file for a moment, because another change keeps losing to them. */
    GIVE_WAY(120),
    /** A request of a file system has ended without a write. Decline its copies. */
    ID_SPENT(121),
    /** The new record of a bucket, for the cache of another node. */
    BUCKET_CHANGED(37),
    /** Here are the fingerprints of my encryption keys, return yours. */
    FIRST_KEYS(82);

    private final int code;

    MessageKind(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    /** Begins the head of a request of this kind. */
    public WireWriter request() {
        return new WireWriter().u8(code);
    }
}
