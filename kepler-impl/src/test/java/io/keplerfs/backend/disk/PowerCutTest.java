package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.clean;
import static io.keplerfs.backend.disk.LogFixture.copyOf;
import static io.keplerfs.backend.disk.LogFixture.dump;
import static io.keplerfs.backend.disk.LogFixture.flip;
import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.notes;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.readBack;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.segments;
import static io.keplerfs.backend.disk.LogFixture.text;
import static io.keplerfs.backend.disk.LogFixture.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cuts the power before every step that a store takes on its disk. Each cut is a copy of the directory that has lost or torn
 * what was not synced. A store must start from it with all tables as they were before or after the running call. After
 * each call, another copy gets a damaged byte at the end of its log, which must not pass for a torn write.
 */
@Tag("long")
@Tag("busy")
class PowerCutTest {
    private static final int SECTOR = 512;

    @TempDir
    private Path home;

    private Path root() {
        return home.resolve("data");
    }

    private RecordingDisk disk;
    private boolean padded;
    private boolean wiping;
    private boolean splitting;
    private int tornBlanks;
    private int damagedLogs;

    @BeforeEach
    void makeDisk() {
        disk = new RecordingDisk(root());
    }

    private DiskStore open() throws IOException {
        return DiskStore.open(DiskFixture.withoutCheckpoints(root()), disk);
    }

    private final List<Path> cuts = new CopyOnWriteArrayList<>();
    private final Random random = new Random(1);
    private final Random damage = new Random(2);

    /** Without its write-ahead log, meta.db is as its last checkpoint has synced it. */
    private void cutThePower(boolean keepWal) {
        try {
            Path copy = copyOf(root());
            Files.deleteIfExists(copy.resolve("meta.db-shm"));
            if (!keepWal) {
                Files.deleteIfExists(copy.resolve("meta.db-wal"));
            }
            for (Path segment : segments(copy)) {
                tear(segment, disk.syncedBytes(root().resolve(copy.relativize(segment))));
            }
            cuts.add(copy);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private void tear(Path segment, long synced) throws IOException {
        long size = LogFile.unpaddedBytes(segment);
        switch (size == synced ? 0 : random.nextInt(padded ? 6 : 4)) {
            case 1 -> LogFixture.cut(segment, synced);
            case 2 -> LogFixture.cut(segment, random.nextLong(synced, size));
            case 3 -> loseSectors(segment, synced, random.nextLong(synced, size), 1);
            case 4 -> loseSectors(segment, synced, synced, random.nextInt(1, 20));
            case 5 -> loseSectors(segment, synced, random.nextLong(synced, size), Integer.MAX_VALUE);
            default -> {}
        }
    }

    /** Puts sectors back to what they held at the last sync, beginning with the one that has this byte. */
    private static void loseSectors(Path segment, long synced, long at, long count) throws IOException {
        long first = at / SECTOR * SECTOR;
        LogFixture.zero(segment, Math.max(synced, first), Math.min(Files.size(segment), first + count * SECTOR));
    }

    /** Damages the part of the log that meta.db lacks, and in half of the cases its very last bytes. */
    private void damageTheEndOfTheLog() throws IOException {
        Path copy = copyOf(root());
        Path segment = segments(copy).get(segments(copy).size() - 1);
        long size = LogFile.unpaddedBytes(segment);
        long replayed;
        try (ReadOnlyDatabase database = ReadOnlyDatabase.open(copy.resolve("meta.db"))) {
            long known = database.number(CommitLog.POSITION) - LogSpan.startOf(LogFile.number(segment));
            replayed = size - Math.max(0, known);
        }
        if (replayed > 0) {
            flip(segment, size - 1 - damage.nextLong(Math.min(replayed, damage.nextBoolean() ? 30 : 8_000)));
            assertThatThrownBy(() -> LogFixture.reopen(copy).close())
                    .as("a start with a damaged log")
                    .hasMessageContaining("would break its promises");
            damagedLogs++;
        }
    }

    @Test
    @Tag("promise")
    void everyTableKeepsWhatWasAcknowledged() throws IOException {
        run(8);
    }

    @Test
    @ExtendWith(SeedReplay.class)
    @Tag("gate")
    @Tag("seeds")
    void everyTableKeepsWhatWasAcknowledgedInALongRun() throws IOException {
        long seed = Seeds.one(1);
        random.setSeed(seed);
        damage.setSeed(~seed);
        run(100);
    }

    @Test
    void aPaddedLogKeepsWhatWasAcknowledged() throws IOException {
        padded = true;
        run(20);
    }

    @Test
    @ExtendWith(SeedReplay.class)
    @Tag("seeds")
    void aWipeThatIsCutLosesNothingAndEndsAfterTheRestart() throws IOException {
        random.setSeed(Seeds.one(1));
        wiping = true;
        padded = true;
        run(13);
        assertThat(tornBlanks).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void valuesThatShareTheirContentKeepIt(boolean isWiped) throws IOException {
        splitting = true;
        wiping = isWiped;
        padded = isWiped;
        run(isWiped ? 8 : 12);
    }

    @ParameterizedTest
    @CsvSource({"WIPE_BEFORE_CHECKPOINT, older than the commit log", "RESTART_FORGETS_THE_PASS, after a wipe"})
    void aPlantedBugOfTheWiperIsFound(String bug, String message) {
        String directory = home.toString();
        assertThatThrownBy(() -> Patch.named(bug).plant().run(() -> runWiping(directory)))
                .hasMessageContaining(message);
    }

    private static void runWiping(String directory) {
        PowerCutTest test = new PowerCutTest();
        test.home = Path.of(directory);
        test.makeDisk();
        test.wiping = true;
        try {
            test.run(8);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PADDING_IS_A_LATER_GROUP", "CLOSED_SEGMENT_KEEPS_PADDING"})
    void aPlantedBugOfThePaddingIsFound(String bug) {
        String directory = home.toString();

        assertThatThrownBy(() -> Patch.named(bug).plant().run(() -> runPadded(directory)))
                .hasMessageContaining("the commit log is damaged");
    }

    private static void runPadded(String directory) {
        PowerCutTest test = new PowerCutTest();
        test.home = Path.of(directory);
        test.makeDisk();
        try {
            test.aPaddedLogKeepsWhatWasAcknowledged();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private void run(int calls) throws IOException {
        disk.setTotalBytes(LogFixture.TINY_DISK);
        try (DiskStore store = open()) {
            store.metadata().checkpoint();
            ChunkId chunk = DiskFixture.stored(store, new byte[] {1});
            removeEmptyChunkFolders();
            done(store.markFormatLevel(padded ? 2 : 1));
            Set<List<Object>> shown = ConcurrentHashMap.newKeySet();
            disk.beforeEachStep(step -> {
                shown.addAll(shownAtOnce(store));
                // A pass has hundreds of writes that are much alike.
                if (!step.startsWith("overwrite")
                        || random.nextInt(step.startsWith("overwrite-rest commitlog") ? 2 : 12) == 0) {
                    tornBlanks += step.startsWith("overwrite-rest commitlog") ? 1 : 0;
                    cutThePower(random.nextInt(3) == 0);
                }
            });
            for (int call = 1; call <= calls; call++) {
                List<String> before = dump(store);
                Set<List<Object>> durable = inTheTable(store);
                shown.clear();
                call(store, call, chunk);
                assertThat(shown).as("reads before the sync").isSubsetOf(durable);
                assertThat(shownAtOnce(store)).as("reads after the call").isSubsetOf(inTheTable(store));
                checkCuts(List.of(before, dump(store)));
                cutThePower(false);
                checkCuts(List.of(dump(store)));
                damageTheEndOfTheLog();
            }
            assertThat(damagedLogs).isPositive();
            assertThat(LogFile.number(segments(root()).get(0)))
                    .as("the cleaner has worked")
                    .isGreaterThan(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"READ_BEFORE_SYNC, reads before the sync", "CACHE_KEEPS_UNDONE, reads after the call"})
    void aPlantedBugIsFound(String bug, String check) {
        String directory = home.toString();

        assertThatThrownBy(() -> Patch.named(bug).plant().run(() -> runIn(directory)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(check);
    }

    private static void runIn(String directory) {
        PowerCutTest test = new PowerCutTest();
        test.home = Path.of(directory);
        test.makeDisk();
        try {
            test.run(8);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** The registers that reads get from memory. */
    private static Set<List<Object>> shownAtOnce(DiskStore store) {
        return keys().flatMap(key -> store
                        .metadata()
                        .registerQueries()
                        .fromMemory(key, RegisterQueries.Need.WHOLE, tables -> columns(tables.register(key)))
                        .stream())
                .map(DiskFixture::done)
                .collect(Collectors.toSet());
    }

    private static Set<List<Object>> inTheTable(DiskStore store) throws IOException {
        return store.metadata()
                .read(tables -> keys().map(key ->
                                columns(tables.tables().registers().find(key).row()))
                        .collect(Collectors.toSet()));
    }

    private static Stream<RegisterKey> keys() {
        return IntStream.range(0, 32).mapToObj(LogFixture::key);
    }

    private static List<Object> columns(RegisterRow row) {
        return List.of(row.key(), row.promised(), row.accepted(), ByteBuffer.wrap(row.value()));
    }

    /** The run stores no further chunk, and each cut would copy and delete 255 empty folders. */
    private void removeEmptyChunkFolders() throws IOException {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(root().resolve("chunks"), "??")) {
            for (Path folder : folders) {
                if (folder.toFile().list().length == 0) {
                    Files.delete(folder);
                }
            }
        }
    }

    private void call(DiskStore store, int call, ChunkId chunk) throws IOException {
        if (wiping && call % 4 == 0) {
            LogFixture.wipe(store, DiskFixture.NOON);
        } else if (call % 6 == 0) {
            // On a nearly full disk the cleaner ends the open segment early.
            disk.setFreeBytes(padded ? LogFixture.TINY_DISK / 4 : Long.MAX_VALUE);
            clean(store);
            disk.setFreeBytes(Long.MAX_VALUE);
        } else if (call % 7 == 3) {
            failure(LogFixture.write(store, tables -> {
                change(tables, call, chunk);
                throw new IllegalStateException("undone");
            }));
        } else {
            done(LogFixture.write(store, tables -> change(tables, call, chunk)));
        }
    }

    private static VersionId version(int number) {
        return new VersionId(new UUID(1, number));
    }

    /** Begins as a value with a ledger does. Its notes change with each call, and its content with every seventh. */
    private static RegisterRow annotated(int call) {
        String listed = "\1\10often replaced " + (1_000 + call) + ".";
        RegisterRow row = row(40, call, listed + text("often replaced " + (2_000 + call / 7), 17_000));
        return new RegisterRow(row.key(), row.promised(), row.accepted(), row.value(), row.memory(), listed.length());
    }

    private void change(Store.Transaction tables, int call, ChunkId chunk) {
        if (splitting) {
            tables.putRegister(annotated(call));
        }
        tables.putRegister(row(call % 2, call, text("often replaced " + call + "\0".repeat(call % 3 * 700), 6_000)));
        tables.putRegister(row(2 + random.nextInt(12), call, text("value " + call, 20 + random.nextInt(1_000))));
        RegisterRow old = tables.register(key(random.nextInt(14)));
        tables.putRegister(
                new RegisterRow(old.key(), new Ballot(call + 1, NODE), old.accepted(), old.value(), old.memory()));
        tables.removeRegister(key(random.nextInt(30)));
        tables.setAsideRegister(key(2 + random.nextInt(30)));
        tables.pin(chunk, new Pin(version(call), "photos", "cat"));
        tables.confirm(version(call - 1), null, 9);
        tables.release(version(call - 2), 9);
        tables.putPendingWrite(new PendingWriteRow(key(1), version(call), new Ballot(call, NODE), new byte[] {7}));
        tables.removePendingWrite(key(1), version(call - 4));
        tables.enqueue(new QueueRow("test", new byte[] {(byte) call}, NODE, 1, "test", 0, 0, 0));
        tables.dequeue("test", new byte[] {(byte) (call - 2)}, NODE);
        tables.putPeer(
                new MemberInfo(NODE, "b", "zone", 1, new NodeAddress("localhost", 1, 2, 3), call, MemberState.ALIVE));
        tables.putSetting("call", new byte[] {(byte) call});
    }

    private void checkCuts(List<List<String>> allowed) throws IOException {
        for (Path cut : cuts) {
            Map<String, String> values;
            try (DiskStore restarted = LogFixture.reopen(cut)) {
                assertThat(dump(restarted)).isIn(allowed);
                if (wiping) {
                    checkWipe(restarted, cut);
                    assertThat(dump(restarted)).isIn(allowed);
                }
                put(restarted, row(99, 1, "after the cut"));
                values = values(restarted);
            }
            Files.delete(cut.resolve("meta.db"));
            assertThat(values(cut)).as("a rebuild from the log alone").isEqualTo(values);
            assertThat(notes(cut)).containsExactly("meta.db is missing");
        }
        cuts.clear();
    }

    private static void checkWipe(DiskStore restarted, Path cut) throws IOException {
        LogFixture.wipe(restarted, DiskFixture.NOON);
        Pattern value = Pattern.compile("often replaced \\d+[.\\x00]");
        assertThat(matches(value, LogFixture.bytesIn(cut)))
                .as("the values on the disk after a wipe")
                .isEqualTo(matches(value, String.join(" ", values(restarted).values())));
        List<String> damage = new ArrayList<>();
        assertThat(new LogContents(cut, damage).isComplete())
                .as("a whole log after a wipe: %s", damage)
                .isTrue();
        assertThat(done(restarted.checkTables())).isEmpty();
    }

    private static Set<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group).collect(Collectors.toSet());
    }

    /** The release before the commit log has written it: 300 registers, of which one was removed, and a fast write. */
    private void unpackOldDirectory() throws IOException {
        try (ZipInputStream zip = new ZipInputStream(
                Objects.requireNonNull(getClass().getResourceAsStream("/data-directories/schema-11.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Files.createDirectories(root().resolve(entry.getName()).getParent());
                Files.copy(zip, root().resolve(entry.getName()));
            }
        }
    }

    @Test
    void aConversionContinuesAfterACutAtAnyStep() throws IOException {
        unpackOldDirectory();
        Map<String, String> old = values(root());
        assertThat(readBack(root())).hasSize(299).isEqualTo(old);
        long oldBytes = Files.size(root().resolve("meta.db"));
        // The write-ahead log stays, because the new schema is synced in it.
        disk.beforeEachStep(step -> cutThePower(true));

        try (DiskStore store = open()) {
            assertThat(values(store)).isEqualTo(old);
            assertThat(store.metadata()
                            .read(tables -> tables.pendingWrites(key(1)))
                            .size())
                    .isEqualTo(1);
            for (Path cut : cuts) {
                assertThat(values(cut)).isEqualTo(old);
            }
            checkCuts(List.of(dump(store)));
        }
        assertThat(root().resolve("manifests")).doesNotExist();
        assertThat(Files.size(root().resolve("meta.db"))).isLessThan(oldBytes / 2);
    }

    @Test
    void anOldDirectoryThatMayHaveLostPromisesIsNotConverted() throws Exception {
        unpackOldDirectory();
        try (SqlConnection sql = MetadataDatabase.connectToChange(root().resolve("meta.db"))) {
            sql.update("UPDATE settings SET value = x'0000000000000001' WHERE name = 'journal'");
        }
        assertThatThrownBy(this::open).hasMessageContaining("is older than the journal");

        DiskFixture.delete(root().resolve("manifests"));
        assertThatThrownBy(this::open).hasMessageContaining("manifests is missing");
    }
}
