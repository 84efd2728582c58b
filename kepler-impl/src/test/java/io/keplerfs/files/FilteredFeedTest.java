package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.work.FeedQuery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows one prefix of a bucket, and waits for its changes, as the watcher of a directory does. */
@Tag("long")
class FilteredFeedTest {
    private static final List<String> INBOX = List.of("inbox/");
    private static final Duration SOON = Duration.ofSeconds(1);

    private VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private final Multiset<MessageKind> requests = EnumMultiset.create(MessageKind.class);
    private Optional<String> cursor = Optional.empty();

    private void countRequests() {
        requests.clear();
        cluster.network.courier((from, to, kind) -> {
            requests.add(kind, from.equals(to) ? 0 : 1);
            return 0;
        });
    }

    private void put(String key) {
        cluster.await(cluster.node(1).bucket().putAsync(key, new byte[] {1}));
    }

    private CompletableFuture<ChangePage> ask(int node, boolean waits) {
        return ((InnerBucket) cluster.node(node).bucket()).changePageAsync(new FeedQuery(cursor, INBOX, waits));
    }

    /** Reads all that is waiting. */
    private List<String> read() {
        List<String> keys = new ArrayList<>();
        ChangePage page;
        do {
            page = cluster.await(ask(2, false));
            page.changes().forEach(change -> keys.add(change.key()));
            cursor = Optional.of(page.cursor());
        } while (page.more());
        return keys;
    }

    private CompletableFuture<ChangePage> held() {
        read();
        CompletableFuture<ChangePage> page = ask(2, true);
        cluster.pass(SOON);
        assertThat(page).isNotDone();
        return page;
    }

    private ChangePage soon(CompletableFuture<ChangePage> page) {
        cluster.pass(SOON);
        assertThat(page).isCompleted();
        cursor = Optional.of(page.join().cursor());
        return page.join();
    }

    private ChangeCursor parsed() {
        return assertDoesNotThrow(() -> ChangeCursor.parse(VirtualCluster.BUCKET, cursor.orElseThrow()));
    }

    private static RegisterKey register(String key) {
        return BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf(VirtualCluster.BUCKET, key);
    }

    /** The values are garbage, so a feed that reads one fails. */
    private void stampOtherKeys(int count) {
        Ballot ballot = new Ballot(1, cluster.node(1).id());
        cluster.nodes.forEach(node -> cluster.await(node.store().write(tables -> {
            IntStream.range(0, count)
                    .forEach(i -> tables.putRegister(
                            new RegisterRow(register("other/" + i), ballot, ballot, new byte[1], new byte[0], true)));
            return true;
        })));
    }

    /** Asks as a subscription does, for ever. */
    private void watch(Bucket bucket, Optional<String> from, List<Change> seen) {
        var unused = ((InnerBucket) bucket)
                .changePageAsync(new FeedQuery(from, INBOX, true))
                .thenAccept(page -> {
                    seen.addAll(page.changes());
                    cluster.loop.after(25_000_000, () -> watch(bucket, Optional.of(page.cursor()), seen));
                });
    }

    /** Twenty puts a second, for thirty seconds. */
    private Multiset<MessageKind> requestsOfPuts(String directory) {
        countRequests();
        for (int number = 0; number < 600; number++) {
            put(directory + number);
            cluster.pass(Duration.ofMillis(50));
        }
        return EnumMultiset.create(requests, MessageKind.class);
    }

    @Test
    void watchersOfAnotherDirectoryOnTwelveNodesReadNothingAndAddFewRequests() {
        cluster = new VirtualCluster(12, FormatLevel.NEWEST);
        Multiset<MessageKind> alone = requestsOfPuts("before/");
        List<Change> seen = new ArrayList<>();
        cluster.nodes.forEach(node -> watch(node.bucket(), Optional.empty(), seen));
        cluster.pass(SOON);

        Multiset<MessageKind> watched = requestsOfPuts("other/");

        // Each node reads the record of the bucket every 10 s, from at most three owners.
        assertThat(watched.count(MessageKind.QUERY) - alone.count(MessageKind.QUERY))
                .isLessThanOrEqualTo(12 * 3 * 3);
        assertThat(watched.count(MessageKind.STAMPED)).isLessThanOrEqualTo(12 * 11 * 3);
        assertThat(watched.count(MessageKind.FEED_WAKEUP)).isZero();
        assertThat(watched.size()).isLessThanOrEqualTo(alone.size() * 3 / 2);
        assertThat(seen).isEmpty();
        put("inbox/new");
        cluster.pass(SOON);
        assertThat(seen).extracting(Change::key).containsOnly("inbox/new").hasSizeGreaterThanOrEqualTo(12);
    }

    @Test
    void anEmptyPageIsHeldForTenSecondsWithoutAMessageAndOtherKeysDoNotEndThat() {
        cluster.await(cluster.node(1).cluster.createBucketAsync("files2"));
        CompletableFuture<ChangePage> page = held();
        countRequests();
        put("inbox");
        put("inboxes/a");
        cluster.await(cluster.node(1).cluster.bucket("files2").putAsync("inbox/a", new byte[1]));
        cluster.pass(Duration.ofMillis(8_500));

        assertThat(page).isNotDone();
        assertThat(requests).doesNotContain(MessageKind.STAMPED, MessageKind.FEED_WAKEUP);
        assertThat(soon(page).more()).isFalse();
        assertThat(page.join().caughtUpAt()).isPresent();
    }

    @Test
    void aPutOrADeleteEndsTheWaitAndEachOwnerSendsOneWakeup() {
        CompletableFuture<ChangePage> page = held();
        countRequests();
        IntStream.range(0, 5).forEach(i -> put("inbox/" + i));

        assertThat(soon(page).more()).isTrue();
        assertThat(requests.count(MessageKind.FEED_WAKEUP)).isEqualTo(2);
        assertThat(read()).hasSize(5);

        page = held();
        cluster.delete(3, "inbox/0");
        assertThat(soon(page).more()).isTrue();
        assertThat(read()).containsExactly("inbox/0");
    }

    @Test
    void aWakeupThatComesBeforeTheScanHasEndedCounts() {
        read();
        cluster.network.courier((from, to, kind) -> {
            boolean isToThird = to.equals(cluster.node(3).id());
            if (isToThird && kind == MessageKind.ACCEPT) {
                return Courier.LOST;
            }
            return isToThird && kind == MessageKind.STAMPED ? 500 : 0;
        });
        CompletableFuture<ChangePage> page = ask(2, true);
        cluster.pass(Duration.ofMillis(100));
        put("inbox/a");

        assertThat(soon(page).more()).isTrue();
        assertThat(read()).containsExactly("inbox/a");
    }

    @Test
    void ownersThatHaveRestartedSendNoWakeupAndTheChangeComesWithTheNextPage() {
        cluster = new VirtualCluster(6, FormatLevel.NEWEST);
        VirtualCluster.Node reader = cluster.node(2);
        String key = IntStream.range(0, 100)
                .mapToObj(i -> "inbox/" + i)
                .filter(one -> !reader.views.ownersOf(register(one)).owners().contains(reader.id()))
                .findFirst()
                .orElseThrow();
        CompletableFuture<ChangePage> page = held();
        cluster.nodes.stream().filter(node -> node != reader).forEach(VirtualCluster.Node::restart);
        cluster.pass(SOON);
        put(key);

        assertThat(cluster.await(page).more()).isFalse();
        cursor = Optional.of(page.join().cursor());
        assertThat(read()).containsExactly(key);
    }

    @Test
    void aNewViewEndsTheWait() {
        cluster = new VirtualCluster(3);
        CompletableFuture<ChangePage> page = held();
        long beganNanos = cluster.loop.nowNanos();
        cluster.join();

        soon(page);
        assertThat(Duration.ofNanos(cluster.loop.nowNanos() - beganNanos)).isLessThan(Duration.ofSeconds(8));
    }

    @Test
    void theDeleteOfTheBucketEndsTheWait() {
        CompletableFuture<ChangePage> page = held();
        cluster.await(cluster.node(1).cluster.deleteBucketAsync(VirtualCluster.BUCKET));

        soon(page);
        assertThat(cluster.failureOf(ask(2, true))).isInstanceOf(NotFoundException.class);
    }

    @Test
    void thousandsOfHeldPagesHoldUpNoOtherCallAndShareTheirWakeups() {
        read();
        List<CompletableFuture<ChangePage>> pages = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            pages.add(ask(2, true));
            cluster.pass(Duration.ofMillis(2));
        }

        assertThat(soon(ask(2, false)).changes()).isEmpty();
        assertThat(pages).noneMatch(CompletableFuture::isDone);
        countRequests();
        put("inbox/a");
        cluster.pass(SOON);
        assertThat(pages).allMatch(page -> page.isDone() && page.join().more());
        assertThat(requests.count(MessageKind.FEED_WAKEUP)).isEqualTo(2);
    }

    @Test
    void anOwnerThatRemembersTooMuchLetsFurtherSubscribersPollUntilItHasForgotten() {
        read();
        for (int i = 0; i < 256; i++) {
            String outer = i + "/";
            List<String> prefixes =
                    IntStream.range(0, 64).mapToObj(inner -> outer + inner).toList();
            var unused =
                    ((InnerBucket) cluster.node(2).bucket()).changePageAsync(new FeedQuery(cursor, prefixes, true));
            cluster.pass(Duration.ofMillis(5));
        }

        assertThat(soon(ask(2, true)).more()).isFalse();
        cluster.pass(Duration.ofSeconds(20));
        assertThat(held()).isNotDone();
    }

    @Test
    void aChangeBehindMoreOtherKeysThanOneScanReadsIsFound() {
        read();
        stampOtherKeys(5_000);
        put("inbox/last");

        ChangePage first = soon(ask(2, true));
        assertThat(first.changes()).isEmpty();
        assertThat(first.more()).isTrue();
        assertThat(first.caughtUpAt()).isEmpty();
        assertThat(read()).containsExactly("inbox/last");
    }

    @Test
    void theCursorOfAPagePassesNoChangeThatThePageHasNoRoomFor() {
        stampOtherKeys(50);
        List<String> keys = IntStream.range(0, 300).mapToObj(i -> "inbox/" + i).toList();
        keys.forEach(this::put);

        assertThat(read()).containsAll(keys);
    }

    /** Otherwise a restored owner could give these stamps to other keys, and nobody would notice. */
    @Test
    void aCursorThatPassesOnlyOtherKeysAdvancesAndGetsNewMarks() {
        cluster.pass(Duration.ofSeconds(5));
        read();
        ChangeCursor before = parsed();
        stampOtherKeys(3);

        assertThat(read()).isEmpty();
        assertThat(parsed().positions()).allMatch(position -> position > 0);
        assertThat(parsed().marks().values())
                .hasSize(3)
                .doesNotContainAnyElementsOf(before.marks().values());
    }

    @Test
    void theCursorOfAChangeLeadsToTheLaterChangesOfOtherKeys() {
        put("inbox/a");
        put("other/b");
        cluster.pass(SOON);
        Change change = cluster.await(ask(2, false)).changes().get(0);

        assertThat(cluster.await(cluster.node(2).bucket().changePageAsync(Optional.of(change.cursor())))
                        .changes())
                .extracting(Change::key)
                .containsExactly("other/b");
    }

    @Test
    void aForgottenDeleteEndsAnOldCursorButNotOneThatHasSeenOnlyEmptyPages() {
        put("inbox/deleted");
        read();
        Optional<String> old = cursor;
        cluster.delete(1, "inbox/deleted");
        cluster.pass(SOON);
        read();
        cluster.pass(Duration.ofMinutes(2));
        put("other/deleted");
        cluster.delete(1, "other/deleted");
        cluster.pass(SOON);
        read();
        cluster.pass(VirtualCluster.WEEK.multipliedBy(2).plusMinutes(1));
        var now = cluster.node(1).views.ownership().orElseThrow();
        for (String key : List.of("inbox/deleted", "other/deleted")) {
            RegisterRow row = cluster.look(1, tables -> tables.register(register(key)));
            assertThat(cluster.await(cluster.node(1)
                                    .tombstones
                                    .remove(List.of(row), now.stage(), now.allMembers(), SOON))
                            .removed())
                    .isOne();
        }

        assertThat(read()).isEmpty();
        cursor = old;
        assertThat(cluster.failureOf(ask(2, true))).isInstanceOf(PreconditionFailedException.class);
    }
}
