package io.keplerfs.sim.backups;

import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.util.List;

/**
 * Checks law 9. A log gets many short lines, and the mirror sends each one at once. An S3 server must then take the whole log each
 * time, so only the pauses of a follower bound that cost. {@link MirrorWorkload} runs a follower.
 */
record LogCost(MirroredBucket scene) {
    private static final String LOG = "app.log";
    private static final int FIRST_BYTES = 32 * WholeNode.CHUNK;
    private static final int LINES = 24;
    private static final int LINE_BYTES = 10;
    /** A whole log for each line would be five times as much. */
    private static final long MOST_BYTES = 5L * (FIRST_BYTES + LINES * LINE_BYTES);

    void tell() throws IOException {
        long sentBytes = 0;
        for (int line = 0; line <= LINES; line++) {
            scene.bucket.append(LOG, scene.content(line == 0 ? FIRST_BYTES : LINE_BYTES));
            sentBytes += scene.mirror.send(List.of(LOG));
        }
        requireLittle("the source holds", bytesOn(scene.sourceNodes));
        if (scene.targetNodes.isPresent()) {
            requireLittle("the mirror has sent", sentBytes);
            requireLittle("the target keeps", bytesOn(scene.targetNodes.get()));
        }

        World restored = scene.clusters.newCluster(1, true);
        scene.restore(scene.clusters.connect(restored), scene.name, scene.site, MirrorCopy.RestoreOptions.defaults());
        requireLog("a restore", restored);

        World rebuilt = scene.clusters.newCluster(1, true);
        scene.rebuild(scene.image(List.of(LOG)), scene.clusters.connect(rebuilt));
        requireLog("a rebuild", rebuilt);
    }

    private void requireLog(String tool, World nodes) throws IOException {
        String found = MirroredBucket.read(scene.clusters.connect(nodes).bucket(scene.name), LOG);
        scene.require(1, found.equals(MirroredBucket.read(scene.bucket, LOG)), tool + " gives another log");
        requireLittle(tool + " stores", bytesOn(nodes));
    }

    private void requireLittle(String what, long bytes) {
        scene.require(9, bytes <= MOST_BYTES, what + " " + bytes + " bytes, and may have " + MOST_BYTES);
    }

    private static long bytesOn(World cluster) {
        return cluster.nodes.get(0).diskContent.files.values().stream()
                .mapToLong(chunk -> chunk.length)
                .sum();
    }
}
