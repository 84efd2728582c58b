package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.LostHistory;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.Versions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Salvage;
import io.keplerfs.admin.Salvage.Outcome;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores buckets that keep versions from the directory of a stopped node, through the remote client as the command line does. */
@Tag("long")
class VersionSalvageTest {

    private static final Notes HEAVY = Notes.NONE.with("ballast", "x".repeat(20_000));
    private static final Hold LEGAL = Hold.NONE.withLegal(true);

    @TempDir
    private Path home;

    private KeplerNode start(String name) throws IOException {
        return KeplerNode.start(
                KeplerOptions.local(name, home.resolve(name)).httpPort(0).build());
    }

    private static void fill(KeplerCluster cluster) throws IOException {
        cluster.createBucket("held", BucketSettings.DEFAULTS.withNote("owner", "ada"));
        Bucket held = cluster.bucket("held");
        held.put("a", "before versioning".getBytes(UTF_8));
        cluster.changeBucket(
                "held", settings -> settings.withVersioning(Versioning.ON).withHolds());
        held.annotate("a", Optional.empty(), notes -> notes.withHold(LEGAL));
        for (int number = 0; number < 20; number++) {
            held.put(
                    "a",
                    ("version " + number).getBytes(UTF_8),
                    PutOptions.defaults().withNotes(number < 6 ? HEAVY.withHold(LEGAL) : Notes.NONE));
        }
        held.delete("a");
        PartUpload upload = held.beginParts(
                "parts", PutOptions.defaults().withContentType("text/plain").withNotes(HEAVY));
        for (int number : List.of(2, 5)) {
            upload.put(
                    number,
                    new ByteArrayInputStream(("part " + number).getBytes(UTF_8)),
                    PutOptions.defaults().withNotes(Notes.NONE.withTag("tag " + number)));
        }
        upload.complete(upload.parts().stream().map(PartInfo::choice).toList(), PutOptions.defaults());

        cluster.createBucket("suspended");
        cluster.bucket("suspended").delete("b", DeleteOptions.defaults().withFencingToken(3));
        cluster.deleteBucket("suspended");
        cluster.createBucket("suspended", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
        cluster.bucket("suspended").put("b", "kept".getBytes(UTF_8));
        cluster.changeBucket("suspended", settings -> settings.withVersioning(Versioning.SUSPENDED));
    }

    /** All that a restore must keep. */
    private static List<Object> describe(KeplerCluster cluster) throws IOException {
        List<Object> all = new ArrayList<>();
        for (BucketInfo bucket : cluster.buckets()) {
            // Rebuilt files have new dates, so their bucket keeps versions only since the rebuild.
            all.add(bucket.settings().withoutNote(LostHistory.NOTE));
            Versions versions = cluster.bucket(bucket.name()).versions();
            for (FileVersion version : versions.list("")) {
                FileInfo file = version.file();
                all.add(List.of(
                        file.key(),
                        file.version(),
                        file.versioned(),
                        version.marker(),
                        file.contentType(),
                        file.notes().hashCode()));
                if (!version.marker()) {
                    FileSnapshot snapshot = versions.snapshot(file.key(), file.version(), GetOptions.defaults());
                    all.add(new String(
                            snapshot.readAsync(0, (int) file.sizeBytes()).join(), UTF_8));
                    snapshot.partsAsync().join().forEach(part -> all.add(List.of(part.choice(), part.sizeBytes())));
                }
            }
        }
        return all;
    }

    @Test
    void settingsVersionsMarkersHoldsAndPartsComeBack() throws IOException {
        List<Object> expected;
        try (KeplerNode lost = start("lost")) {
            fill(lost.cluster());
            expected = describe(lost.cluster());
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh");
                KeplerCluster remote =
                        KeplerCluster.connect(fresh.httpUri().orElseThrow().toString())) {
            List<Outcome> first = new ArrayList<>();
            List<Outcome> second = new ArrayList<>();
            List<Outcome> verified = new ArrayList<>();
            salvage.verify(result -> verified.add(result.outcome()));
            salvage.restoreInto(remote, result -> first.add(result.outcome()));
            salvage.restoreInto(remote, result -> second.add(result.outcome()));

            assertThat(describe(fresh.cluster())).isEqualTo(expected);
            assertThat(first).hasSize(24).containsOnly(Outcome.RESTORED).isEqualTo(verified);
            assertThat(second).hasSize(24).containsOnly(Outcome.ALREADY_PRESENT);
            assertThat(salvage.summary().unreadable()).isEmpty();
        }
    }

    /** The name of this bucket sorts after that of its trash. */
    @Test
    void theMarkerOfASweptFileLeavesItsCopyInTheTrash() throws IOException {
        String trash = new UploadPath("uploads", "").trash();
        try (KeplerNode lost = start("lost")) {
            lost.cluster().createBucket("uploads", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            Bucket uploads = lost.cluster().bucket("uploads");
            for (String key : List.of("expired", "kept")) {
                FileInfo file = uploads.put(key, new byte[1]);
                uploads.delete(key);
                if (key.equals("expired")) {
                    uploads.versions().delete(key, file.version(), DeleteOptions.defaults());
                }
            }
            lost.cluster().createBucket(trash, BucketSettings.DEFAULTS.withNote(UploadPath.TRASH_MARK, "uploads"));
            Bucket entries = lost.cluster().bucket(trash);
            entries.put("expired", new byte[1]);
            entries.put("kept", new byte[1]);
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh")) {
            salvage.restoreInto(fresh.cluster(), result -> {});

            for (String key : List.of("expired", "kept")) {
                assertThat(fresh.cluster().bucket(trash).find(key).map(FileInfo::notes))
                        .as(key)
                        .contains(Notes.NONE);
            }
        }
    }

    /** A cluster of its own would collect the chunks, because none of its files names them. */
    @Test
    void aDirectoryThatWasResetForPeersFoundsNoClusterAndCanStillBeRebuilt() throws IOException {
        byte[] content = new byte[1 << 20];
        try (KeplerNode only = start("only")) {
            only.cluster().createBucket("photos").put("a", content);
        }
        Files.delete(home.resolve("only/meta.db"));
        Path aside = Salvage.renew(home.resolve("only"), part -> {}).aside();

        try (KeplerNode alone = start("only")) {
            await().untilAsserted(() -> assertThat(alone.health().reason()).contains("kepler rebuild --into"));
            assertThat(alone.health().ready()).isFalse();
        }

        try (Salvage salvage = Salvage.open(List.of(aside, home.resolve("only/chunks")));
                KeplerNode fresh = start("fresh")) {
            salvage.restoreInto(fresh.cluster(), result -> {});
            assertThat(fresh.cluster().bucket("photos").get("a")).isEqualTo(content);
            assertThat(salvage.summary().unreadable()).isEmpty();
        }
    }

    @Test
    void aLaterRebuildOfAMarkerLeavesTheTrashAlone() throws IOException {
        String trash = new UploadPath("uploads", "").trash();
        try (KeplerNode lost = start("lost")) {
            lost.cluster().createBucket("uploads", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            Bucket uploads = lost.cluster().bucket("uploads");
            for (String key : List.of("swept", "deleted")) {
                FileInfo file = uploads.put(key, new byte[1]);
                uploads.delete(key);
                uploads.versions().delete(key, file.version(), DeleteOptions.defaults());
            }
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh")) {
            fresh.cluster().createBucket("uploads");
            fresh.cluster().createBucket(trash, BucketSettings.DEFAULTS.withNote(UploadPath.TRASH_MARK, "uploads"));
            FileInfo entry = fresh.cluster().bucket(trash).put("swept", new byte[1]);
            Map<String, Outcome> outcomes = new HashMap<>();
            salvage.restoreInto(
                    fresh.cluster(), result -> outcomes.put(result.file().key(), result.outcome()));

            assertThat(fresh.cluster().bucket(trash).find("swept").map(FileInfo::version))
                    .contains(entry.version());
            assertThat(outcomes).isEqualTo(Map.of("swept", Outcome.OTHER_VERSION_PRESENT, "deleted", Outcome.RESTORED));
        }
    }

    /** @param survives the record that the source has in place of the latest one */
    @ParameterizedTest
    @ValueSource(strings = {"none", "OFF", "ON", "SUSPENDED"})
    void filesKeepTheirHoldsAlthoughTheSettingsOfTheirBucketAreLost(String survives) throws IOException {
        try (KeplerNode lost = start("lost")) {
            fill(lost.cluster());
            Hold retention = Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, Instant.parse("2999-01-01T00:00:00Z"));
            lost.cluster()
                    .bucket("held")
                    .put("signed", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withHold(retention)));
        }
        try (DiskStore store = DiskStore.open(new DiskOptions(
                home.resolve("lost"), "lost", true, Thread::new, 1, UUID::randomUUID, System::currentTimeMillis))) {
            store.write(tables -> replaceRecord(tables, survives)).join();
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh")) {
            Map<VersionId, Hold> expected = new HashMap<>();
            salvage.forEach(file -> expected.put(file.version(), file.notes().hold()));
            List<Outcome> outcomes = new ArrayList<>();
            salvage.restoreInto(fresh.cluster(), result -> outcomes.add(result.outcome()));

            assertThat(outcomes).hasSize(25).containsOnly(Outcome.RESTORED);
            assertThat(fresh.cluster().bucket("held").versions().list(""))
                    .filteredOn(version -> !version.file().notes().hold().equals(Hold.NONE))
                    .hasSize(8)
                    .allMatch(version -> version.file()
                            .notes()
                            .hold()
                            .equals(expected.get(version.file().version())));
            assertThat(salvage.summary().unreadable()).anyMatch(loss -> loss.contains("settings of the bucket held"));
        }
    }

    private static boolean replaceRecord(Store.Transaction tables, String versioning) {
        RegisterRow row = tables.register(BucketRecord.registerOf("held"));
        RegisterValue value = RegisterValue.decode(row.value());
        tables.removeRegister(row.key());
        if (!versioning.equals("none")) {
            BucketSettings older = BucketSettings.DEFAULTS.withVersioning(Versioning.valueOf(versioning));
            byte[] record = BucketRecord.of(value).orElseThrow().with(older).toBytes();
            Ballot later = new Ballot(row.promised().time() + 1, row.accepted().node());
            tables.putRegister(new RegisterRow(
                    row.key(), later, later, value.withPayload(record).encode(), row.memory()));
        }
        return true;
    }

    @Test
    void lifecycleRulesComeBackAfterTheLastVersion() throws IOException {
        try (KeplerNode lost = start("lost")) {
            lost.cluster()
                    .createBucket(
                            "logs",
                            BucketSettings.DEFAULTS
                                    .withNote("s3.lifecycle", "rules")
                                    .withExpiry("tmp/", Duration.ofDays(1))
                                    .withNote("s3.lifecycle-round", "1"));
            lost.cluster().bucket("logs").put("a", new byte[1]);
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh")) {
            List<BucketInfo> meanwhile = new ArrayList<>();
            salvage.restoreInto(
                    fresh.cluster(),
                    result -> meanwhile.add(
                            fresh.cluster().bucketInfoAsync("logs").join()));

            assertThat(meanwhile)
                    .extracting(BucketInfo::settings)
                    .containsExactly(BucketSettings.DEFAULTS.withNote("kepler.restoring", ""));
            assertThat(fresh.cluster()
                            .bucketInfo("logs")
                            .settings()
                            .withoutNote("kepler.expiry-round")
                            .notes())
                    .containsOnlyKeys("s3.lifecycle", "kepler.expiry");
        }
    }

    @Test
    void aLostPageIsReportedAndTheOtherVersionsAreFound() throws IOException {
        try (KeplerNode lost = start("lost")) {
            fill(lost.cluster());
            NodeAdmin.of(lost).backup(home.resolve("backup.db"));
        }

        try (Salvage withoutChunks = Salvage.open(List.of(home.resolve("backup.db")))) {
            List<FileInfo> found = new ArrayList<>();
            withoutChunks.forEach(found::add);

            assertThat(found).hasSizeBetween(15, 22);
            assertThat(withoutChunks.summary().unreadable())
                    .singleElement()
                    .asString()
                    .contains("older versions", "held/a");
        }
    }
}
