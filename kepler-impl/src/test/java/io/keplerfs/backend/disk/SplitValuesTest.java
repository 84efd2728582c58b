package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.NOON;
import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.bytesIn;
import static io.keplerfs.backend.disk.LogFixture.clean;
import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.readBack;
import static io.keplerfs.backend.disk.LogFixture.remove;
import static io.keplerfs.backend.disk.LogFixture.reopen;
import static io.keplerfs.backend.disk.LogFixture.segments;
import static io.keplerfs.backend.disk.LogFixture.text;
import static io.keplerfs.backend.disk.LogFixture.values;
import static io.keplerfs.backend.disk.LogFixture.wipe;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests values whose content is an entry of its own in the log. Each content fills a segment. */
class SplitValuesTest {
    private static final int SIZE = 20_000;

    @TempDir
    private Path home;

    private DiskStore store;
    private long time;

    private Path root() {
        return home.resolve("data");
    }

    @BeforeEach
    void open() throws IOException {
        RecordingDisk disk = new RecordingDisk(root());
        disk.setTotalBytes(LogFixture.TINY_DISK);
        store = DiskStore.open(DiskFixture.withoutCheckpoints(root()), disk);
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Begins as a value with a ledger does. */
    private RegisterRow file(int i, String notes, String content, String after) {
        String listed = "\1\10" + notes;
        Ballot ballot = new Ballot(++time, NODE);
        byte[] value = (listed + text(content, SIZE) + after).getBytes(UTF_8);
        return new RegisterRow(key(i), ballot, ballot, value, new byte[0], listed.length());
    }

    /** Leaves the content in the first segment, and the split that names it in the second. */
    private RegisterRow annotatedFile() {
        put(store, file(0, "old notes", "the content", ""));
        RegisterRow annotated = file(0, "the new notes", "the content", "!");
        put(store, annotated);
        return annotated;
    }

    private static Map<String, String> only(RegisterRow row) {
        return Map.of(row.key().key(), new String(row.value(), UTF_8));
    }

    private List<LogSpan> spansOf(Class<? extends LogEntry> kind) throws IOException {
        List<LogSpan> spans = new ArrayList<>();
        for (Path segment : segments(root())) {
            LogFile.read(segment, 0, (entry, span) -> {
                if (kind.isInstance(entry)) {
                    spans.add(span);
                }
            });
        }
        return spans;
    }

    private LogSpan last(Class<? extends LogEntry> kind) throws IOException {
        return spansOf(kind).get(spansOf(kind).size() - 1);
    }

    private static Path segmentOf(Path root, LogSpan span) {
        return LogFile.segment(root.resolve("commitlog"), LogSpan.segment(span.position()));
    }

    /** Restarts first, because the writer may have the entry in its buffer. */
    private void flip(LogSpan span) throws IOException {
        store.close();
        open();
        LogFixture.flip(segmentOf(root(), span), LogSpan.offset(span.position()) + span.bytes() / 2);
    }

    private void change(Consumer<Tables> change) {
        done(LogFixture.write(store, transaction -> change.accept(((SqlTransaction) transaction).tables())));
    }

    private long liveBytes() throws IOException {
        return store.metadata().read(snapshot -> snapshot.tables().values().liveBytes()).values().stream()
                .mapToLong(Math::abs)
                .sum();
    }

    @Test
    void newNotesDoNotWriteTheContentAgain() throws IOException {
        RegisterRow annotated = annotatedFile();

        assertThat(bytesIn(root().resolve("commitlog")).split("the content")).hasSize(2);
        assertThat(values(store)).isEqualTo(only(annotated));
        RegisterOutline outline = done(store.read(tables -> tables.outline(key(0))));
        assertThat(outline).usingRecursiveComparison().isEqualTo(RegisterOutline.of(annotated));
    }

    @Test
    void otherContentOfTheSameLengthIsWritten() throws IOException {
        annotatedFile();
        RegisterRow other = file(0, "the new notes", "the contenu", "!");

        put(store, other);

        assertThat(values(store)).isEqualTo(only(other)).isEqualTo(readBack(root()));
    }

    /** The last release must be able to open the log until the level has risen, also while the directory has the mark of the new level. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAValueWithALedgerIsSplit(boolean hasLedger) throws IOException {
        done(store.markFormatLevel(7));
        RegisterValue value = RegisterValue.first(
                        new VersionId(new UUID(1, 1)), 5, new ChangeFunction.Write(new byte[SIZE], false, 3))
                .asOverwrite();
        byte[] encoded = (hasLedger ? value.withLedger(Ledger.EMPTY) : value).encode();
        Ballot ballot = new Ballot(5, NODE);

        put(store, new RegisterRow(key(0), ballot, ballot, encoded, new byte[0], 100));

        assertThat(spansOf(LogEntry.Split.class)).hasSize(hasLedger ? 1 : 0);
        assertThat(spansOf(LogEntry.Accepted.class)).hasSize(hasLedger ? 0 : 1);
    }

    @Test
    void theBytesOfTheEntriesAreTheOnesDrawnInTheirComment() {
        RegisterKey key = new RegisterKey("b", 2, "k");
        String split = "0b" + "016202016b" + "0000000000000005" + "00000000000000010000000000000002" + "0107"
                + "0000000100000009" + "20" + "0108";

        LogEntry.Split read =
                (LogEntry.Split) LogEntry.of(ByteBuffer.wrap(HexFormat.of().parseHex(split)));

        assertThat(read.content()).isEqualTo(new LogSpan(LogSpan.startOf(1) + 9, 32));
        assertThat(read.joinedWith(ByteBuffer.wrap(HexFormat.of().parseHex("0a" + "016202016b" + "0102")))
                        .orElseThrow())
                .usingRecursiveComparison()
                .isEqualTo(new LogEntry.Accepted(key, new Ballot(5, NODE), new byte[] {7, 1, 2, 8}));
        assertThat(read.joinedWith(ByteBuffer.wrap(HexFormat.of().parseHex("0a" + "016202016c" + "0102"))))
                .isEmpty();
    }

    @Test
    void aKilledNodeARebuildAndABackupHaveTheValue() throws IOException {
        Map<String, String> expected = only(annotatedFile());

        try (DiskStore killed = reopen(LogFixture.copyOf(root()))) {
            assertThat(values(killed)).isEqualTo(expected);
        }
        assertThat(readBack(root())).isEqualTo(expected);
        done(store.backup(home.resolve("backup.db")));
        assertThat(values(home.resolve("backup.db"))).isEqualTo(expected);
    }

    @Test
    void aWriteThatIsTornInEitherEntryLeavesTheValueBefore() throws IOException {
        Map<String, String> before = only(annotatedFile());
        put(store, file(0, "torn notes", "torn content", ""));
        LogSpan content = last(LogEntry.Content.class);
        LogSpan split = last(LogEntry.Split.class);

        for (long end :
                List.of(content.position() + 9, content.end() - 1, content.end(), split.position() + 9, split.end())) {
            Path torn = LogFixture.copyOf(root());
            LogFixture.cut(segmentOf(torn, split), LogSpan.offset(end));
            try (DiskStore restarted = reopen(torn)) {
                assertThat(values(restarted)).isEqualTo(before);
            }
        }
    }

    @Test
    void theWiperErasesOldNotesAtOnceAndTheContentWithItsFile() throws IOException {
        Map<String, String> expected = only(annotatedFile());

        wipe(store, NOON);
        assertThat(bytesIn(root())).doesNotContain("old notes");
        assertThat(values(store)).isEqualTo(expected).isEqualTo(readBack(root()));

        remove(store, 0);
        wipe(store, NOON);
        assertThat(bytesIn(root())).doesNotContain("the new notes", "the content");
        assertThat(liveBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theCleanerMovesTheContentOrTheSplit(int segment) throws IOException {
        Map<String, String> expected = only(annotatedFile());
        Path cleaned = segments(root()).get(segment);
        long live = liveBytes();

        assertThat(store.metadata().cleaner().cleanNow(LogFile.number(cleaned))).isTrue();

        assertThat(cleaned).doesNotExist();
        assertThat(liveBytes()).isEqualTo(live);
        assertThat(values(store)).isEqualTo(expected).isEqualTo(readBack(root()));
        remove(store, 0);
        assertThat(liveBytes()).isZero();
        assertThat(readBack(root())).isEmpty();
    }

    @Test
    void contentStaysWhileItsSplitCannotBeRead() throws IOException {
        Map<String, String> expected = only(annotatedFile());
        long segment = LogSpan.segment(last(LogEntry.Content.class).position());
        LogSpan split = last(LogEntry.Split.class);
        flip(split);

        assertThat(store.metadata().cleaner().cleanNow(segment)).isFalse();
        wipe(store, NOON);

        flip(split);
        assertThat(values(store)).isEqualTo(expected);
    }

    @Test
    void theContentOfADamagedSplitIsErasedOnceItsRowIsReplaced() throws IOException {
        annotatedFile();
        wipe(store, NOON);
        flip(last(LogEntry.Split.class));
        failure(store.read(tables -> tables.register(key(0))));

        assertThat(done(store.replaceDamaged(done(store.damagedRegisters()).get(0))))
                .isTrue();
        wipe(store, NOON);

        assertThat(bytesIn(root())).doesNotContain("the content");
    }

    @Test
    void damagedContentIsNoticedAndRestoredFromAnotherCopy() throws IOException {
        RegisterRow annotated = annotatedFile();
        flip(last(LogEntry.Content.class));

        assertThat(failure(store.read(tables -> tables.register(key(0))))).hasMessageContaining("damaged");
        assertThat(done(store.damagedRegisters())).hasSize(1);
        assertThat(done(store.restoreDamaged(key(0), annotated.accepted(), annotated.value())))
                .isTrue();

        assertThat(values(store)).isEqualTo(only(annotated));
    }

    /** A read writes a value again under a higher ballot, and not every owner takes part in that. */
    @Test
    void damagedContentIsRestoredFromACopyOfTheSameValueUnderAnotherBallot() throws IOException {
        RegisterRow annotated = annotatedFile();
        Ballot later =
                new Ballot(annotated.promised().time() + 1, annotated.accepted().node());
        byte[] other = annotated.value().clone();
        other[other.length - 1]++;
        flip(last(LogEntry.Content.class));

        assertThat(done(store.restoreDamaged(key(0), later, other))).isFalse();
        assertThat(done(store.restoreDamaged(key(0), later, annotated.value()))).isTrue();

        assertThat(done(store.read(tables -> tables.register(key(0)))).accepted())
                .isEqualTo(annotated.accepted());
        assertThat(values(store)).isEqualTo(only(annotated));
    }

    @Test
    void newNotesDoNotShareDamagedContent() throws IOException {
        annotatedFile();
        LogSpan content = last(LogEntry.Content.class);
        // The cache still has the value.
        LogFixture.flip(segmentOf(root(), content), LogSpan.offset(content.position()) + 1_000);
        RegisterRow again = file(0, "third notes", "the content", "!");

        put(store, again);

        assertThat(values(store)).isEqualTo(only(again));
    }

    @Test
    void aLostSegmentOfContentIsFoundAtTheStart() throws IOException {
        annotatedFile();
        store.close();
        Files.delete(segments(root()).get(0));

        open();

        assertThat(store.awaitsRepair()).isTrue();
        assertThat(done(store.damagedRegisters())).hasSize(1);
    }

    @Test
    void aRowWithADamagedPositionGetsItsValueBackFromTheLog() throws IOException {
        Map<String, String> expected = only(annotatedFile());
        change(tables -> tables.sql().update("UPDATE files SET log_position = log_position + 1"));
        failure(store.read(tables -> tables.register(key(0))));

        done(store.damagedRegisters());

        assertThat(values(store)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(classes = {LogEntry.Content.class, LogEntry.Split.class})
    void aRebuildTakesTheOlderVersionIfTheNewestIsDamaged(Class<? extends LogEntry> kind) throws IOException {
        Map<String, String> older = only(annotatedFile());
        put(store, file(0, "newest notes", "newest content", ""));

        flip(last(kind));

        assertThat(readBack(root())).isEqualTo(older);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void noMixOfChangesCleaningWipingAndRestartsLosesAValueOrKeepsADeadOne(int seed) throws IOException {
        Random random = new Random(seed);
        Map<String, String> expected = new TreeMap<>();
        for (int step = 0; step < 120; step++) {
            int i = random.nextInt(3);
            RegisterRow row = random.nextInt(5) == 0
                    ? LogFixture.row(i, ++time, text("whole", 600))
                    : file(i, "notes " + step, "content " + random.nextInt(5) / 4, "!".repeat(random.nextInt(3)));
            switch (random.nextInt(12)) {
                case 0 -> {
                    remove(store, i);
                    expected.remove(key(i).key());
                }
                case 1 -> clean(store);
                case 2 -> wipe(store, NOON);
                case 3 -> {
                    List<Path> all = segments(root());
                    assertThat(store.metadata().cleaner().cleanNow(LogFile.number(all.get(random.nextInt(all.size())))))
                            .isTrue();
                }
                case 4 -> {
                    store.close();
                    open();
                }
                case 5 ->
                    assertThat(failure(LogFixture.write(store, tables -> {
                                tables.putRegister(row);
                                throw new IllegalStateException("planted");
                            })))
                            .hasMessage("planted");
                default -> {
                    put(store, row);
                    expected.putAll(only(row));
                }
            }
            assertThat(values(store)).as("step %s", step).isEqualTo(expected);
        }
        assertThat(readBack(root())).isEqualTo(expected);
        assertThat(store.damagedRows()).isZero();

        List.of(0, 1, 2).forEach(i -> remove(store, i));
        wipe(store, NOON);

        assertThat(liveBytes()).isZero();
        assertThat(bytesIn(root().resolve("commitlog"))).doesNotContain("content ", "notes ");
    }
}
