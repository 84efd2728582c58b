package io.keplerfs.gateway.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Consistency;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the rows that the store lists for a small page, while many more lie before it, behind it or are deleted. */
@Tag("long")
class ListingCostTest {
    private static final int MANY = 200;

    /** An owner lists some thirty rows beyond a page. */
    private static final int FEW = 80;

    /** By the bucket of the registers. */
    private static final Map<String, Integer> ROWS = new ConcurrentHashMap<>();

    private static ListedNode node;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        Store store = new MemoryStore(new NodeId(new UUID(1, 1)), ForkJoinPool.commonPool(), () -> 1);
        node = ListedNode.start(ListedNode.options(directory)
                .store(() -> proxy(Store.class, (self, method, given) -> {
                    if (method.getName().equals("read")) {
                        @SuppressWarnings("unchecked")
                        Function<Store.Snapshot, ?> query = (Function<Store.Snapshot, ?>) given[0];
                        return store.read(snapshot -> query.apply(counting(snapshot)));
                    }
                    return method.invoke(store, given);
                })));
    }

    private static Store.Snapshot counting(Store.Snapshot snapshot) {
        return proxy(Store.Snapshot.class, (self, method, given) -> {
            Object result = method.invoke(snapshot, given);
            if (result instanceof List<?> rows && given != null && given[0] instanceof RegisterRange range) {
                ROWS.merge(range.bucket(), rows.size(), Integer::sum);
            }
            return result;
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static void assertRows(String registers, int most, ThrowingCallable call) throws Throwable {
        ROWS.clear();
        call.call();
        assertThat(ROWS.get(registers)).isBetween(1, most);
    }

    @Test
    void markersCostNothing() throws Throwable {
        String name = node.s3().newVersionedBucket();
        Bucket bucket = node.embedded().bucket(name);
        for (int i = 0; i < MANY; i++) {
            for (String key : List.of("dir/" + i, "dir/gone-" + i + "/file")) {
                bucket.put(key, new byte[1]);
                bucket.delete(key);
            }
        }
        bucket.put("dir/y", new byte[1]);
        bucket.put("dir/z", new byte[1]);
        ListOptions first = ListOptions.prefix("dir/").withDelimiter("/").withPageSize(1);

        assertRows(name, FEW, () -> assertThat(bucket.listPage(first).next()).hasValue("dir/y"));
        assertRows(name, FEW, () -> bucket.listPage(first.withConsistency(Consistency.LOCAL)));
        assertRows(name, FEW, () -> node.s3().get(name + "?delimiter=/").send().has("CommonPrefixes/Prefix", "dir/"));
        assertRows(
                name,
                FEW,
                () -> assertThat(bucket.versions()
                                .listPage(first, Optional.empty())
                                .next())
                        .hasValue("dir/0"));
        try (FileSystem files = KeplerFileSystems.of(bucket)) {
            assertRows(name, FEW, () -> Files.delete(files.getPath("/dir/y")));
        }
    }

    @Test
    void uploadsThatAreDoneFoldedOrPassedCostNothing() throws Throwable {
        String name = node.s3().newBucket();
        Bucket bucket = node.embedded().bucket(name);
        String last = "";
        for (int i = 0; i < MANY; i++) {
            PartUpload done = begin(bucket, "done-" + i);
            done.put(1, new byte[1]);
            done.complete(PutOptions.defaults());
            begin(bucket, "folder/" + i);
            last = begin(bucket, "same").id();
        }
        begin(bucket, "z");
        String page = name + "?uploads&delimiter=/&max-uploads=1";
        String afterLast = page + "&key-marker=same&upload-id-marker=" + last;

        assertRows("$uploads." + name, FEW, () -> node.s3().get(page).send().has("CommonPrefixes/Prefix", "folder/"));
        assertRows(
                "$uploads." + name, FEW, () -> node.s3().get(afterLast).send().has("Upload/Key", "z"));
        assertRows(
                "$uploads." + name,
                FEW,
                () -> node.s3().get(page + "&key-marker=same").send().has("Upload/Key", "z"));
    }

    private static PartUpload begin(Bucket bucket, String key) throws IOException {
        return bucket.partUploads().begin(key, Optional.empty(), PutOptions.defaults());
    }

    @Test
    void aPageOfPartsReadsNoOthers() throws Throwable {
        String name = node.s3().newBucket();
        String id = node.s3().post(name + "/file?uploads").send().isOk().text("UploadId");
        for (int number = 1; number <= MANY; number++) {
            node.s3()
                    .put(name + "/file?partNumber=" + number + "&uploadId=" + id)
                    .body("x")
                    .send()
                    .isOk();
        }
        PartUpload remote = node.remote().bucket(name).partUploads().get("file", id);

        assertRows(
                "$parts." + name,
                FEW,
                () -> assertThat(remote.partsAfter(100, 2)).hasSize(2));
        assertRows(
                "$parts." + name,
                FEW,
                () -> node.s3()
                        .get(name + "/file?max-parts=2&part-number-marker=100&uploadId=" + id)
                        .send()
                        .has("Part/PartNumber", "101", "102")
                        .has("IsTruncated", "true"));
    }

    @Test
    void aPageOfBucketsReadsNoOthersAndARequestWithoutParametersGetsAll() throws Throwable {
        int count = ListOptions.MAX_PAGE_SIZE + 100;
        List<String> names =
                IntStream.range(0, count).mapToObj(i -> "many-" + (10_000 + i)).toList();
        for (List<String> some : Lists.partition(names, 50)) {
            some.stream().map(node.embedded()::createBucketAsync).toList().forEach(CompletableFuture::join);
        }
        ListOptions page = ListOptions.prefix("many-").withAfter("many-10500").withPageSize(2);
        Rights one = Rights.NONE.with(Right.READ, "many-10900").with(Right.READ, "many-1090*");
        AccessKeys.Created key = ClusterAdmin.of(node.embedded())
                .accessKeys()
                .create(AccessKeyOptions.named("few").withRights(one));

        assertRows(
                "$buckets",
                FEW,
                () -> assertThat(node.remote().bucketPage(page).next()).hasValue("many-10502"));
        assertRows(
                "$buckets",
                FEW,
                () -> node.s3()
                        .get("?max-buckets=1&continuation-token=many-10500")
                        .send()
                        .has("Buckets/Bucket/Name", "many-10501"));
        try (KeplerCluster few = KeplerCluster.connect(
                node.node().httpUri().orElseThrow().toString(),
                Credentials.of(key.key().id(), key.secret()))) {
            assertRows(
                    "$buckets",
                    FEW,
                    () -> assertThat(few.buckets()).map(BucketInfo::name).isEqualTo(names.subList(900, 910)));
        }
        ROWS.clear();
        node.embedded().createBucket("one-more");
        assertThat(ROWS).doesNotContainKey("$buckets");
        assertThat(node.remote().buckets())
                .isEqualTo(node.embedded().buckets())
                .map(BucketInfo::name)
                .containsAll(names);
        assertThat(node.remote().listBuckets(ListOptions.prefix("many-")))
                .map(BucketInfo::name)
                .isEqualTo(names);
    }
}
