package io.keplerfs.sim.backups;

import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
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
        if (scene.targetNodes.isPresent()) {
            growByPuts(scene.clusters.connect(scene.targetNodes.get()));
        }
    }

    /** What saves bytes must change neither the type of a copy nor its encryption. A put gives a file no type, unlike an append. */
    private void growByPuts(KeplerCluster target) throws IOException {
        scene.source.changeBucket(scene.name, BucketSettings::withoutEncryption);
        for (int line = 0; line < 6; line++) {
            boolean encrypts = line < 2 || scene.random.nextBoolean();
            target.changeBucket(
                    scene.name, encrypts ? BucketSettings::withEncryption : BucketSettings::withoutEncryption);
            for (String key : List.of("put.log", "put")) {
                FileInfo file = scene.bucket.put(key, new byte[FIRST_BYTES + line]);
                scene.mirror.send(List.of(key));
                FileInfo copy = target.bucket(scene.name).find(key).orElseThrow();
                scene.require(1, copy.contentType().equals(file.contentType()), "a longer copy has another type");
                scene.require(4, copy.isEncrypted() == encrypts, "a longer copy ignores the rule of its bucket");
            }
        }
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
