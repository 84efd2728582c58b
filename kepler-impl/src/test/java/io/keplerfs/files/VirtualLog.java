package io.keplerfs.files;

import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.files.format.Manifest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import javax.crypto.spec.SecretKeySpec;

/** Appends random lines to one file of a {@link VirtualCluster} whose nodes have the sizes of real ones, and collect nothing. */
final class VirtualLog {

    static final String KEY = "log";

    final VirtualCluster cluster;
    final VersionedBucket bucket;
    private final Random random = new Random(1);
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();

    VirtualLog(int nodes, boolean versioned, boolean encrypted) {
        cluster = new VirtualCluster(nodes);
        bucket = new VersionedBucket(cluster);
        for (VirtualCluster.Node node : cluster.nodes) {
            node.smallBytes = 16 << 10;
            node.inlineBytes = 64 << 10;
            node.chunkBytes = 4 << 20;
            node.keys = Optional.of(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
            node.restart();
        }
        cluster.pass(Duration.ofSeconds(20));
        if (versioned) {
            bucket.set(BucketSettings.Versioning.ON);
        }
        if (encrypted) {
            bucket.change(BucketSettings::withEncryption);
        }
    }

    FileInfo append(int sizeBytes) {
        byte[] line = new byte[sizeBytes];
        random.nextBytes(line);
        content.writeBytes(line);
        return cluster.await(send(line, PutOptions.defaults()));
    }

    CompletableFuture<FileInfo> send(byte[] bytes, PutOptions options) {
        return ((AsyncAppends) bucket.at(1))
                .appendAsync(KEY, new ByteArrayInputStream(bytes), options, AsyncAppends.Guard.OPEN);
    }

    byte[] expected(long from, long to) {
        return Arrays.copyOfRange(content.toByteArray(), (int) from, (int) to);
    }

    Manifest manifest() {
        return bucket.history(KEY).newest().orElseThrow().manifest();
    }
}
