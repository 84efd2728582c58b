package io.keplerfs.cluster.view.release;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import org.jspecify.annotations.NullMarked;

/**
 * What a node announces of its backup, so that a node with other settings neither spoils a restore nor acknowledges a write too early.
 *
 * <pre>
 * bool awaits restore | u8 {@link Writes}
 * </pre>
 *
 * @param awaitsRestore whether the node serves no calls, because a restore runs or may be due
 */
@NullMarked
public record BackupDuty(boolean awaitsRestore, Writes writes) {
    /** Stands for the duty that 0.1.0-M8 does not announce. */
    public static final BackupDuty UNTOLD = new BackupDuty(false, Writes.UNTOLD);

    /** What an owner needs to acknowledge a write. The order is that of the wire. */
    public enum Writes {
        /** The node owns no data, or is of an earlier release. */
        UNTOLD,
        NEED_DISKS,
        NEED_BACKUP
    }

    /** 0.1.0-M8 has a single byte in this place, which means nothing from its level on. */
    public static BackupDuty read(WireReader in) {
        return in.remaining() < 2 ? UNTOLD : new BackupDuty(in.bool(), in.constant(Writes.class));
    }

    public WireWriter write(WireWriter out) {
        return out.bool(awaitsRestore).constant(writes);
    }
}
