package io.keplerfs.files;

import static io.keplerfs.files.VersionedBucket.HEAVY;
import static io.keplerfs.files.VirtualCluster.BUCKET;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.context.UploadNeedCheck;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.commit.HistoryPaging;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls everything that versions, notes, holds and settings offer. Runs whole nodes under virtual time. */
@Tag("busy")
@Tag("long")
class VersionsTest {

    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final byte[] SMALL = {1, 2, 3};

    private final VirtualCluster cluster = new VirtualCluster(3);
    private final VersionedBucket bucket = new VersionedBucket(cluster);

    private Optional<VersionId> current(String key) {
        return cluster.await(bucket.at(2).findAsync(key)).map(FileInfo::version);
    }

    private void assertStoredSoon(long bytes) {
        cluster.pass(HOUR.multipliedBy(4));
        assertThat(cluster.liveBytes()).isEqualTo(3 * bytes);
    }

    @Test
    void aDeleteHidesTheFileUntilItsMarkerIsRemoved() {
        FileInfo before = cluster.put(1, "a", content(1));
        bucket.set(Versioning.ON);
        FileInfo after = cluster.put(2, "a", SMALL);
        cluster.delete(3, "a");

        List<FileVersion> versions = bucket.list("");
        assertThat(versions).map(FileVersion::marker).containsExactly(true, false, false);
        assertThat(versions).map(FileVersion::newest).containsExactly(true, false, false);
        assertThat(List.of(before.versioned(), after.versioned())).containsExactly(false, true);
        assertThat(current("a")).isEmpty();
        assertThat(bucket.get("a", VersionId.NONE)).isEqualTo(content(1));

        bucket.remove("a", versions.get(0).file().version());
        assertThat(current("a")).contains(after.version());
        bucket.remove("a", after.version());
        assertThat(cluster.get(1, "a")).isEqualTo(content(1));
    }

    @Test
    void aSuspendedBucketReplacesOnlyTheUnversionedVersionEvenInAPage() {
        cluster.put(1, "a", content(100));
        bucket.set(Versioning.ON);
        List<VersionId> kept = bucket.putHeavy("a", 0, 12);
        assertThat(bucket.history("a").pages()).anyMatch(HistoryPage::hasUnversioned);

        bucket.set(Versioning.SUSPENDED);
        FileInfo replacing = cluster.put(2, "a", SMALL);
        assertThat(bucket.ids("a")).hasSize(13).startsWith(replacing.version()).containsSequence(kept);

        cluster.delete(3, "a");
        assertThat(bucket.ids("a"))
                .hasSize(13)
                .doesNotContain(replacing.version())
                .containsSequence(kept);
        assertThat(current("a")).isEmpty();
        cluster.pass(HOUR.multipliedBy(4));
        assertThat(cluster.isLive(1, VirtualCluster.chunks(content(100)).get(0)))
                .isFalse();
    }

    @Test
    void versionsInPagesOutliveTheCollectorAndLeaveNothingWhenRemoved() {
        bucket.set(Versioning.ON);
        List<VersionId> ids = bucket.putHeavy("a", 0, 50);
        assertThat(bucket.history("a").pages()).hasSizeGreaterThan(1);

        cluster.pass(HOUR.multipliedBy(3));
        assertThat(bucket.ids("a")).isEqualTo(ids);
        for (int seed = 0; seed < ids.size(); seed++) {
            assertThat(bucket.get("a", ids.get(ids.size() - 1 - seed))).isEqualTo(content(seed));
        }

        Collections.shuffle(ids, new Random(1));
        ids.forEach(id -> bucket.remove("a", id));
        assertStoredSoon(0);
        cluster.await(cluster.node(1).cluster.deleteBucketAsync(BUCKET));
    }

    @Test
    void removalsFromManyPagesLeaveOneOfThemOpen() {
        bucket.set(Versioning.ON);
        List<VersionId> ids = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            ids.add(0, cluster.put(1, "a", SMALL).version());
        }

        for (int at = 990; at > 0; at -= 110) {
            bucket.remove("a", ids.remove(at));
        }

        assertThat(bucket.history("a").versions().count()).isLessThan(250);
        assertThat(bucket.ids("a")).isEqualTo(ids);
    }

    @Test
    void aKeyAtItsLimitTakesOnlyTheMarkerThatDeletesIt() {
        bucket.set(Versioning.ON);
        cluster.put(1, "a", SMALL);
        HistoryPage huge = HistoryPage.of(
                new VersionId(new UUID(1, 1)),
                new ChunkRef(ChunkId.of(ByteBuffer.wrap(SMALL)), (int) HistoryPaging.MOST_PAGED_BYTES),
                List.of());
        RegisterKey register =
                BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf(VirtualCluster.BUCKET, "a");
        for (VirtualCluster.Node node : cluster.nodes) {
            cluster.pass(Duration.ofMillis(100));
            cluster.await(node.store().write(tables -> {
                RegisterRow row = tables.register(register);
                RegisterValue value = RegisterValue.decode(row.value());
                History full = History.of(value).replace(1, 1, List.of(huge));
                byte[] planted = value.withPayload(HistoryFormat.toBytes(full, value.id(), 0))
                        .encode();
                tables.putRegister(new RegisterRow(register, row.promised(), row.accepted(), planted, row.memory()));
                return true;
            }));
        }

        assertThat(cluster.failureOf(cluster.putLater(2, "a", SMALL)))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("limit of 1 GiB");
        cluster.delete(2, "a");
        assertThat(current("a")).isEmpty();
        assertThat(cluster.failureOf(bucket.at(2).deleteAsync("a"))).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void theAuditRestoresTheReferencesOfEveryVersion() {
        bucket.set(Versioning.ON);
        bucket.putHeavy("a", 0, 12);
        List<ChunkId> chunks = new ArrayList<>(List.of(
                bucket.history("a").pages().findFirst().orElseThrow().chunk().id()));
        IntStream.range(0, 12)
                .forEach(seed -> chunks.add(VirtualCluster.chunks(content(seed)).get(0)));
        cluster.pass(HOUR.plusSeconds(1));
        cluster.put(1, "a", SMALL);

        cluster.nodes.forEach(node -> cluster.await(node.store().write(tables -> {
            chunks.forEach(chunk -> tables.removeReferences(chunk, 100));
            return true;
        })));
        cluster.nodes.forEach(node -> node.process.execute(node.audit::startNow));
        cluster.pass(Duration.ofSeconds(10));

        assertThat(chunks)
                .allSatisfy(chunk -> assertThat(cluster.references(1, chunk)).isNotEmpty());
    }

    @Test
    void theReferenceCheckFindsAnUploadInAPage() {
        bucket.set(Versioning.ON);
        bucket.putHeavy("a", 0, 12);
        Pin oldest = cluster.references(1, VirtualCluster.chunks(content(0)).get(0))
                .get(0)
                .pin();

        assertThat(cluster.await(cluster.node(2).cluster.uploadNeedCheck().judge(oldest)))
                .isEqualTo(UploadNeedCheck.Verdict.NEEDED);
    }

    @Test
    void newNotesLeaveIdAndTimeAloneAlsoInAPage() {
        bucket.set(Versioning.ON);
        List<VersionId> ids = bucket.putHeavy("a", 0, 12);
        FileInfo oldest = bucket.list("a").get(11).file();

        List<CompletableFuture<FileInfo>> writers = IntStream.range(0, 9)
                .mapToObj(n -> bucket.at(1 + n % 3)
                        .annotateAsync("a", Optional.of(oldest.version()), notes -> notes.with("n" + n, "")))
                .toList();
        writers.forEach(cluster::await);

        FileInfo changed = bucket.list("a").get(11).file();
        assertThat(changed.notes().pairs()).hasSize(10);
        assertThat(changed.withNotes(oldest.notes())).isEqualTo(oldest);
        assertThat(bucket.ids("a")).isEqualTo(ids);
    }

    @Test
    void aFileWithNewNotesKeepsItsChunksAsTheLoserOfAConflict() {
        FileInfo file = cluster.put(1, "a", content(1));
        cluster.await(bucket.at(3).snapshotAsync("a", GetOptions.defaults()));
        cluster.isolate(3);
        cluster.await(bucket.at(1).annotateAsync("a", Optional.empty(), notes -> notes.withTag("new")));
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(cluster.putLater(3, "a", SMALL, PLAIN.withDurability(Durability.FAST)));
        cluster.pass(Duration.ofSeconds(5));
        cluster.network.heal();

        assertStoredSoon(content(1).length);
        assertThat(cluster.get(1, "a")).isEqualTo(SMALL);
        assertThat(cluster.await(bucket.at(1).conflicts().listPageAsync(ListOptions.prefix("")))
                        .conflicts())
                .map(conflict -> conflict.loser().version())
                .containsExactly(file.version());
    }

    @Test
    void aRetentionEndsWithTheTimeOfTheClusterAndNotWithAWallClock() {
        bucket.change(settings -> settings.withVersioning(Versioning.ON).withHolds());
        Hold hold = Hold.NONE.withRetention(
                Hold.Mode.COMPLIANCE,
                Instant.ofEpochMilli(cluster.node(1).process.wallMillis()).plus(HOUR));
        FileInfo held = bucket.put("a", SMALL, PLAIN.withNotes(Notes.NONE.withHold(hold)));
        DeleteOptions overriding = DeleteOptions.defaults().withHoldOverridden();
        cluster.node(3).process.jump(Duration.ofDays(365));

        assertThat(cluster.failureOf(bucket.at(3).versions().deleteAsync("a", held.version(), overriding)))
                .isInstanceOf(ForbiddenException.class);
        assertThat(cluster.failureOf(bucket.at(3).versions().replaceNotesAsync(held, Notes.NONE, true)))
                .isInstanceOf(ForbiddenException.class);

        cluster.pass(HOUR.plusSeconds(1));
        bucket.remove("a", held.version());
        assertThat(bucket.list("")).isEmpty();
    }

    @Test
    void aNodeThatMissedAChangeOfTheBucketIsToldAgain() {
        cluster.put(3, "a", SMALL);
        cluster.network.courier((from, to, kind) -> kind == MessageKind.BUCKET_CHANGED ? SimNetwork.Courier.LOST : 0);
        bucket.change(settings -> settings.withNote("policy", "closed"));
        cluster.network.courier((from, to, kind) -> 0);

        cluster.pass(Duration.ofSeconds(2));

        assertThat(cluster.await(cluster.node(3).cluster.bucketInfoAsync(VirtualCluster.BUCKET))
                        .settings()
                        .notes())
                .containsKey("policy");
    }

    @Test
    void aWallClockThatIsAheadDoesNotMakeAnUploadOld() {
        String id = cluster.await(bucket.at(1).beginPartsAsync("a", PLAIN)).id();
        cluster.node(3).process.jump(Duration.ofDays(365));

        assertThat(cluster.await(bucket.at(3).partUploads().get("a", id).infoAsync())
                        .begunAt())
                .isAfter(Instant.ofEpochMilli(cluster.node(3).process.wallMillis())
                        .minus(Duration.ofHours(2)));
    }

    @Test
    void governanceYieldsToAnOverrideAndALegalHoldDoesNot() {
        Notes notes = Notes.NONE.withHold(new Hold(Hold.Mode.GOVERNANCE, Instant.parse("2999-01-01T00:00:00Z"), true));
        assertThat(cluster.failureOf(cluster.putLater(1, "a", SMALL, PLAIN.withNotes(notes))))
                .isInstanceOf(InvalidRequestException.class);
        bucket.change(settings -> settings.withVersioning(Versioning.ON).withHolds());
        VersionId held = bucket.put("a", SMALL, PLAIN.withNotes(notes)).version();
        DeleteOptions overriding = DeleteOptions.defaults().withHoldOverridden();

        assertThat(cluster.failureOf(bucket.at(2).versions().deleteAsync("a", held, overriding)))
                .isInstanceOf(ForbiddenException.class);
        cluster.await(bucket.at(2)
                .annotateAsync(
                        "a", Optional.empty(), old -> old.withHold(old.hold().withLegal(false))));
        assertThat(cluster.failureOf(bucket.removeLater("a", held))).isInstanceOf(ForbiddenException.class);
        assertThat(cluster.await(bucket.at(2).versions().deleteAsync("a", held, overriding)))
                .isPresent();
    }

    @Test
    void conditionsCompareTheTagAndTakeAMarkerForNoFile() {
        bucket.set(Versioning.ON);
        bucket.put("a", SMALL, PLAIN.withNotes(Notes.NONE.withTag("one")));

        assertThat(cluster.failureOf(cluster.putLater(2, "a", SMALL, PLAIN.withIfTag("two"))))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(cluster.failureOf(cluster.putLater(2, "a", content(1), PLAIN.withIfNotTag("one"))))
                .isInstanceOf(PreconditionFailedException.class);
        cluster.await(bucket.at(3).deleteAsync("a", DeleteOptions.defaults().withIfTag("one")));
        assertThat(cluster.failureOf(cluster.putLater(2, "a", SMALL, PLAIN.withIfTag("one"))))
                .isInstanceOf(NotFoundException.class);
        bucket.put("a", SMALL, PutOptions.ifAbsent());
        assertThat(bucket.list("a")).hasSize(3);
    }

    @Test
    void aPlainListingHidesMarkersAndFoldersOfMarkers() {
        bucket.set(Versioning.ON);
        List.of("a", "b", "gone/1", "gone/2", "half/1", "half/2", "z").forEach(key -> cluster.put(1, key, SMALL));
        List.of("b", "gone/1", "gone/2", "half/1", "never").forEach(key -> cluster.delete(2, key));
        cluster.pass(Duration.ofSeconds(1));

        for (Consistency consistency : Consistency.values()) {
            ListOptions options =
                    ListOptions.prefix("").withDelimiter("/").withPageSize(2).withConsistency(consistency);
            ListPage first = cluster.await(bucket.at(3).listPageAsync(options));
            ListPage second = cluster.await(
                    bucket.at(3).listPageAsync(options.withAfter(first.next().orElseThrow())));

            assertThat(first.files()).map(FileInfo::key).containsExactly("a");
            assertThat(first.commonPrefixes()).containsExactly("half/");
            assertThat(second.files()).map(FileInfo::key).containsExactly("z");
            assertThat(second.next()).isEmpty();
        }
    }

    @Test
    void pagesOfAnySizeListEachVersionAndFolderOnce() {
        bucket.set(Versioning.ON);
        List<VersionId> expected = new ArrayList<>(bucket.putHeavy("a", 0, 12));
        cluster.delete(1, "gone/1");
        expected.addAll(bucket.putHeavy("h", 0, 3));

        for (int size : List.of(1, 2, 5, 12, 13, 100)) {
            List<String> folders = new ArrayList<>();
            ListOptions options = ListOptions.prefix("").withDelimiter("/").withPageSize(size);

            assertThat(bucket.list(options, page -> folders.addAll(page.commonPrefixes())))
                    .map(version -> version.file().version())
                    .isEqualTo(expected);
            assertThat(folders).containsExactly("gone/");
        }
    }

    @Test
    void aCallerThatRemovesTheLastVersionOfEachPageSeesEachVersionOnce() {
        bucket.set(Versioning.ON);
        List<VersionId> ids = bucket.putHeavy("a", 0, 20);

        assertThat(bucket.list(
                        ListOptions.prefix("").withPageSize(3),
                        page -> bucket.remove(
                                "a", Iterables.getLast(page.versions()).file().version())))
                .map(version -> version.file().version())
                .isEqualTo(ids);
    }

    @Test
    void aCallerThatRemovesEachPageMissesNoVersionWhoseIdIsOutOfOrder() {
        bucket.set(Versioning.ON);
        long now = cluster.node(1).process.time().millis();
        for (int age : List.of(9, 2, 3, 8, 1, 4, 7, 5, 6)) {
            bucket.put("a", SMALL, PLAIN.withVersion(VersionId.notBefore(now - age, 0)));
        }

        bucket.list(
                ListOptions.prefix("").withPageSize(4),
                page -> page.versions()
                        .forEach(version -> bucket.remove("a", version.file().version())));

        assertThat(bucket.list("")).isEmpty();
    }

    @Test
    void aListingOfLargeNotesHoldsFewOfThemAtATime() {
        PutOptions large = PLAIN.withNotes(Notes.NONE.with("ballast", "x".repeat(32_000)));
        IntStream.range(0, 140).forEach(n -> bucket.put("key-" + n, SMALL, large));

        ListResult page = cluster.await(cluster.node(1)
                .parts
                .registerReader()
                .list(BUCKET, BucketRecord.SPREAD_SHARDS, new Fold("", ""), "", 1000, false, HOUR));

        assertThat(page.entries()).hasSizeLessThan(140);
        assertThat(page.more()).isTrue();
        assertThat(bucket.list("")).hasSize(140);
    }

    @Test
    void aCopyOfAnOldVersionOutlivesIt() {
        bucket.set(Versioning.ON);
        List<VersionId> ids = bucket.putHeavy("a", 0, 12);
        Piece oldest = Piece.of(bucket.list("a").get(11).file());

        FileInfo copy = cluster.await(bucket.at(2).joinAsync("a", List.of(oldest), PLAIN));
        ids.forEach(id -> bucket.remove("a", id));

        assertStoredSoon(content(0).length);
        assertThat(cluster.get(3, "a")).isEqualTo(content(0));
        assertThat(copy.notes()).isEqualTo(HEAVY.notes());
    }

    @Test
    void aFileFromPartsKeepsTheirTagsAndItsNotes() {
        bucket.set(Versioning.ON);
        PartUpload upload = cluster.await(bucket.at(1).beginPartsAsync("a", HEAVY));
        for (int number = 1; number <= 2; number++) {
            Notes tag = Notes.NONE.withTag("tag " + number);
            cluster.await(upload.putAsync(
                    number, new ByteArrayInputStream(content(number)), PLAIN.withNotesAtEnd(() -> tag)));
        }

        FileInfo file = cluster.await(upload.completeAsync(PLAIN));

        assertThat(cluster.await(upload.completeAsync(PLAIN))).isEqualTo(file);
        assertThat(bucket.list("a")).map(FileVersion::file).containsExactly(file.withReceipt(null));
        assertThat(file.notes()).isEqualTo(HEAVY.notes());
        FileSnapshot snapshot = cluster.await(bucket.at(2).snapshotAsync("a", GetOptions.defaults()));
        assertThat(cluster.await(snapshot.partsAsync())).map(PartInfo::tag).containsExactly("tag 1", "tag 2");
    }

    @Test
    void theChangeFeedTellsTheNewestVersionOrMarker() {
        bucket.set(Versioning.ON);
        FileInfo file = cluster.put(1, "a", SMALL);
        cluster.await(bucket.at(1).annotateAsync("a", Optional.empty(), notes -> notes.withTag("new")));
        cluster.delete(2, "b");
        cluster.pass(Duration.ofSeconds(1));

        assertThat(cluster.await(bucket.at(3).changePageAsync(Optional.empty())).changes())
                .map(change -> List.of(change.key(), change.version(), change.deleted()))
                .containsOnly(
                        List.of("a", file.version(), false),
                        List.of("b", bucket.ids("b").get(0), true));
    }

    @Test
    void aMarkerKeepsItsBucketFromBeingDeleted() {
        bucket.set(Versioning.ON);
        cluster.delete(1, "a");

        assertThat(cluster.failureOf(cluster.node(2).cluster.deleteBucketAsync(BUCKET)))
                .isInstanceOf(PreconditionFailedException.class);
        bucket.remove("a", bucket.ids("a").get(0));
        cluster.await(cluster.node(2).cluster.deleteBucketAsync(BUCKET));
        assertThat(cluster.failureOf(cluster.node(3).cluster.bucketInfoAsync(BUCKET)))
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void fiftyChangesOfSettingsAtOnceAllCount() {
        IntStream.range(0, 50)
                .mapToObj(n -> cluster.node(1 + n % 3)
                        .cluster
                        .changeBucketAsync(BUCKET, settings -> settings.withNote("n" + n, "")))
                .toList()
                .forEach(cluster::await);

        assertThat(cluster.nodes)
                .allSatisfy(node -> assertThat(cluster.await(node.cluster.bucketInfoAsync(BUCKET))
                                .settings()
                                .notes())
                        .hasSize(50));
    }

    @Test
    void aRepeatedPutFindsItsVersionInAPage() {
        bucket.set(Versioning.ON);
        VersionId id = cluster.put(1, "a", content(100)).version();
        bucket.putHeavy("a", 0, 70);

        assertThat(bucket.put("a", content(100), PLAIN.retryOf(id)).version()).isEqualTo(id);
        assertThat(bucket.put("a", content(100), PLAIN.withVersion(id)).version())
                .isEqualTo(id);

        assertThat(bucket.ids("a")).hasSize(71).endsWith(id);
    }

    @Test
    void aRepeatedPutBringsNoRemovedVersionBack() {
        bucket.set(Versioning.ON);
        VersionId id = cluster.put(1, "a", SMALL).version();
        IntStream.range(0, 70).forEach(later -> cluster.put(1, "a", SMALL));
        bucket.remove("a", id);

        assertThat(cluster.failureOf(cluster.putLater(2, "a", SMALL, PLAIN.retryOf(id))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(bucket.ids("a")).doesNotContain(id);
    }

    @Test
    void aThousandWritesOfOneKeyAtOnceAreAllKept() {
        bucket.set(Versioning.ON);
        long now = cluster.node(1).process.time().millis();
        List<VersionId> ids = IntStream.range(0, 1000)
                .mapToObj(n -> VersionId.notBefore(now, n))
                .toList();

        IntStream.range(0, ids.size())
                .mapToObj(n -> n % 4 == 0
                        ? bucket.at(1 + n % 3)
                                .deleteAsync("a", DeleteOptions.defaults().withVersion(ids.get(n)))
                        : bucket.at(1 + n % 3).putAsync("a", SMALL, PLAIN.withVersion(ids.get(n))))
                .toList()
                .forEach(cluster::await);

        assertThat(bucket.ids("a")).containsExactlyInAnyOrderElementsOf(ids);
    }
}
