package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletes a bucket and makes it anew, while its namesake has left something behind or is still being written. */
@Tag("long")
class NewBucketTest {
    private static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);
    private static final ListOptions ALL = ListOptions.prefix("");

    private VirtualCluster cluster = new VirtualCluster(3);

    private Bucket bucket(int node) {
        return cluster.node(node).bucket();
    }

    private void makeAnew(int node) {
        cluster.await(cluster.node(node).cluster.deleteBucketAsync(BUCKET));
        cluster.await(cluster.node(node).cluster.createBucketAsync(BUCKET));
    }

    private List<String> keys(int node) {
        return cluster.await(bucket(node).listPageAsync(ALL)).files().stream()
                .map(FileInfo::key)
                .toList();
    }

    private void awaitDelivery(int node) {
        cluster.pass(Duration.ofMinutes(1));
        assertThat(cluster.<List<PendingWriteRow>>look(node, tables -> tables.pendingWrites((String) null)))
                .isEmpty();
    }

    @Test
    void conflictsTokensDeletesUploadsAndSettingsStayBehind() {
        cluster.isolate(3);
        FileInfo loser = cluster.await(cluster.putLater(3, "a", content(1), FAST));
        cluster.pass(Duration.ofSeconds(3));
        cluster.put(1, "a", content(2));
        cluster.network.heal();
        awaitDelivery(3);
        assertThat(cluster.await(bucket(1).conflicts().listPageAsync(ALL)).conflicts())
                .hasSize(1);
        cluster.await(bucket(1).deleteAsync("a", DeleteOptions.defaults().withFencingToken(9)));
        String upload = cluster.await(bucket(1).partUploads().beginAsync("b", Optional.empty(), PutOptions.defaults()))
                .id();
        String cursor =
                cluster.await(bucket(1).changePageAsync(Optional.empty())).cursor();
        KeplerCluster first = cluster.node(1).cluster;
        cluster.await(first.replaceSettingsAsync(
                cluster.await(first.bucketInfoAsync(BUCKET)), BucketSettings.DEFAULTS.withNote("rule", "old")));

        makeAnew(2);

        assertThat(cluster.await(first.bucketInfoAsync(BUCKET)).settings()).isEqualTo(BucketSettings.DEFAULTS);
        assertThat(cluster.await(bucket(1).conflicts().listPageAsync(ALL)).conflicts())
                .isEmpty();
        assertThat(cluster.failureOf(bucket(1).conflicts().snapshotAsync("a", loser.version(), GetOptions.defaults())))
                .isInstanceOf(NotFoundException.class);
        assertThat(cluster.failureOf(bucket(3).partUploads().get("b", upload).infoAsync()))
                .isInstanceOf(NotFoundException.class);
        assertThat(cluster.await(bucket(1).changePageAsync(Optional.empty())).changes())
                .isEmpty();
        assertThat(cluster.failureOf(bucket(1).changePageAsync(Optional.of(cursor))))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("deleted bucket");
        assertThat(cluster.await(cluster.putLater(
                                1, "a", content(3), PutOptions.defaults().withFencingToken(1)))
                        .bucket())
                .isEqualTo(BUCKET);
    }

    @Test
    void uploadsInPartsCopiesAndVersionsWorkInTheNewBucket() {
        makeAnew(1);
        KeplerCluster first = cluster.node(1).cluster;
        cluster.await(first.replaceSettingsAsync(
                cluster.await(first.bucketInfoAsync(BUCKET)),
                BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON)));
        PartUpload upload =
                cluster.await(bucket(1).partUploads().beginAsync("a", Optional.empty(), PutOptions.defaults()));
        cluster.await(upload.putAsync(1, new ByteArrayInputStream(content(1)), PutOptions.defaults()));
        assertThat(cluster.await(bucket(2).partUploads().listPageAsync(ALL)).uploads())
                .hasSize(1);

        FileInfo file = cluster.await(upload.completeAsync(PutOptions.defaults()));
        cluster.await(bucket(2).joinAsync("a", List.of(Piece.of(file)), PutOptions.defaults()));

        assertThat(cluster.await(upload.completeAsync(PutOptions.defaults())).bucket())
                .isEqualTo(BUCKET);
        assertThat(cluster.await(bucket(3).versions().listPageAsync(ALL, Optional.empty()))
                        .versions())
                .extracting(version -> version.file().bucket())
                .containsExactly(BUCKET, BUCKET);
        assertThat(cluster.get(3, "a")).isEqualTo(content(1));
        assertThat(cluster.await(bucket(3).listPageAsync(ALL.withConsistency(Consistency.LOCAL)))
                        .files())
                .hasSize(1);
    }

    @Tag("busy")
    @Test
    void aClockThatWasAheadBringsNoFastWriteIntoTheNextBucket() {
        cluster.isolate(3);
        cluster.node(3).process.setSkew(Duration.ofDays(1).toMillis());
        cluster.await(cluster.putLater(3, "before", content(1), FAST));
        cluster.node(3).process.setSkew(0);
        cluster.pass(Duration.ofSeconds(1));
        makeAnew(1);
        cluster.network.heal();
        awaitDelivery(3);

        assertThat(keys(1)).isEmpty();
        assertThat(cluster.await(bucket(1).conflicts().listPageAsync(ALL)).conflicts())
                .isEmpty();
    }

    @Test
    @Tag("busy")
    void aFastWriteBelongsToTheBucketOfItsTimeAndAllElseIsFreed() {
        cluster.await(bucket(1).deleteAsync("lock", DeleteOptions.defaults().withFencingToken(9)));
        cluster.isolate(3);
        cluster.await(cluster.putLater(3, "before", content(1), FAST));
        makeAnew(1);
        cluster.await(cluster.putLater(3, "after", content(2), FAST));
        cluster.network.heal();
        awaitDelivery(3);
        // What a put leaves that was held up on its way to the owners.
        Manifest late = cluster.look(
                1,
                tables ->
                        Manifest.of(RegisterValue.decode(tables.registersAfter(new RegisterKey(BUCKET + "~", 0, ""), 1)
                                .get(0)
                                .value())));
        NodeContext node = cluster.node(1).parts;
        cluster.await(node.registers()
                .change(
                        BucketRecord.UNRECORDED
                                .withShards(BucketRecord.SPREAD_SHARDS)
                                .registerOf(BUCKET, "late"),
                        cluster.await(node.registers().newVersion()),
                        false,
                        ChangeFunction.overwriteWith(
                                late.withUpload(VersionId.notBefore(1, 1)).toBytes()),
                        false,
                        VirtualCluster.HOUR));

        assertThat(keys(2)).containsExactly("after");
        cluster.pass(VirtualCluster.DAY.multipliedBy(4));

        assertThat(cluster.get(2, "after")).isEqualTo(content(2));
        assertThat(cluster.liveBytes()).isEqualTo(3L * content(2).length);
        for (int number = 1; number <= 3; number++) {
            assertThat(cluster.<List<RegisterRow>>look(number, tables -> tables.registersAfter(null, 1000)))
                    .noneMatch(row -> row.key().bucket().equals(BUCKET));
        }
    }

    @Test
    void aDeleteLeavesNoMoreNoticesThanABucketOfSixteenShardsNeeds() {
        cluster.await(cluster.node(1).cluster.deleteBucketAsync(BUCKET));

        assertThat(cluster.<List<RegisterRow>>look(1, tables -> tables.registersAfter(null, 1000)))
                .filteredOn(row -> BucketRecord.isDeleteNotice(row.key()))
                .hasSize(BucketRecord.DEFAULT_SHARDS);
    }

    /** A forced view goes on with a survivor that has the files of a bucket, and the delete of its namesake in place of its record. */
    @Test
    void filesWhoseRecordIsLostAreNotSwept() {
        makeAnew(1);
        cluster.put(1, "a", content(1));
        RegisterKey file = cluster.await(cluster.node(1).cluster.registerOf(BUCKET, "a"));
        NodeContext node = cluster.node(1).parts;
        cluster.await(node.registers()
                .change(
                        BucketRecord.registerOf(BUCKET),
                        cluster.await(node.registers().newVersion()),
                        false,
                        ChangeFunction.toTombstone(new byte[0]),
                        true,
                        VirtualCluster.HOUR));
        cluster.await(cluster.node(1).cluster.createBucketAsync(BUCKET));

        cluster.pass(VirtualCluster.DAY.dividedBy(12));

        assertThat(cluster.await(node.registers().read(file, VirtualCluster.HOUR))
                        .value()
                        .absent())
                .isFalse();
    }

    @Test
    void errorsNameTheBucketAndNotItsSpace() {
        makeAnew(1);
        cluster.put(1, "a", new byte[1]);
        Duration brief = Duration.ofSeconds(1);
        cluster.isolate(1);

        assertThat(cluster.failureOf(
                        bucket(1).snapshotAsync("a", GetOptions.defaults().withTimeout(brief))))
                .hasMessageContaining(BUCKET + "/a");
        assertThat(cluster.failureOf(bucket(1)
                        .putAsync("a", new byte[1], PutOptions.defaults().withTimeout(brief))))
                .hasMessageContaining(BUCKET + "/a")
                .hasMessageNotContaining("~");
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 3 * VirtualCluster.CHUNK})
    void aSlowUploadEndsWithItsBucket(int bytes) {
        cluster.node(3).readDelay = Duration.ofSeconds(2);
        CompletableFuture<FileInfo> slow = cluster.putLater(3, "slow", new byte[bytes]);
        cluster.pass(Duration.ofMillis(100));

        makeAnew(1);

        assertThat(cluster.failureOf(slow))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("was deleted during this call");
        assertThat(keys(1)).isEmpty();
    }

    /** The put begins at each moment of the delete in turn. */
    @Test
    void aPutAndADeleteOfItsBucketNeverBothSucceed() {
        List<String> winners = new ArrayList<>();
        for (int delay = 0; delay < 15_000; delay += 250) {
            cluster.await(cluster.node(1).cluster.createBucketAsync(BUCKET));
            CompletableFuture<Void> delete = cluster.node(1).cluster.deleteBucketAsync(BUCKET);
            cluster.pass(Duration.ofNanos(1000L * delay));
            CompletableFuture<FileInfo> put = bucket(3).putAsync("a", new byte[1]);
            cluster.until(() -> put.isDone() && delete.isDone());

            assertThat(put.isCompletedExceptionally())
                    .as("after %d microseconds", delay)
                    .isNotEqualTo(delete.isCompletedExceptionally());
            winners.add(put.isCompletedExceptionally() ? "delete" : "put");
            if (!put.isCompletedExceptionally()) {
                cluster.delete(1, "a");
            }
        }
        assertThat(winners).contains("put", "delete");
    }

    @Test
    void aNodeThatWasNotToldWritesIntoTheNewBucket() {
        keys(3);
        cluster.network.courier((from, to, kind) -> kind == MessageKind.BUCKET_CHANGED ? Courier.LOST : 0);
        makeAnew(1);

        cluster.put(3, "a", content(1));

        assertThat(keys(1)).containsExactly("a");
    }

    @Test
    void aNodeThatCannotReadTheRecordWritesIntoNoBucket() {
        cluster = new VirtualCluster(6, VirtualCluster.NO_PERIODIC_JOBS);
        Views views = cluster.node(1).views;
        Set<NodeId> ofRecord = views.ownersOf(BucketRecord.registerOf(BUCKET)).owners();
        int stale = IntStream.rangeClosed(1, 6)
                .filter(node -> !ofRecord.contains(cluster.node(node).id()))
                .findFirst()
                .orElseThrow();
        int other = stale % 6 + 1;
        String key = IntStream.range(0, 100)
                .mapToObj(i -> "key-" + i)
                .filter(name -> views
                                .ownersOf(BucketRecord.UNRECORDED
                                        .withShards(BucketRecord.SPREAD_SHARDS)
                                        .registerOf(BUCKET, name))
                                .owners()
                                .stream()
                                .filter(ofRecord::contains)
                                .count()
                        < 2)
                .findFirst()
                .orElseThrow();
        NodeId id = cluster.node(stale).id();
        cluster.network.courier((from, to, kind) ->
                (from.equals(id) && ofRecord.contains(to)) || kind == MessageKind.BUCKET_CHANGED ? Courier.LOST : 0);
        cluster.pass(Duration.ofSeconds(20));
        assertThat(cluster.failureOf(bucket(stale).putAsync(key, new byte[1])))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("present settings");

        makeAnew(other);

        assertThat(cluster.failureOf(bucket(stale).putAsync(key, new byte[1])))
                .isInstanceOf(UnavailableException.class);
    }

    @Test
    void aWriteOpensTheBucketOfADeleteWhoseNodeHasCrashed() {
        cluster.network.courier((from, to, kind) -> kind == MessageKind.BUCKET_CHANGED ? Courier.LOST : 0);
        cluster.node(1).cluster.deleteBucketAsync(BUCKET);
        cluster.pass(Duration.ofSeconds(5));
        cluster.node(1).crash();
        cluster.pass(Duration.ofSeconds(10));

        cluster.put(2, "a", content(1));

        assertThat(keys(3)).containsExactly("a");
        assertThat(BucketRecord.of(cluster.await(cluster.node(2)
                                .parts
                                .registers()
                                .read(BucketRecord.registerOf(BUCKET), VirtualCluster.HOUR))
                        .value()))
                .get()
                .matches(record -> !record.isClosing());
    }
}
