package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends a write twice as a proxy does: both requests have the same id, and both claim to be the first attempt. */
class RepeatedRequestsTest {
    private static final String KEY = "log";

    /** More writes than the row of an owner remembers. */
    private static final int MANY = 70;

    private VirtualCluster cluster = new VirtualCluster(3, level());
    private int ids;

    FormatLevel level() {
        return FormatLevel.NEWEST;
    }

    /** A cluster that founds itself has the newest level. */
    private VirtualCluster withJobs() {
        return level() == FormatLevel.NEWEST ? new VirtualCluster(3) : cluster;
    }

    private VersionId newId() {
        cluster.pass(Duration.ofMillis(5));
        return VersionId.notBefore(cluster.node(1).process.time().millis(), ++ids);
    }

    private PutOptions firstAttempt() {
        return PutOptions.defaults().withVersion(newId());
    }

    private CompletableFuture<FileInfo> append(int node, String text, PutOptions options) {
        return ((AsyncAppends) cluster.node(node).bucket())
                .appendAsync(KEY, new ByteArrayInputStream(text.getBytes(UTF_8)), options, AsyncAppends.Guard.OPEN);
    }

    /** Sends the text at once, and the end of the stream when the future completes. */
    private CompletableFuture<FileInfo> appendSlowly(
            int node, String text, PutOptions options, CompletableFuture<?> end) {
        PushedStream bytes = PushedStream.of(text.getBytes(UTF_8));
        PushedStream slow = new PushedStream() {
            private boolean waits;

            @Override
            public @Nullable ByteBuffer poll(int mostBytes) throws IOException {
                ByteBuffer next = bytes.poll(mostBytes);
                waits = next == null && !end.isDone();
                return waits ? ByteBuffer.allocate(0) : next;
            }

            @Override
            public void whenReadable(Runnable reader) {
                (waits ? end : CompletableFuture.completedFuture(null))
                        .thenRun(() -> cluster.node(node).process.execute(reader));
            }
        };
        CompletableFuture<FileInfo> append =
                ((AsyncAppends) cluster.node(node).bucket()).appendAsync(KEY, slow, options, AsyncAppends.Guard.OPEN);
        cluster.pass(Duration.ofMillis(100));
        return append;
    }

    private void restart(int... nodes) {
        for (int node : nodes) {
            cluster.node(node).restart();
            cluster.pass(Duration.ofSeconds(5));
        }
    }

    private void appendOthers(int count) {
        for (int line = 0; line < count; line++) {
            cluster.await(append(1, ".", PutOptions.defaults()));
        }
    }

    private FileInfo put(String text) {
        return cluster.put(1, KEY, text.getBytes(UTF_8));
    }

    private String content() {
        return new String(cluster.get(3, KEY), UTF_8);
    }

    private CompletableFuture<FileInfo> putThroughSecond(String text, PutOptions options) {
        return cluster.putLater(2, KEY, text.getBytes(UTF_8), options);
    }

    /** Leaves the second node with a cached promise that is older than all writes that the owners remember. */
    private FileInfo outdateCachedPromise() {
        FileInfo first = cluster.await(putThroughSecond("a", firstAttempt().withIfAbsent()));
        cluster.pass(Duration.ofMillis(1100));
        FileInfo own = cluster.await(putThroughSecond("b", firstAttempt().withIfMatch(first.etag())));
        for (int count = 0; count < MANY; count++) {
            cluster.await(cluster.putLater(1, KEY, new byte[1], PutOptions.defaults()));
        }
        return own;
    }

    /** Any other failure would tell the caller that nothing has happened. */
    private void assertDoneOrInDoubt(CompletableFuture<?> repetition) {
        cluster.until(repetition::isDone);
        if (repetition.isCompletedExceptionally()) {
            assertThat(cluster.failureOf(repetition)).isInstanceOf(IndeterminateException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 1", "1, 1, 100", "1, 10, 100", "2, 1, 1"})
    void theRepetitionOfAnAppendReportsTheFirstAttempt(int node, int between, int words) {
        cluster = withJobs();
        put("start;");
        PutOptions options = firstAttempt();
        String line = "paid;".repeat(words);
        FileInfo first = cluster.await(append(1, line, options));
        appendOthers(between);

        assertThat(cluster.await(append(node, line, options)).version()).isEqualTo(first.version());
        assertThat(content()).isEqualTo("start;" + line + ".".repeat(between));
    }

    /** The first write of a remote client has an id without a time. */
    @ParameterizedTest
    @CsvSource({"1, 20, true", "1, 70, true", "2, 70, true", "1, 70, false", "2, 70, false"})
    void aLateRepetitionAppendsNothing(int node, int between, boolean hasTime) {
        put("start;");
        PutOptions options =
                hasTime ? firstAttempt() : PutOptions.defaults().withVersion(new VersionId(new UUID(7, 7)));
        cluster.await(append(1, "paid;", options));
        appendOthers(between);

        assertDoneOrInDoubt(append(node, "paid;", options));
        assertThat(content()).isEqualTo("start;paid;" + ".".repeat(between));
    }

    @Test
    void aLateRepetitionAppendsNothingAfterAllOwnersHaveRestarted() {
        PutOptions options = firstAttempt();
        cluster.await(append(1, "paid;", options));
        appendOthers(MANY);
        cluster.nodes.forEach(VirtualCluster.Node::restart);
        cluster.pass(Duration.ofSeconds(30));
        appendOthers(1);

        assertDoneOrInDoubt(append(2, "paid;", options));
        assertThat(content()).isEqualTo("paid;" + ".".repeat(MANY + 1));
    }

    @Test
    void aFirstAttemptThatIsOnlyLateIsAppended() {
        put("start;");
        PutOptions options = firstAttempt();
        appendOthers(MANY);
        cluster.node(3).restart();
        cluster.pass(Duration.ofSeconds(30));

        cluster.await(append(2, "paid;", options));

        assertThat(content()).isEqualTo("start;" + ".".repeat(MANY) + "paid;");
    }

    @ParameterizedTest
    @CsvSource({"SEVEN, 0", "SEVEN, 3", "SIX, 0"})
    void aStoredIdIsJudgedByTheTimeOfSending(FormatLevel level, int secondsOnTheWay) {
        cluster = new VirtualCluster(3, level);
        PutOptions options = firstAttempt();
        appendOthers(MANY);
        restart(1, 2, 3);
        OptionalLong sentAt = OptionalLong.of(cluster.millis());
        Patience client = new Patience() {
            @Override
            public boolean isOver() {
                return false;
            }

            @Override
            public Optional<ClientRequest> request() {
                return Optional.of(new ClientRequest(options.version(), false, sentAt));
            }
        };
        Supplier<CompletableFuture<FileInfo>> request = () -> ((AsyncAppends)
                        client.bind(cluster.node(1).cluster).bucket(VirtualCluster.BUCKET))
                .appendAsync(KEY, new ByteArrayInputStream("paid;".getBytes(UTF_8)), options, AsyncAppends.Guard.OPEN);
        cluster.pass(Duration.ofSeconds(secondsOnTheWay));

        cluster.await(request.get());
        appendOthers(MANY);
        restart(1, 2, 3);
        assertDoneOrInDoubt(request.get());

        assertThat(content()).isEqualTo(".".repeat(MANY) + "paid;" + ".".repeat(MANY));
    }

    /** One word fits into a manifest. */
    @ParameterizedTest
    @CsvSource({"1, 0", "100, 0", "1, 3", "100, 3"})
    void aSlowFirstAttemptIsAppendedAlthoughOwnersForgetMeanwhile(int words, int secondsLate) {
        put("start;");
        PutOptions options = firstAttempt();
        appendOthers(20);
        cluster.pass(Duration.ofSeconds(secondsLate));
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        CompletableFuture<FileInfo> slow = appendSlowly(1, "paid;".repeat(words), options, end);
        appendOthers(MANY);
        restart(2, 3);

        end.complete(true);
        cluster.await(slow);

        assertThat(content()).isEqualTo("start;" + ".".repeat(20 + MANY) + "paid;".repeat(words));
    }

    @Test
    @Tag("long")
    void aSlowFirstAttemptIsAppendedAlthoughOtherFilesFillTheMemory() {
        cluster = new VirtualCluster(1, FormatLevel.NEWEST);
        put("start;");
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        CompletableFuture<FileInfo> slow = appendSlowly(1, "paid;".repeat(100), firstAttempt(), end);
        appendOthers(MANY);
        for (int write = 0; write < 17_000; write++) {
            cluster.put(1, "other", new byte[1]);
        }

        end.complete(true);

        assertThat(cluster.await(slow).sizeBytes()).isEqualTo(6 + MANY + 500);
    }

    /** The third owner has missed all writes, so it is sure that it has never accepted the append. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLateRepetitionAppendsNothingIfOwnersThatHaveForgottenAreSilent(boolean areAllSilent) {
        NodeId second = cluster.node(2).id();
        NodeId third = cluster.node(3).id();
        put("start;");
        cluster.network.courier((from, to, kind) -> {
            boolean isLost = kind == MessageKind.RECALL
                    ? areAllSilent || to.equals(second)
                    : to.equals(third) || from.equals(third);
            return isLost ? Courier.LOST : 0;
        });
        PutOptions options = firstAttempt();
        cluster.await(append(1, "paid;", options));
        appendOthers(MANY);
        restart(1, 2);

        assertDoneOrInDoubt(append(1, "paid;", options));

        assertThat(new String(cluster.get(1, KEY), UTF_8)).isEqualTo("start;paid;" + ".".repeat(MANY));
    }

    @Test
    void oneOwnerThatRemembersStopsARepetition() {
        cluster.network.courier((from, to, kind) ->
                kind == MessageKind.RECALL && to.equals(cluster.node(3).id()) ? Courier.LOST : 0);
        PutOptions options = firstAttempt();
        cluster.await(append(1, "paid;", options));
        appendOthers(MANY);
        restart(2);

        assertDoneOrInDoubt(append(2, "paid;", options));
        assertThat(content()).isEqualTo("paid;" + ".".repeat(MANY));
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 100", "2, 1", "2, 100"})
    void aSlowRequestAppendsNothingIfItsRepetitionOvertakesIt(int node, int words) {
        put("start;");
        PutOptions options = firstAttempt();
        String line = "paid;".repeat(words);
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        CompletableFuture<FileInfo> slow = appendSlowly(node, line, options, end);
        cluster.await(append(1, line, options));
        appendOthers(MANY);

        end.complete(true);

        assertDoneOrInDoubt(slow);
        assertThat(content()).isEqualTo("start;" + line + ".".repeat(MANY));
    }

    /** @param node takes the first request, and writes that the queue of the repetition does not see */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aRepetitionAtTheEndOfALongQueueAppendsNothing(int node) {
        put("start;");
        PutOptions options = firstAttempt();
        List<CompletableFuture<FileInfo>> writes = new ArrayList<>(List.of(append(node, "paid;", options)));
        for (int line = 0; line < 2 * MANY; line++) {
            writes.add(append(line < MANY ? node : 1, ".", PutOptions.defaults()));
        }

        assertDoneOrInDoubt(append(1, "paid;", options));
        writes.forEach(cluster::await);
        assertThat(content().replace(".", "")).isEqualTo("start;paid;");
    }

    @Test
    void aRepetitionAppendsNothingToAFileThatWasReplacedSince() {
        PutOptions options = firstAttempt();
        cluster.await(append(1, "paid;", options));
        put("new;");
        appendOthers(1);

        assertDoneOrInDoubt(append(1, "paid;", options));
        assertThat(content()).isEqualTo("new;.");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void requestsThatRunTogetherAppendOnce(int node) {
        cluster.nodes.forEach(each -> cluster.network.slow(each.id(), 2));
        put("start;");
        StringBuilder expected = new StringBuilder("start;");
        for (int millis = 0; millis < 40; millis += 3) {
            PutOptions options = firstAttempt();
            CompletableFuture<FileInfo> first = append(1, millis + ";", options);
            cluster.pass(Duration.ofMillis(millis));
            cluster.await(first.thenCombine(append(node, millis + ";", options), List::of));
            expected.append(millis).append(';');
        }

        assertThat(content()).isEqualTo(expected.toString());
    }

    /** A caller that hears "precondition failed" reads the file again, and makes its change a second time. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConditionDoesNotFailBecauseOfTheFirstAttempt(boolean appends) {
        String etag = put("start;").etag();
        PutOptions options = firstAttempt().withIfMatch(etag);
        for (int node = 1; node <= 2; node++) {
            CompletableFuture<FileInfo> write = appends
                    ? append(node, "paid;", options)
                    : cluster.putLater(node, KEY, VirtualCluster.content(1), options);

            assertThat(cluster.await(write).version())
                    .isEqualTo(options.version().orElseThrow());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, MANY})
    void aRepeatedDeleteLeavesWhatWasAppendedSince(int more) {
        put("start;");
        DeleteOptions options = DeleteOptions.defaults().withVersion(newId());
        cluster.await(cluster.node(1).bucket().deleteAsync(KEY, options));
        appendOthers(1 + more);

        assertDoneOrInDoubt(cluster.node(1).bucket().deleteAsync(KEY, options));
        assertThat(content()).isEqualTo(".".repeat(1 + more));
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "2, 70"})
    void aRepeatedPutLeavesWhatWasAppendedSince(int node, int between) {
        PutOptions options = firstAttempt();
        cluster.await(cluster.putLater(1, KEY, "start;".getBytes(UTF_8), options));
        appendOthers(between);

        assertDoneOrInDoubt(cluster.putLater(node, KEY, "start;".getBytes(UTF_8), options));
        assertThat(content()).isEqualTo("start;" + ".".repeat(between));
    }

    @ParameterizedTest
    @CsvSource({"1", "3"})
    void aRepeatedPutLeavesALaterOneAlthoughAnOwnerHasMissedBoth(int node) {
        cluster = withJobs();
        NodeId third = cluster.node(3).id();
        put("start;");
        content();
        cluster.network.courier((from, to, kind) -> to.equals(third) ? Courier.LOST : 0);
        PutOptions options = firstAttempt();
        cluster.await(cluster.putLater(1, KEY, "first;".getBytes(UTF_8), options));
        put("later;");
        cluster.pass(Duration.ofMillis(5));
        cluster.network.courier((from, to, kind) -> 0);

        assertDoneOrInDoubt(cluster.putLater(node, KEY, "first;".getBytes(UTF_8), options));

        assertThat(content()).isEqualTo("later;");
    }

    @Test
    void aPutThatSharesItsTurnWithARepetitionIsStored() {
        PutOptions options = firstAttempt();
        cluster.await(cluster.putLater(1, KEY, "first;".getBytes(UTF_8), options));
        Bucket bucket = cluster.node(1).bucket();
        PutOptions next = firstAttempt();
        bucket.putAsync(KEY, new byte[1], firstAttempt().withIfAbsent());
        CompletableFuture<FileInfo> later = bucket.putAsync(KEY, "later;".getBytes(UTF_8), next);
        assertDoneOrInDoubt(bucket.putAsync(KEY, "first;".getBytes(UTF_8), options));

        cluster.await(later);

        assertThat(content()).isEqualTo("later;");
    }

    /** The first attempt stands for a delivery that has reached one owner, and that nobody continues. */
    @Test
    void aPutThatIsRepeatedAtOnceLeavesALaterOneOfTwoOwners() {
        VirtualCluster two = new VirtualCluster(2);
        PutOptions first = PutOptions.defaults().withVersion(VersionId.notBefore(two.millis(), 7));
        two.await(two.putLater(1, "file", new byte[] {1}, first));
        two.put(1, "file", new byte[] {2});
        two.pass(Duration.ofMillis(100));

        two.until(two.putLater(2, "file", new byte[] {1}, first)::isDone);

        assertThat(two.get(1, "file")).containsExactly(2);
    }

    @Test
    void aFastPutThatOnlyOneOwnerRemembersIsKept() {
        NodeId first = cluster.node(1).id();
        NodeId third = cluster.node(3).id();
        put("start;");
        PutOptions options = firstAttempt().withTimeout(Duration.ofSeconds(1));
        cluster.network.courier(
                (from, to, kind) -> kind != MessageKind.ACCEPT ? 0 : to.equals(first) ? 300 : Courier.LOST);
        putThroughSecond("fast;", options);
        cluster.pass(Duration.ofMillis(200));
        restart(2);
        cluster.network.courier((from, to, kind) -> from.equals(first) || to.equals(first) ? Courier.LOST : 0);
        cluster.await(putThroughSecond("later;", PutOptions.defaults()));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.RECALL && to.equals(third) ? Courier.LOST : 0);
        restart(2);

        cluster.await(putThroughSecond("fast;", options.withDurability(Durability.FAST)));
        cluster.pass(Duration.ofSeconds(60));

        assertThat(content()).isEqualTo("later;");
        assertThat(cluster.await(cluster.node(2).bucket().conflicts().listPageAsync(ListOptions.prefix(KEY)))
                        .conflicts())
                .extracting(conflict -> conflict.loser().version())
                .containsExactly(options.version().orElseThrow());
    }

    @Test
    void anOwnerThatHasMissedAnAppendDoesNotTakeItsRepetitionForNew() {
        NodeId third = cluster.node(3).id();
        put("start;");
        cluster.network.courier((from, to, kind) -> to.equals(third) ? Courier.LOST : 0);
        PutOptions options = firstAttempt();
        cluster.await(append(1, "paid;", options));
        appendOthers(20);
        cluster.network.courier((from, to, kind) -> 0);

        assertDoneOrInDoubt(append(3, "paid;", options));

        assertThat(content()).isEqualTo("start;paid;" + ".".repeat(20));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRepeatedDeleteTellsWhatTheFirstHasFound(boolean exists) {
        if (exists) {
            put("start;");
        }
        VersionId id = newId();
        DeleteOptions first = DeleteOptions.defaults().withVersion(id);

        for (DeleteOptions options :
                List.of(first, first, DeleteOptions.defaults().retryOf(id))) {
            assertThat(cluster.await(cluster.node(1).bucket().deleteAsync(KEY, options)))
                    .isEqualTo(exists);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 0", "true, 1", "false, 1"})
    void aRepeatedCopySucceedsAlthoughItsSourceIsGone(boolean isRetry, int between) {
        List<Piece> source = List.of(Piece.of(cluster.put(1, "source", "a;".getBytes(UTF_8))));
        PutOptions options = firstAttempt();
        VersionId id = cluster.await(cluster.node(1).bucket().joinAsync(KEY, source, options))
                .version();
        cluster.delete(1, "source");
        appendOthers(between);

        FileInfo again =
                cluster.await(cluster.node(2).bucket().joinAsync(KEY, source, isRetry ? options.retryOf(id) : options));

        assertThat(again.version()).isEqualTo(id);
        assertThat(content()).isEqualTo("a;" + ".".repeat(between));
    }

    @Test
    void aRepeatedPutAtTheEndOfALongQueueLeavesTheLaterVersions() {
        put("start;");
        PutOptions options = firstAttempt().withIfPresent();
        cluster.putLater(1, KEY, "first;".getBytes(UTF_8), options);
        for (int write = 0; write < 40; write++) {
            cluster.putLater(
                    1, KEY, "later;".getBytes(UTF_8), PutOptions.defaults().withIfPresent());
        }

        assertDoneOrInDoubt(cluster.putLater(1, KEY, "first;".getBytes(UTF_8), options));
        cluster.pass(Duration.ofSeconds(5));
        assertThat(content()).isEqualTo("later;");
    }

    @ParameterizedTest
    @CsvSource({"true, true, 500", "true, false, 500", "true, true, 50", "false, true, 500", "false, false, 900"})
    void aWriteWithAnIdFromAClockThatIsAheadHappensOnce(boolean appends, boolean isReplaced, int aheadMillis) {
        put("start;");
        cluster.pass(Duration.ofSeconds(2));
        PutOptions options = PutOptions.defaults().withVersion(VersionId.notBefore(cluster.millis() + aheadMillis, 1));
        Supplier<CompletableFuture<FileInfo>> write = () -> appends
                ? append(1, "paid;", options)
                : cluster.putLater(1, KEY, "paid;".getBytes(UTF_8), options.withIfPresent());
        cluster.await(write.get());
        if (isReplaced) {
            put("new;");
        }
        appendOthers(isReplaced ? 1 : 20);
        String before = content();

        assertDoneOrInDoubt(write.get());
        cluster.pass(Duration.ofSeconds(1));
        assertDoneOrInDoubt(write.get());
        assertThat(content()).isEqualTo(before);
    }

    @Test
    void aRepeatedJoinOfAFileWithItselfHappensOnce() {
        put("a;");
        Piece whole = Piece.of(VirtualCluster.BUCKET, KEY);
        PutOptions options = firstAttempt().withIfPresent();
        cluster.await(cluster.node(1).bucket().joinAsync(KEY, List.of(whole, whole), options));
        appendOthers(1);

        cluster.await(cluster.node(1).bucket().joinAsync(KEY, List.of(whole, whole), options));

        assertThat(content()).isEqualTo("a;a;.");
    }

    @Test
    void aFirstAttemptOnAnOutdatedPromiseHappens() {
        outdateCachedPromise();

        cluster.await(putThroughSecond("c", firstAttempt().withIfPresent()));

        assertThat(content()).isEqualTo("c");
    }

    @Test
    void aFirstAttemptOnAnOutdatedPromiseLearnsThatItsConditionFails() {
        FileInfo replaced = outdateCachedPromise();

        assertThat(cluster.failureOf(putThroughSecond("c", firstAttempt().withIfMatch(replaced.etag()))))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void aRepeatedDeleteNeverInventsAFile() {
        put("start;");
        cluster.delete(1, KEY);
        VersionId id = newId();
        DeleteOptions first = DeleteOptions.defaults().withVersion(id);
        assertThat(cluster.await(cluster.node(1).bucket().deleteAsync(KEY, first)))
                .isFalse();

        for (DeleteOptions options : List.of(first, DeleteOptions.defaults().retryOf(id))) {
            CompletableFuture<Boolean> again = cluster.node(2).bucket().deleteAsync(KEY, options);

            assertDoneOrInDoubt(again);
            assertThat(again.exceptionally(unknown -> false)).isCompletedWithValue(false);
        }
    }

    @Test
    void aQueueThatSendsAnAppendAgainAddsNothingAlthoughItsOutcomeIsDropped() {
        PutOptions options = firstAttempt();
        cluster.await(append(1, "paid;", options));
        for (int line = 0; line <= Ledger.MOST_ENTRIES; line++) {
            cluster.await(append(1, ".", firstAttempt()));
        }
        restart(1, 2, 3);

        assertThat(cluster.failureOf(append(2, "paid;", options))).isInstanceOf(IndeterminateException.class);
        assertThat(content().replace(".", "")).isEqualTo("paid;");
    }

    @Test
    void aLongBacklogOfAQueueIsAppended() {
        List<PutOptions> backlog = Stream.generate(this::firstAttempt)
                .limit(2 * Ledger.MOST_ENTRIES)
                .toList();
        cluster.pass(Duration.ofMinutes(5));

        backlog.forEach(options -> cluster.await(append(1, ".", options)));

        assertThat(content()).hasSameSizeAs(backlog);
    }
}
