package io.keplerfs.files.fast;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Store;
import java.util.Optional;

/**
 * Decides whether a version that was written in a former cluster replaces the current one. See {@link FormerClusterFiles}.
 *
 * <pre>
 * setting "files taken over"      long time of the latest | long began    of a former cluster
 * </pre>
 *
 * @param beganMillis when the files of that cluster began to arrive
 * @param mayHideDelete whether that is so long ago that one of them may have been deleted here, and its tombstone removed
 */
record FormerClusterRules(long beganMillis, boolean mayHideDelete) {
    private static final String TAKEN_OVER = "files taken over";

    /**
     * Called in the transaction that takes over a version.
     *
     * @param beganMillis when the first node of that cluster began to hand over its files
     */
    static void note(Store.Transaction tables, long time, long beganMillis) {
        long latest = tables.setting(TAKEN_OVER)
                .map(bytes -> new WireReader(bytes).int64())
                .orElse(0L);
        WireWriter setting = new WireWriter().int64(Math.max(time, latest)).int64(beganMillis);
        tables.putSetting(TAKEN_OVER, setting.toBytes());
    }

    /** The rules for a pending write. Empty if it was written in the present cluster. */
    static Optional<FormerClusterRules> of(FastWriteAgeCheck ages, Store.Snapshot tables, RegisterValue written) {
        return tables.setting(TAKEN_OVER)
                .map(WireReader::new)
                .filter(in -> written.time() <= in.int64())
                .map(WireReader::int64)
                .map(began -> new FormerClusterRules(began, ages.mayHideDelete(began)));
    }

    /** The same version as a fast write, because a version that it replaces may be kept as a conflict. */
    static RegisterValue asFastWrite(RegisterValue version) {
        return version.absent()
                ? version.withPayload(Manifest.tombstone(
                        Manifest.tokenOf(version), Manifest.writtenOf(version).takenOver()))
                : HistoryFormat.withManifest(version, Manifest.of(version).takenOver());
    }

    /** Of two versions with different fencing tokens, the one with the higher token stays. */
    ChangeFunction.Decision decide(RegisterValue written, RegisterValue current) {
        long own = Manifest.tokenOf(written).orElse(0);
        long other = Manifest.tokenOf(current).orElse(0);
        boolean loses =
                own == other ? !isUnrelatedDelete(written, current) && Manifest.follows(current, written) : other > own;
        if (loses) {
            return new ChangeFunction.Refuse("superseded by " + current.id());
        } else if (current.isNone() && mayHideDelete) {
            return new ChangeFunction.Refuse("the file may have been deleted since the clusters met");
        }
        // A delete leaves a file alone that the other cluster did not know.
        boolean isUnrelated = !current.absent() && !written.descendsFrom(current.id()) && own <= other;
        return written.absent() && isUnrelated
                ? new ChangeFunction.Keep()
                : new ChangeFunction.Write(written.payload(), written.absent(), own, written.ancestors());
    }

    /** Whether the file was deleted here before the clusters met. That delete was of another file of the same name. */
    private boolean isUnrelatedDelete(RegisterValue written, RegisterValue current) {
        return current.absent()
                && !current.isNone()
                && !current.descendsFrom(written.id())
                && Manifest.writtenOf(current).clusterMillis() < beganMillis;
    }
}
