package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The remote client and the command of the last release work with the nodes of this one, and the other way round. File systems of both
 * race in one directory, and keep the rules of docs/java/nio.md.
 */
@Tag("long")
class MixedClientsIT {
    @TempDir
    Path home;

    @ParameterizedTest
    @ValueSource(strings = {"old nodes", "new nodes"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void eachRaceHasOneWinnerAndNoLineIsLostOrDoubled(String release) throws Exception {
        ReleasedJar last = ReleasedJar.last();
        try (Daemons nodes = Daemons.prepare(home, 3, Map.of())) {
            if (release.equals("old nodes")) {
                nodes.all().forEach(last::install);
            }
            nodes.startAll();
            try (KeplerCluster cluster = nodes.a().connect()) {
                Bucket bucket = cluster.createBucket("shared");
                bucket.put("work/counter", new byte[0]);
                race(last, nodes);
                check(bucket);
            }
            assertThat(nodes.logs()).doesNotContain(" ERROR ");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"old nodes", "new nodes"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void theCommandOfTheOtherReleaseWritesAndReadsAnEncryptedBucket(String release) throws Exception {
        ReleasedJar last = ReleasedJar.last();
        Path keys = Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E=");
        String small = Files.writeString(home.resolve("small"), "small").toString();
        Path large = Files.writeString(home.resolve("large"), "large".repeat(2_000_000));
        try (Daemons nodes = Daemons.prepare(home, 1, Map.of("S3_KEY_FILE", keys.toString()))) {
            if (release.equals("old nodes")) {
                last.install(nodes.a());
            }
            nodes.startAll();
            Path command = release.equals("old nodes") ? Daemon.JAR : last.path();
            for (List<String> words : List.of(
                    List.of("buckets", "--create", "secret", "--encrypt", "secret"),
                    List.of("buckets", "--expire", "secret/tmp/", "--after", "1d"),
                    List.of("put", small, "secret/in/small"),
                    List.of("put", "--resume", large.toString(), "secret/in/parts"),
                    List.of("cp", "-r", "secret/in/", "secret/out/"),
                    List.of("rm", "-r", "secret/in/"),
                    List.of("get", "secret/out/parts", home.resolve("read").toString()))) {
                run(command, nodes.a(), words);
            }

            assertThat(Files.mismatch(home.resolve("read"), large)).isEqualTo(-1);
            try (KeplerCluster cluster = nodes.a().connect()) {
                assertThat(cluster.bucket("secret").list(""))
                        .allMatch(FileInfo::isEncrypted)
                        .extracting(FileInfo::key)
                        .containsExactly("out/parts", "out/small");
                assertThat(cluster.bucket("secret").get("out/small"))
                        .asString(UTF_8)
                        .isEqualTo("small");
            }
        }
    }

    /** A stream ends with a CRC that the last release does not know. */
    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void anOldNodeStoresStreamsWithoutTheirTrailers() throws Exception {
        String text = "large".repeat(100_000);
        Supplier<InputStream> stream = () -> new ByteArrayInputStream(text.getBytes(UTF_8));
        try (Daemons nodes = Daemons.prepare(home, 1, Map.of())) {
            ReleasedJar.last().install(nodes.a());
            nodes.startAll();
            try (KeplerCluster cluster = nodes.a().connect();
                    KeplerCluster unaware = nodes.a().connect()) {
                Bucket bucket = cluster.createBucket("streams");
                bucket.put("log", stream.get());
                bucket.append("log", stream.get(), PutOptions.defaults());
                PartUpload upload = bucket.beginParts("parts", PutOptions.defaults());
                PartInfo part = unaware.bucket("streams")
                        .partUploads()
                        .get("parts", upload.id())
                        .put(1, stream.get(), PutOptions.defaults());

                assertThat(bucket.get("log")).asString(UTF_8).isEqualTo(text + text);
                assertThat(part.tag())
                        .isEqualTo(upload.put(2, text.getBytes(UTF_8)).tag());
            }
        }
    }

    private void run(Path jar, Daemon node, List<String> words) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("-jar", jar.toString()));
        arguments.addAll(words);
        Path log = home.resolve("commands.log");
        Process command = Daemon.java(arguments, Map.of("KEPLER_URL", node.url()), log);
        try {
            assertThat(command.waitFor())
                    .as(words + "\n" + Files.readString(log))
                    .isZero();
        } finally {
            command.destroyForcibly();
        }
    }

    private void race(ReleasedJar last, Daemons nodes) throws Exception {
        List<Process> clients = new ArrayList<>();
        try {
            clients.add(start("old", last.path(), nodes.a(), nodes.b()));
            clients.add(start("new", Daemon.JAR, nodes.b(), nodes.c()));
            await().atMost(Daemons.PATIENCE)
                    .until(() -> clients.stream().noneMatch(Process::isAlive)
                            || clients.stream().anyMatch(MixedClientsIT::hasFailed));
            assertThat(clients)
                    .as(Files.readString(home.resolve("clients.log")))
                    .noneMatch(MixedClientsIT::hasFailed);
        } finally {
            clients.forEach(Process::destroyForcibly);
        }
    }

    private static boolean hasFailed(Process client) {
        return !client.isAlive() && client.exitValue() != 0;
    }

    private Process start(String release, Path jar, Daemon first, Daemon second) throws Exception {
        Path tests = Path.of(RacingClient.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        return Daemon.java(
                List.of(
                        "-cp",
                        jar + File.pathSeparator + tests,
                        RacingClient.class.getName(),
                        release,
                        home.toString(),
                        first.url(),
                        second.url()),
                Map.of(),
                home.resolve("clients.log"));
    }

    /** Reads through the bucket, because a file system would complete a move that a client has left half done. */
    private void check(Bucket bucket) throws IOException {
        Map<String, String> files = new TreeMap<>();
        List<String> lines = new ArrayList<>();
        for (FileInfo file : bucket.list("work/")) {
            String name = file.key().substring("work/".length());
            String content = new String(bucket.get(file.key()), UTF_8);
            if (name.startsWith("log")) {
                content.lines().forEach(lines::add);
            } else if (!name.isEmpty()) {
                files.put(name, content);
            }
        }
        assertThat(files).isEqualTo(expectedFiles());
        assertThat(lines)
                .containsExactlyInAnyOrderElementsOf(RacingClient.RACERS.stream()
                        .flatMap(racer -> IntStream.range(0, RacingClient.ROUNDS * RacingClient.LINES)
                                .mapToObj(line -> racer + " " + line))
                        .toList());
    }

    private Map<String, String> expectedFiles() throws IOException {
        Map<String, String> files = new TreeMap<>();
        files.put("counter", "+".repeat(RacingClient.ROUNDS * RacingClient.RACERS.size()));
        for (int round = 0; round < RacingClient.ROUNDS; round++) {
            String creator = winnerOf("create-" + round);
            String taker = winnerOf("take-" + round);
            if (!RacingClient.deletes(taker, round)) {
                files.put("taken-" + round + taker, creator);
            }
            String publisher = winnerOf("publish-" + round);
            for (String racer : RacingClient.RACERS) {
                files.put(racer.equals(publisher) ? "published-" + round : "draft-" + round + racer, racer);
            }
        }
        return files;
    }

    private String winnerOf(String race) throws IOException {
        List<String> winners = Files.readAllLines(home.resolve(race));
        assertThat(winners).as("the winners of " + race).hasSize(1);
        return winners.get(0);
    }
}
