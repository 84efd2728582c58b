package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.NOON;
import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.bytesIn;
import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.remove;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.segments;
import static io.keplerfs.backend.disk.LogFixture.text;
import static io.keplerfs.backend.disk.LogFixture.values;
import static io.keplerfs.backend.disk.LogFixture.wipe;
import static io.keplerfs.backend.disk.LogFixture.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that deleted data leaves every file of a store, that nothing else goes with it, and what that costs. */
class WiperTest {
    private static final String SECRET = "passport";
    private static final VersionId UPLOAD = new VersionId(new UUID(0, 1));
    private static final Ballot BALLOT = new Ballot(5, NODE);

    @TempDir
    private Path home;

    private RecordingDisk disk;

    private Path root() {
        return home.resolve("data");
    }

    @BeforeEach
    void makeDisk() {
        disk = new RecordingDisk(root());
        disk.setTotalBytes(LogFixture.TINY_DISK);
    }

    private DiskStore open() throws IOException {
        return DiskStore.open(DiskFixture.withoutCheckpoints(root()), disk);
    }

    /** Four of these fill a segment. */
    private static void fill(DiskStore store, int from, int to) {
        IntStream.range(from, to).forEach(i -> put(store, row(i, 5, text("value " + i, 4_096))));
    }

    private static boolean hasSecret(Path directory) throws IOException {
        return bytesIn(directory).contains(SECRET);
    }

    private static Arguments place(String name, Consumer<Store.Transaction> store, Consumer<Store.Transaction> delete) {
        return Arguments.of(name, store, delete);
    }

    static Stream<Arguments> places() {
        RegisterKey named = new RegisterKey("photos", 1, SECRET);
        byte[] content = text(SECRET, 9_000).getBytes(UTF_8);
        Consumer<Store.Transaction> replace = tables -> tables.putRegister(row(0, 6, "other"));
        return Stream.of(
                place("a short value", tables -> tables.putRegister(row(0, 5, SECRET)), replace),
                place("a long value", tables -> tables.putRegister(row(0, 5, text(SECRET, 9_000))), replace),
                place(
                        "a key",
                        tables -> tables.putRegister(
                                new RegisterRow(named, BALLOT, Ballot.ZERO, new byte[0], new byte[0])),
                        tables -> tables.removeRegister(named)),
                place(
                        "a fast write",
                        tables -> tables.putPendingWrite(new PendingWriteRow(key(0), UPLOAD, BALLOT, content)),
                        tables -> tables.removePendingWrite(key(0), UPLOAD)),
                place(
                        "a task",
                        tables ->
                                tables.enqueue(new QueueRow("test", SECRET.getBytes(UTF_8), NODE, 1, "test", 0, 0, 0)),
                        tables -> tables.dequeue("test", SECRET.getBytes(UTF_8), NODE)),
                place(
                        "a reference",
                        tables -> {
                            tables.pin(DiskFixture.idOf(content), new Pin(UPLOAD, "photos", SECRET));
                            tables.release(UPLOAD, 9);
                        },
                        tables -> tables.removeDroppedReferences(NOON, 9)),
                place(
                        "a row that was set aside",
                        tables -> {
                            tables.putRegister(row(0, 5, text(SECRET, 9_000)));
                            tables.setAsideRegister(key(0));
                            tables.purgeSetAside(Duration.ZERO, false);
                        },
                        tables -> tables.purgeSetAside(Duration.ZERO, false)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("places")
    void deletedDataLeavesAtItsTimeAlsoAfterAKill(
            String name, Consumer<Store.Transaction> add, Consumer<Store.Transaction> delete) throws IOException {
        try (DiskStore store = open()) {
            done(write(store, add));
            fill(store, 1, 9);
            remove(store, 8);
            wipe(store, NOON);
            done(write(store, delete));
            List<String> tables = LogFixture.dump(store);
            Path killed = LogFixture.copyOf(root());

            wipe(store, NOON - 1);
            assertThat(hasSecret(root())).isTrue();
            wipe(store, NOON);

            assertThat(hasSecret(root())).isFalse();
            assertThat(LogFixture.dump(store)).isEqualTo(tables);
            assertThat(LogFixture.readBack(root())).isEqualTo(values(store));
            try (DiskStore restarted = LogFixture.reopen(killed)) {
                wipe(restarted, NOON);
                assertThat(hasSecret(killed)).isFalse();
            }
        }
        assertThat(LogFixture.notes(root())).isEmpty();
    }

    @Test
    void aStoreWithoutDeletionsWritesNothing() throws IOException {
        try (DiskStore store = open()) {
            fill(store, 0, 9);
            assertThatWipingWritesNothing(store);
            remove(store, 0);
            wipe(store, NOON);
            assertThatWipingWritesNothing(store);

            List<RegisterKey> renewed = List.of(
                    new RegisterKey(ReservedNotes.SYSTEM_BUCKET, 0, "lease"),
                    new RegisterKey("$usage", 0, "photos"),
                    new RegisterKey("kepler-trash.photos", 0, ".kepler-sweeps/state"));
            for (byte renewal = 1; renewal < 4; renewal++) {
                byte[] value = {renewal};
                Ballot ballot = new Ballot(renewal, NODE);
                renewed.forEach(key -> put(store, new RegisterRow(key, ballot, ballot, value, new byte[0])));
                done(write(store, tables -> tables.putSetting("clock", value)));
            }
            assertThatWipingWritesNothing(store);
        }
        try (DiskStore restarted = open()) {
            assertThatWipingWritesNothing(restarted);
        }
    }

    private void assertThatWipingWritesNothing(DiskStore store) throws IOException {
        disk.events().clear();
        wipe(store, Long.MAX_VALUE);
        assertThat(disk.events()).isEmpty();
    }

    @Test
    void aDeletionCostsItsOwnBytesInTheLogAndMovesNoValue() throws IOException {
        try (DiskStore store = open()) {
            fill(store, 0, 40);
            remove(store, 39);
            wipe(store, NOON);
            List<Path> before = segments(root());
            remove(store, 0);
            disk.events().clear();

            wipe(store, NOON);

            assertThat(segments(root())).startsWith(before.toArray(Path[]::new));
            assertThat(disk.events())
                    .filteredOn(event -> event.startsWith("overwrite")
                            && before.subList(0, before.size() - 1).stream()
                                    .anyMatch(segment ->
                                            event.endsWith(segment.getFileName().toString())))
                    .containsExactly("overwrite commitlog/" + before.get(0).getFileName());
        }
    }

    @Test
    void theDirectoryOfAnEarlierReleaseIsWipedAtOnce() throws Exception {
        try (DiskStore store = open()) {
            put(store, row(0, 5, SECRET));
            remove(store, 0);
        }
        try (SqlConnection sql = MetadataDatabase.connectToChange(root().resolve("meta.db"))) {
            assertThat(sql.update("DELETE FROM settings WHERE name IN ('wiping', 'deleted since')"))
                    .isEqualTo(2);
        }
        try (DiskStore store = open()) {
            wipe(store, 0);
            assertThat(hasSecret(root())).isFalse();
        }
    }

    @Test
    void aQueryKeepsTheValueThatItSees() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(0, 5, text(SECRET, 4_096)));
            store.metadata().checkpoint();
            CompletableFuture<Boolean> begun = new CompletableFuture<>();
            CompletableFuture<Boolean> tried = new CompletableFuture<>();
            CompletableFuture<RegisterRow> query = store.read(tables -> {
                begun.complete(tables.hasNoRegisters());
                done(tried);
                return tables.register(key(0));
            });
            done(begun);
            remove(store, 0);

            store.metadata().wiper().request(NOON);
            for (int i = 0; i < 5; i++) {
                assertThat(store.metadata().wiper().step()).isTrue();
            }
            tried.complete(true);

            assertThat(done(query).value()).startsWith(SECRET.getBytes(UTF_8));
            wipe(store, NOON);
            assertThat(hasSecret(root())).isFalse();
        }
    }

    @Test
    void aValueWhoseRowHasAWrongPositionIsNotWiped() throws IOException {
        try (DiskStore store = open()) {
            put(store, row(0, 5, SECRET));
            fill(store, 1, 9);
            remove(store, 0);
            store.metadata()
                    .writeNow(tables ->
                            tables.sql().update("UPDATE files SET log_position = 7 << 32 WHERE key = 'key-1'"));

            wipe(store, NOON);

            assertThat(values(store)).hasSize(8).containsEntry("key-1", text("value 1", 4_096));
            assertThat(hasSecret(root())).isFalse();
        }
    }

    @Test
    void aDatabaseFromBeforeTheWipeIsRefused() throws IOException {
        open().close();
        Path old = Files.copy(root().resolve("meta.db"), home.resolve("old.db"));
        try (DiskStore store = open()) {
            fill(store, 0, 2);
            remove(store, 0);
            wipe(store, NOON);
        }
        Files.copy(old, root().resolve("meta.db"), StandardCopyOption.REPLACE_EXISTING);

        assertThatThrownBy(this::open).hasMessageContaining("is older than the commit log");
    }

    @Test
    void aBlankFitsEveryEntry() {
        IntStream.concat(IntStream.range(14, 300), IntStream.range(16_380, 16_410))
                .forEach(bytes -> {
                    byte[] frame = LogEntry.blank(new LogSpan(LogSpan.startOf(1), bytes));
                    assertThat(frame).hasSize(bytes);
                    assertThat(LogEntry.of(ByteBuffer.wrap(frame, LogEntry.FRAME_BYTES, bytes - LogEntry.FRAME_BYTES)
                                    .slice()))
                            .isInstanceOfSatisfying(
                                    LogEntry.Statement.class,
                                    blank -> assertThat(blank.isBlank()).isTrue());
                });
    }

    /** Rows of all sizes split and join pages, and leave copies behind. More of them arrive between the batches of the wipe. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("long")
    void noPageKeepsADeletedRowWhileTheDatabaseChanges(boolean hasPointerMaps) throws Exception {
        disk.setTotalBytes(Long.MAX_VALUE);
        open().close();
        if (!hasPointerMaps) {
            try (SqlConnection sql = MetadataDatabase.connectToChange(root().resolve("meta.db"))) {
                sql.pragma("auto_vacuum = NONE");
                sql.runToEnd("VACUUM");
            }
        }
        Random random = new Random(1);
        int rows = 6_000;
        try (DiskStore store = open()) {
            done(write(store, tables -> IntStream.range(0, rows).forEach(i -> tables.putRegister(marked(i, random)))));
            Set<Integer> kept = IntStream.range(0, rows)
                    .filter(i -> random.nextBoolean())
                    .boxed()
                    .collect(Collectors.toCollection(TreeSet::new));
            done(write(
                    store,
                    tables -> IntStream.range(0, rows)
                            .filter(i -> !kept.contains(i))
                            .forEach(i -> tables.removeRegister(keyOf(i)))));
            AtomicInteger next = new AtomicInteger(rows);
            disk.beforeEachStep(step -> {
                if (step.equals("force meta.db")) {
                    done(write(
                            store,
                            tables -> IntStream.range(0, 1_000).forEach(i -> {
                                kept.add(next.get());
                                tables.putRegister(marked(next.getAndIncrement(), random));
                            })));
                }
            });

            wipe(store, NOON);
            store.metadata().checkpoint();

            assertThat(next.get()).as("rows after several batches").isGreaterThan(rows + 2_000);
            Set<Integer> found = Pattern.compile("<(\\d{5})>")
                    .matcher(bytesIn(root()))
                    .results()
                    .map(mark -> Integer.parseInt(mark.group(1)) - 10_000)
                    .collect(Collectors.toCollection(TreeSet::new));
            assertThat(found.stream().filter(i -> !kept.contains(i)))
                    .as("deleted rows")
                    .isEmpty();
            assertThat(store.metadata()
                            .<String>readCommitted(tables -> tables.sql().text("PRAGMA integrity_check")))
                    .isEqualTo("ok");
            Map<String, String> values = values(store);
            assertThat(values.keySet())
                    .isEqualTo(kept.stream().map(i -> keyOf(i).key()).collect(Collectors.toSet()));
        }
    }

    private static RegisterKey keyOf(int i) {
        return new RegisterKey(
                "photos", i % 7, new Random(i).nextLong() + markOf(i).repeat(i % 50 == 0 ? 140 : 1 + i % 9));
    }

    private static String markOf(int i) {
        return "<" + (10_000 + i) + ">";
    }

    private static RegisterRow marked(int i, Random random) {
        byte[] value = markOf(i).repeat(1 + random.nextInt(100)).getBytes(UTF_8);
        byte[] memory = markOf(i).repeat(random.nextInt(i % 3 == 0 ? 2_000 : 9)).getBytes(UTF_8);
        return new RegisterRow(keyOf(i), BALLOT, BALLOT, value, memory);
    }
}
