package io.keplerfs.node.backup;

import io.keplerfs.backup.MirrorAdmin;
import io.keplerfs.backup.cluster.BackupPlan;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.values.Target;
import java.util.Map;
import java.util.Optional;

/**
 * The targets of a node, and the backup that its settings ask for.
 *
 * @param trials tries the target of a new mirror
 * @param backup empty if the node neither backs up nor restores
 */
public record NodeTargets(Map<String, Target> byName, MirrorAdmin.Trials trials, Optional<BackupPlan> backup) {
    public static final NodeTargets NONE = new NodeTargets(Map.of(), MirrorAdmin.Trials.NONE, Optional.empty());

    /** Changes the mirrors and webhooks of these files, and checks a new one against the targets. */
    public MirrorAdmin adminOf(EmbeddedCluster files, Loop loop) {
        return new MirrorAdmin(
                files, files::followedBuckets, files::newestBucketInfo, byName, trials, loop.time()::millis, loop);
    }
}
