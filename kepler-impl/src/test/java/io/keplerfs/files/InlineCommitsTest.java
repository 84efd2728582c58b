package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every commit with inline content passes the check of space and the budget of bytes. The time is virtual. */
class InlineCommitsTest {
    private static final long ROOM_FOR_REPAIR = 100 << 20;
    private static final long ROOM_FOR_DELETES = 10 << 20;
    private static final PutOptions PLAIN = PutOptions.defaults();

    private final Map<NodeId, Long> freeBytes = new HashMap<>();
    private final VirtualCluster cluster = VirtualCluster.withUsualSizes(3, this::fillable);
    private final Bucket bucket = cluster.node(1).bucket();

    private Store fillable(Store store) {
        return new ForwardingStore(store) {
            @Override
            public Usage usage() {
                Long free = freeBytes.get(nodeId());
                return free == null ? super.usage() : new Usage(0, 0, free, Long.MAX_VALUE);
            }
        };
    }

    private void fill(long free, int... nodes) {
        IntStream.of(nodes)
                .forEach(node -> freeBytes.put(cluster.node(node).store().nodeId(), free));
    }

    private void assertNoSpace(CompletableFuture<?> write) {
        assertThat(cluster.failureOf(write))
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        outcome -> assertThat(outcome.isNoSpace()).isTrue());
    }

    private CompletableFuture<FileInfo> write(String kind, FileInfo old) {
        byte[] content = new byte[100];
        return switch (kind) {
            case "put" -> bucket.putAsync("file", content);
            case "conditional put" -> bucket.putAsync("file", content, PLAIN.withIfMatch(old.etag()));
            case "copy" -> bucket.joinAsync("file", List.of(Piece.of(old).withRange(0, 1)), PLAIN);
            case "append" ->
                ((EmbeddedBucket) bucket)
                        .appendAsync("file", new ByteArrayInputStream(content), PLAIN, AsyncAppends.Guard.OPEN);
            default -> throw new IllegalArgumentException(kind);
        };
    }

    @ParameterizedTest
    @CsvSource({"put, 100", "put, 10", "conditional put, 100", "copy, 100", "append, 100", "append, 10"})
    void theFirstWriteThroughANodeWithRoomIsRefusedAndNeverAppears(String kind, long freeMib) {
        byte[] before = {1, 2, 3};
        FileInfo old = cluster.put(1, "file", before);
        fill(freeMib << 20, 2, 3);

        assertNoSpace(write(kind, old));

        freeBytes.clear();
        cluster.pass(Duration.ofMinutes(5));
        IntStream.of(1, 2, 3)
                .forEach(node -> assertThat(cluster.get(node, "file")).isEqualTo(before));
        cluster.await(write(kind, old));
    }

    @Test
    void afterARefusalNoFurtherContentIsSent() {
        fill(ROOM_FOR_REPAIR, 2, 3);
        IntStream.range(0, 40)
                .mapToObj(number -> bucket.putAsync("file" + number % 4, new byte[100]))
                .toList()
                .forEach(this::assertNoSpace);
        AtomicInteger accepts = new AtomicInteger();
        cluster.network.courier((from, to, kind) -> {
            accepts.addAndGet(kind == MessageKind.ACCEPT ? 1 : 0);
            return 0;
        });

        assertNoSpace(bucket.putAsync("later", new byte[100]));

        assertThat(accepts).hasValue(0);
        assertThat(cluster.await(bucket.findAsync("file0"))).isEmpty();
    }

    @Test
    void deletesAndChangesOfNotesWorkOnDisksWithoutRoomForRepair() {
        cluster.await(cluster.node(1)
                .cluster
                .createBucketAsync("versions", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON)));
        Bucket versioned = cluster.node(1).cluster.bucket("versions");
        List<FileInfo> versions = new ArrayList<>();
        while (versions.size() < 30) {
            versions.add(cluster.await(versioned.putAsync("file", new byte[5000])));
        }
        cluster.put(1, "file", new byte[60_000]);
        fill(ROOM_FOR_DELETES, 1, 2, 3);

        cluster.await(bucket.annotateAsync("file", Optional.empty(), notes -> notes.with("seen", "yes")));
        assertNoSpace(bucket.annotateAsync("file", Optional.empty(), notes -> notes.with("long", "x".repeat(1000))));
        assertThat(cluster.await(bucket.deleteAsync("file"))).isTrue();
        assertThat(cluster.await(versioned.deleteAsync("file"))).isTrue();
        for (FileInfo version : versions) {
            assertThat(cluster.await(
                            versioned.versions().deleteAsync("file", version.version(), DeleteOptions.defaults())))
                    .isPresent();
        }
    }

    /** A delete in a versioned bucket learns only from the owners how large its value is. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBurstOfChangesSendsNoMoreContentAtOnceThanTheBudgetHas(boolean deletes) {
        BucketSettings usual = BucketSettings.DEFAULTS;
        cluster.await(cluster.node(1)
                .cluster
                .createBucketAsync("burst", deletes ? usual.withVersioning(BucketSettings.Versioning.ON) : usual));
        Bucket burst = cluster.node(1).cluster.bucket("burst");
        List<FileInfo> files = IntStream.range(0, 120)
                .mapToObj(number -> cluster.await(
                        burst.putAsync("file" + number, new ByteArrayInputStream(new byte[60_000]), PLAIN)))
                .toList();
        cluster.pass(Duration.ofSeconds(5));
        NodeId peer = cluster.node(2).store().nodeId();
        AtomicInteger accepts = new AtomicInteger();
        cluster.network.courier((from, to, kind) -> {
            accepts.addAndGet(kind == MessageKind.ACCEPT && to.equals(peer) ? 1 : 0);
            return kind == MessageKind.ACCEPT ? 800 : 0;
        });

        List<CompletableFuture<?>> changes = new ArrayList<>();
        for (FileInfo file : files) {
            changes.add(
                    deletes
                            ? burst.deleteAsync(file.key())
                            : burst.versions()
                                    .replaceNotesAsync(file, file.notes().with("seen", "yes"), false));
        }
        cluster.pass(Duration.ofMillis(700));

        assertThat(accepts).hasValue(64);
        changes.forEach(cluster::await);
    }
}
