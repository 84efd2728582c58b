package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.BucketImport.Outcome;
import io.keplerfs.backup.site.Site;
import io.keplerfs.cli.processes.OffsiteServer;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;

/** Lists and imports from a real MinIO, SeaweedFS and Garage, with odd keys at the ends of pages. */
@Tag("long")
@KeplerTest(nodes = 1)
class ImportServersIT {
    private static final List<String> ODD_KEYS = List.of(
            "100%",
            "a b",
            "a%20b",
            "a%3A1",
            "a%3A2",
            "a+b",
            "a:",
            "c\u0001d",
            "c\u0002d",
            "c\u0002e",
            "c\td",
            "c\nd",
            "c\rd",
            "d\u0001x",
            "d-2/1",
            "d.x",
            "d/1",
            "d/2",
            "e<&>",
            "q",
            "q-1",
            "ü",
            "\uFB01",
            "\uFFFD",
            "\uD83D\uDE42");

    private OffsiteServer server;
    private Target target;

    @ParameterizedTest
    @ValueSource(strings = {"minio", "seaweedfs", "garage"})
    void everyObjectIsListedOnceAndImported(String kind, @TempDir Path home, KeplerCluster cluster) throws Exception {
        try (OffsiteServer started = OffsiteServer.start(kind, home)) {
            server = started;
            target = Target.s3(kind, server.url(), OffsiteServer.KEY_ID, OffsiteServer.SECRET);
            fill("plain", false, ODD_KEYS);
            assertShortPages("plain", false);
            assertImport("plain", ODD_KEYS, cluster.bucket(kind + "-plain"), cluster);

            if (!kind.equals("garage")) { // it keeps no versions
                fill("versions", true, ODD_KEYS);
                assertShortPages("versions", true);
                List<String> all = new ArrayList<>(ODD_KEYS);
                if (kind.equals("seaweedfs")) {
                    all.addAll(fillFirstPage("versions"));
                }
                assertImport("versions", all, cluster.bucket(kind + "-versions"), cluster);
            }
            if (kind.equals("minio")) {
                assertTheGuideFindsWhatMinioHides(home, cluster);
            }
        }
    }

    private void fill(String bucket, boolean keepsVersions, List<String> keys) {
        server.createBucket(bucket, keepsVersions);
        keys.forEach(key -> put(bucket, key));
    }

    /** Makes the first page of an import end in a key whose control character SeaweedFS does not list. */
    private List<String> fillFirstPage(String bucket) {
        List<String> keys = IntStream.range(0, S3Site.PAGE_KEYS - ODD_KEYS.indexOf("c\u0001d") - 1)
                .mapToObj(number -> "b" + number)
                .toList();
        keys.parallelStream().forEach(key -> put(bucket, key));
        return keys;
    }

    private void put(String bucket, String key) {
        server.client().putObject(put -> put.bucket(bucket).key(key), RequestBody.fromString(key));
    }

    /** With one line on a page, each key ends one. */
    private void assertShortPages(String bucket, boolean ofVersions) throws IOException {
        try (TargetLink link = new TargetLink(target, new MachineClock(() -> 0), Thread::new, new Random(1))) {
            for (int pageKeys : List.of(1, 3)) {
                Site site = new S3Site(link, bucket, S3Site.PART_BYTES, pageKeys, S3Site.STALL);
                List<String> keys = new ArrayList<>();
                Site.forEach(ofVersions ? site::listVersions : site::list, file -> keys.add(file.key()));
                assertThat(keys)
                        .as("%s in pages of %d", bucket, pageKeys)
                        .containsExactlyInAnyOrderElementsOf(ODD_KEYS);
            }
        }
    }

    private void assertImport(String from, List<String> keys, Bucket bucket, KeplerCluster cluster) throws IOException {
        for (String key : List.of("c\u0003 deleted", "d/deleted")) {
            put(from, key);
            server.client().deleteObject(delete -> delete.bucket(from).key(key));
        }
        BucketImport options = BucketImport.from(target.withBucket(from));
        long count = keys.size();

        BucketImport.Report first = options.into(cluster, bucket.name());

        assertThat(first.counts()).isEqualTo(Map.of(Outcome.COPIED, count));
        assertThat(first.listed()).isEqualTo(count);
        assertThat(bucket.stream("").map(FileInfo::key)).containsExactlyInAnyOrderElementsOf(keys);
        for (String key : ODD_KEYS) {
            assertThat(new String(bucket.get(key), UTF_8)).isEqualTo(key);
        }
        assertThat(options.withDelete(true)
                        .withTags(BucketImport.Tags.NEW)
                        .into(cluster, bucket.name())
                        .counts())
                .isEqualTo(Map.of(Outcome.UNCHANGED, count));
    }

    private void assertTheGuideFindsWhatMinioHides(Path home, KeplerCluster cluster) throws Exception {
        fill("photos", false, List.of("p/1", "p/1/image", "p/1/small/image", "p/2/image", "p/10"));
        assertThat(BucketImport.from(target).into(cluster, "photos").listed()).isEqualTo(3);
        String check = Files.readAllLines(Path.of("../docs/reference/s3.md")).stream()
                .filter(line -> line.startsWith("find . -name xl.meta"))
                .findFirst()
                .orElseThrow();

        Process shell = new ProcessBuilder("sh", "-c", check)
                .directory(home.resolve("data/photos").toFile())
                .redirectErrorStream(true)
                .start();

        assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8).lines())
                .containsExactlyInAnyOrder("p/1/image", "p/1/small/image");
        assertThat(shell.waitFor()).isZero();
    }
}
