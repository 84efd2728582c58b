package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.FollowerStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/operating/second-site.md. The first site is killed with a change that it has not sent, and returns. */
@Tag("long")
class SecondSitePageIT {
    private static final Path PAGE = Path.of("..", "docs", "operating", "second-site.md");

    @TempDir
    private Path home;

    private final Queue<String> blocks = new ArrayDeque<>();
    private Daemon first;
    private Daemon second;

    @Test
    void theBucketMovesThereAndBackWithItsEncryptionAndRules() throws Exception {
        Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .forEach(block -> blocks.add(block.group(1)));
        Files.writeString(home.resolve("passphrase"), "a passphrase that only this test uses\n");
        Path keys = Files.writeString(
                home.resolve("keys"), "default " + Base64.getEncoder().encodeToString(new byte[32]) + "\n");
        Map<String, String> settings = Map.of("S3_KEY_FILE", keys.toString());
        try (Daemons siteA = Daemons.prepare(Files.createDirectory(home.resolve("a")), 1, settings);
                Daemons siteB = Daemons.prepare(Files.createDirectory(home.resolve("b")), 1, settings)) {
            first = siteA.a().with("TARGETS_FILE", targets("to-b.json", siteB.a()));
            second = siteB.a().with("TARGETS_FILE", targets("to-a.json", first));
            siteA.startAll();
            siteB.startAll();
            try (KeplerCluster a = first.connect();
                    KeplerCluster b = second.connect()) {
                prepareAndFail(a);
                continueAt(b);
                siteA.startAll();
                goBack(a, b);
            }
        }
        assertThat(blocks).isEmpty();
    }

    private void prepareAndFail(KeplerCluster a) throws Exception {
        a.createBucket("photos", BucketSettings.DEFAULTS.withEncryption().withExpiry("tmp/", Duration.ofDays(1)));
        for (String key : List.of("deleted", "log", "same")) {
            a.bucket("photos").put(key, key.getBytes(UTF_8));
        }
        runBlock();
        awaitMirror(a);
        a.admin().mirrors().pause("photos", "offsite");
        a.bucket("photos").put("unsent", new byte[1]);
        first.kill();
    }

    private void continueAt(KeplerCluster b) throws Exception {
        runBlock();
        Bucket photos = b.bucket("photos");
        photos.delete("deleted");
        photos.append("log", " at b".getBytes(UTF_8));
        photos.put("new", new byte[1]);
        assertIsLive(b);
    }

    private void goBack(KeplerCluster a, KeplerCluster b) throws Exception {
        a.admin().mirrors().resume("photos", "offsite");
        await().atMost(Daemons.PATIENCE)
                .until(() -> a.admin().mirrors().list().get(0).state() == FollowerStatus.State.STOPPED);
        assertIsLive(b);
        runBlock();
        awaitMirror(b);
        runBlock();
        assertIsLive(a);
        assertThat(a.bucket("photos").versions().list("unsent")).anyMatch(version -> !version.marker());
        awaitMirror(a);
        assertThat(
                        run(
                                "kepler mirror restore offsite photos-drill --target-bucket photos --require-mac --targets to-b.json --url https://a1:3000"))
                .contains("3 restored");
    }

    private static void assertIsLive(KeplerCluster site) throws IOException {
        Bucket photos = site.bucket("photos");
        assertThat(photos.list("")).extracting(FileInfo::key).containsExactly("log", "new", "same");
        assertThat(photos.find("new").orElseThrow().isEncrypted()).isTrue();
        assertThat(photos.get("log")).asString(UTF_8).isEqualTo("log at b");
        assertThat(site.bucketInfo("photos").settings().expiry()).hasSize(1);
    }

    private static void awaitMirror(KeplerCluster site) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(site.admin().mirrors().list())
                        .singleElement()
                        .matches(mirror -> mirror.lag().isPresent()));
    }

    private String targets(String name, Daemon other) throws IOException {
        return Files.writeString(
                        home.resolve(name), "{\"offsite\": {\"kind\": \"kepler\", \"url\": \"" + other.url() + "\"}}")
                .toString();
    }

    private void runBlock() throws Exception {
        for (String line : blocks.remove().lines().toList()) {
            run(line);
        }
    }

    /** Only the addresses are those of the test. */
    private String run(String line) throws Exception {
        assertThat(line).matches("kepler .* --url https://[ab]1:3000");
        return RecoveryPage.shell(
                home, line.replace("https://a1:3000", first.url()).replace("https://b1:3000", second.url()));
    }
}
