package io.keplerfs.costs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileVersion;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.commit.HistoryPaging;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCount;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fills one node with 256 MB up to a stated limit, and calls it there. Each limit has a process of its own, and takes about a minute. */
class LimitFigures {

    private static final int MOST_ACCESS_KEYS = 10_000;
    private static final int MOST_PATTERNS = 100;
    private static final int PARALLEL = 50;
    private static final Rights ALL =
            Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*").with(Right.BUCKETS, "*");

    @ParameterizedTest
    @ValueSource(strings = {"buckets", "keys", "versions", "parts"})
    void aNodeWith256MegabytesServesAtTheLimit(String kind, @TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process node = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Trial.class.getName(),
                        kind,
                        directory.resolve("data").toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        int exit = node.waitFor();
        String output = Files.readString(log);

        assertThat(exit).as(output).isZero();
        output.lines().filter(line -> line.startsWith(kind)).forEach(System.out::println);
    }

    /** Runs in the small heap, beside its node. */
    record Trial(KeplerCluster cluster, Store store, S3Client s3) {

        public static void main(String[] arguments) throws Exception {
            Path data = Path.of(arguments[1]);
            Store store = DiskStore.open(new DiskOptions(
                    data, "limits", false, Thread::new, 8, UUID::randomUUID, System::currentTimeMillis));
            KeplerOptions options = KeplerOptions.local("limits", data)
                    .store(() -> store)
                    .httpPort(0)
                    .gossipPort(0)
                    .transferPort(0)
                    .s3(s3 -> s3.withPort(0))
                    .build();
            try (KeplerNode node = KeplerNode.start(options)) {
                AccessKeys.Created key = ClusterAdmin.of(node.cluster())
                        .accessKeys()
                        .create(AccessKeyOptions.named("all").withRights(ALL));
                Trial trial = new Trial(
                        node.cluster(),
                        store,
                        new S3Client(node.s3Uri().orElseThrow(), key.key().id(), key.secret()));
                trial.s3.put("box").send().isOk();
                switch (arguments[0]) {
                    case "buckets" -> trial.buckets();
                    case "keys" -> trial.keys();
                    case "versions" -> trial.versions();
                    default -> trial.parts();
                }
                System.gc();
                long used =
                        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
                System.out.println(arguments[0] + ", heap in use at the limit: " + (used >> 20) + " MiB");
            }
        }

        private static void inParallel(int count, IntFunction<CompletableFuture<?>> call) {
            for (List<Integer> some :
                    Iterables.partition(IntStream.range(0, count).boxed().toList(), PARALLEL)) {
                some.stream().map(call::apply).toList().forEach(CompletableFuture::join);
            }
        }

        private void buckets() throws IOException {
            BucketSettings ofS3 = cluster.bucketInfo("box").settings();
            inParallel(BucketCount.MAX_BUCKETS - 1, number -> cluster.createBucketAsync("bucket-" + number, ofS3));

            assertThatThrownBy(() -> cluster.createBucket("one-more"))
                    .isInstanceOf(KeplerException.class)
                    .hasMessageContaining("limit");
            assertThat(cluster.buckets().size()).isEqualTo(BucketCount.MAX_BUCKETS);
            assertThat(s3.get("?max-buckets=10").send().isOk().texts("Buckets/Bucket/Name"))
                    .hasSize(10);
            s3.get("").send().isOk();
            s3.put("bucket-7/file").body("content").send().isOk();
            s3.get("bucket-7/file").send().hasBody("content");
            s3.delete("bucket-8").send().hasStatus(204);
        }

        /** As many access keys as there may be, each with as many patterns. And a full page of the longest keys of files. */
        private void keys() throws IOException {
            AccessKeys keys = ClusterAdmin.of(cluster).accessKeys();
            IntFunction<AccessKeyOptions> options = number -> AccessKeyOptions.named("key " + number)
                    .withRights(new Rights(IntStream.range(0, MOST_PATTERNS)
                            .mapToObj(pattern -> new Rights.Grant(Right.READ, "team-" + number + "-" + pattern + "-*"))
                            .toList()));
            inParallel(MOST_ACCESS_KEYS - 2, number -> keys.createAsync(options.apply(number)));
            AccessKeys.Created last = keys.create(AccessKeyOptions.named("last").withRights(ALL));
            inParallel(1000, number -> cluster.bucket("box").putAsync((1000 + number) + "k".repeat(1020), new byte[1]));

            assertThatThrownBy(() -> keys.create(options.apply(0))).hasMessageContaining("limit");
            assertThat(keys.list().size()).isEqualTo(MOST_ACCESS_KEYS);
            assertThat(keys.listPage(ListOptions.prefix("")).next()).isPresent();
            s3.withKey(last.key().id(), last.secret())
                    .get("box?list-type=2")
                    .send()
                    .isOk();
            keys.remove(last.key().id());
            keys.create(options.apply(0));
        }

        private void versions() throws IOException {
            cluster.changeBucket("box", settings -> settings.withVersioning(BucketSettings.Versioning.ON));
            Bucket box = cluster.bucket("box");
            box.put("key", new byte[100]);
            long count = plantPages(BucketRecord.UNRECORDED
                    .withShards(BucketRecord.SPREAD_SHARDS)
                    .registerOf("box", "key"));
            System.out.println("versions of the key: " + count);

            assertThatThrownBy(() -> box.put("key", new byte[100]))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("limit");
            s3.get("box/key").send().isOk();
            s3.get("box/key?versionId=" + versionId(count / 2)).send().isOk();
            List<FileVersion> page = box.versions()
                    .listPage(ListOptions.prefix("").withAfter("key"), Optional.of(versionId(count / 3)))
                    .versions();
            assertThat(page.get(0).file().version()).isEqualTo(versionId(count / 3 - 1));
            for (long number = 1; number < count; number += count / 20) {
                assertThat(box.versions().delete("key", versionId(number), DeleteOptions.defaults()))
                        .isPresent();
            }
            box.put("key", new byte[100]);
        }

        private static VersionId versionId(long number) {
            return new VersionId(new UUID(number << 16 | 0x7000, Long.MIN_VALUE));
        }

        /** Writes copies of the one version of a key into full pages, because millions of puts would take hours. Returns their number. */
        private long plantPages(RegisterKey key) {
            RegisterRow row = store.read(tables -> tables.register(key)).join();
            RegisterValue value = RegisterValue.decode(row.value());
            StoredVersion only = StoredVersion.newest(value).orElseThrow();
            int perPage = HistoryPaging.MOST_PAGE_BYTES / HistoryFormat.sizeOf(only);
            List<History.Item> items = new ArrayList<>(List.of(only));
            long count = 0;
            for (long bytes = 0; bytes < HistoryPaging.MOST_PAGED_BYTES; ) {
                count += perPage;
                List<StoredVersion> versions = Stream.iterate(count, number -> number - 1)
                        .limit(perPage)
                        .map(number -> new StoredVersion(versionId(number), true, only.manifest()))
                        .toList();
                byte[] page = HistoryFormat.pageToBytes(versions);
                ChunkRef chunk = new ChunkRef(ChunkId.of(ByteBuffer.wrap(page)), page.length);
                VersionId upload = new VersionId(new UUID(count << 16 | 0x7001, Long.MIN_VALUE));
                store.writeHashedChunk(chunk.id(), ByteBuffer.wrap(page)).join();
                store.write(tables -> tables.pin(chunk.id(), new Pin(upload, key.bucket(), key.key())))
                        .join();
                items.add(1, HistoryPage.of(upload, chunk, versions));
                bytes += page.length;
            }
            byte[] planted = value.withPayload(HistoryFormat.toBytes(new History(items), value.id(), 0))
                    .encode();
            store.write(tables -> {
                        tables.removeRegister(key);
                        tables.putRegister(new RegisterRow(key, row.promised(), row.accepted(), planted, row.memory()));
                        return true;
                    })
                    .join();
            return count;
        }

        /** Each part is a copy of one file, so no byte moves. */
        private void parts() throws IOException {
            cluster.bucket("box").put("source", new byte[5 << 20]);
            String id = s3.post("box/key?uploads").send().isOk().text("UploadId");
            PartUpload upload = cluster.bucket("box").partUploads().get("key", id);
            PutOptions tagged = PutOptions.defaults().withNotes(Notes.NONE.withTag(FilledNode.PART_TAG));
            inParallel(PartUpload.MAX_PARTS, at -> upload.joinAsync(at + 1, Piece.of("box", "source"), tagged));

            assertThatThrownBy(() -> upload.put(PartUpload.MAX_PARTS + 1, new byte[1]))
                    .hasMessageContaining("1 to 10000");
            assertThat(s3.get("box/key?part-number-marker=9000&uploadId=" + id)
                            .send()
                            .isOk()
                            .texts("Part/PartNumber"))
                    .hasSize(1000);
            StringBuilder parts = new StringBuilder();
            for (int number = 1; number <= PartUpload.MAX_PARTS; number++) {
                parts.append(
                        "<Part><PartNumber>" + number + "</PartNumber><ETag>" + FilledNode.PART_TAG + "</ETag></Part>");
            }
            assertThat(s3.post("box/key?uploadId=" + id)
                            .body("<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>")
                            .send()
                            .isOk()
                            .text())
                    .doesNotContain("<Error>");
            inParallel(
                    16,
                    at -> CompletableFuture.runAsync(
                            () -> s3.head("box/key?partNumber=" + (PartUpload.MAX_PARTS - at))
                                    .send()
                                    .hasStatus(206),
                            task -> new Thread(task).start()));
            assertThat(s3.get("box/key?partNumber=9999").send().hasStatus(206).body())
                    .hasSize(5 << 20);
        }
    }
}
