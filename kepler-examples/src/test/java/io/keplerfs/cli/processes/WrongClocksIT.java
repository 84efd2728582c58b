package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Sets the wall clocks of real processes wrong while they run and while they restart. */
@Tag("long")
@Tag("gate")
class WrongClocksIT {
    private static final String BUCKET = "files";
    /** How long a clock that was wrong may delay a write. */
    private static final Duration DELAY = Duration.ofSeconds(10);

    private static final Duration YEARS = Duration.ofDays(3_650);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path home;

    private final Http http = new Http();
    private Daemons daemons;

    @BeforeEach
    void startThreeNodes() throws Exception {
        daemons = Daemons.start(home, 3, Map.of("LD_PRELOAD", buildLibrary().toString()));
        http.createBucket(daemons.a(), BUCKET);
    }

    @AfterEach
    void stop() {
        if (daemons != null) {
            daemons.close();
        }
    }

    /** Builds a library of our own, because libfaketime makes a node ten times slower. */
    private Path buildLibrary() throws InterruptedException {
        Path library = home.resolve("wall-clock.so");
        boolean built = false;
        try {
            built = new ProcessBuilder(
                                    "gcc",
                                    "-shared",
                                    "-fPIC",
                                    "-o",
                                    library.toString(),
                                    "src/test/c/wall-clock.c",
                                    "-ldl")
                            .inheritIO()
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException missing) {
            System.out.println(missing.getMessage());
        }
        ToolCheck.require(
                built && System.getProperty("os.name").equals("Linux"),
                "wrong clocks need Linux and a C compiler: install gcc and libc6-dev");
        return library;
    }

    private static void setClock(Daemon daemon, Duration ahead) throws IOException {
        byte[] seconds = ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.nativeOrder())
                .putLong(ahead.toSeconds())
                .array();
        // Not truncated, because the process would crash if it read its clock meanwhile.
        Files.write(Path.of(daemon.dataDirectory() + ".clock"), seconds, StandardOpenOption.WRITE);
    }

    private void setClocks(Duration a, Duration b, Duration c) throws Exception {
        setClock(daemons.a(), a);
        setClock(daemons.b(), b);
        setClock(daemons.c(), c);
    }

    @Test
    void clocksThatWereWrongDelayNoWriteAndLoseNoneWithAndWithoutARestart() throws Exception {
        writeEverywhere("before");
        Duration days = Duration.ofDays(3);
        setClocks(days, days, days);
        assertThat(date(http.get(daemons.a(), BUCKET, "shared"), "Date"))
                .isCloseTo(Instant.now().plus(days), within(1, ChronoUnit.HOURS));
        writeEverywhere("three days ahead");
        setClocks(Duration.ZERO, Duration.ZERO, Duration.ZERO);
        assertNoDateInTheFuture();
        writeEverywhere("right again");

        setClocks(days, YEARS, YEARS.negated());
        writeEverywhere("years apart");
        for (Daemon daemon : daemons.all()) {
            daemon.kill();
        }
        setClocks(Duration.ZERO, YEARS, YEARS.negated());
        daemons.startAll();
        writeEverywhere("years apart after a restart");
        setClocks(Duration.ZERO, Duration.ZERO, Duration.ZERO);
        assertNoDateInTheFuture();
        writeEverywhere("right again after a restart");

        daemons.awaitSettled();
        for (Daemon daemon : daemons.all()) {
            assertContent(daemon, "shared", "right again after a restart through node-c");
            for (Daemon writer : daemons.all()) {
                assertContent(daemon, writer.label(), "right again after a restart");
            }
        }
        try (KeplerCluster cluster = daemons.a().connect()) {
            assertThat(cluster.bucket(BUCKET).conflicts().list("")).isEmpty();
        }
    }

    /** Overwrites a file that all nodes write, and a file of each node that only this node writes, with {@code fast}. */
    private void writeEverywhere(String content) throws Exception {
        for (Daemon daemon : daemons.all()) {
            String shared = content + " through " + daemon.label();
            put(daemon, "shared", shared);
            put(daemon, daemon.label() + "?durability=fast", content);
            assertContent(daemon, daemon.label() + "?consistency=local", content);
            for (Daemon reader : daemons.all()) {
                assertContent(reader, "shared", shared);
            }
        }
    }

    private void put(Daemon daemon, String keyAndQuery, String content) throws Exception {
        HttpResponse<String> answer = http.put(daemon, BUCKET, keyAndQuery, BodyPublishers.ofString(content), DELAY);
        assertThat(answer.statusCode())
                .as("%s through %s: %s", keyAndQuery, daemon.label(), answer.body())
                .isBetween(200, 201);
    }

    private void assertContent(Daemon daemon, String keyAndQuery, String content) throws Exception {
        assertThat(http.get(daemon, BUCKET, keyAndQuery).body())
                .as("%s through %s", keyAndQuery, daemon.label())
                .asString()
                .isEqualTo(content);
    }

    private void assertNoDateInTheFuture() throws Exception {
        for (Daemon daemon : daemons.all()) {
            for (String key : new String[] {"shared", "node-a", "node-b", "node-c"}) {
                assertThat(date(http.get(daemon, BUCKET, key), "Last-Modified")).isBeforeOrEqualTo(Instant.now());
            }
        }
    }

    private static Instant date(HttpResponse<byte[]> answer, String header) {
        String date = answer.headers().firstValue(header).orElseThrow();
        return ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant();
    }
}
