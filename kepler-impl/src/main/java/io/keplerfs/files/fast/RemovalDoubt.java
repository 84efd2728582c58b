package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Hold;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.commit.AgreedDate;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.RegisterKey;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a {@link HistoryMerge} from bringing back a removed version. Several nodes deliver the same versions, some of them late, and a
 * register remembers only its last writes. So a version that a history lacks may be new, or may have been added and removed. If the
 * history cannot rule out the latter, the version becomes a conflict, which loses nothing.
 *
 * @param written the pending write that brings the versions
 * @param mergedMillis see {@link FormerClusterWrites#mergedMillis}
 * @param mayHideDelete see {@link FastWriteAgeCheck}
 */
record RemovalDoubt(
        ConflictStore conflicts,
        AgreedDate date,
        RegisterKey key,
        RegisterValue written,
        OptionalLong mergedMillis,
        boolean mayHideDelete) {

    /** Whether this version, which the current value lacks, may have been removed from it. */
    boolean concerns(StoredVersion version, RegisterValue current) {
        Hold hold = version.manifest().notes().hold();
        if (hold.mode() == Hold.Mode.COMPLIANCE && hold.until().toEpochMilli() > date.millis()) {
            return false;
        }
        long earliestMillis = mergedMillis.orElse(Manifest.writtenOf(written).clusterMillis());
        // Only the last write has a time. The ballots of the others may be ahead, which can only add to the doubt.
        long earliestDelivery = HybridClock.stamp(earliestMillis);
        return mayHideDelete
                || (current.writtenMillis() >= earliestMillis
                        && HistoryFormat.intactSince(current) >= earliestDelivery
                        && !hasOnlyAncestorsSince(earliestDelivery, current));
    }

    /** Earlier writes of the same writer may have been delivered late. None of them can have added or removed this one. */
    private boolean hasOnlyAncestorsSince(long time, RegisterValue current) {
        return written.descendsFrom(current.id())
                && current.forgottenUpTo() < time
                && current.ancestors().stream().allMatch(past -> past.time() < time || written.descendsFrom(past.id()));
    }

    /** A marker has no content to keep. Only the writer of a fast delete is told that it has lost. */
    CompletableFuture<Void> keepAsConflict(StoredVersion version, RegisterValue current) {
        boolean isOfMerge = mergedMillis.isPresent();
        if (version.isMarker() && (isOfMerge || LostDeletes.hasLostNothing(written, current))) {
            return completedFuture(null);
        }
        RegisterValue loser = version.isMarker() ? LostDeletes.asLoser(written) : alone(version);
        return conflicts.keep(key, loser, StoredVersion.idOf(current), isOfMerge);
    }

    private RegisterValue alone(StoredVersion version) {
        History history = new History(List.of(new StoredVersion(version.id(), false, version.manifest())));
        byte[] payload = HistoryFormat.toBytes(history, version.id(), 0);
        return new RegisterValue(version.id(), written.time(), List.of(), 0, false, payload);
    }
}
