package io.keplerfs.files.format;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * When a node took a write.
 *
 * @param dateMillis the date that people see, by the node's wall clock, in milliseconds since 1970
 * @param clusterMillis the time of the cluster, which decides between writers that did not know of each other. 0 if the write was
 *     taken over from another cluster, which had a time of its own
 * @param fast whether it was acknowledged as a fast write
 */
public record WriteTime(long dateMillis, long clusterMillis, boolean fast) {
    public static WriteTime now(Loop loop) {
        return new WriteTime(loop.wallMillis(), loop.time().millis(), false);
    }

    /**
     * The time of a fast write that is taken now. The same write may have been done through another node before, and followed by
     * others. So the time in its id counts if it is repeated, or if its first attempt arrives late.
     */
    public static WriteTime fast(Loop loop, Optional<VersionId> chosen, boolean isRetry) {
        long now = loop.time().millis();
        long latest = chosen.map(VersionId::notBeforeMillis)
                .orElse(OptionalLong.empty())
                .orElse(now);
        long late = isRetry ? 0 : Registers.NEW.toMillis();
        return new WriteTime(loop.wallMillis(), Math.min(now, latest + late), true);
    }

    /** The time of a version that another cluster has written. Only its date tells its age. */
    public static WriteTime restored(Instant date) {
        return new WriteTime(date.toEpochMilli(), 0, false);
    }

    /** The time of a write that becomes a fast write of this cluster. */
    public WriteTime takenOver() {
        return new WriteTime(dateMillis, 0, true);
    }

    public boolean isTakenOver() {
        return clusterMillis == 0;
    }

    /** Whether a merge has brought this write. A restored one is taken over too. */
    public boolean isOfMerge() {
        return isTakenOver() && fast;
    }

    /** Above 0 if this write is later. Dates decide if one of them was taken over from another cluster. */
    public int compareWith(WriteTime other) {
        return clusterMillis != 0 && other.clusterMillis != 0
                ? Long.compare(clusterMillis, other.clusterMillis)
                : Long.compare(dateMillis, other.dateMillis);
    }

    public void writeTo(WireWriter out) {
        out.int64(dateMillis).int64(clusterMillis).bool(fast);
    }

    public static WriteTime read(WireReader in) {
        return new WriteTime(in.int64(), in.int64(), in.bool());
    }

    /** Reads the first format: a stamp of the hybrid clock if the write was fast, or else 0. Then the value has the time. */
    static WriteTime readStamp(WireReader in, RegisterValue value) {
        long stamp = in.int64();
        return stamp == 0 ? ofValue(value) : new WriteTime(stamp >>> 16, stamp >>> 16, true);
    }

    /** For the first formats, which have stored no other time. */
    public static WriteTime ofValue(RegisterValue value) {
        return new WriteTime(value.writtenMillis(), value.writtenMillis(), false);
    }
}
