package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores and discards the files of a node that has set all its registers aside, as one does that returns after a forced view. */
@Tag("long")
class SetAsideSalvageTest {
    private static final byte[] LARGE = DiskCluster.content(1, 3);
    private static final String UNKNOWN_TO_OWNERS = "aside unknown to owners";

    @TempDir
    private Path home;

    private Path directory() {
        return home.resolve("a");
    }

    private KeplerNode start() throws IOException {
        return KeplerNode.start(KeplerOptions.local("a", directory())
                .httpPort(KeplerOptions.NO_HTTP)
                .chunkSizeBytes(DiskCluster.CHUNK)
                .fsync(false)
                .build());
    }

    @BeforeEach
    void putFilesAndSetThemAside() throws IOException {
        try (KeplerNode node = start()) {
            Bucket files = node.cluster().createBucket("files");
            files.put("large", LARGE);
            files.put("small", "old".getBytes(UTF_8));
            files.put("deleted before", new byte[1]);
            files.delete("deleted before");
        }
        onDisk(tables -> {
            tables.registersAfter(null, 1000).stream()
                    .map(RegisterRow::key)
                    .filter(key -> !key.bucket().equals(OwnerLookup.VIEW_BUCKET))
                    .forEach(tables::setAsideRegister);
            tables.putSetting(UNKNOWN_TO_OWNERS, new byte[] {1});
            return true;
        });
    }

    /** The node counts as one that has returned to a cluster which was never forced, and which has forgotten its deletes since. */
    private void coverAll() throws IOException {
        onDisk(tables -> {
            tables.putSetting(UNKNOWN_TO_OWNERS, new byte[0]);
            return true;
        });
    }

    @Test
    void aFileThatTheClusterHasHadDoesNotComeBackExceptInADrill() throws IOException {
        coverAll();

        try (KeplerNode node = start()) {
            Bucket files = node.cluster().createBucket("files");
            assertThat(restore(node, "small")).containsExactly("OTHER_VERSION_PRESENT");
            assertThat(files.list("")).isEmpty();
        }
        try (Salvage salvage = Salvage.openSetAside(List.of(directory()))) {
            List<Salvage.Outcome> outcomes = new ArrayList<>();
            salvage.restoreAsDrill(home.resolve("drill"), result -> outcomes.add(result.outcome()));
            assertThat(outcomes).containsExactly(Salvage.Outcome.RESTORED, Salvage.Outcome.RESTORED);
        }
    }

    private <T> T onDisk(Function<Store.Transaction, T> change) throws IOException {
        try (DiskStore store = DiskStore.open(new DiskOptions(
                directory(), "a", false, Thread::new, 1, UUID::randomUUID, System::currentTimeMillis))) {
            return store.write(change).join();
        }
    }

    private static RegisterRow row(List<RegisterRow> rows, String key) {
        return rows.stream()
                .filter(row -> row.key().key().equals(key))
                .findFirst()
                .orElseThrow();
    }

    private RegisterRow inUse(String key) throws IOException {
        return onDisk(tables -> row(tables.registersAfter(null, 1000), key));
    }

    /** Sets the register of this row aside, and puts the row in its place. */
    private void goBackTo(RegisterRow other) throws IOException {
        onDisk(tables -> {
            tables.setAsideRegister(other.key());
            tables.putRegister(other);
            return true;
        });
    }

    private List<String> restore(KeplerNode node, String key) throws IOException {
        return results(node, key).stream()
                .map(result -> result.outcome().name())
                .toList();
    }

    private List<Salvage.Result> results(KeplerNode node, String key) throws IOException {
        Path backup = home.resolve(UUID.randomUUID() + ".db");
        NodeAdmin.of(node).backup(backup);
        List<Salvage.Result> results = new ArrayList<>();
        try (Salvage salvage = Salvage.openSetAside(List.of(backup, directory().resolve("chunks")))) {
            salvage.restoreInto(node.cluster(), results::add);
        }
        return results.stream()
                .filter(result -> result.file().key().equals(key))
                .toList();
    }

    @Test
    void aKeyThatIsSetAsideAgainKeepsBothValues() throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().createBucket("files").put("small", "new".getBytes(UTF_8));
        }
        goBackTo(inUse("small"));
        goBackTo(inUse("small"));

        List<String> contents = new ArrayList<>();
        try (Salvage salvage = Salvage.openSetAside(List.of(directory()))) {
            List<FileInfo> found = new ArrayList<>();
            salvage.forEach(found::add);
            for (FileInfo file : found.subList(1, found.size())) {
                try (InputStream content = salvage.open(file)) {
                    contents.add(new String(content.readAllBytes(), UTF_8));
                }
            }
        }
        assertThat(contents).containsExactly("old", "new");
    }

    @Test
    void aMarkStaysWithTheRowThatWasCompared() throws IOException {
        byte[] mark = {1, 2, 3};
        onDisk(tables -> {
            RegisterRow small = row(tables.setAsideAfter(null, 1000), "small");
            tables.markSetAside(small.key(), small.accepted(), mark);
            tables.markSetAside(row(tables.setAsideAfter(null, 1000), "large").key(), small.accepted(), mark);
            return true;
        });

        List<RegisterRow> rows = onDisk(tables -> tables.setAsideAfter(null, 1000));
        assertThat(row(rows, "small").memory()).isEqualTo(mark);
        assertThat(row(rows, "large").memory()).isNotEqualTo(mark);
    }

    @ParameterizedTest
    @CsvSource({"2, false, RESTORED", "20, false, RESTORED", "2, true, OTHER_VERSION_PRESENT"})
    void aLogReplacesOnlyAnEarlierStateOfItself(int lostLines, boolean hasGoneOn, String outcome) throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().createBucket("files").put("log", "a".getBytes(UTF_8));
        }
        RegisterRow earlier = inUse("log");
        try (KeplerNode node = start()) {
            for (int i = 0; i < lostLines; i++) {
                node.cluster()
                        .bucket("files")
                        .append("log", new ByteArrayInputStream("b".getBytes(UTF_8)), PutOptions.defaults());
            }
        }
        goBackTo(earlier);

        try (KeplerNode node = start()) {
            Bucket files = node.cluster().bucket("files");
            if (hasGoneOn) {
                files.append("log", new ByteArrayInputStream("c".getBytes(UTF_8)), PutOptions.defaults());
            }
            assertThat(restore(node, "log")).containsExactly(outcome);
            assertThat(files.get("log")).asString(UTF_8).isEqualTo(hasGoneOn ? "ac" : "a" + "b".repeat(lostLines));
        }
    }

    @ParameterizedTest
    @CsvSource({"1", "70"})
    void aLogComesBackIfTheClusterHasDeletedAnotherStateOfIt(int laterLines) throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().createBucket("files").put("log", "a".getBytes(UTF_8));
        }
        RegisterRow earlier = inUse("log");
        try (KeplerNode node = start()) {
            node.cluster()
                    .bucket("files")
                    .append("log", new ByteArrayInputStream(new byte[] {'b'}), PutOptions.defaults());
        }
        goBackTo(earlier);

        try (KeplerNode node = start()) {
            Bucket files = node.cluster().bucket("files");
            for (int i = 0; i < laterLines; i++) {
                files.append("log", new ByteArrayInputStream(new byte[] {'c'}), PutOptions.defaults());
            }
            files.delete("log");

            assertThat(restore(node, "log")).containsExactly("RESTORED");
            assertThat(files.get("log")).asString(UTF_8).isEqualTo("ab");
        }
    }

    @ParameterizedTest
    @CsvSource({"2, true", "20, false"})
    void aShorterLogStaysWhileItHasOtherNotes(int lostLines, boolean adds) throws IOException {
        Notes first = Notes.NONE.with("reader", "ann");
        Notes changed = adds ? first.with("reviewed", "yes") : Notes.NONE;
        try (KeplerNode node = start()) {
            node.cluster()
                    .createBucket("files")
                    .put("log", new byte[1], PutOptions.defaults().withNotes(first));
        }
        RegisterRow earlier = inUse("log");
        try (KeplerNode node = start()) {
            for (int i = 0; i < lostLines; i++) {
                node.cluster()
                        .bucket("files")
                        .append("log", new ByteArrayInputStream(new byte[1]), PutOptions.defaults());
            }
        }
        goBackTo(earlier);

        try (KeplerNode node = start()) {
            Bucket files = node.cluster().bucket("files");
            files.annotate("log", Optional.empty(), notes -> changed);
            assertThat(restore(node, "log")).containsExactly("OTHER_VERSION_PRESENT");
            assertThat(files.get("log")).hasSize(1);

            files.annotate("log", Optional.empty(), notes -> first);
            assertThat(restore(node, "log")).containsExactly("RESTORED");
        }
    }

    @Test
    void aLongerLogCountsOnlyIfItIsLaterAndHasAllLinesAndNotes() throws IOException {
        List<String> keys = List.of("grown", "forked", "noted", "cut");
        try (KeplerNode node = start()) {
            Bucket files = node.cluster().createBucket("files");
            for (String key : keys) {
                files.put(key, LARGE);
            }
        }
        List<RegisterRow> earlier = onDisk(tables -> tables.registersAfter(null, 1000));
        try (KeplerNode node = start()) {
            Bucket files = node.cluster().bucket("files");
            files.append("forked", new ByteArrayInputStream(new byte[] {1}), PutOptions.defaults());
            files.annotate("noted", Optional.empty(), notes -> notes.with("reader", "ann"));
            files.put("cut", new byte[] {LARGE[0]});
        }
        for (String key : keys) {
            goBackTo(row(earlier, key));
        }

        try (KeplerNode node = start()) {
            for (String key : List.of("grown", "forked", "noted")) {
                node.cluster()
                        .bucket("files")
                        .append(key, new ByteArrayInputStream(new byte[2]), PutOptions.defaults());
            }
            assertThat(restore(node, "cut")).doesNotContain("ALREADY_PRESENT");
            assertThat(restore(node, "forked")).containsExactly("OTHER_VERSION_PRESENT");
            assertThat(restore(node, "noted")).containsExactly("OTHER_VERSION_PRESENT");
            assertThat(restore(node, "grown")).containsExactly("ALREADY_PRESENT");
            assertThat(node.cluster().bucket("files").get("grown")).hasSize(LARGE.length + 2);
        }
    }

    @Test
    void aHoldThatTheClusterLacksIsNamed() throws IOException {
        try (KeplerNode node = start()) {
            BucketSettings holding = BucketSettings.DEFAULTS
                    .withVersioning(BucketSettings.Versioning.ON)
                    .withHolds();
            node.cluster().createBucket("kept", holding);
            node.cluster().bucket("kept").put("paper", new byte[1]);
        }
        RegisterRow earlier = inUse("paper");
        try (KeplerNode node = start()) {
            node.cluster()
                    .bucket("kept")
                    .annotate("paper", Optional.empty(), notes -> notes.withHold(Hold.NONE.withLegal(true)));
        }
        goBackTo(earlier);

        try (KeplerNode node = start()) {
            assertThat(results(node, "paper"))
                    .singleElement()
                    .satisfies(result -> assertThat(result.detail()).contains("other notes", "legal=true"));
        }
    }

    @Test
    void aFileThatCountsAsLostComesBack() throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().createBucket("files").put("lost", LARGE);
        }
        RegisterRow good = inUse("lost");
        long millis = HybridClock.upperBoundMillis(good.accepted().time());
        VersionId id = VersionId.notBefore(millis, 1);
        byte[] standIn =
                Manifest.standIn(id, new WriteTime(millis, millis, false)).toBytes();
        RegisterValue value = new RegisterValue(id, good.accepted().time() + 1, List.of(), 0, false, standIn);
        goBackTo(new RegisterRow(good.key(), good.promised(), good.accepted(), value.encode(), good.memory()));
        coverAll();

        try (KeplerNode node = start()) {
            assertThat(restore(node, "lost")).containsExactly("RESTORED");
            assertThat(node.cluster().bucket("files").get("lost")).isEqualTo(LARGE);
        }
    }

    @Test
    void versionsThatTheClusterNeverHadComeBackAlthoughItHasRemovedItsOwn() throws IOException {
        VersionId first;
        try (KeplerNode node = start()) {
            node.cluster().createBucket("kept", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            first = node.cluster().bucket("kept").put("paper", new byte[1]).version();
        }
        RegisterRow earlier = inUse("paper");
        try (KeplerNode node = start()) {
            node.cluster().bucket("kept").put("paper", LARGE);
        }
        goBackTo(earlier);

        try (KeplerNode node = start()) {
            Bucket kept = node.cluster().bucket("kept");
            kept.versions().delete("paper", first, DeleteOptions.defaults());
            assertThat(restore(node, "paper")).containsExactly("OTHER_VERSION_PRESENT", "RESTORED");
            assertThat(kept.get("paper")).isEqualTo(LARGE);
        }
    }

    private List<String> filesSetAside() throws IOException {
        List<String> found = new ArrayList<>();
        try (Salvage salvage = Salvage.openSetAside(List.of(directory()))) {
            salvage.forEach(file -> found.add(file.key()));
        }
        return found;
    }

    @Test
    void aBackupOfTheRunningNodeBringsTheFilesBackAndReplacesNoLaterVersion() throws IOException {
        List<String> results = new ArrayList<>();
        try (KeplerNode node = start()) {
            Bucket files = node.cluster().createBucket("files");
            files.put("small", "new".getBytes(UTF_8));
            files.put("never set aside", new byte[1]);
            Path backup = home.resolve("backup.db");
            NodeAdmin.of(node).backup(backup);

            try (Salvage salvage =
                    Salvage.openSetAside(List.of(backup, directory().resolve("chunks")))) {
                salvage.restoreInto(
                        node.cluster(), result -> results.add(result.file().key() + " " + result.outcome()));
                assertThat(salvage.summary().unreadable()).isEmpty();
            }

            assertThat(results).containsExactly("large RESTORED", "small OTHER_VERSION_PRESENT");
            assertThat(files.get("large")).isEqualTo(LARGE);
            assertThat(files.get("small")).asString(UTF_8).isEqualTo("new");
        }
    }

    @Test
    void aPlainRebuildLeavesThemOutAndSaysHowToGetThem() throws IOException {
        try (Salvage salvage = Salvage.open(List.of(directory()))) {
            assertThat(salvage.summary().files()).isZero();
            assertThat(salvage.summary().sources().get(0).notes())
                    .singleElement()
                    .asString()
                    .contains("--set-aside");
        }
        assertThat(filesSetAside()).containsExactly("large", "small");
    }

    @Test
    void aFileThatWasDeletedLaterStaysDeleted() throws IOException {
        try (KeplerNode node = start()) {
            Bucket files = node.cluster().createBucket("files");
            files.put("small", "new".getBytes(UTF_8));
            files.delete("small");
        }

        assertThat(filesSetAside()).containsExactly("large");
    }

    @Test
    void aBucketThatWasDeletedAndCreatedAgainInheritsNothing() throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().createBucket("files");
            node.cluster().deleteBucket("files");
            node.cluster().createBucket("files");
        }

        assertThat(filesSetAside()).isEmpty();
    }

    @Test
    void aDiscardDeletesOnlyWhatIsSetAsideAndNeedsAStoppedNode() throws IOException {
        try (KeplerNode node = start()) {
            node.cluster().createBucket("other").put("stays", LARGE);
            assertThatThrownBy(() -> Salvage.discardSetAside(directory())).isInstanceOf(IOException.class);
        }
        assertThat(filesSetAside()).hasSize(2);

        assertThat(Salvage.discardSetAside(directory())).isGreaterThanOrEqualTo(2);

        assertThat(Salvage.discardSetAside(directory())).isZero();
        try (KeplerNode node = start()) {
            assertThat(node.cluster().bucket("other").get("stays")).isEqualTo(LARGE);
        }
        assertThat(filesSetAside()).isEmpty();
    }

    @Test
    void aSourceWithoutMetadataIsReportedAndNotTakenForEmpty() throws IOException {
        Files.delete(directory().resolve("meta.db"));

        try (Salvage salvage = Salvage.openSetAside(List.of(directory()))) {
            assertThat(salvage.summary().unreadable()).anyMatch(loss -> loss.contains("may have set aside"));
        }
        assertThatThrownBy(() -> Salvage.discardSetAside(directory())).hasMessageContaining("not a data directory");
    }
}
