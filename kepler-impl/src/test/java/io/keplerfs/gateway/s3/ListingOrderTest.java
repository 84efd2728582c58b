package io.keplerfs.gateway.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeyPage;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares listings with sorted maps, for random names, prefixes, delimiters, starts and sizes of pages. */
@Tag("long")
class ListingOrderTest {
    private static final List<String> ALPHABET = List.of(
            "/",
            "/",
            "/",
            "a",
            "0",
            ".",
            " ",
            "%",
            "+",
            "x",
            "\0",
            "\1",
            "\uE000",
            "\uFFFF",
            "\uD83D\uDE00",
            "\uDBFF\uDFFF",
            "\uDBFF\uDFFF");

    private static final int QUERIES = 12;
    private static final int MOST_PAGES = 500;

    /** An entry is a name, or a name and an id. No name has a line feed. */
    private static final Comparator<String> BY_NAME =
            Comparator.comparing(entry -> entry.split("\n", -1)[0], RegisterKey::compareKeys);

    private static ListedNode node;

    /** The ids of each name, in the order of their listing. */
    private final NavigableMap<String, List<String>> files = new TreeMap<>(RegisterKey::compareKeys);

    private final NavigableMap<String, List<String>> versions = new TreeMap<>(RegisterKey::compareKeys);
    private final NavigableMap<String, List<String>> uploads = new TreeMap<>(RegisterKey::compareKeys);
    private final Random random = new Random();

    private record Query(String prefix, String delimiter, String after, int size) {
        ListOptions options(String from) {
            ListOptions options = ListOptions.prefix(prefix).withPageSize(size).withAfter(from);
            return delimiter.isEmpty() ? options : options.withDelimiter(delimiter);
        }

        List<String> expected(NavigableMap<String, List<String>> model) {
            return model.keySet().stream()
                    .filter(key -> key.startsWith(prefix))
                    .flatMap(key -> {
                        int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
                        return at >= 0
                                ? Stream.of(key.substring(0, at + delimiter.length()))
                                : model.get(key).stream().map(id -> entry(key, id));
                    })
                    .filter(entry -> BY_NAME.compare(entry, after) > 0)
                    .distinct()
                    .toList();
        }
    }

    /** @param next the name and the id at which the next page begins */
    private record Page(Stream<String> entries, List<String> folders, Optional<String> next, String nextId) {}

    private interface Pages {
        Page after(String name, String id) throws IOException;
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        node = ListedNode.start(ListedNode.options(directory));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    static LongStream seeds() {
        return Seeds.range(Seeds.count(2));
    }

    /** Even seeds use one node with a disk, and odd ones three nodes in memory. */
    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    void filesVersionsAndUploads(long seed) throws IOException {
        random.setSeed(seed);
        boolean alone = seed % 2 == 0;
        S3Client s3 = alone ? node.s3() : S3Cluster.ANN;
        String name = s3.newVersionedBucket();
        List<Bucket> buckets = alone
                ? List.of(node.embedded().bucket(name), node.remote().bucket(name))
                : List.of(S3Cluster.cluster().bucket(name));
        fill(buckets.get(0));
        for (int i = 0; i < QUERIES; i++) {
            Query query = randomQuery();
            for (Bucket bucket : buckets) {
                checkJava(query, bucket, alone);
            }
            checkS3(query, s3, name);
        }
        checkDirectories(buckets.get(0));
    }

    private void fill(Bucket bucket) throws IOException {
        for (int i = 0; i < 50; i++) {
            String key = i == 0 || random.nextInt(3) == 0
                    ? text(1 + random.nextInt(3))
                    : beginOfKey() + text(1 + random.nextInt(2));
            key = i > 0 && random.nextInt(5) == 0 ? someKey() : key;
            List<String> history = versions.computeIfAbsent(key, first -> new ArrayList<>());
            history.add(0, bucket.put(key, new byte[1]).version().toString());
            files.put(key, List.of(""));
            if (random.nextInt(3) == 0) {
                bucket.delete(key);
                history.add(
                        0,
                        bucket.versions()
                                .find(key, Optional.empty())
                                .orElseThrow()
                                .file()
                                .version()
                                .toString());
                files.remove(key);
            }
            PartUpload upload = bucket.partUploads().begin(key, Optional.empty(), PutOptions.defaults());
            uploads.computeIfAbsent(key, first -> new ArrayList<>()).add(upload.id());
        }
    }

    private String text(int length) {
        return random.ints(length, 0, ALPHABET.size()).mapToObj(ALPHABET::get).collect(Collectors.joining());
    }

    private String someKey() {
        return List.copyOf(versions.keySet()).get(random.nextInt(versions.size()));
    }

    private String beginOfKey() {
        String key = someKey();
        return key.substring(0, key.offsetByCodePoints(0, random.nextInt(key.codePointCount(0, key.length()) + 1)));
    }

    private Query randomQuery() {
        String delimiter = List.of("", "/", "/", "//", text(1), beginOfKey()).get(random.nextInt(6));
        return new Query(
                random.nextBoolean() ? "" : beginOfKey(),
                delimiter,
                random.nextBoolean() ? "" : beginOfKey(),
                List.of(1, 2, 3, 7, 1000).get(random.nextInt(5)));
    }

    private static String entry(String name, String id) {
        return id.isEmpty() ? name : name + "\n" + id;
    }

    private static void check(String what, Query query, NavigableMap<String, List<String>> model, Pages pages)
            throws IOException {
        List<String> listed = new ArrayList<>();
        Page page = new Page(Stream.empty(), List.of(), Optional.of(query.after()), "");
        for (int count = 0; page.next().isPresent(); count++) {
            assertThat(count).as("pages of %s for %s", what, query).isLessThan(MOST_PAGES);
            page = pages.after(page.next().get(), page.nextId());
            List<String> entries = page.entries().toList();
            assertThat(entries).as(what).isSortedAccordingTo(BY_NAME);
            assertThat(page.folders()).as(what).isSortedAccordingTo(BY_NAME);
            assertThat(entries.size() + page.folders().size()).as(what).isLessThanOrEqualTo(query.size());
            Stream.concat(entries.stream(), page.folders().stream())
                    .sorted(BY_NAME)
                    .forEach(listed::add);
        }
        assertThat(listed).as("%s for %s", what, query).isEqualTo(query.expected(model));
    }

    private void checkJava(Query query, Bucket bucket, boolean hasAllCopies) throws IOException {
        for (Consistency consistency :
                hasAllCopies ? List.of(Consistency.QUORUM, Consistency.LOCAL) : List.of(Consistency.QUORUM)) {
            check("files", query, files, (name, id) -> {
                ListPage page = bucket.listPage(query.options(name).withConsistency(consistency));
                return new Page(page.files().stream().map(FileInfo::key), page.commonPrefixes(), page.next(), "");
            });
        }
        check("versions", query, versions, (name, id) -> {
            VersionPage page = bucket.versions()
                    .listPage(
                            query.options(name),
                            Optional.of(id).filter(text -> !text.isEmpty()).map(VersionId::parse));
            return new Page(
                    page.versions().stream()
                            .map(one ->
                                    entry(one.file().key(), one.file().version().toString())),
                    page.commonPrefixes(),
                    page.next(),
                    page.nextVersion().map(VersionId::toString).orElse(""));
        });
        Query flat = new Query(query.prefix(), "", "", query.size());
        check("uploads", flat, uploads, (name, id) -> {
            PartUploadPage page = bucket.partUploads().listPage(flat.options(name));
            return new Page(page.uploads().stream().map(one -> entry(one.key(), one.id())), List.of(), page.next(), "");
        });
    }

    private void checkS3(Query query, S3Client s3, String bucket) throws IOException {
        check("ListObjects", query, files, (name, id) -> {
            S3Answer page = request(s3, bucket, "max-keys", query)
                    .query("marker", name)
                    .send()
                    .isOk();
            List<String> keys = decoded(page, "Contents/Key");
            List<String> marks = query.delimiter().isEmpty() ? keys : decoded(page, "NextMarker");
            return pageOf(page, keys.stream(), marks, List.of());
        });
        check("ListObjectsV2", query, files, (name, token) -> {
            S3Answer page = request(s3, bucket + "?list-type=2", "max-keys", query)
                    .query(token.isEmpty() ? "start-after" : "continuation-token", token.isEmpty() ? name : token)
                    .send()
                    .isOk();
            return pageOf(
                    page, decoded(page, "Contents/Key").stream(), List.of(""), page.texts("NextContinuationToken"));
        });
        check("ListObjectVersions", query, versions, (name, id) -> {
            S3Answer page = request(s3, bucket + "?versions", "max-keys", query)
                    .query("key-marker", name)
                    .query("version-id-marker", id)
                    .send()
                    .isOk();
            return pageOf(
                    page,
                    entries(page, "VersionId"),
                    decoded(page, "NextKeyMarker"),
                    page.texts("NextVersionIdMarker"));
        });
        check("ListMultipartUploads", query, uploads, (name, id) -> {
            S3Answer page = request(s3, bucket + "?uploads", "max-uploads", query)
                    .query("key-marker", name)
                    .query("upload-id-marker", id)
                    .send()
                    .isOk();
            return pageOf(
                    page, entries(page, "UploadId"), decoded(page, "NextKeyMarker"), page.texts("NextUploadIdMarker"));
        });
    }

    private static S3Client.Request request(S3Client s3, String target, String sizeName, Query query) {
        return s3.get(target)
                .query("encoding-type", "url")
                .query("prefix", query.prefix())
                .query("delimiter", query.delimiter())
                .query(sizeName, Integer.toString(query.size()));
    }

    private static List<String> decoded(S3Answer page, String path) {
        return page.texts(path).stream().map(PercentEncoding::decode).toList();
    }

    private static Stream<String> entries(S3Answer page, String idName) {
        return page.xml().children().stream()
                .filter(child -> child.text(idName).isPresent())
                .map(child -> entry(
                        PercentEncoding.decode(child.required("Key").text()),
                        child.required(idName).text()));
    }

    private static Page pageOf(S3Answer page, Stream<String> entries, List<String> marks, List<String> ids) {
        Optional<String> next =
                page.text("IsTruncated").equals("true") ? Optional.of(marks.get(marks.size() - 1)) : Optional.empty();
        return new Page(entries, decoded(page, "CommonPrefixes/Prefix"), next, ids.isEmpty() ? "" : ids.get(0));
    }

    private void checkDirectories(Bucket bucket) throws IOException {
        try (FileSystem system = KeplerFileSystems.of(bucket);
                Stream<Path> root = Files.list(system.getPath("/"))) {
            assertThat(root.map(path -> path.getFileName().toString()))
                    .containsExactlyInAnyOrderElementsOf(files.keySet().stream()
                            .map(key -> key.split("/", -1)[0])
                            .filter(name -> !name.matches("[.]{0,2}") && !name.contains("\0"))
                            .collect(Collectors.toSet()));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    @Tag("promise")
    void bucketsAndAccessKeys(long seed) throws IOException {
        random.setSeed(seed);
        String begin = "seed" + seed + "-";
        for (int i = 0; i < 20; i++) {
            String name = begin + shortName() + "z";
            if (files.put(name, List.of("")) == null) {
                node.embedded().createBucket(name, BucketSettings.DEFAULTS);
                ClusterAdmin.of(node.embedded())
                        .accessKeys()
                        .importKey(name, "s".repeat(16), AccessKeyOptions.named(name));
            }
        }
        for (int i = 0; i < QUERIES; i++) {
            Query query = new Query(
                    begin + shortName().substring(0, random.nextInt(2)),
                    "",
                    random.nextBoolean() ? "" : begin + shortName(),
                    1 + random.nextInt(9));
            for (KeplerCluster cluster : List.of(node.embedded(), node.remote())) {
                check("buckets", query, files, (name, id) -> {
                    BucketPage page = cluster.bucketPage(query.options(name));
                    return new Page(page.buckets().stream().map(BucketInfo::name), List.of(), page.next(), "");
                });
                check("access keys", query, files, (name, id) -> {
                    AccessKeyPage page = ClusterAdmin.of(cluster).accessKeys().listPage(query.options(name));
                    return new Page(page.keys().stream().map(AccessKey::id), List.of(), page.next(), "");
                });
            }
            check("ListBuckets", query, files, (name, id) -> {
                S3Answer page = node.s3()
                        .get("?max-buckets=" + query.size())
                        .query("prefix", query.prefix())
                        .query("continuation-token", name)
                        .send()
                        .isOk();
                return new Page(
                        page.texts("Buckets/Bucket/Name").stream(),
                        List.of(),
                        page.texts("ContinuationToken").stream().findFirst(),
                        "");
            });
        }
    }

    private String shortName() {
        return random.ints(1 + random.nextInt(3), 0, 3)
                .mapToObj(List.of("-", "0", "z")::get)
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    void parts(long seed) throws IOException {
        random.setSeed(seed);
        String bucket = node.s3().newBucket();
        String key = text(3);
        PartUpload upload =
                node.embedded().bucket(bucket).partUploads().begin(key, Optional.empty(), PutOptions.defaults());
        TreeSet<Integer> numbers = new TreeSet<>(List.of(PartUpload.MAX_PARTS));
        random.ints(12, 1, 30).forEach(numbers::add);
        for (int number : numbers) {
            upload.put(number, new byte[1]);
        }
        PartUpload remote = node.remote().bucket(bucket).partUploads().get(key, upload.id());
        for (int after : List.of(0, numbers.first(), random.nextInt(30), PartUpload.MAX_PARTS, 100_000)) {
            int limit = 1 + random.nextInt(8);
            List<Integer> expected =
                    numbers.tailSet(after, false).stream().limit(limit).toList();
            assertThat(upload.partsAfter(after, limit)).map(PartInfo::number).isEqualTo(expected);
            assertThat(remote.partsAfter(after, limit)).map(PartInfo::number).isEqualTo(expected);
        }
    }
}
