package io.keplerfs.sim.recovery;

import static io.keplerfs.sim.whole.ClustersApart.files;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.reflect.Reflection;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.SetAsideFiles;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Nodes return, mostly after a forced view, and set their files aside. The status tells whether the cluster lacks any. In virtual time. */
@Tag("long")
@Tag("promise")
class SetAsideStoriesTest {
    private static final String REPORT = "has set aside files";

    /** Longer than a reference lasts that no file renews. */
    private static final Duration UNTIL_COLLECTED = Duration.ofMinutes(20);

    private ClustersApart world = new ClustersApart(1, List.of(3), Duration.ofMinutes(2));
    private WholeNode survivor = world.nodes.get(2);
    private List<WholeNode> lost = List.copyOf(world.nodes.subList(0, 2));
    private final NavigableMap<RegisterKey, RegisterRow> asideOnFirst = new TreeMap<>();
    private boolean isTimeAsideOver;

    @Test
    void filesThatTheClusterHasHoldNothingUp() {
        world.put(survivor, "everywhere", "content");
        world.pass(Duration.ofSeconds(5));

        forceAndReturn();

        assertThat(asideOnFirst.keySet()).anyMatch(key -> key.key().equals("everywhere"));
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @Test
    void aFileThatOnlyTheLostNodesHadIsReportedUntilItsContentIsBack() {
        survivor.crash();
        world.put(lost.get(0), "missed", "content");

        forceAndReturn();

        assertThat(world.read(survivor, "missed")).isEqualTo(ClustersApart.MISSING);
        assertThat(obstacleAfterAWhile()).contains("n1 ", "kepler rebuild --set-aside", "--discard-set-aside");
        world.put(survivor, "missed", "content");
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3 * WholeNode.CHUNK})
    void linesOfALogAreReportedAlthoughItHasGoneOnWithoutThem(int firstBytes) {
        append(survivor, "a".repeat(firstBytes));
        leaveSurvivorBehind();
        append(lost.get(0), "missed");
        force();
        append(survivor, "a later and longer line");
        comeBack();

        assertThat(obstacleAfterAWhile()).contains(REPORT);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3 * WholeNode.CHUNK})
    void aBusyLogThatHasAllLinesIsNotReported(int firstBytes) {
        append(survivor, "a".repeat(firstBytes));
        appendManyLines();
        world.pass(Duration.ofSeconds(5));
        force();
        appendManyLines();
        comeBack();

        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @Test
    void aConditionalWriteOnAnOlderStateProvesNothing() {
        String etag =
                world.await(files(survivor).putAsync("counter", new byte[] {1})).etag();
        leaveSurvivorBehind();
        world.await(files(lost.get(0)).putAsync("counter", new byte[] {2}, PutOptions.ifMatch(etag)));
        force();
        world.await(files(survivor).putAsync("counter", new byte[] {3}, PutOptions.ifMatch(etag)));
        comeBack();

        assertThat(obstacleAfterAWhile()).contains(REPORT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOlderVersionIsReportedOnlyIfTheClusterLacksIt(boolean isMissed) {
        world.await(survivor.cluster().changeBucketAsync(World.BUCKET, now -> now.withVersioning(Versioning.ON)));
        putManyVersions();
        leaveSurvivorBehind();
        if (isMissed) {
            world.put(lost.get(0), "paper", "missed");
        }
        force();
        putManyVersions();
        comeBack();

        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(isMissed);
    }

    @Test
    void aLackingFileKeepsItsRowAndItsChunksWhileOtherGarbageGoes() {
        leaveSurvivorBehind();
        world.put(lost.get(0), "missed", "m".repeat(WholeNode.CHUNK));
        forceAndReturn();
        isTimeAsideOver = true;
        world.put(survivor, "garbage", "g".repeat(WholeNode.CHUNK));
        world.await(files(survivor).deleteAsync("garbage"));

        world.pass(UNTIL_COLLECTED);

        assertThat(asideOnFirst.keySet()).anyMatch(key -> key.key().equals("missed"));
        assertThat(hasChunkOf("m")).isTrue();
        assertThat(hasChunkOf("g")).isFalse();

        world.put(survivor, "missed", "other");
        assertThat(obstacleAfterAWhile()).contains(REPORT);
        world.await(files(survivor).deleteAsync("missed"));
        assertThat(obstacleAfterAWhile()).contains(REPORT);
        world.put(survivor, "missed", "m".repeat(WholeNode.CHUNK));
        assertThat(obstacleAfterAWhile()).isEmpty();
        world.await(files(survivor).deleteAsync("missed"));
        world.until(() -> asideOnFirst.isEmpty() && !hasChunkOf("m"));
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "true, 70", "false, 1", "false, 70"})
    void aRotatedLogIsReportedOnlyIfItHasMissedALine(boolean isMissed, int laterLines) {
        append(survivor, "first");
        leaveSurvivorBehind();
        if (isMissed) {
            append(lost.get(0), "missed");
        }
        force();
        for (int i = 0; i < laterLines; i++) {
            append(survivor, "later");
        }
        world.await(files(survivor).copyAsync("log", "log.1", PutOptions.defaults()));
        world.await(files(survivor).deleteAsync("log"));
        comeBack();
        isTimeAsideOver = true;

        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(isMissed);
        world.pass(Duration.ofMinutes(3));
        assertThat(asideOnFirst.isEmpty()).isEqualTo(!isMissed);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "false, false", "true, true", "true, false"})
    void aBusyLogIsComparedAlsoThroughItsEncryption(boolean encrypts, boolean isMissed) {
        beginWithKeys();
        if (encrypts) {
            changeBucket(survivor, BucketSettings::withEncryption);
        }
        append(survivor, "a".repeat(3 * WholeNode.CHUNK));
        append(survivor, "line");
        leaveSurvivorBehind();
        if (isMissed) {
            append(lost.get(0), "missed");
        }
        force();
        // Only the content can tell after more writes than a row remembers, and a restart.
        appendManyLines();
        appendManyLines();
        survivor.crash();
        survivor.start();
        world.until(survivor::isServing);
        comeBack();

        assertThat(notesOf("log").pairs().containsKey(S3Notes.ENCRYPTION)).isEqualTo(encrypts);
        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(isMissed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"legal hold", "longer retention", "stricter retention", "tags", "revoked grant"})
    void aMissedChangeOfNotesIsReportedUntilItIsMadeAgain(String what) {
        Instant end = Instant.parse("2200-01-01T00:00:00Z");
        Hold hold = Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, end);
        Notes before = Notes.NONE.withHold(hold).with(S3Notes.ACL, "a grant");
        Notes after = switch (what) {
            case "legal hold" -> before.withHold(hold.withLegal(true));
            case "longer retention" -> before.withHold(hold.withRetention(hold.mode(), end.plusSeconds(1)));
            case "stricter retention" -> before.withHold(hold.withRetention(Hold.Mode.COMPLIANCE, end));
            case "tags" -> before.with(S3Notes.TAGS, "{\"a\":\"b\"}");
            default -> before.without(S3Notes.ACL);
        };
        changeBucket(survivor, now -> now.withVersioning(Versioning.ON).withHolds());
        world.put(survivor, "paper", "content");
        replaceNotes(survivor, "paper", before);
        leaveSurvivorBehind();
        replaceNotes(lost.get(0), "paper", after);
        forceAndReturn();

        assertThat(notesOf("paper")).isEqualTo(before);
        assertThat(obstacleAfterAWhile()).contains(REPORT);
        replaceNotes(survivor, "paper", after);
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMissedClaimIsReportedOnlyWithATimeThatAUserHasSet(boolean hasSetTime) {
        changeBucket(survivor, now -> now.withVersioning(Versioning.ON));
        FileInfo file = world.await(files(survivor).putAsync("paper", new byte[1]));
        leaveSurvivorBehind();
        Notes dated = Notes.NONE.with(
                AttributeNotes.MODIFIED_AT,
                file.modifiedAt().plusSeconds(hasSetTime ? 1 : 0).toString());
        MoveClaim claim =
                new MoveClaim(true, "paper", file.version(), "moved", VersionId.NONE, VersionId.notBefore(1, 1));
        replaceNotes(lost.get(0), "paper", claim.addTo(dated));
        forceAndReturn();

        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(hasSetTime);
        replaceNotes(survivor, "paper", dated);
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "content of a user"})
    void aMissedLeaseOrDraftIsNotReported(String content) {
        leaveSurvivorBehind();
        world.put(lost.get(0), ReservedKeys.lockOf("paper"), content);
        world.put(lost.get(0), ReservedKeys.reservationOf("paper"), "");
        world.put(lost.get(0), ReservedKeys.DRAFTS + "paper", "unfinished");
        forceAndReturn();

        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(!content.isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMissedLineIsReportedAlthoughAPutHasBegunTheNextLog(boolean isFast) {
        append(survivor, "first");
        leaveSurvivorBehind();
        append(lost.get(0), "missed");
        force();
        world.await(files(survivor).copyAsync("log", "log.1", PutOptions.defaults()));
        world.await(files(survivor).deleteAsync("log"));
        world.pass(Duration.ofSeconds(5));
        PutOptions options = isFast ? PutOptions.defaults().withDurability(Durability.FAST) : PutOptions.defaults();
        world.put(survivor, "other", "content");
        world.await(files(survivor).putAsync("log", new byte[0], options));
        comeBack();

        assertThat(obstacleAfterAWhile()).contains(REPORT);
    }

    @Test
    void missedTagsOfALogAreReportedAlthoughItHasAllLines() {
        append(survivor, "line");
        leaveSurvivorBehind();
        replaceNotes(lost.get(0), "log", Notes.NONE.with(S3Notes.TAGS, "{\"a\":\"b\"}"));
        force();
        append(survivor, "later");
        comeBack();

        assertThat(obstacleAfterAWhile()).contains(REPORT);
    }

    @Test
    void notesAndSettingsThatTheClusterHasChangedItselfAreNotReported() {
        world.put(survivor, "paper", "content");
        replaceNotes(survivor, "paper", Notes.NONE.with("state", "old"));
        changeBucket(survivor, now -> now.withNote("state", "old"));
        leaveSurvivorBehind();
        force();
        for (int i = 0; i < 20; i++) {
            String state = "new " + i;
            replaceNotes(survivor, "paper", Notes.NONE.with("state", state));
            changeBucket(survivor, now -> now.withNote("state", state));
        }
        comeBack();

        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMissedChangeOfABucketIsReportedUntilItIsMadeAgain(boolean isOfNote) {
        UnaryOperator<BucketSettings> change = now -> isOfNote
                ? now.withNote("owner", "ada")
                : now.withVersioning(Versioning.ON).withHolds();
        leaveSurvivorBehind();
        changeBucket(lost.get(0), change);
        forceAndReturn();

        assertThat(obstacleAfterAWhile()).contains(REPORT);
        changeBucket(survivor, change);
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @Test
    void aMissedBucketIsReportedUntilItIsCreatedAgain() {
        leaveSurvivorBehind();
        world.await(lost.get(0).cluster().createBucketAsync("missed"));
        forceAndReturn();

        assertThat(obstacleAfterAWhile()).contains(REPORT);
        world.await(survivor.cluster().createBucketAsync("missed"));
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 60, 200})
    void aRewrittenFileIsNotReportedWhileItsOwnersRememberTheWrite(int times) {
        world.put(survivor, "heartbeat", "first");
        leaveSurvivorBehind();
        force();
        for (int i = 0; i < times; i++) {
            world.put(survivor, "heartbeat", "state " + i);
        }
        comeBack();

        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @Test
    void anOldFileIsNotReportedAfterManyConditionalWrites() {
        String etag =
                world.await(files(survivor).putAsync("counter", new byte[] {0})).etag();
        world.skip(Duration.ofDays(2));
        leaveSurvivorBehind();
        force();
        for (byte count = 1; count <= 100; count++) {
            etag = world.await(files(survivor).putAsync("counter", new byte[] {count}, PutOptions.ifMatch(etag)))
                    .etag();
        }
        comeBack();

        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @Test
    void theLogOfTheNodeNamesWhatTheClusterMayLack() {
        leaveSurvivorBehind();
        world.put(lost.get(0), "a missed file", "content");
        world.await(lost.get(0).cluster().createBucketAsync("missed"));
        Logger logger = (Logger) LoggerFactory.getLogger(SetAsideFiles.class);
        Level before = logger.getLevel();
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(lines);
        try {
            forceAndReturn();
            assertThat(obstacleAfterAWhile()).contains(REPORT).doesNotContain("a missed file");
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(before);
        }

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anySatisfy(line -> assertThat(line).contains("files/a missed file", "the settings of bucket missed"));
    }

    @Test
    void aChunkThatOnlyAnotherNodeHasIsBroughtToTheNodeWithTheRow() {
        leaveSurvivorBehind();
        world.put(lost.get(0), "missed", "m".repeat(WholeNode.CHUNK));
        force();
        lost.get(0).diskContent.alter(tables -> tables.removeReferences(chunkOf("m"), 10));
        lost.get(0).storeWrapper = disk -> {
            disk.collect(List.of(chunkOf("m"))).thenCompose(moved -> disk.purge(Long.MAX_VALUE));
            return new KeepingStore(disk);
        };
        lost.get(1).start();
        world.pass(Duration.ofSeconds(5));
        lost.get(0).start();

        world.pass(UNTIL_COLLECTED);

        assertThat(hasChunkOf("m")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFileThatWasFoundInTheClusterMayChangeInAnyWay(boolean lacksAnother) {
        append(survivor, "line");
        leaveSurvivorBehind();
        if (lacksAnother) {
            world.put(lost.get(0), "missed", "content");
        }
        forceAndReturn();
        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(lacksAnother);

        rotateLog();
        world.put(survivor, "missed", "content");
        lost.get(0).crash();
        lost.get(0).start();
        world.awaitOne(world.nodes);

        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    @Test
    void aClusterOfTwoNodesShowsTheReport() {
        leaveSurvivorBehind();
        world.put(lost.get(0), "missed", "content");
        force();
        lost.get(0).start();
        world.awaitOne(List.of(survivor, lost.get(0)));

        assertThat(obstacleAfterAWhile()).contains("2 of 3 nodes own data", "n1 " + REPORT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOrdinaryReturnReportsOnlyAFileThatCountsAsLost(boolean isLost) {
        append(survivor, "line");
        world.put(survivor, "file", "content");
        WholeNode replacement = awayUntilEvicted();
        rotateLog();
        if (isLost) {
            List<WholeNode> owners = List.of(lost.get(1), survivor, replacement);
            RegisterKey key = survivor.onDisk(tables -> tables.registersAfter(null, 1000)).stream()
                    .map(RegisterRow::key)
                    .filter(found -> found.key().equals("file"))
                    .findFirst()
                    .orElseThrow();
            owners.forEach(
                    owner -> owner.diskContent.alter(tables -> tables.putRegister(standIn(tables.register(key)))));
        }
        isTimeAsideOver = true;
        lost.get(0).start();
        world.awaitOne(world.nodes);
        world.pass(Duration.ofMinutes(1));

        assertThat(obstacleAfterAWhile().contains(REPORT)).isEqualTo(isLost);
        assertThat(asideOnFirst.isEmpty()).isEqualTo(!isLost);
    }

    @Test
    void anOrdinaryReturnLongAfterAForcedViewRaisesNoAlarm() {
        forceAndReturn();
        append(survivor, "line");
        world.pass(Duration.ofMinutes(1));
        awayUntilEvicted();
        rotateLog();
        lost.get(0).start();
        world.awaitOne(world.nodes);

        assertThat(asideOnFirst.keySet()).anyMatch(key -> key.key().equals("log"));
        assertThat(obstacleAfterAWhile()).isEmpty();
    }

    /** Replaces the cluster by one whose nodes have encryption keys. */
    private void beginWithKeys() {
        world = new ClustersApart(1, List.of(3), Duration.ofMinutes(2));
        survivor = world.nodes.get(2);
        lost = List.copyOf(world.nodes.subList(0, 2));
        for (WholeNode node : world.nodes) {
            node.crash();
            node.hasKeys = true;
            node.start();
        }
        world.until(() -> world.nodes.stream().allMatch(WholeNode::isServing));
        world.pass(Duration.ofSeconds(20));
    }

    private void changeBucket(WholeNode through, UnaryOperator<BucketSettings> change) {
        world.await(through.cluster().changeBucketAsync(World.BUCKET, change));
    }

    private Notes notesOf(String key) {
        return world.await(files(survivor).headAsync(key, GetOptions.defaults()))
                .notes();
    }

    private void replaceNotes(WholeNode through, String key, Notes notes) {
        FileInfo file = world.await(files(through).headAsync(key, GetOptions.defaults()));
        world.await(files(through).versions().replaceNotesAsync(file, notes, true));
    }

    /** Returns the node that has replaced the first one. */
    private WholeNode awayUntilEvicted() {
        world.pass(Duration.ofSeconds(5));
        lost.get(0).crash();
        lost.get(0).storeWrapper = KeepingStore::new;
        WholeNode replacement = world.newNode(false);
        replacement.start();
        world.awaitOne(List.of(lost.get(1), survivor, replacement));
        return replacement;
    }

    private static RegisterRow standIn(RegisterRow row) {
        long millis = HybridClock.upperBoundMillis(row.accepted().time());
        VersionId id = VersionId.notBefore(millis, 1);
        byte[] payload =
                Manifest.standIn(id, new WriteTime(millis, millis, false)).toBytes();
        RegisterValue value = new RegisterValue(id, row.accepted().time() + 1, List.of(), 0, false, payload);
        return new RegisterRow(row.key(), row.promised(), row.accepted(), value.encode(), new byte[0]);
    }

    private void append(WholeNode node, String line) {
        world.await(((AsyncAppends) files(node))
                .appendAsync(
                        "log",
                        new ByteArrayInputStream(line.getBytes(UTF_8)),
                        PutOptions.defaults(),
                        AsyncAppends.Guard.OPEN));
    }

    /** More than a register names as its ancestors. */
    private void appendManyLines() {
        for (int i = 0; i < 40; i++) {
            append(survivor, "line " + i);
        }
    }

    private void putManyVersions() {
        for (int i = 0; i < 40; i++) {
            world.put(survivor, "paper", "version " + i);
        }
    }

    private void rotateLog() {
        world.await(files(survivor).deleteAsync("log"));
        appendManyLines();
    }

    private static ChunkId chunkOf(String letter) {
        return ChunkId.of(ByteBuffer.wrap(letter.repeat(WholeNode.CHUNK).getBytes(UTF_8)));
    }

    private boolean hasChunkOf(String letter) {
        return lost.get(0)
                .onDisk(tables -> tables.chunk(chunkOf(letter)))
                .filter(row -> row.state() == ChunkRow.State.LIVE)
                .isPresent();
    }

    private void leaveSurvivorBehind() {
        world.pass(Duration.ofSeconds(5));
        survivor.crash();
    }

    private ClusterViews views() {
        return ClusterAdmin.of(survivor.cluster()).views();
    }

    private void forceAndReturn() {
        force();
        comeBack();
    }

    private void force() {
        lost.forEach(WholeNode::crash);
        survivor.start();
        world.pass(Duration.ofMinutes(1));
        world.await(views().forceAsync(List.of(survivor.id())));
        lost.get(0).storeWrapper = KeepingStore::new;
    }

    private void comeBack() {
        // Together, the two would be a majority of the old view for a moment, and could deliver a hint.
        lost.get(0).start();
        world.pass(Duration.ofSeconds(30));
        lost.get(1).start();
        world.awaitOne(world.nodes);
    }

    /** The first question starts the comparison, and later ones have its result. */
    private String obstacleAfterAWhile() {
        String obstacle = "";
        for (int i = 0; i < 4; i++) {
            world.pass(Duration.ofSeconds(10));
            obstacle = world.await(views().statusAsync()).obstacle();
        }
        return obstacle;
    }

    /** Keeps the rows that are set aside, as a store on disk does. */
    private final class KeepingStore extends ForwardingStore {
        KeepingStore(Store disk) {
            super(disk);
        }

        @Override
        public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
            return super.write(tables -> transaction.apply(keeping(Transaction.class, tables)));
        }

        @Override
        public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
            return super.read(tables -> query.apply(keeping(Snapshot.class, tables)));
        }

        private <T extends Snapshot> T keeping(Class<T> type, T tables) {
            return Reflection.newProxy(type, (proxy, method, arguments) -> {
                if (method.getName().equals("setAsideAfter")) {
                    var above = arguments[0] instanceof RegisterKey cursor
                            ? asideOnFirst.tailMap(cursor, false)
                            : asideOnFirst;
                    return above.values().stream().limit((Integer) arguments[1]).toList();
                }
                if (method.getName().equals("setAsideRegister") && arguments[0] instanceof RegisterKey key) {
                    asideOnFirst.put(key, tables.register(key));
                }
                if (method.getName().equals("markSetAside") && arguments[0] instanceof RegisterKey key) {
                    asideOnFirst.computeIfPresent(
                            key,
                            (same, row) -> new RegisterRow(
                                    key, row.promised(), row.accepted(), row.value(), (byte[]) arguments[2]));
                }
                if (method.getName().equals("purgeSetAside") && isTimeAsideOver) {
                    asideOnFirst.clear();
                }
                try {
                    return method.invoke(tables, arguments);
                } catch (InvocationTargetException thrown) {
                    throw thrown.getCause();
                }
            });
        }
    }
}
