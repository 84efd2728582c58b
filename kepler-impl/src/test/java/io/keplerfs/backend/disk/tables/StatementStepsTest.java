package io.keplerfs.backend.disk.tables;

import static io.keplerfs.spi.ChunkRow.State.QUARANTINE;
import static io.keplerfs.spi.Reference.State.DROPPED;
import static io.keplerfs.spi.Reference.State.INTENT;
import static io.keplerfs.spi.Reference.State.REF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.migration.SchemaSteps;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts the steps of SQLite's virtual machine for every statement of the store, with a usual content and with ten times as much. A
 * count of returned rows cannot see a statement that passes many rows to find a few. A new statement needs a line in {@link #lines}.
 *
 * <p>Every kind of row grows: also the tombstones, the references of one chunk and the chunks of one upload. Cursors point near the end
 * of their rows, so that a statement which walks to its cursor is noticed. A {@code count(*)} of a whole table is one step for SQLite.
 */
@Tag("long")
class StatementStepsTest {
    private static final int USUAL = 100;
    private static final double MOST_GROWTH = 1.3;
    private static final int PAGE = 5;
    private static final long EARLIER = 1_000_000;
    private static final long NOW = 2_000_000;

    /** The files whose statements serve no call of a running node, with the number of places that run one. */
    private static final Map<String, Integer> UNMEASURED = Map.of(
            "BackupWriter.java",
            5, // A backup copies every row.
            "DamagedRows.java",
            2, // It searches all rows after damage was found.
            "FreePages.java",
            3, // It reads the header of the database.
            "LogReplay.java",
            1, // It repeats the statements of the log.
            "MetadataDatabase.java",
            4, // It opens the database, and checks every page.
            "UnloggedValues.java",
            1, // It ends a conversion at a start.
            "ReadOnlyDatabase.java",
            7, // A rebuild reads every row.
            "SetAsideDiscard.java",
            1, // It empties a table of a stopped node.
            "SqliteLibrary.java",
            1, // It reads the version of SQLite.
            "WriteAheadLog.java",
            3); // It runs checkpoints.

    private static final Pattern CALL = Pattern.compile(
            "(?:sql|sql\\(\\)|copier)\\s*\\.(?:list|first|forEach|exists|number|text|update|updateUnlogged)\\(");
    private static final Pattern LITERAL = Pattern.compile("\"\"\"([^\"]*)\"\"\"|\"([^\"\\n]*)\"");
    private static final Pattern SQL = Pattern.compile("\\b(SELECT|INSERT|UPDATE|DELETE|FROM|WHERE|AND|BY)\\b");

    private static final NodeId BUSY = node(1);
    private static final NodeId IDLE = node(2);
    private static final Ballot BALLOT = new Ballot(7, BUSY);
    private static final byte[] VALUE = {1, 0};
    private static final PieceChecksums CHECKSUMS = new PieceChecksums(new byte[4]);

    /** The first byte of the ids of a kind of chunks. */
    private static final int TRASHED = 1;

    private static final int DAMAGED = 2;
    private static final int UNREFERENCED = 3;
    private static final int USED = 4;
    private static final int OF_LARGE_UPLOAD = 5;

    /** Many uploads need this chunk. */
    private static final ChunkId SHARED = chunk(6, 0);

    /** Many uploads have released this chunk, and one needs it. */
    private static final ChunkId ONCE_SHARED = chunk(7, 0);

    private static final VersionId LARGE_UPLOAD = upload(OF_LARGE_UPLOAD, 0);

    private static final Map<String, Long> USUAL_STEPS = new TreeMap<>();
    private static final Map<String, Long> LARGE_STEPS = new TreeMap<>();
    private static MeteredTables large;

    /** @param reasonToGrow empty if the steps must not grow */
    private record Line(String name, String reasonToGrow, Consumer<SqlTransaction> call) {}

    private static Line flat(String name, Consumer<SqlTransaction> call) {
        return new Line(name, "", call);
    }

    private static Line grows(String name, String reason, Consumer<SqlTransaction> call) {
        return new Line(name, reason, call);
    }

    /** @param late the number of a row near the end of its kind */
    private static List<Line> lines(int late) {
        return Stream.of(
                        registers(late),
                        listings(late),
                        pendingWrites(late),
                        chunks(late),
                        references(late),
                        queue(late),
                        others())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Line> registers(int late) {
        RegisterKey key = file("flat/", late);
        LogEntry.Accepted logged = new LogEntry.Accepted(key, BALLOT, VALUE);
        Ballot higher = new Ballot(8, BUSY);
        return List.of(
                flat("read a register", t -> t.register(key)),
                flat(
                        "read the listed bytes of a register",
                        t -> t.tables().registers().findListed(key)),
                flat("add a register", t -> t.putRegister(row(file("new/", 0), VALUE))),
                flat("promise", t -> t.putRegister(new RegisterRow(key, higher, BALLOT, VALUE, new byte[0]))),
                flat("accept", t -> t.putRegister(new RegisterRow(key, higher, higher, VALUE, new byte[0]))),
                flat("forget a value", t -> t.putRegister(RegisterRow.untouched(key))),
                flat("remove a register", t -> t.removeRegister(key)),
                flat("move a value in the log", t -> t.tables().registers().move(logged, LogSpan.NONE)),
                flat("a page of registers", t -> t.registersAfter(key, PAGE)),
                flat("a page of outlines", t -> t.outlinesAfter(key, PAGE)),
                flat("an outline", t -> t.outline(key)),
                flat("a page of tombstones", t -> t.tombstonesAfter(file("deleted/", late), PAGE)),
                flat("no more tombstones", t -> t.tombstonesAfter(file("flat/", 0), PAGE)),
                flat("any register", SqlTransaction::hasNoRegisters),
                flat("restamp", t -> t.restamp(key, t.stampOf(key) + 1)),
                flat(
                        "an empty poll of the feed",
                        t -> assertThat(t.stampedAfter("files", Long.MAX_VALUE - 1, PAGE))
                                .isEmpty()),
                flat(
                        "the first page of the feed",
                        t -> assertThat(t.stampedAfter("files", 0, PAGE)).hasSize(PAGE)),
                flat(
                        "a late page of the feed",
                        t -> assertThat(t.stampedAfter("files", t.stampOf(key), PAGE))
                                .hasSize(PAGE)),
                flat("keep the state of the wiper", t -> {
                    WipeTable wipes = t.tables().wipes();
                    wipes.create();
                    wipes.beginPass();
                    wipes.forget(1);
                    WipeTable.forgetAll(t.sql());
                    wipes.demandPass();
                }),
                flat("find out whether values are live", t -> {
                    t.tables().wipes().liveBytes(new LogEntry.Accepted(key, BALLOT, VALUE), LogSpan.NONE);
                    t.tables().wipes().liveBytes(new LogEntry.Fast(key, LARGE_UPLOAD, BALLOT, VALUE), LogSpan.NONE);
                    t.tables().values().liveBytes(new LogEntry.Content(key, ByteBuffer.wrap(VALUE)), LogSpan.NONE);
                }),
                flat("set a register aside", t -> t.setAsideRegister(key)),
                flat("a page of rows set aside", t -> t.setAsideAfter(file("aside/", late), PAGE)),
                flat(
                        "set a register aside again",
                        t -> new AsideTable(t.sql()).put(row(file("aside/", late), new byte[] {1, 0, 1}))),
                flat("mark a row set aside", t -> t.markSetAside(file("aside/", late), Ballot.ZERO, new byte[1])),
                flat("purge rows set aside", t -> {
                    t.purgeSetAside(Duration.ZERO, false);
                    assertThat(t.purgeSetAside(Duration.ZERO, false)).isPositive();
                }),
                flat("purge rows that an older release has set aside", t -> {
                    t.sql().update("DELETE FROM settings WHERE name = 'aside since'");
                    assertThat(t.purgeSetAside(Duration.ZERO, true)).isPositive();
                }),
                grows("purge all rows set aside", "it deletes them all", t -> {
                    t.purgeSetAside(Duration.ZERO, false);
                    while (t.purgeSetAside(Duration.ZERO, false) > 0) {
                        // The last call finds the table empty.
                    }
                }));
    }

    private static List<Line> listings(int late) {
        String after = file("flat/", late).key();
        return List.of(
                flat("list from a prefix", t -> t.registers(range("flat/", "", ""))),
                flat("list after a key", t -> t.registers(range("flat/", "", after))),
                flat(
                        "list markers after a key",
                        t -> t.registers(
                                range("marked/", "", file("marked/", late).key()))),
                flat("list a deleted folder", t -> t.registers(range("deleted/", "", ""))),
                flat("list a folder of markers", t -> t.visibleRegisters(range("marked/", "", ""))),
                flat("list folders", t -> t.registers(range("", "/", ""))),
                flat("list folders after a key", t -> t.registers(range("", "/", after))),
                grows(
                        "list a shard without keys",
                        "the index is sorted by key, and serves all shards with one walk",
                        t -> t.registers(RegisterRange.above("files", Set.of(1), new Fold("", ""), "", PAGE))));
    }

    private static List<Line> pendingWrites(int late) {
        PendingWriteRow write = pending(file("fast/", late));
        LogEntry.Fast logged = new LogEntry.Fast(write.key(), write.id(), BALLOT, VALUE);
        RegisterRange twoShards = RegisterRange.above(
                "files", Set.of(0, 1), new Fold("fast/", ""), write.key().key(), PAGE);
        return List.of(
                flat("fast writes of a key", t -> t.pendingWrites(write.key())),
                flat("fast writes of another bucket", t -> t.pendingWrites("other")),
                flat("any fast write", t -> t.tables().lookForPendingWrites()),
                flat("a page of keys with fast writes", t -> t.pendingKeysAfter(write.key(), PAGE)),
                flat("list keys with fast writes", t -> t.pendingKeys(twoShards)),
                flat("add a fast write", t -> t.putPendingWrite(pending(file("new/", 0)))),
                flat(
                        "move a fast write in the log",
                        t -> t.tables().pendingWrites().move(logged, LogSpan.NONE)),
                flat("remove a fast write", t -> t.removePendingWrite(write.key(), write.id())),
                grows("all fast writes", "it returns them all", t -> t.pendingWrites((String) null)),
                grows(
                        "faulty fast writes",
                        "it checks them all",
                        t -> t.tables().pendingWrites().faulty()));
    }

    private static List<Line> chunks(int late) {
        ChunkId used = chunk(USED, late);
        ChunkId unreferenced = chunk(UNREFERENCED, late);
        ChunkId trashed = chunk(TRASHED, late);
        return List.of(
                flat("read a chunk", t -> t.chunk(used)),
                flat("read a chunk with its checksums", t -> t.storedChunk(used)),
                flat("a page of chunks", t -> t.chunksAfter(used, PAGE)),
                flat("totals of chunks", SqlTransaction::chunkTotals),
                flat("add a chunk", t -> t.putLive(chunk(9, 0), 1, CHECKSUMS, NOW)),
                flat("replace a chunk that was shared", t -> t.putLive(ONCE_SHARED, 1, CHECKSUMS, NOW)),
                flat("verify a chunk", t -> t.setVerified(used, t.verifiedMillis(used))),
                flat("quarantine a chunk", t -> t.quarantine(used)),
                flat("remove a quarantined chunk", t -> t.removeQuarantined(chunk(DAMAGED, late))),
                flat("since when a chunk is unreferenced", t -> t.unreferencedSince(unreferenced)),
                flat("a page of unreferenced chunks", t -> t.unreferenced(NOW, unreferenced, PAGE)),
                flat("trash a chunk", t -> t.trash(unreferenced, NOW)),
                flat("restore a chunk", t -> t.restore(trashed, NOW)),
                flat("a page of the trash", t -> t.trashed(NOW, PAGE)),
                flat("no trash is due", t -> t.trashed(1, PAGE)),
                flat("date old trash", t -> t.dateOldTrash(NOW)),
                flat("is a chunk in the trash", t -> t.isTrashed(trashed, NOW)),
                flat("purge a chunk", t -> t.removeTrashed(trashed, NOW)),
                flat("chunks of an empty slice", t -> t.liveChunksIn(Store.SLICES - 1)),
                flat("chunks to compress", t -> compression(t).pending(NOW, PAGE)),
                flat("no chunk to compress is due", t -> compression(t).pending(1, PAGE)),
                flat("size of a chunk to compress", t -> compression(t).sizeIfPending(used)),
                flat("note a compression", t -> compression(t).setSaved(used, 1)),
                flat("totals of compression", t -> compression(t).totals()),
                grows(
                        "no unreferenced chunk is due",
                        "the index is sorted by id, for the cursor",
                        t -> t.unreferenced(1, null, PAGE)),
                grows(
                        "samples of live chunks",
                        "it passes the trash and the quarantine, once at a start",
                        t -> t.firstLiveChunks(PAGE)),
                grows("quarantined chunks", "it returns them all", t -> t.chunksIn(QUARANTINE)),
                grows("count damaged chunks", "it counts the quarantine", SqlTransaction::damagedChunks),
                grows("space of the garbage", "it sums the trash and the unreferenced chunks", SqlTransaction::space),
                grows("quarantine a shared chunk", "each reference changes its digest", t -> t.quarantine(SHARED)),
                grows("quarantine all chunks", "it changes them all", SqlTransaction::quarantineAll),
                grows("recount chunks", "it counts them all, after damage", SqlTransaction::recountChunks));
    }

    private static List<Line> references(int late) {
        Reference shared = new Reference(SHARED, pin(upload(6, late)), INTENT, NOW);
        Reference released = new Reference(ONCE_SHARED, pin(upload(7, late)), DROPPED, NOW);
        return List.of(
                flat("read a reference", t -> t.reference(SHARED, shared.pin().upload())),
                flat("references of a chunk", t -> t.references(chunk(USED, late), PAGE)),
                flat("references of a shared chunk", t -> t.references(SHARED, PAGE)),
                flat("references of a chunk that was shared", t -> t.references(ONCE_SHARED, PAGE)),
                flat("pins of a chunk that was shared", t -> t.pins(ONCE_SHARED)),
                flat("a page of references", t -> t.referencesAfter(shared, PAGE)),
                flat("old uploads", t -> t.uploadsIn(INTENT, NOW, PAGE)),
                flat("no upload is old", t -> t.uploadsIn(INTENT, 1, PAGE)),
                flat("has an upload released a chunk", t -> t.hasReference(LARGE_UPLOAD, DROPPED)),
                flat("pin a shared chunk", t -> t.pin(SHARED, pin(upload(9, 0)))),
                flat("copy a confirmed reference", t -> t.copyReference(new Reference(SHARED, shared.pin(), REF, NOW))),
                flat("confirm a page of an upload", t -> t.confirm(LARGE_UPLOAD, chunk(OF_LARGE_UPLOAD, late), PAGE)),
                flat("release a page of an upload", t -> t.release(LARGE_UPLOAD, PAGE)),
                flat("release a shared chunk", t -> t.release(shared.pin().upload(), PAGE)),
                flat("remove a page of references", t -> t.removeReferences(SHARED, PAGE)),
                flat("remove a page of released references", t -> t.removeDroppedReferences(NOW, PAGE)),
                flat("no released reference is due", t -> t.removeDroppedReferences(1, PAGE)),
                flat("a late page of a cell", t -> t.referencesIn(DigestCell.of(SHARED), shared, PAGE)),
                flat(
                        "a late page of a cell with released references",
                        t -> t.referencesIn(DigestCell.of(ONCE_SHARED), released, PAGE)),
                flat("a cell with released references", t -> t.referencesIn(DigestCell.of(ONCE_SHARED), null, PAGE)),
                grows("pins of a shared chunk", "it returns them all", t -> t.pins(SHARED)));
    }

    private static List<Line> queue(int late) {
        QueueRow task = task("manifest", late, Priority.SMALL);
        return List.of(
                flat("read a task", t -> t.task(task)),
                flat("enqueue", t -> t.enqueue(task)),
                flat("dequeue", t -> t.dequeue(task.kind(), task.id(), BUSY)),
                flat("due tasks", t -> t.due(null, NOW, PAGE)),
                flat("due tasks of a target", t -> t.due(BUSY, NOW, PAGE)),
                flat("due tasks of an idle target", t -> t.due(IDLE, NOW, PAGE)),
                flat("due tasks of a priority", t -> t.due(BUSY, Priority.SMALL, NOW, PAGE)),
                flat("due tasks of an unused priority", t -> t.due(BUSY, Priority.ONE_COPY_LEFT, NOW, PAGE)),
                flat("no task is due", t -> t.due(BUSY, Priority.SMALL, 1, PAGE)),
                flat("all tasks are due already", t -> t.makeAllDue(NOW)),
                flat("count tasks", SqlTransaction::queued),
                flat("is a kind queued", t -> t.isQueued("none")),
                flat("some copies", t -> t.copiesQueued(Set.of(BUSY, IDLE), PAGE)),
                flat("targets", SqlTransaction::queuedTargets),
                flat("remove a page of a target", t -> t.dequeueAllBut(Set.of(), PAGE)),
                flat("backlog of an unused kind", t -> t.backlogOf("none")),
                grows("backlog", "it counts all tasks", SqlTransaction::backlog));
    }

    private static List<Line> others() {
        MemberInfo peer =
                new MemberInfo(BUSY, "node-a", "", 1, new NodeAddress("127.0.0.1", 1, 2, 3), 1, MemberState.ALIVE);
        DigestCell cell = DigestCell.of(chunk(USED, 0));
        return List.of(
                flat("peers", t -> {
                    t.putPeer(peer);
                    t.peers();
                }),
                flat("a setting", t -> t.putSetting("name", t.setting("name").orElse(VALUE))),
                flat(
                        "digests of a partition",
                        t -> t.digests(DigestKind.CHUNKS, cell.partition(), cell.partition() + 1)),
                flat("cells of a partition", t -> t.digestCells(DigestKind.CHUNKS, cell.partition())),
                flat("registers of an empty cell", t -> t.registersIn(DigestCell.of(new RegisterKey("other", 0, "a")))),
                flat("recount a cell", t -> t.recountDigests(cell)),
                flat("empty a partition", t -> t.removeReferences(chunk(8, 0), PAGE)),
                flat("count and forget a segment", t -> {
                    t.tables().values().liveBytes();
                    t.tables().values().forget(5);
                }),
                flat("note the position of a commit", StatementStepsTest::prepareCommit),
                flat(
                        "is the schema complete",
                        t -> assertThatNoException().isThrownBy(() -> SchemaSteps.isComplete(t.sql()))),
                grows(
                        "is a segment needed",
                        "no index has the positions, and it runs once for each cleaned segment",
                        t -> t.tables().values().isNeeded(5)),
                grows("count registers", "it counts them all, in a step of the schema", t -> {
                    t.sql().update("UPDATE files SET cell = -1");
                    t.tables().digests().countRegisters();
                }));
    }

    private static void prepareCommit(SqlTransaction transaction) {
        Disk withoutCommits = (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (self, method, given) -> null);
        assertThatNoException().isThrownBy(() -> transaction.tables().commitAt(1, withoutCommits));
    }

    private static void fill(SqlTransaction t, int size) {
        for (int i = 0; i < size; i++) {
            t.putRegister(row(file("flat/", i), VALUE));
            t.putRegister(row(file("marked/", i), new byte[] {RegisterRow.HIDDEN, 0}));
            t.putRegister(new RegisterRow(file("deleted/", i), BALLOT, BALLOT, VALUE, new byte[0], false));
            new AsideTable(t.sql()).put(row(file("aside/", i), VALUE));
            t.putPendingWrite(pending(file("fast/", i)));
            t.putPendingWrite(
                    pending(new RegisterKey("files", 1, file("fast/", i).key())));
            t.enqueue(task("manifest", i, Priority.SMALL));
            t.enqueue(task("chunk", i, Priority.MOVE));
            t.putSetting("setting " + i, VALUE);
            for (int kind = TRASHED; kind <= OF_LARGE_UPLOAD; kind++) {
                t.putLive(chunk(kind, i), 2, CHECKSUMS, EARLIER);
            }
            compression(t).setSaved(chunk(UNREFERENCED, i), 1);
            t.trash(chunk(TRASHED, i), EARLIER);
            t.quarantine(chunk(DAMAGED, i));
            t.copyReference(new Reference(chunk(USED, i), pin(upload(USED, i)), REF, EARLIER));
            t.pin(chunk(OF_LARGE_UPLOAD, i), pin(LARGE_UPLOAD));
            t.pin(SHARED, pin(upload(6, i)));
            t.copyReference(new Reference(ONCE_SHARED, pin(upload(7, i)), DROPPED, EARLIER));
        }
        t.pin(ONCE_SHARED, pin(upload(7, size)));
        t.pin(chunk(8, 0), pin(upload(8, 0)));
        t.putLive(SHARED, 2, CHECKSUMS, EARLIER);
        t.putLive(ONCE_SHARED, 2, CHECKSUMS, EARLIER);
    }

    @BeforeAll
    static void measure(@TempDir Path directory) throws IOException, SQLException {
        try (MeteredTables usual = new MeteredTables(directory)) {
            measure(usual, USUAL, USUAL_STEPS);
        }
        large = new MeteredTables(directory);
        measure(large, 10 * USUAL, LARGE_STEPS);
    }

    private static void measure(MeteredTables tables, int size, Map<String, Long> steps) throws SQLException {
        tables.fill(EARLIER, transaction -> fill(transaction, size));
        for (Line line : lines(size - 4 * PAGE)) {
            assertThat(steps.put(line.name(), tables.stepsOf(NOW, line.call())))
                    .as("a second line " + line.name())
                    .isNull();
        }
    }

    @AfterAll
    static void close() throws SQLException {
        large.close();
    }

    @Test
    void noStatementGrowsWithTheTablesWithoutAReason() {
        SoftAssertions all = new SoftAssertions();
        for (Line line : lines(0)) {
            long usual = USUAL_STEPS.get(line.name());
            long tenfold = LARGE_STEPS.get(line.name());
            all.assertThat(usual).as("steps of '%s'", line.name()).isPositive();
            all.assertThat(tenfold > MOST_GROWTH * usual)
                    .as("whether '%s' grows: %d steps, then %d", line.name(), usual, tenfold)
                    .isEqualTo(!line.reasonToGrow().isEmpty());
        }
        all.assertAll();
    }

    /** Checks the texts as well as the calls, because some calls run several statements, and some texts are parts of several. */
    @Test
    void everyStatementOfTheStoreHasALine() throws IOException {
        String measured = oneLine(String.join("\n", large.statements));
        List<String> missing = new ArrayList<>();
        Map<String, Integer> unmeasured = new TreeMap<>();
        for (Path file : sources()) {
            String name = file.getFileName().toString();
            String source = Files.readString(file);
            List<MatchResult> calls = CALL.matcher(source).results().toList();
            if (UNMEASURED.containsKey(name)) {
                unmeasured.put(name, calls.size());
                continue;
            }
            calls.stream()
                    .map(call ->
                            name + ":" + source.substring(0, call.end()).lines().count())
                    .filter(place -> !large.callers.contains(place))
                    .forEach(missing::add);
            LITERAL.matcher(source)
                    .results()
                    .map(literal -> oneLine(literal.group(literal.group(1) == null ? 2 : 1)))
                    // The text of a trigger has ROW in place of "new" or "old".
                    .filter(text -> SQL.matcher(text).find() && !measured.contains(text.replace("ROW.", "new.")))
                    .forEach(text -> missing.add(name + ": " + text));
        }

        SoftAssertions all = new SoftAssertions();
        all.assertThat(missing).as("statements that no line runs").isEmpty();
        all.assertThat(unmeasured).as("statements outside the tables").isEqualTo(UNMEASURED);
        all.assertAll();
    }

    private static List<Path> sources() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/main/java/io/keplerfs/backend/disk"))) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private static String oneLine(String text) {
        return text.replaceAll("\\s+", " ").strip();
    }

    private static CompressionTable compression(SqlTransaction transaction) {
        return new CompressionTable(transaction.sql());
    }

    private static RegisterKey file(String folder, int number) {
        return new RegisterKey("files", 0, folder + (10_000 + number));
    }

    private static RegisterRow row(RegisterKey key, byte[] value) {
        return new RegisterRow(key, BALLOT, BALLOT, value, new byte[0]);
    }

    private static RegisterRange range(String prefix, String delimiter, String after) {
        return RegisterRange.above("files", Set.of(0), new Fold(prefix, delimiter), after, PAGE);
    }

    private static PendingWriteRow pending(RegisterKey key) {
        return new PendingWriteRow(key, upload(0, 1), BALLOT, VALUE);
    }

    /** Each chunk has a cell of its own. */
    private static ChunkId chunk(int kind, int number) {
        return ChunkId.ofHash(ByteBuffer.allocate(ChunkId.BYTES)
                .putInt(kind << 24 | number << 12)
                .array());
    }

    private static VersionId upload(int kind, int number) {
        return new VersionId(new UUID(kind, number));
    }

    private static Pin pin(VersionId upload) {
        return new Pin(upload, "files", "key");
    }

    private static NodeId node(int number) {
        return new NodeId(new UUID(0, number));
    }

    private static QueueRow task(String kind, int number, Priority priority) {
        return new QueueRow(
                kind,
                chunk(0, number).bytes(),
                BUSY,
                1,
                "test",
                0,
                0,
                EARLIER,
                priority,
                priority == Priority.SMALL ? 0 : 1);
    }
}
