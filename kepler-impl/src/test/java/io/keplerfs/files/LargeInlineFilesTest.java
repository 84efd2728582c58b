package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.cluster.repair.context.RegisterPage;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Stores files of 250 KB within their manifests. The second node has the limit of 64 KiB, and the smallest chunks. The time is virtual. */
class LargeInlineFilesTest {
    private static final int SIZE = 250_000;
    private static final PutOptions PLAIN = PutOptions.defaults();

    private final Set<NodeId> full = new HashSet<>();
    private final VirtualCluster cluster = new VirtualCluster(3, VirtualCluster.NO_PERIODIC_JOBS, this::fillable);

    LargeInlineFilesTest() {
        for (VirtualCluster.Node node : cluster.nodes) {
            boolean isSecond = node.equals(cluster.node(2));
            node.smallBytes = 16 << 10;
            node.inlineBytes = 64 << 10;
            node.largeBytes = isSecond ? 0 : 256 << 10;
            node.chunkBytes = isSecond ? 64 << 10 : 256 << 10;
            node.keys = Optional.of(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
            node.restart();
            cluster.pass(Duration.ofSeconds(5));
        }
        cluster.nodes.forEach(node -> node.rpc.compareRuns());
        cluster.pass(Duration.ofMinutes(1));
    }

    /** A full disk still has room for repair. */
    private Store fillable(Store store) {
        return new ForwardingStore(store) {
            @Override
            public Usage usage() {
                return full.contains(nodeId()) ? new Usage(0, 0, 100 << 20, Long.MAX_VALUE) : super.usage();
            }
        };
    }

    private static byte[] content(int seed) {
        byte[] content = new byte[SIZE];
        new Random(seed).nextBytes(content);
        return content;
    }

    private byte[] read(CompletableFuture<FileSnapshot> opened) {
        FileSnapshot file = cluster.await(opened);
        return cluster.await(file.readAsync(0, (int) file.info().sizeBytes()));
    }

    private void assertStored(CompletableFuture<FileInfo> written, byte[] expected) {
        FileInfo file = cluster.await(written);
        Bucket bucket = cluster.node(3).cluster.bucket(file.bucket());
        assertThat(Arrays.mismatch(read(bucket.snapshotAsync(file.key(), GetOptions.defaults())), expected))
                .as(file.bucket() + "/" + file.key())
                .isEqualTo(-1);
    }

    private Bucket create(int node, String name, BucketSettings settings) {
        cluster.await(cluster.node(1).cluster.createBucketAsync(name, settings));
        return cluster.node(node).cluster.bucket(name);
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "1, true", "2, true"})
    void suchAFileIsCopiedJoinedAndAppendedToInEveryKindOfBucket(int node, boolean isEncrypted) {
        BucketSettings usual = BucketSettings.DEFAULTS;
        Bucket source = create(1, "source", isEncrypted ? usual.withEncryption() : usual);
        byte[] content = content(1);
        byte[] line = {1, 2, 3};
        Piece file = Piece.of(cluster.await(source.putAsync("file", content)));
        assertThat(cluster.liveBytes()).isZero();

        for (Bucket target : List.of(
                create(node, "plain", usual),
                create(node, "versioned", usual.withVersioning(BucketSettings.Versioning.ON)),
                create(node, "encrypted", usual.withEncryption()),
                cluster.node(node).cluster.bucket("source"))) {
            assertStored(target.joinAsync("copy", List.of(file), PLAIN), content);
            assertStored(
                    target.joinAsync("range", List.of(file.withRange(7, 200_000)), PLAIN),
                    Arrays.copyOfRange(content, 7, 200_007));
            assertStored(target.joinAsync("twice", List.of(file, file), PLAIN), Bytes.concat(content, content));
            assertStored(append(target, "copy", line), Bytes.concat(content, line));
            assertStored(append(target, "copy", content), Bytes.concat(content, line, content));
        }
        assertStored(append(cluster.node(node).cluster.bucket("source"), "file", line), Bytes.concat(content, line));
    }

    private static CompletableFuture<FileInfo> append(Bucket bucket, String key, byte[] bytes) {
        return ((EmbeddedBucket) bucket)
                .appendAsync(key, new ByteArrayInputStream(bytes), PLAIN, AsyncAppends.Guard.OPEN);
    }

    @Test
    void aNodeWithRoomRefusesSuchAFileWhileMostOwnersAreFull() {
        full.add(cluster.node(2).store().nodeId());
        cluster.put(1, "beside one full disk", content(0));
        cluster.pass(Duration.ofSeconds(2));
        full.add(cluster.node(3).store().nodeId());

        Throwable refusal = cluster.failureOf(cluster.node(1).bucket().putAsync("refused", content(2)));

        assertThat(refusal)
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        outcome -> assertThat(outcome.isNoSpace()).isTrue());
        assertThat(cluster.await(cluster.node(1).bucket().findAsync("refused"))).isEmpty();
        full.clear();
        assertStored(cluster.node(1).bucket().putAsync("with room again", content(3)), content(3));
    }

    @Test
    void afterVersioningIsTurnedOnSuchAFileLeavesTheRegisterAndStaysReadable() {
        FileInfo first = cluster.put(1, "file", content(0));
        assertThat(cluster.liveBytes()).isZero();

        cluster.await(cluster.node(1)
                .cluster
                .changeBucketAsync(
                        VirtualCluster.BUCKET, settings -> settings.withVersioning(BucketSettings.Versioning.ON)));
        for (int version = 1; version <= 5; version++) {
            assertStored(cluster.putLater(1 + version % 3, "file", content(version)), content(version));
        }

        assertThat(read(cluster.node(2)
                        .bucket()
                        .versions()
                        .snapshotAsync("file", first.version(), GetOptions.defaults())))
                .isEqualTo(content(0));
        assertThat(cluster.look(1, tables -> tables.registersAfter(null, 100)).stream())
                .allMatch(row -> row.value().length < 16 << 10);
    }

    /** The accepts of the first node share its link. */
    @ParameterizedTest
    @CsvSource({"100, false", "100, true", "10, false"})
    void aBurstIsStoredWithoutARepeatedRoundOnASlowLink(int mbitPerSecond, boolean isOwnerFrozen) {
        Map<NodeId, Double> linkFreeMillis = new HashMap<>();
        List<Double> delays = new ArrayList<>();
        cluster.network.courier((from, to, kind) -> {
            if (kind != MessageKind.ACCEPT || from.equals(to)) {
                return 0;
            }
            double now = cluster.loop.nowNanos() / 1e6;
            double free = Math.max(now, linkFreeMillis.getOrDefault(from, now)) + SIZE * 8e-3 / mbitPerSecond;
            linkFreeMillis.put(from, free);
            delays.add(free - now);
            return free - now;
        });
        if (isOwnerFrozen) {
            cluster.node(3).process.pause(Duration.ofMinutes(10));
        }
        byte[] content = content(1);
        List<CompletableFuture<FileInfo>> puts = new ArrayList<>();

        while (puts.size() < 200) {
            puts.add(cluster.node(1).bucket().putAsync("file" + puts.size(), content));
        }

        puts.forEach(cluster::await);
        assertThat(cluster.node(1).store().usage().chunks()).isZero();
        assertThat(delays).allMatch(millis -> millis < 2000);
        assertThat(cluster.get(2, "file199")).isEqualTo(content);
    }

    @Test
    void aWalkThroughTheStoreHoldsNoMoreBytesThanWithMediumFiles() {
        for (int i = 0; i < 60; i++) {
            cluster.put(1, "file" + i, content(i));
        }
        List<RegisterKey> seen = new ArrayList<>();
        RegisterKey cursor = null;
        do {
            RegisterKey after = cursor;
            RegisterPage page = cluster.look(1, tables -> RegisterPage.read(tables, after, 48));
            assertThat(page.rows().stream().filter(row -> row.value().length > SIZE))
                    .hasSizeLessThanOrEqualTo(24);
            page.rows().forEach(row -> seen.add(row.key()));
            cursor = page.last();
        } while (cursor != null);

        assertThat(seen)
                .isEqualTo(cluster.look(1, tables -> tables.registersAfter(null, 1000)).stream()
                        .map(row -> row.key())
                        .toList());
    }
}
