package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends a write twice as a proxy does: both requests have the same id, and both claim to be the first attempt. */
class RepeatedRequestsTest {
    private static final String KEY = "log";

    /** More writes than the row of an owner remembers. */
    private static final int MANY = 70;

    private VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private int ids;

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

    /** Any other failure would tell the caller that nothing has happened. */
    private void assertDoneOrInDoubt(CompletableFuture<?> repetition) {
        cluster.until(repetition::isDone);
        if (repetition.isCompletedExceptionally()) {
            assertThat(cluster.failureOf(repetition)).isInstanceOf(IndeterminateException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({"THREE, 1, 0, 1", "FOUR, 1, 1, 100", "FIVE, 1, 0, 1", "FIVE, 1, 10, 100", "FIVE, 2, 1, 1"})
    void theRepetitionOfAnAppendReportsTheFirstAttempt(FormatLevel level, int node, int between, int words) {
        cluster = new VirtualCluster(3, level);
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

    /** @param ownersAnswer false for owners of a release that does not know the question */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFirstAttemptThatIsOnlyLateIsAppended(boolean ownersAnswer) {
        cluster.network.courier((from, to, kind) -> !ownersAnswer && kind == MessageKind.RECALL ? Courier.LOST : 0);
        put("start;");
        PutOptions options = firstAttempt();
        appendOthers(MANY);
        cluster.node(3).restart();
        cluster.pass(Duration.ofSeconds(30));

        cluster.await(append(2, "paid;", options));

        assertThat(content()).isEqualTo("start;" + ".".repeat(MANY) + "paid;");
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
}
