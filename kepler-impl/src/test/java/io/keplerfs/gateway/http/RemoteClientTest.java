package io.keplerfs.gateway.http;

import static io.keplerfs.DefaultWait.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Conflicts;
import io.keplerfs.Consistency;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FakeBucket;
import io.keplerfs.admin.FakeRepair;
import io.keplerfs.admin.FakeViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.client.RemoteCluster;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the remote client with a real gateway before a fake cluster. */
@Tag("long")
class RemoteClientTest {
    private final GatewayFixture fixture = new GatewayFixture();
    private final KeplerCluster remote = RemoteCluster.connect(
            List.of(URI.create("http://127.0.0.1:" + fixture.port)),
            GatewayFixture.ADMIN,
            RemoteClientTest::thread,
            RemoteClientTest::thread,
            System::nanoTime,
            new Random(5));
    private final ClusterAdmin admin = ClusterAdmin.of(remote);
    private final Bucket box = remote.bucket("box");
    private final byte[] content = new byte[3 << 20];

    private static Thread thread(Runnable work) {
        Thread thread = new Thread(work, "kepler-client");
        thread.setDaemon(true);
        return thread;
    }

    RemoteClientTest() throws IOException {
        new Random(6).nextBytes(content);
    }

    @AfterEach
    void close() {
        remote.close();
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026/q3.pdf",
                "a/..",
                "../a",
                "a/../b",
                "a/./b",
                "./",
                "/..",
                "...",
                "a//b",
                "/a",
                "a/",
                "/",
                "//",
                "%2F",
                "%2e%2e",
                "%",
                "+",
                "a b",
                " ",
                "?",
                "#",
                "a?b=c&d#e",
                "ü/€/𝄞",
                "\\",
                "\u0000\n\t",
                ";:@&=$,'\"<>",
                ".",
                ".."
            })
    void everyKeyArrivesExactly(String key) throws Exception {
        box.put(key, new byte[] {7});
        assertThat(fixture.bucket.files).containsOnlyKeys(key);
        assertThat(box.find(key).orElseThrow().key()).isEqualTo(key);
        assertThat(box.list(key)).extracting(FileInfo::key).containsExactly(key);
        try (InputStream in = box.open(key)) {
            assertThat(in.readAllBytes()).containsExactly(7);
        }
        assertThat(admin.manifestOwners("box", key).get(1).label()).isEqualTo("node-1");
        assertThat(fixture.cluster.lastOwnersKey).isEqualTo(key);
        assertThat(box.delete(key)).isTrue();
        assertThat(box.delete(key)).isFalse();
    }

    @Test
    void theViewIsShownAndChangedThroughTheClient() throws Exception {
        ViewStatus view = admin.views().status();
        assertThat(view).isEqualTo(fixture.cluster.views.status());

        admin.views().drain(FakeViews.ONE);
        admin.views().cancelDrain(FakeViews.GONE);
        admin.views().evict(FakeViews.TWO);
        admin.views().force(List.of(FakeViews.ONE, FakeViews.TWO));

        assertThat(fixture.cluster.views.asked())
                .containsExactly(
                        "drain " + FakeViews.ONE,
                        "cancel " + FakeViews.GONE,
                        "evict " + FakeViews.TWO,
                        "force " + List.of(FakeViews.ONE, FakeViews.TWO));
        assertThatThrownBy(() -> admin.views().evict(new NodeId(new UUID(7, 7))))
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void repairIsShownAndControlledThroughTheClient() throws Exception {
        assertThat(admin.repair().status()).isEqualTo(FakeRepair.REPORT);

        admin.repair().start(RepairJob.SCRUB);
        admin.repair().pause(RepairJob.QUEUE, FakeViews.ONE, FakeViews.TWO);
        admin.repair().resume(RepairJob.QUEUE);
        admin.repair().throttle(1_000_000, FakeViews.TWO);

        assertThat(fixture.cluster.repair.orders())
                .containsExactly(
                        "start scrub []",
                        "pause queue " + List.of(FakeViews.ONE, FakeViews.TWO),
                        "resume queue []",
                        "throttle 1000000 " + List.of(FakeViews.TWO));
        assertThatThrownBy(() -> admin.repair().start(RepairJob.AUDIT)).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void theChunksOfAFileAreNamedThroughTheClient() throws Exception {
        fixture.cluster.createBucket("photos").put("a b", new byte[1]);

        assertThat(admin.chunks("photos", "a b", 1, 10))
                .isEqualTo(fixture.cluster.chunksAsync("photos", "a b", 1, 10).join())
                .hasSize(2);
    }

    @Test
    void aFileComesBackAsItWasPut() throws Exception {
        VersionId version = VersionId.parse("0123456789abcdef0123456789abcdef");
        PutOptions options = PutOptions.defaults()
                .retryOf(version)
                .withContentType("text/plain; charset=utf-8")
                .withMetadata("Auth%or: ü", " Ada 100% ")
                .withFencingToken(4)
                .withDurability(Durability.ALL)
                .withTimeout(Duration.ofSeconds(7));

        FileInfo put = box.put("q3", new ByteArrayInputStream(content), options);

        assertThat(put.receipt())
                .get()
                .extracting(receipt -> receipt.durability())
                .isEqualTo(Durability.ALL);
        FileInfo head = box.head("q3", GetOptions.local().withVerifySha256().withTimeout(Duration.ofSeconds(8)));
        assertThat(head).isEqualTo(put.withReceipt(null));
        assertThat(head.version()).isEqualTo(version);
        assertThat(head.metadata()).containsEntry("auth%or: ü", " Ada 100% ").hasSize(1);
        assertThat(head.sizeBytes()).isEqualTo(content.length);
        assertThat(fixture.bucket.files.get("q3").content()).isEqualTo(content);
        assertThat(fixture.bucket.lastPut).returns(Duration.ofSeconds(7), PutOptions::timeout);
        assertThat(fixture.bucket.lastGet)
                .isEqualTo(GetOptions.local().withVerifySha256().withTimeout(Duration.ofSeconds(8)));
    }

    @Test
    void rangesAreExact() throws Exception {
        box.put("q3", content);
        FileSnapshot snapshot = box.snapshot("q3", GetOptions.defaults());

        for (int[] range :
                new int[][] {{0, 1}, {0, content.length}, {content.length - 1, 1}, {70_000, 1_000_000}, {5, 0}}) {
            try (InputStream in = snapshot.stream(range[0], range[1])) {
                assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(content, range[0], range[0] + range[1]));
            }
        }
    }

    @Test
    void anEmptyFileIsEmpty() throws Exception {
        box.put("q3", InputStream.nullInputStream());

        assertThat(box.find("q3").orElseThrow().sizeBytes()).isZero();
        try (InputStream in = box.open("q3")) {
            assertThat(in.read()).isEqualTo(-1);
        }
    }

    @Test
    void aDownloadThatTheGatewayCutsOffGoesOnWhereItStopped() throws Exception {
        box.put("q3", content);
        AtomicBoolean torn = new AtomicBoolean();
        fixture.bucket.reading = in -> torn.getAndSet(true) ? in : tearing(in, 1_000_000);

        try (InputStream in = box.open("q3")) {
            assertThat(in.readAllBytes()).isEqualTo(content);
        }
        assertThat(torn).isTrue();
    }

    @Test
    void aStreamOfAVersionThatWasOverwrittenIsUnavailable() throws Exception {
        box.put("q3", content);
        FileSnapshot snapshot = box.snapshot("q3", GetOptions.defaults());
        box.put("q3", content);

        assertThatThrownBy(() -> snapshot.stream().read())
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("no longer served");
    }

    @Test
    void anUploadWhoseStreamThrowsLeavesNothingBehind() {
        IOException own = new IOException("the tape tore");
        InputStream source = new FilterInputStream(new ByteArrayInputStream(content)) {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int count = super.read(target, offset, length);
                if (count < 0) {
                    throw own;
                }
                return count;
            }
        };

        assertThatThrownBy(() -> box.put("q3", source)).isSameAs(own);

        await().until(() -> !fixture.bucket.brokenUploads.isEmpty());
        assertThat(fixture.bucket.files).isEmpty();
    }

    @Test
    void conditionsAreKept() throws Exception {
        FileInfo first = box.put("q3", content, PutOptions.ifAbsent());

        assertThatThrownBy(() -> box.put("q3", new ByteArrayInputStream(content), PutOptions.ifAbsent()))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("q3 exists");
        FileInfo second = box.put("q3", content, PutOptions.ifMatch(first.etag()));
        assertThatThrownBy(() -> box.delete("q3", DeleteOptions.defaults().withIfMatch(first.etag())))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(box.delete("q3", DeleteOptions.defaults().withIfMatch(second.etag())))
                .isTrue();
    }

    @Test
    void aRefusedTokenNamesTheStoredOne() throws Exception {
        box.put("q3", new byte[1], PutOptions.defaults().withFencingToken(41));

        assertThatThrownBy(
                        () -> box.put("q3", new byte[1], PutOptions.defaults().withFencingToken(40)))
                .isInstanceOfSatisfying(
                        PreconditionFailedException.class,
                        refused -> assertThat(refused.storedToken()).hasValue(41));
    }

    @Test
    void conflictsAreListedReadAndDropped() throws Exception {
        FileInfo winner = box.put("a/..", content);
        VersionId version = VersionId.parse("0123456789abcdef0123456789abcdef");
        FileInfo loser = new FileInfo(
                "box",
                "a/..",
                content.length,
                version,
                "text/plain",
                winner.metadata(),
                winner.modifiedAt(),
                Optional.empty(),
                Notes.NONE,
                false);
        fixture.bucket.addConflict(loser, content);
        fixture.cluster.addConflict("box", "a/later", content);
        Conflicts conflicts = box.conflicts();

        ConflictPage page =
                conflicts.listPage(ListOptions.prefix("a/").withAfter("a/-").withPageSize(1));
        assertThat(page.conflicts())
                .singleElement()
                .isEqualTo(new Conflict(loser, Optional.of(FakeBucket.WINNER), Instant.EPOCH));
        assertThat(page.next()).contains("a/../" + version);
        assertThat(fixture.bucket.lastList)
                .isEqualTo(ListOptions.prefix("a/").withAfter("a/-").withPageSize(1));

        FileSnapshot snapshot = conflicts.snapshot("a/..", version, GetOptions.defaults());
        assertThat(snapshot.info()).isEqualTo(loser);
        assertThat(snapshot.stream().readAllBytes()).isEqualTo(content);
        assertThat(snapshot.stream(5, 7).readAllBytes()).isEqualTo(Arrays.copyOfRange(content, 5, 12));
        assertThatThrownBy(() -> conflicts.snapshot("other", version, GetOptions.defaults()))
                .isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> conflicts.listPage(ListOptions.prefix("").withDelimiter("/")))
                .isInstanceOf(InvalidRequestException.class);
        assertThat(conflicts.drop("a/..", version)).isTrue();
        assertThat(conflicts.drop("a/..", version)).isFalse();
    }

    @Test
    void failuresKeepTheirTypeAndWords() {
        VersionId version = VersionId.parse("0123456789abcdef0123456789abcdef");
        fixture.cluster.failNext(new IndeterminateException("1 of 2 acks", version));
        assertThatThrownBy(() -> box.put("q3", new byte[5]))
                .hasMessageContaining("1 of 2 acks")
                .asInstanceOf(InstanceOfAssertFactories.type(IndeterminateException.class))
                .returns(version, IndeterminateException::version);
        fixture.cluster.failNext(new UnavailableException("no quorum", Duration.ofSeconds(9), null));
        assertThatThrownBy(() -> box.put("q3", new byte[5]))
                .hasMessageContaining("no quorum")
                .asInstanceOf(InstanceOfAssertFactories.type(UnavailableException.class))
                .returns(Duration.ofSeconds(9), UnavailableException::retryAfter);
        fixture.cluster.failNext(new CorruptFileException("every copy is broken"));
        assertThatThrownBy(() -> box.open("q3")).isInstanceOf(CorruptFileException.class);
        fixture.cluster.failNext(new InvalidRequestException("not so"));
        assertThatThrownBy(() -> box.listPage(ListOptions.prefix(""))).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> box.head("nothing", GetOptions.defaults())).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> remote.bucket("nothing").put("q3", new byte[5]))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("createBucket");
    }

    @Test
    void bucketsStatusAndPagesComeThrough() throws Exception {
        Bucket more = remote.createBucket("more");
        for (int i = 0; i < 25; i++) {
            more.put("f/" + (char) ('a' + i), new byte[1]);
        }
        more.put("g", new byte[1]);

        assertThat(remote.buckets()).extracting(bucket -> bucket.name()).containsExactly("box", "more");
        assertThat(more.list(ListOptions.prefix("f/").withPageSize(4).withConsistency(Consistency.LOCAL)))
                .hasSize(25);
        assertThat(more.listPage(ListOptions.prefix("").withDelimiter("/")).commonPrefixes())
                .containsExactly("f/");
        assertThat(remote.status()).isEqualTo(fixture.cluster.status());
        assertThatThrownBy(() -> remote.deleteBucket("more")).isInstanceOf(PreconditionFailedException.class);
        remote.deleteBucket("box");
        assertThat(remote.buckets()).hasSize(1);
    }

    @Test
    void aLocalCopyThatBreaksOffLeavesNothingBehind(@TempDir Path directory) throws Exception {
        box.put("q3", content);
        fixture.bucket.reading = whole -> tearing(whole, 0);

        assertThatThrownBy(() -> box.get("q3", directory.resolve("q3"))).isInstanceOf(UnavailableException.class);
        assertThat(box.getAsync("q3")).failsWithin(PATIENCE);

        assertThat(directory).isEmptyDirectory();
    }

    private static InputStream tearing(InputStream whole, int afterBytes) {
        return new FilterInputStream(whole) {
            private int left = afterBytes;

            @Override
            public int read() throws IOException {
                byte[] single = new byte[1];
                return read(single, 0, 1) < 0 ? -1 : single[0] & 0xFF;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                if (left == 0) {
                    throw new UnavailableException("the owner of chunk 1 went away");
                }
                int count = super.read(target, offset, Math.min(length, left));
                left -= Math.max(count, 0);
                return count;
            }
        };
    }
}
