package io.keplerfs.backup.config;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.restore.InnerAccessKeys;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * What a backup keeps of the access keys of its cluster.
 *
 * @param removedIds without them, the settings of a node would create a revoked key again after a restore
 */
@NullMarked
public record SavedKeys(List<AccessKeys.Created> keys, List<String> removedIds) {
    static final SavedKeys NONE = new SavedKeys(List.of(), List.of());

    static final Codec<SavedKeys> JSON = Codec.object(json -> new SavedKeys(
            json.field("accessKeys", SavedKeys::keys, ConfigJson.KEY.list()),
            json.fieldOr(List.of(), "removed", SavedKeys::removedIds, Codec.TEXT.list())));

    public static SavedKeys of(KeplerCluster cluster) throws KeplerException {
        List<AccessKeys.Created> keys = ClusterConfig.keysOf(cluster);
        Set<String> present = idsOf(keys);
        return new SavedKeys(
                keys,
                RecoveryMarks.keysBelow(cluster, ReservedNotes.KEY_MARKS).stream()
                        .map(mark -> mark.substring(ReservedNotes.KEY_MARKS.length()))
                        .filter(id -> !present.contains(id))
                        .sorted()
                        .toList());
    }

    /** Has the secrets of the keys. */
    public String text() {
        return JSON.text(this);
    }

    /** Gives the cluster of a node the keys that it lacks, and marks the removed ones. */
    public void restoreInto(KeplerCluster cluster) throws KeplerException {
        if (!removedIds.isEmpty()) {
            Bucket system = SystemBucket.create(cluster);
            for (String id : removedIds) {
                system.put(AppliedMarks.ofKey(id), new byte[0]);
            }
        }
        AccessKeys stored = ClusterAdmin.of(cluster).accessKeys();
        Set<String> present = idsOf(stored.export());
        for (AccessKeys.Created one : keys) {
            if (!present.contains(one.key().id())) {
                Waiting.forResult(((InnerAccessKeys) stored)
                        .restoreAsync(
                                one.key().id(),
                                one.secret(),
                                ConfigApply.optionsOf(one.key()),
                                one.key().createdAt()));
            }
        }
    }

    private static Set<String> idsOf(List<AccessKeys.Created> keys) {
        return keys.stream().map(one -> one.key().id()).collect(Collectors.toSet());
    }
}
