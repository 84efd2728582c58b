package io.keplerfs.follow.feed;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Change;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.Set;

/**
 * Lets the mirror of a restored bucket go on where that of the lost one has ended. It then sends no request for the files that the
 * restore has just read.
 *
 * @param cursor lies behind the last write of the restore
 * @param note see {@link Delivery.Position#note()}
 * @param dueKeys the mirror sends these first
 */
public record MirrorStart(String cursor, String note, Set<String> dueKeys) {
    /** More due keys would stop the mirror. */
    public static final int MOST_KEYS = FailedChanges.MAX_KEYS - 1;

    public MirrorStart {
        dueKeys = Set.copyOf(dueKeys);
    }

    /** Stores the state that the next rule for this target takes over. Without it, the mirror goes through all files. */
    public void store(KeplerCluster cluster, String target, BucketInfo source, long nowMillis) throws KeplerException {
        FailedChanges due = new FailedChanges();
        dueKeys.forEach(key -> due.add(
                new Change(key, VersionId.NONE, false, "", Optional.empty(), false),
                "the index of the backup does not have it yet",
                /* isUnacknowledged= */ false));
        FollowerState state = FollowerState.ofRestore(source);
        state.cursor = Optional.of(cursor);
        state.complete = BucketFollower.completeMillis(source.name(), cursor);
        state.compared = nowMillis;
        state.note = note;
        state.exact = true;
        state.failedKeys = due.size();

        // A follower writes with a higher token. So a restorer that was paused past its lease changes nothing.
        PutOptions options =
                PutOptions.defaults().withContentType("application/json").withFencingToken(0);
        Bucket system = SystemBucket.create(cluster);
        try {
            if (due.size() > 0) {
                system.put(SystemBucket.failed(target, source.name()), due.toBytes(), options);
            }
            system.put(SystemBucket.state(target, source.name()), state.toBytes(), options);
        } catch (PreconditionFailedException hasFollower) {
            // The mirror keeps its own state.
        }
    }
}
