package io.keplerfs.files.commit;

import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterKey;

/** Says what a {@link Hold} forbids. */
record Holds(RegisterKey key, WriteTime now) {
    static void requireAllowed(BucketSettings bucket, Notes notes) throws InvalidRequestException {
        if (!notes.hold().equals(Hold.NONE) && !bucket.holds()) {
            throw new InvalidRequestException(
                    "the notes have a hold, but the bucket allows none. Turn holds on in its settings");
        }
    }

    void checkRemoval(StoredVersion version, boolean override) throws ForbiddenException {
        if (version.manifest().notes().hold().legal()) {
            throw forbidden(version, "has a legal hold");
        }
        checkChange(version, Hold.NONE, override);
    }

    /** A retention that runs may only be prolonged. */
    void checkChange(StoredVersion version, Hold next, boolean override) throws ForbiddenException {
        Hold hold = version.manifest().notes().hold();
        boolean binds = hold.mode() == Hold.Mode.COMPLIANCE || (hold.mode() == Hold.Mode.GOVERNANCE && !override);
        boolean shortens = next.mode() != hold.mode() || next.until().isBefore(hold.until());
        if (binds
                && shortens
                && nowMillis(version.manifest().written()) < hold.until().toEpochMilli()) {
            throw forbidden(version, "is held in the mode " + hold.mode() + " until " + hold.until());
        }
    }

    /** No wrong clock ends a hold: most members must have reached the date, and as much time of the cluster must have passed since the put. */
    private long nowMillis(WriteTime written) {
        return Math.min(now.dateMillis(), written.dateMillis() + now.clusterMillis() - written.clusterMillis());
    }

    private ForbiddenException forbidden(StoredVersion version, String why) {
        return new ForbiddenException("version " + version.id() + " of " + ManifestCommitter.name(key) + " " + why);
    }
}
