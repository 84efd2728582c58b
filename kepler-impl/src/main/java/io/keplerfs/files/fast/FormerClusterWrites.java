package io.keplerfs.files.fast;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Store;
import java.util.OptionalLong;

/**
 * Marks the pending writes that come from a former cluster. See {@link FormerClusterFiles}.
 *
 * <pre>
 * setting "files taken over"      long time of the latest | long merged   of a former cluster
 * </pre>
 */
final class FormerClusterWrites {
    private static final String TAKEN_OVER = "files taken over";

    private FormerClusterWrites() {}

    /**
     * Called in the transaction that takes over a version.
     *
     * @param mergedMillis when the first node of that cluster has entered this one
     */
    static void note(Store.Transaction tables, long time, long mergedMillis) {
        long latest = tables.setting(TAKEN_OVER)
                .map(bytes -> new WireReader(bytes).int64())
                .orElse(0L);
        WireWriter setting = new WireWriter().int64(Math.max(time, latest)).int64(mergedMillis);
        tables.putSetting(TAKEN_OVER, setting.toBytes());
    }

    /** When the former cluster of a pending write has entered this one. Empty if it was written in the present cluster. */
    static OptionalLong mergedMillis(Store.Snapshot tables, RegisterValue written) {
        return tables.setting(TAKEN_OVER)
                .map(WireReader::new)
                .filter(in -> written.time() <= in.int64())
                .map(in -> OptionalLong.of(in.int64()))
                .orElseGet(OptionalLong::empty);
    }

    /**
     * Lets a fast write from a former cluster name the versions that it has replaced there, and keep their fencing token. They may arrive
     * after it, and must not replace it then.
     */
    static ChangeFunction.Write withPast(ChangeFunction.Write write, RegisterValue pending) {
        return new ChangeFunction.Write(
                write.payload(),
                write.tombstone(),
                Manifest.tokenOf(pending).orElse(0),
                FastWriteAncestors.certain(pending),
                write.freshAt());
    }

    /** The same version as a fast write, because a version that it replaces may be kept as a conflict. */
    static RegisterValue asFastWrite(RegisterValue version) {
        return version.absent()
                ? version.withPayload(Manifest.tombstone(
                        Manifest.tokenOf(version), Manifest.writtenOf(version).takenOver()))
                : HistoryFormat.withManifest(version, Manifest.of(version).takenOver());
    }
}
