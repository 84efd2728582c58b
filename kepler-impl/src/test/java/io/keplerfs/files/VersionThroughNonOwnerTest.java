package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.rules.SelfCopy;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.Patch;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes versions through nodes that do not own their key. */
class VersionThroughNonOwnerTest {
    private static final String KEY = "a";
    private static final byte[] TINY = {1};

    private static final class Scene {
        final VirtualCluster cluster;
        final VersionedBucket bucket;
        final List<Integer> owners;
        final List<Integer> others;
        final List<MessageKind> requests = new ArrayList<>();
        private final Random random = new Random(1);

        Scene() {
            this(FormatLevel.NEWEST);
        }

        Scene(FormatLevel level) {
            cluster = new VirtualCluster(6, level);
            bucket = new VersionedBucket(cluster);
            bucket.set(Versioning.ON);
            cluster.pass(Duration.ofSeconds(1));
            RegisterKey key = BucketRecord.UNRECORDED
                    .withShards(BucketRecord.SPREAD_SHARDS)
                    .registerOf(BUCKET, KEY);
            List<NodeId> ids =
                    cluster.nodes.stream().map(VirtualCluster.Node::id).toList();
            owners = cluster.node(1).views.ownersOf(key).owners().stream()
                    .map(id -> ids.indexOf(id) + 1)
                    .toList();
            others = IntStream.rangeClosed(1, 6)
                    .filter(node -> !owners.contains(node))
                    .boxed()
                    .toList();
            cluster.network.courier((from, to, kind) -> {
                if (!from.equals(to)) {
                    requests.add(kind);
                }
                return 0;
            });
        }

        /** Its 4 KiB are notes, because these nodes keep only tiny files in their manifests. */
        CompletableFuture<FileInfo> put(int node, byte[] content) {
            byte[] noise = new byte[2048];
            random.nextBytes(noise);
            Notes notes = Notes.NONE.with("ballast", HexFormat.of().formatHex(noise));
            return cluster.putLater(node, KEY, content, PutOptions.defaults().withNotes(notes));
        }

        long bytesOfEach(int versions, List<Integer> nodes, byte[] content) {
            long before = cluster.network.bytesBetweenNodes();
            for (int version = 0; version < versions; version++) {
                assertThat(cluster.await(put(nodes.get(version % nodes.size()), content))
                                .versioned())
                        .isTrue();
                cluster.pass(Duration.ofMillis(10));
            }
            cluster.pass(Duration.ofMillis(100));
            return (cluster.network.bytesBetweenNodes() - before) / versions;
        }
    }

    @Test
    void aVersionSendsOnlyItself() {
        Scene scene = new Scene();

        assertThat(scene.bytesOfEach(5, scene.others, TINY)).isLessThan(15_000);
        assertThat(scene.requests).doesNotContain(MessageKind.PREPARE);
    }

    @ParameterizedTest
    @EnumSource(names = {"SIX", "SEVEN"})
    void aRewriteKeepsThePermissionsThatItsFileHasAtTheCommit(FormatLevel level) {
        Scene scene = new Scene(level);
        int node = scene.others.get(0);
        PutOptions closed = PutOptions.defaults().withNotes(Notes.NONE.with(AttributeNotes.PERMISSIONS, "rw-------"));
        PutOptions outdated = closed.withNotes(Notes.NONE.with(AttributeNotes.PERMISSIONS, "rw-r--r--"));
        scene.cluster.await(scene.cluster.putLater(node, KEY, TINY, closed));

        scene.cluster.await(scene.cluster.putLater(node, KEY, TINY, outdated.withKeptAttributes()));

        assertThat(scene.bucket.history(KEY).newest().orElseThrow().manifest().notes())
                .isEqualTo(closed.notes());
    }

    @Test
    void aConditionThatAnOwnerOfTheLastReleaseWouldMisreadIsNotForwarded() {
        Scene scene = new Scene(FormatLevel.SIX);
        int node = scene.others.get(0);
        FileInfo file = scene.cluster.await(scene.put(node, TINY));
        assertThat(scene.requests).contains(MessageKind.FORWARD);
        scene.requests.clear();

        PutOptions guarded = SelfCopy.guarded(PutOptions.defaults(), file.etag(), file.notes());
        scene.cluster.await(scene.cluster.putLater(node, KEY, TINY, guarded));

        assertThat(scene.requests).doesNotContain(MessageKind.FORWARD);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void olderVersionsTravelOnceMoreIntoTheirPage(boolean throughAll) {
        Scene scene = new Scene();

        long bytes = scene.bytesOfEach(36, throughAll ? List.of(1, 2, 3, 4, 5, 6) : scene.others, TINY);

        assertThat(bytes).isLessThan(26_000);
        assertThat(scene.bucket.history(KEY).pages()).isNotEmpty();
        assertThat(scene.bucket.ids(KEY)).hasSize(36);
    }

    @Test
    void theAnswerForAFileInChunksHasNoOlderVersionAndItsChunksStay() {
        Scene scene = new Scene();
        scene.bytesOfEach(4, scene.others, TINY);
        long before = scene.cluster.network.bytes(MessageKind.FORWARD);

        FileInfo file =
                scene.cluster.await(scene.cluster.putLater(scene.others.get(0), KEY, VirtualCluster.content(1)));

        assertThat(scene.cluster.network.bytes(MessageKind.FORWARD) - before).isBetween(1L, 2000L);
        scene.cluster.pass(Duration.ofMillis(100));
        assertThat(scene.requests).contains(MessageKind.CONFIRM);
        assertThat(scene.bucket.get(KEY, file.version())).isEqualTo(VirtualCluster.content(1));
    }

    @Test
    void aFrozenOwnerHoldsUpOnlyTheFirstPutAndOnlyBriefly() {
        Scene scene = new Scene();
        scene.cluster.node(scene.owners.get(0)).process.pause(Duration.ofSeconds(5));

        for (int millis : new int[] {450, 50, 50}) {
            CompletableFuture<FileInfo> put = scene.put(scene.others.get(0), TINY);
            scene.cluster.pass(Duration.ofMillis(millis));
            assertThat(put).isCompleted();
        }

        scene.cluster.pass(Duration.ofSeconds(10));
        assertThat(scene.bucket.ids(KEY)).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 600})
    void manyWritersThroughAllNodesMakeOneVersionEach(int pauseMillis) {
        Scene scene = new Scene();
        scene.cluster.node(scene.owners.get(0)).process.pause(Duration.ofMillis(pauseMillis));
        List<VersionId> written = new ArrayList<>();

        scene.cluster.await(Futures.all(
                IntStream.range(0, 48).boxed().toList(),
                writer -> scene.put(1 + writer % 6, TINY).thenApply(file -> written.add(file.version()))));

        assertThat(scene.bucket.ids(KEY)).containsExactlyInAnyOrderElementsOf(written);
    }

    @Test
    void aPutEndsAsItsCallerIsTold() {
        assertThat(versionsAfterALateRequest()).isEqualTo(2);
        assertThat(outcomeWithoutAnswer()).isEqualTo("IndeterminateException");
    }

    @Tag("long")
    @Test
    void plantedBugsAreFound() {
        assertThat(Patch.named("LATE_OWNER_KEEPS_ITS_TICKET")
                        .plant()
                        .call(VersionThroughNonOwnerTest::versionsAfterALateRequest))
                .isEqualTo(3);
        assertThat(Patch.named("CONFIRMED_WRITE_COUNTS_AS_UNSENT")
                        .plant()
                        .call(VersionThroughNonOwnerTest::outcomeWithoutAnswer))
                .isEqualTo("UnavailableException");
    }

    /** The put is refused while its request is under way. When that arrives, the condition holds. */
    private static int versionsAfterALateRequest() {
        Scene scene = new Scene();
        VirtualCluster cluster = scene.cluster;
        cluster.put(scene.owners.get(0), KEY, TINY);
        cluster.network.courier((from, to, kind) -> kind == MessageKind.FORWARD ? 3000 : 0);

        assertThat(cluster.failureOf(cluster.putLater(
                        scene.others.get(0), KEY, TINY, PutOptions.defaults().withIfAbsent())))
                .isInstanceOf(PreconditionFailedException.class);
        cluster.delete(scene.owners.get(0), KEY);
        cluster.pass(Duration.ofSeconds(5));

        return scene.bucket.ids(KEY).size();
    }

    /** The sender is cut off while the owner commits. */
    private static String outcomeWithoutAnswer() {
        Scene scene = new Scene();
        VirtualCluster cluster = scene.cluster;
        int sender = scene.others.get(0);
        cluster.network.courier((from, to, kind) -> {
            if (kind == MessageKind.ACCEPT) {
                cluster.isolate(sender);
            }
            return 0;
        });

        Throwable failure = cluster.failureOf(scene.put(sender, TINY));

        cluster.network.courier((from, to, kind) -> 0);
        cluster.network.heal();
        assertThat(scene.bucket.ids(KEY)).hasSize(1);
        return failure.getClass().getSimpleName();
    }
}
