package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the promises of the public API on three complete nodes without sockets and disks. */
@Execution(ExecutionMode.CONCURRENT)
class InMemoryClusterTest {
    private static final int CHUNK = 64 * 1024;

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();
    private Bucket a;
    private Bucket b;
    private Bucket c;

    @BeforeEach
    void startThreeNodes() throws Exception {
        for (String label : List.of("a", "b", "c")) {
            var options = KeplerOptions.inMemory(label, network).chunkSizeBytes(CHUNK);
            if (!nodes.isEmpty()) {
                options.seeds("127.0.0.1:4000");
            }
            nodes.add(start(options.build()));
        }
        Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            for (KeplerNode node : nodes) {
                ClusterStatus status = node.cluster().status();
                assertThat(status.settled()).isTrue();
                assertThat(status.members()).filteredOn(m -> m.owner()).hasSize(3);
            }
        });
        a = nodes.get(0).cluster().createBucket("files");
        b = nodes.get(1).cluster().bucket("files");
        c = nodes.get(2).cluster().bucket("files");
        // Each node must see the bucket now, because some tests cut a node off.
        for (Bucket bucket : List.of(a, b, c)) {
            assertThat(bucket.list("")).isEmpty();
        }
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    /** Unused chunks are collected at once, so that every test also covers collection. */
    private static KeplerNode start(KeplerOptions options) throws IOException {
        RetentionTimes hasty = new RetentionTimes(
                Duration.ofMillis(200),
                Duration.ofMillis(500),
                Duration.ofSeconds(2),
                Duration.ofSeconds(2),
                Duration.ofDays(1),
                Duration.ofDays(7),
                Duration.ofSeconds(1),
                Duration.ofMinutes(5),
                Duration.ofDays(30));
        return new NodeStartup(options, hasty).start();
    }

    @Test
    void overwritesAndDeletesFreeTheirSpaceOnEveryNode() throws Exception {
        a.put("kept", random(3 * CHUNK));
        b.put("overwritten", random(5 * CHUNK));
        c.put("deleted", random(7 * CHUNK));

        a.put("overwritten", random(2 * CHUNK));
        b.delete("deleted");

        // The owners of a register release a replaced version in turns, 20 s apart, in case the first one fails.
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(nodes.get(1).cluster().status().members())
                        .allSatisfy(member -> assertThat(member.bytesUsed()).isEqualTo(5L * CHUNK)));
        assertThat(read(c, "kept")).isEqualTo(random(3 * CHUNK));
        assertThat(read(c, "overwritten")).isEqualTo(random(2 * CHUNK));
    }

    @Test
    void aChunkIsExplainedByItsReferences() throws Exception {
        byte[] content = random(CHUNK);
        a.put("photo", content, PutOptions.defaults().withDurability(Durability.ALL));

        ChunkReport report = ClusterAdmin.of(nodes.get(2).cluster()).chunk(ChunkId.of(ByteBuffer.wrap(content)));

        assertThat(report.copies()).hasSize(3).allSatisfy(copy -> {
            assertThat(copy.owner()).isTrue();
            assertThat(copy.state()).isEqualTo(ChunkReport.Copy.State.LIVE);
            assertThat(copy.why()).isEqualTo("kept for files/photo");
            assertThat(copy.references()).hasSize(1);
        });
    }

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private static byte[] read(Bucket bucket, String key) throws IOException {
        try (InputStream in = bucket.open(key)) {
            return in.readAllBytes();
        }
    }

    @Test
    void everyNodeReadsAnAcknowledgedWrite() throws Exception {
        for (int size : new int[] {0, 1, 16 * 1024, 16 * 1024 + 1, CHUNK - 1, CHUNK, CHUNK + 1, 5 * CHUNK + 7}) {
            byte[] content = random(size);

            FileInfo info = a.put("file-" + size, new ByteArrayInputStream(content), PutOptions.defaults());

            assertThat(info.sizeBytes()).isEqualTo(size);
            assertThat(info.receipt().orElseThrow().fsyncedCopies()).isGreaterThanOrEqualTo(2);
            assertThat(read(b, "file-" + size)).isEqualTo(content);
            assertThat(read(c, "file-" + size)).isEqualTo(content);
        }
    }

    @Test
    void rangesAreRightAtEveryBoundary() throws Exception {
        byte[] content = random(3 * CHUNK + 10);
        a.put("ranged", content);
        FileSnapshot snapshot = b.snapshot("ranged", GetOptions.defaults());

        for (int from : new int[] {0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK, 3 * CHUNK + 9, 3 * CHUNK + 10}) {
            for (int length : new int[] {0, 1, 2, CHUNK, CHUNK + 1, 2 * CHUNK}) {
                if (from + length <= content.length) {
                    try (InputStream in = snapshot.stream(from, length)) {
                        byte[] expected = java.util.Arrays.copyOfRange(content, from, from + length);
                        assertThat(in.readAllBytes()).isEqualTo(expected);
                    }
                }
            }
        }
        assertThatThrownBy(() -> snapshot.stream(1, content.length)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    @Tag("long")
    void aThousandChunksAndMoreMakeATree() throws Exception {
        int size = 2100 * CHUNK + 5;
        byte[] pattern = random(CHUNK);
        InputStream content = new InputStream() {
            private int at;

            @Override
            public int read() {
                return at == size ? -1 : pattern[(at / CHUNK + at++) % CHUNK] & 0xff;
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                int n = 0;
                for (int next; n < length && (next = read()) >= 0; n++) {
                    target[offset + n] = (byte) next;
                }
                return n == 0 && length > 0 ? -1 : n;
            }
        };

        a.put("big", content, PutOptions.defaults());

        FileSnapshot snapshot = c.snapshot("big", GetOptions.defaults());
        assertThat(snapshot.info().sizeBytes()).isEqualTo(size);
        for (int at : new int[] {0, CHUNK, 1000 * CHUNK, 2047 * CHUNK + 3, 2048 * CHUNK, size - 1}) {
            try (InputStream in = snapshot.stream(at, 1)) {
                assertThat(in.read()).isEqualTo(pattern[(at / CHUNK + at) % CHUNK] & 0xff);
            }
        }
        ClusterAdmin admin = ClusterAdmin.of(nodes.get(1).cluster());
        assertThat(admin.chunks("files", "big", 1_100, 1_000)).hasSize(1_000);
        assertThat(admin.chunks("files", "big", 2_095, 1_000)).hasSize(6);
    }

    @Test
    void theChunksOfAFileAreNamedInTheirOrder() throws Exception {
        byte[] content = random(2 * CHUNK + 5);
        a.put("photo", content, PutOptions.defaults().withDurability(Durability.ALL));
        a.put("note", new byte[10]);
        ClusterAdmin cluster = ClusterAdmin.of(nodes.get(2).cluster());
        List<ChunkId> expected = List.of(
                ChunkId.of(ByteBuffer.wrap(content, 0, CHUNK)),
                ChunkId.of(ByteBuffer.wrap(content, CHUNK, CHUNK)),
                ChunkId.of(ByteBuffer.wrap(content, 2 * CHUNK, 5)));

        assertThat(cluster.chunks("files", "photo", 0, 1_000)).isEqualTo(expected);
        assertThat(cluster.chunks("files", "photo", 1, 1)).isEqualTo(expected.subList(1, 2));
        assertThat(cluster.chunks("files", "photo", 3, 1)).isEmpty();
        assertThat(cluster.chunks("files", "note", 0, 1)).isEmpty();
        assertThatThrownBy(() -> cluster.chunks("files", "none", 0, 1)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> cluster.chunks("files", "photo", -1, 1)).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> cluster.chunks("files", "photo", 0, 1_001))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void everyNodeShowsAndControlsTheRepairOfAllMembers() throws Exception {
        ClusterRepair repair = ClusterAdmin.of(nodes.get(1).cluster()).repair();
        assertThat(repair.status().nodes()).extracting(RepairStatus::label).containsExactly("a", "b", "c");
        assertThat(repair.status().silent()).isEmpty();

        RepairReport report = repair.pause(RepairJob.QUEUE, nodes.get(0).id());
        assertThat(report.nodes()).hasSize(1);
        assertThat(repair.status().nodes())
                .extracting(node -> node.job(RepairJob.QUEUE).orElseThrow().state())
                .containsExactly(JobProgress.State.PAUSED, JobProgress.State.WAITING, JobProgress.State.WAITING);
        assertThat(repair.throttle(7_000_000).nodes())
                .extracting(RepairStatus::bandwidthBytesPerSecond)
                .containsOnly(7_000_000L);
        assertThatThrownBy(() -> repair.throttle(5))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("100000");

        nodes.get(1).close();
        assertThatThrownBy(repair::status).isInstanceOf(UnavailableException.class);
        assertThatThrownBy(() -> repair.resume(RepairJob.QUEUE)).isInstanceOf(UnavailableException.class);
    }

    @Test
    void sameContentIsStoredOnce() throws Exception {
        byte[] content = random(4 * CHUNK);
        a.put("one", content);
        b.put("two", content);

        // A put does not wait for the third copy.
        Awaitility.await()
                .untilAsserted(() -> assertThat(nodes.get(0).cluster().status().members())
                        .allSatisfy(member -> assertThat(member.bytesUsed()).isEqualTo(4L * CHUNK)));
    }

    @Test
    void ofTwoConditionalWritersOnOneBaseOneWins() throws Exception {
        FileInfo base = a.put("counter", new byte[] {1});
        b.put("counter", new byte[] {2}, PutOptions.ifMatch(base.etag()));

        assertThatThrownBy(() -> c.put("counter", new byte[] {3}, PutOptions.ifMatch(base.etag())))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("etag");
        assertThatThrownBy(() -> c.put("counter", new byte[] {3}, PutOptions.ifAbsent()))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(read(a, "counter")).containsExactly(2);
    }

    @Test
    void aLowerFencingTokenIsRefusedAlsoAfterADelete() throws Exception {
        a.put("lock", new byte[] {1}, PutOptions.defaults().withFencingToken(7));
        assertThatThrownBy(() ->
                        b.put("lock", new byte[] {2}, PutOptions.defaults().withFencingToken(6)))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("7");
        a.delete("lock", DeleteOptions.defaults().withFencingToken(8));

        assertThatThrownBy(() ->
                        b.put("lock", new byte[] {2}, PutOptions.defaults().withFencingToken(7)))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void theSameVersionHappensOnce() throws Exception {
        PutOptions twice = PutOptions.defaults().retryOf(new VersionId(new UUID(1, 2)));

        FileInfo first = a.put("idempotent", random(3 * CHUNK), twice);
        FileInfo again = c.put("idempotent", random(3 * CHUNK), twice);
        b.put("idempotent", new byte[] {9}, PutOptions.ifMatch(first.etag()));
        FileInfo late = a.put("idempotent", random(3 * CHUNK), twice);

        assertThat(again.version()).isEqualTo(first.version());
        assertThat(late.version()).isEqualTo(first.version());
        assertThat(read(c, "idempotent")).containsExactly(9);
    }

    @Test
    void aRepeatedDeleteDoesNotDeleteWhatWasWrittenSince() throws Exception {
        FileInfo old = a.put("report", new byte[] {1});
        VersionId sent = new VersionId(new UUID(1, 3));
        assertThat(a.delete("report", DeleteOptions.defaults().withVersion(sent)))
                .isTrue();
        c.put("report", new byte[] {2}, PutOptions.ifAbsent());

        assertThat(b.delete("report", DeleteOptions.defaults().retryOf(sent))).isTrue();
        assertThat(b.delete("report", DeleteOptions.ifMatch(old.etag()).retryOf(sent)))
                .isTrue();

        assertThat(read(c, "report")).containsExactly(2);

        c.put("report", new byte[] {3});
        try {
            assertThat(b.delete("report", DeleteOptions.defaults().retryOf(sent)))
                    .isTrue();
        } catch (IndeterminateException unknown) {
            // A put that took one round does not know what it has replaced. It takes two after a higher ballot.
            assertThat(unknown.version()).isEqualTo(sent);
        }
        assertThat(read(c, "report")).containsExactly(3);
    }

    @Test
    void anInterruptedDeleteIsUnavailableOnlyIfNothingIsDeleted() throws Exception {
        for (int i = 0; i < 50; i++) {
            String key = "interrupted-" + i;
            a.put(key, new byte[] {1});
            Thread.currentThread().interrupt();
            try {
                a.delete(key);
                // The call was over before it had to wait.
                assertThat(Thread.interrupted()).isTrue();
            } catch (UnavailableException unchanged) {
                assertThat(Thread.interrupted()).isTrue();
                // This write through the same node comes after everything that the delete has left.
                a.put(key + "-later", new byte[] {1});
                assertThat(a.find(key)).isPresent();
            } catch (IndeterminateException maybe) {
                assertThat(Thread.interrupted()).isTrue();
                a.delete(key, DeleteOptions.defaults().retryOf(maybe.version()));
                assertThat(a.find(key)).isEmpty();
            }
        }
    }

    @Test
    void aFileMayBeWrittenAnyNumberOfTimesUnderIdsOfTheCallersChoice() throws Exception {
        int moreThanOwnersRemember = 70;
        for (int i = 1; i <= moreThanOwnersRemember; i++) {
            PutOptions named = PutOptions.defaults().withVersion(new VersionId(new UUID(3, i)));
            a.put("busy", new byte[] {(byte) i}, named);
            assertThat(b.delete("busy")).isTrue();
        }

        FileInfo last = c.put("busy", new byte[] {1}, PutOptions.defaults().withVersion(new VersionId(new UUID(3, 0))));

        assertThat(last.version()).isEqualTo(new VersionId(new UUID(3, 0)));
        assertThat(read(a, "busy")).containsExactly(1);
    }

    @Test
    void aDeletedFileIsGoneEverywhere() throws Exception {
        a.put("gone", new byte[] {1});

        assertThat(b.delete("gone")).isTrue();
        assertThat(c.delete("gone")).isFalse();
        assertThat(c.find("gone")).isEmpty();
        assertThat(a.list("")).isEmpty();
    }

    @Test
    void aStreamThatBreaksLeavesNothing() throws Exception {
        InputStream broken = new InputStream() {
            private int left = 3 * CHUNK;

            @Override
            public int read() throws IOException {
                if (left-- == 0) {
                    throw new IOException("the client went away");
                }
                return left & 0xff;
            }
        };

        assertThatThrownBy(() -> a.put("broken", broken, PutOptions.defaults()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("went away");

        assertThat(a.find("broken")).isEmpty();
        Awaitility.await()
                .untilAsserted(() -> assertThat(nodes.get(0).cluster().status().members())
                        .allSatisfy(member -> assertThat(member.chunks()).isZero()));
    }

    @Test
    void listsAreFoldedAtTheDelimiterAndSplitIntoPages() throws Exception {
        for (String key : List.of("a/1", "a/2", "b/c/1", "b/d", "e", "ä", "\uD83D\uDE00", "%", "..", "a//x")) {
            a.put(key, key.getBytes(StandardCharsets.UTF_8));
        }

        List<String> seen = new ArrayList<>();
        ListOptions options = ListOptions.prefix("").withDelimiter("/").withPageSize(2);
        ListPage page = b.listPage(options);
        while (true) {
            page.files().forEach(file -> seen.add(file.key()));
            seen.addAll(page.commonPrefixes());
            if (page.next().isEmpty()) {
                break;
            }
            page = b.listPage(options.withAfter(page.next().get()));
        }

        assertThat(seen).containsExactlyInAnyOrder("%", "..", "a/", "b/", "e", "ä", "\uD83D\uDE00");
        assertThat(c.listPage(ListOptions.prefix("b/").withDelimiter("/")).commonPrefixes())
                .containsExactly("b/c/");
        assertThat(c.list("a")).extracting(FileInfo::key).containsExactly("a//x", "a/1", "a/2");
    }

    @Test
    void withoutAMajorityQuorumCallsAreRefusedAndLocalAndFastOnesWork() throws Exception {
        a.put("before", new byte[] {1});
        read(a, "before");
        network.isolate(nodes.get(1).id());
        network.isolate(nodes.get(2).id());

        assertThatThrownBy(() -> a.put("during", new byte[] {2})).isInstanceOf(UnavailableException.class);
        assertThatThrownBy(() -> a.find("before")).isInstanceOf(UnavailableException.class);
        assertThatThrownBy(() -> a.list("").iterator().hasNext()).hasCauseInstanceOf(UnavailableException.class);
        assertThat(a.snapshot("before", GetOptions.local()).stream().readAllBytes())
                .containsExactly(1);
        a.put("small", new byte[] {3}, PutOptions.defaults().withDurability(Durability.FAST));
        a.put("large", random(2 * CHUNK), PutOptions.defaults().withDurability(Durability.FAST));
        assertThat(a.snapshot("small", GetOptions.local()).stream().readAllBytes())
                .containsExactly(3);
        assertThat(a.snapshot("large", GetOptions.local()).stream().readAllBytes())
                .isEqualTo(random(2 * CHUNK));

        network.heal(nodes.get(1).id());
        network.heal(nodes.get(2).id());

        Awaitility.await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(() -> {
            assertThat(read(c, "small")).containsExactly(3);
            assertThat(read(c, "large")).isEqualTo(random(2 * CHUNK));
        });
    }

    @Test
    void allMeansEveryOwnerOfEveryPart() throws Exception {
        PutOptions all = PutOptions.defaults().withDurability(Durability.ALL);

        assertThat(a.put("small", new byte[] {1}, all).receipt().orElseThrow().fsyncedCopies())
                .isEqualTo(3);
        assertThat(a.put("large", random(3 * CHUNK), all)
                        .receipt()
                        .orElseThrow()
                        .fsyncedCopies())
                .isEqualTo(3);
        network.isolate(nodes.get(2).id());
        PutOptions brief = PutOptions.defaults().withDurability(Durability.ALL).withTimeout(Duration.ofSeconds(2));
        assertThatThrownBy(() -> a.put("small", new byte[] {2}, brief))
                .isInstanceOfAny(UnavailableException.class, IndeterminateException.class);
        assertThatThrownBy(() -> a.put("large", random(4 * CHUNK), brief))
                .isInstanceOfAny(UnavailableException.class, IndeterminateException.class);
        assertThat(read(b, "large")).isEqualTo(random(3 * CHUNK));
    }

    @Test
    void aLocalListingNamesWhatThisNodeHasOnAnySideOfAPartition() throws Exception {
        a.put("before", new byte[] {1});
        a.put("gone", new byte[] {1});
        a.delete("gone");
        network.isolate(nodes.get(1).id());
        network.isolate(nodes.get(2).id());
        a.put("fast", new byte[] {2}, PutOptions.defaults().withDurability(Durability.FAST));
        a.delete("before", DeleteOptions.defaults().withDurability(Durability.FAST));

        ListOptions local = ListOptions.prefix("").withConsistency(Consistency.LOCAL);

        assertThat(a.listPage(local).files()).extracting(FileInfo::key).containsExactly("fast");
        assertThatThrownBy(() -> a.head("before", GetOptions.local())).isInstanceOf(NotFoundException.class);
        network.heal(nodes.get(1).id());
        network.heal(nodes.get(2).id());
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(c.list("")).extracting(FileInfo::key).containsExactly("fast"));
    }

    @Test
    void aLocalListingFoldsAlsoWhileAFastDeleteOfTheFirstFileOfAFolderWaits() throws Exception {
        for (String key : List.of("x/1", "x/2", "y/1", "y/2", "z")) {
            a.put(key, new byte[] {1});
            Awaitility.await().ignoreExceptions().untilAsserted(() -> a.head(key, GetOptions.local()));
        }
        ListOptions local = ListOptions.prefix("").withDelimiter("/").withConsistency(Consistency.LOCAL);
        assertThat(a.listPage(local).commonPrefixes()).containsExactly("x/", "y/");
        ListPage first = a.listPage(local.withPageSize(1));
        assertThat(first.commonPrefixes()).containsExactly("x/");
        assertThat(a.listPage(local.withAfter(first.next().orElseThrow())).commonPrefixes())
                .containsExactly("y/");

        network.isolate(nodes.get(1).id());
        network.isolate(nodes.get(2).id());
        DeleteOptions fast = DeleteOptions.defaults().withDurability(Durability.FAST);
        for (String key : List.of("x/1", "y/1", "y/2")) {
            a.delete(key, fast);
        }

        assertThat(a.listPage(local).commonPrefixes()).containsExactly("x/");
        assertThat(a.listPage(local).files()).extracting(FileInfo::key).containsExactly("z");
    }

    @Test
    void aFileDeletedWhileAnOwnerIsDownDoesNotComeBackWithIt() throws Exception {
        a.put("deleted", random(2 * CHUNK));
        Awaitility.await().untilAsserted(() -> c.head("deleted", GetOptions.local()));
        network.isolate(nodes.get(2).id());
        a.delete("deleted");
        network.heal(nodes.get(2).id());

        assertThat(a.find("deleted")).isEmpty();
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThatThrownBy(() -> c.head("deleted", GetOptions.local()))
                        .isInstanceOf(NotFoundException.class));
        assertThat(b.list("")).isEmpty();
    }

    @Test
    void aNodeThatReturnsGetsTheWritesThatItMissed() throws Exception {
        network.isolate(nodes.get(2).id());
        a.put("missed", random(3 * CHUNK));
        a.put("tiny", new byte[] {5});
        network.heal(nodes.get(2).id());

        Awaitility.await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(() -> {
            assertThat(c.snapshot("tiny", GetOptions.local()).stream().readAllBytes())
                    .containsExactly(5);
            assertThat(nodes.get(2).cluster().status().members())
                    .filteredOn(member -> member.id().equals(nodes.get(2).id()))
                    .allSatisfy(member -> assertThat(member.chunks()).isEqualTo(3));
            assertThat(nodes.get(0).cluster().status().queued()).isZero();
        });
    }

    @Test
    void aFourthNodeGetsItsShare() throws Exception {
        for (int i = 0; i < 40; i++) {
            a.put("chunky-" + i, random(CHUNK + i));
        }
        List<KeplerEvent> events = new CopyOnWriteArrayList<>();
        nodes.get(0).cluster().onEvent(events::add);

        KeplerNode fourth = start(KeplerOptions.inMemory("d", network)
                .chunkSizeBytes(CHUNK)
                .seeds("127.0.0.1:4000")
                .build());
        nodes.add(fourth);

        Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            ClusterStatus status = fourth.cluster().status();
            assertThat(status.settled()).isTrue();
            assertThat(status.members()).filteredOn(m -> m.owner()).hasSize(4);
        });
        Bucket d = fourth.cluster().bucket("files");
        for (int i = 0; i < 40; i++) {
            assertThat(read(d, "chunky-" + i)).isEqualTo(random(CHUNK + i));
        }
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(fourth.cluster().status().members())
                        .filteredOn(member -> member.id().equals(fourth.id()))
                        .allSatisfy(member -> assertThat(member.chunks()).isGreaterThan(20)));
        assertThat(events)
                .filteredOn(KeplerEvent.ViewChanged.class::isInstance)
                .isNotEmpty()
                .doesNotHaveDuplicates();
    }

    @Test
    void wrongNamesAreRefusedWithWhatIsAllowed() {
        assertThatThrownBy(() -> nodes.get(0).cluster().createBucket("No"))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("3 to 63");
        assertThatThrownBy(() -> a.put("", new byte[0])).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> a.put("k".repeat(1025), new byte[0]))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("1025");
        assertThatThrownBy(() -> a.put("\uD800", new byte[0])).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> nodes.get(1).cluster().bucket("nowhere").put("k", new byte[0]))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("createBucket");
    }

    @Test
    void halfASurrogatePairNeverStandsForAQuestionMark() throws Exception {
        String half = "a\uD800";
        ListOptions all = ListOptions.prefix("");
        VersionId version = a.put("a?", new byte[0]).version();

        for (ListOptions options : List.of(ListOptions.prefix(half), all.withAfter(half), all.withDelimiter(half))) {
            assertThatThrownBy(() -> a.listPage(options)).isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> a.conflicts().listPage(options)).isInstanceOf(InvalidRequestException.class);
        }
        assertThatThrownBy(() -> a.conflicts().drop(half, version)).isInstanceOf(InvalidRequestException.class);
        assertThat(a.put("a\uFFFD", new byte[0]).key()).isEqualTo("a\uFFFD");
    }

    @Test
    void aBucketWithFilesIsNotDeleted() throws Exception {
        a.put("file", new byte[0]);
        assertThatThrownBy(() -> nodes.get(1).cluster().deleteBucket("files"))
                .isInstanceOf(PreconditionFailedException.class);
        a.delete("file");
        nodes.get(1).cluster().deleteBucket("files");

        assertThat(nodes.get(2).cluster().buckets()).isEmpty();
        assertThatThrownBy(() -> nodes.get(0).cluster().deleteBucket("files"))
                .as("through a node that remembers the bucket")
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void theSameOptionsStartAnotherNode() throws Exception {
        KeplerOptions options =
                KeplerOptions.inMemory("again", InMemoryNetwork.create()).build();
        NodeId first;
        try (KeplerNode node = KeplerNode.start(options)) {
            first = node.id();
            node.cluster().createBucket("files");
        }

        try (KeplerNode node = KeplerNode.start(options)) {
            assertThat(node.id()).isNotEqualTo(first);
            assertThat(node.cluster().buckets()).isEmpty();
        }
    }

    @Test
    void aCallOnANewNodeWaitsUntilItHasJoined() throws Exception {
        network.split(nodes.stream().map(KeplerNode::id).collect(Collectors.toSet()));
        KeplerNode late = start(
                KeplerOptions.inMemory("d", network).seeds("127.0.0.1:4000").build());
        nodes.add(late);

        CompletableFuture<Bucket> created = late.cluster().createBucketAsync("late");
        assertThat(created).isNotDone();
        network.unite();

        // VirtualTimeLimitsTest checks how long that takes.
        assertThat(created).succeedsWithin(Duration.ofSeconds(60));
        assertThat(nodes.get(0).cluster().buckets())
                .extracting(BucketInfo::name)
                .contains("late");
    }

    @Test
    void theLaterOfTwoFastWritesStaysHoweverLateTheEarlierOneIsDelivered() throws Exception {
        network.isolate(nodes.get(1).id());
        network.isolate(nodes.get(2).id());
        a.put("fast", new byte[] {1}, PutOptions.defaults().withDurability(Durability.FAST));
        FileInfo earlier = a.put("gone", new byte[] {1}, PutOptions.defaults().withDurability(Durability.FAST));
        // The order of writes within one millisecond is random while nodes are cut off.
        Awaitility.await()
                .until(() -> Instant.now().isAfter(earlier.modifiedAt().plusMillis(1)));
        FileInfo later = b.put("fast", new byte[] {2}, PutOptions.defaults().withDurability(Durability.FAST));
        assertThat(later.modifiedAt()).isAfter(earlier.modifiedAt());
        b.put("gone", new byte[] {2}, PutOptions.defaults().withDurability(Durability.FAST));
        b.delete("gone", DeleteOptions.defaults().withDurability(Durability.FAST));

        network.heal(nodes.get(2).id());
        Awaitility.await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(() -> {
            assertThat(read(c, "fast")).containsExactly(1);
            assertThat(read(c, "gone")).containsExactly(1);
        });
        network.heal(nodes.get(1).id());

        Awaitility.await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(() -> {
            assertThat(read(c, "fast")).containsExactly(2);
            assertThat(c.find("gone")).isEmpty();
        });
        assertThat(c.find("fast").orElseThrow().version()).isEqualTo(later.version());
        assertThat(c.find("fast").orElseThrow().modifiedAt()).isEqualTo(later.modifiedAt());
    }

    @Test
    void aFastWriteToAKeyThatIsWrittenOftenIsDelivered() throws Exception {
        for (int i = 0; i < 80; i++) {
            a.put("busy", new byte[] {(byte) i});
        }
        // Clocks decide which of two writes is newer if the second writer has not seen the first one. They count
        // milliseconds.
        Instant last = a.find("busy").orElseThrow().modifiedAt();
        Awaitility.await().until(() -> Instant.now().isAfter(last.plusMillis(1)));
        FileInfo fast = b.put("busy", new byte[] {99}, PutOptions.defaults().withDurability(Durability.FAST));

        Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            assertThat(read(c, "busy")).containsExactly(99);
            assertThat(nodes.get(1).cluster().status().queued()).isZero();
        });
        assertThat(c.find("busy").orElseThrow().version()).isEqualTo(fast.version());
    }

    @Test
    void aConditionalPutWithoutATokenKeepsTheStoredOne() throws Exception {
        FileInfo fenced = a.put("lock", new byte[] {1}, PutOptions.defaults().withFencingToken(7));
        b.put("lock", new byte[] {2}, PutOptions.ifMatch(fenced.etag()));
        assertThatThrownBy(() ->
                        c.put("lock", new byte[] {3}, PutOptions.defaults().withFencingToken(6)))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(a.delete("lock")).isTrue();
        b.put("lock", new byte[] {2}, PutOptions.ifAbsent());

        assertThatThrownBy(() ->
                        c.put("lock", new byte[] {3}, PutOptions.defaults().withFencingToken(6)))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("7");
    }

    @Test
    void noWriteLowersTheFencingToken() throws Exception {
        network.isolate(nodes.get(2).id());
        a.put("fenced", new byte[] {1}, PutOptions.defaults().withFencingToken(7));
        network.heal(nodes.get(2).id());

        // The node that has missed the token writes without reading first, as soon as it reaches the others again.
        Awaitility.await()
                .ignoreExceptions()
                .until(() -> c.put("fenced", new byte[] {2}).sizeBytes() == 1);
        c.put("fenced", new byte[] {3});
        assertThat(read(a, "fenced")).containsExactly(3);
        assertThatThrownBy(() ->
                        b.put("fenced", new byte[] {4}, PutOptions.defaults().withFencingToken(6)))
                .isInstanceOfSatisfying(
                        PreconditionFailedException.class,
                        refused -> assertThat(refused.storedToken()).hasValue(7));

        c.put("fenced", new byte[] {5}, PutOptions.defaults().withDurability(Durability.FAST));
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(read(a, "fenced")).containsExactly(5));
        assertThatThrownBy(() ->
                        b.put("fenced", new byte[] {4}, PutOptions.defaults().withFencingToken(6)))
                .isInstanceOf(PreconditionFailedException.class);
        b.put("fenced", new byte[] {6}, PutOptions.defaults().withFencingToken(7));
    }

    @Test
    void aDeleteOfNothingStoresItsFencingToken() throws Exception {
        assertThat(a.delete("lock", DeleteOptions.defaults().withFencingToken(5)))
                .isFalse();
        assertThat(a.delete("lock", DeleteOptions.defaults().withFencingToken(5)))
                .isFalse();
        assertThat(a.delete("lock")).isFalse();

        assertThatThrownBy(() ->
                        b.put("lock", new byte[] {1}, PutOptions.defaults().withFencingToken(4)))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("5");
        b.put("lock", new byte[] {1}, PutOptions.defaults().withFencingToken(5));
    }

    @Test
    void anUnknownBucketIsNotReportedAsMissing() throws Exception {
        network.isolate(nodes.get(2).id());
        nodes.get(0).cluster().createBucket("late").put("file", new byte[] {1});
        Bucket late = nodes.get(2).cluster().bucket("late");

        assertThatThrownBy(() -> late.snapshot("file", GetOptions.local()))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("cannot tell whether bucket 'late' exists");
        network.heal(nodes.get(2).id());

        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(late.snapshot("file", GetOptions.local()).stream()
                                .readAllBytes())
                        .containsExactly(1));
        assertThatThrownBy(() -> nodes.get(2).cluster().bucket("never").snapshot("file", GetOptions.local()))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("there is no bucket");
    }
}
