package io.keplerfs.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonParser;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class BenchTest {
    private static final String SHORT = " time=1ms warmup=0s";

    private final Terminal terminal = new Terminal();
    private FakeS3 s3;

    @TempDir
    private Path directory;

    @BeforeEach
    void startServer() throws IOException {
        s3 = new FakeS3();
    }

    @AfterEach
    void stopServer() {
        s3.close();
    }

    private Terminal.Result bench(String workload, String... more) {
        return terminal.run(
                Stream.concat(Stream.of("bench", "--runs=1", "-w", workload, "-t", s3.target()), Stream.of(more))
                        .toArray(String[]::new));
    }

    @Test
    void targetsTakeTurnsAndAnotherOneBeginsEachRun() {
        Terminal.Result result = terminal.run(
                "bench",
                "--runs=2",
                "-w",
                "1kB ops=put files=1",
                "-t",
                s3.target() + " name=a warmups=2",
                "-t",
                s3.target() + " name=b");

        assertThat(result.err()
                        .lines()
                        .filter(line -> line.contains("put"))
                        .map(line -> line.replaceAll("  put.* (.):.*", " $1")))
                .containsExactly(
                        "warm-up a", "warm-up a", "warm-up b", "run 1/2 a", "run 1/2 b", "run 2/2 b", "run 2/2 a");
        assertThat(result.out()).contains("a/b", "closed loop");
    }

    @Test
    void theJsonLeavesOutWhatWasNotMeasured() {
        Terminal.Result result = bench("300kB files=4 clients=2" + SHORT, "--json");

        assertThat(result.exitCode()).as(result.toString()).isZero();
        JsonArray steps = JsonParser.parseString(result.out()).getAsJsonObject().getAsJsonArray("steps");
        assertThat(steps)
                .extracting(step -> step.getAsJsonObject().get("operation").getAsString())
                .containsExactly("put", "get", "list", "delete");
        assertThat(result.out())
                .contains("mb_per_second", "names_per_second", "p50_ms")
                .doesNotContain("NaN", "cpu_seconds_per_gb", "fsyncs", "p99", "firstSpeedShare");
        assertThat(s3.stored).isEmpty();
    }

    @Test
    void copiesStayOutOfListingsAndAreDeletedAtTheEnd() {
        Terminal.Result result = bench("1kB ops=copy,list files=2 rate=1000 time=3ms warmup=0s");

        assertThat(result.exitCode()).as(result.toString()).isZero();
        assertThat(s3.copies).hasValue(3);
        assertThat(s3.stored).isEmpty();
    }

    @Test
    void aFilerIsListedPageByPage() {
        String filer = s3.target().replace("s3", "filer") + " bucket=top";

        Terminal.Result result = terminal.run(
                "bench", "--runs=1", "-w", "1kB ops=get,list files=7 rate=1000 time=3ms warmup=0s", "-t", filer);

        assertThat(result.exitCode()).as(result.toString()).isZero();
        assertThat(s3.filerPageSizes).containsExactly(3, 3, 1);
        assertThat(s3.stored).isEmpty();
    }

    @Test
    void aFilerReportsTheStepsThatItLacks() {
        String filer = s3.target().replace("s3", "filer") + " bucket=top";

        Terminal.Result result = terminal.run("bench", "--runs=1", "-w", "1kB ops=copy files=1" + SHORT, "-t", filer);

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("a filer target cannot copy");
    }

    @Test
    void filesStayIfAskedFor() {
        assertThat(bench("1kB ops=put files=3" + SHORT, "--keep-files").exitCode())
                .isZero();

        assertThat(s3.stored).as("the bucket and its files").hasSize(1 + 3);
    }

    @Test
    void aCopyThatFailsBehindItsStatusIsAnError() {
        s3.copyAnswer = "<Error><Code>InternalError</Code></Error>";

        assertThat(bench("1kB ops=copy files=1 rate=1000 time=1ms warmup=0s").out())
                .contains("the copy failed: InternalError");
        assertThat(s3.stored).isEmpty();
    }

    @Test
    void aListingFollowsItsPages() {
        AtomicInteger names = new AtomicInteger();
        s3.onList = keys -> {
            names.addAndGet(keys.size());
            return keys;
        };

        assertThat(bench("1B ops=list files=7 rate=1000 time=4ms warmup=0s").exitCode())
                .isZero();
        assertThat(names).hasValue(3 + 3 + 1 + 3);
    }

    @Test
    void foreignFilesStayAndOwnOnesGoEvenIfTheirPutsFailed() throws IOException {
        s3.stored.put("/theirs", new byte[0]);
        s3.stored.put("/theirs/bench-0/file", new byte[1]);
        s3.failingPuts.set(2);
        Path foreign = Files.writeString(directory.resolve("notes.txt"), "mine");

        Terminal.Result result = terminal.run(
                "bench",
                "--runs=1",
                "--dir=" + directory,
                "-w",
                "1kB files=9" + SHORT,
                "-t",
                s3.target() + " bucket=theirs");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.out()).containsOnlyOnce(" failed.").contains("2 requests failed", "503");
        assertThat(s3.stored).containsOnlyKeys("/theirs", "/theirs/bench-0/file");
        assertThat(directory.toFile().listFiles()).containsExactly(foreign.toFile());
    }

    @Test
    void putsShareTheirKeysAndAGetAcceptsAnyOfTheirContents() {
        List<Integer> listed = new CopyOnWriteArrayList<>();
        s3.onList = keys -> {
            listed.add(keys.size());
            return keys;
        };

        Terminal.Result result = bench("300kB keys=2 files=9 clients=3" + SHORT);

        assertThat(result.exitCode()).as(result.toString()).isZero();
        assertThat(result.out()).contains("3 clients, 2 keys");
        assertThat(listed).containsOnly(2);
        assertThat(s3.stored).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"7, a content that nobody has written", "8, came back changed at byte 8"})
    void aSharedKeyMustHaveOneOfItsContents(int changedByte, String message) {
        s3.onGet = bytes -> {
            bytes[changedByte] ^= 1;
            return bytes;
        };

        assertThat(bench("100B ops=get keys=1 files=3" + SHORT).out()).contains(message);
    }

    @Test
    void oneWrongBitIsAnError() {
        s3.onGet = bytes -> {
            bytes[299_999] ^= 1;
            return bytes;
        };

        assertThat(bench("300kB ops=get files=1" + SHORT).out()).contains("came back changed at byte 299999");
    }

    @ParameterizedTest
    @CsvSource({"99, with 99 bytes instead of 100", "101, changed at byte 100"})
    void aWrongLengthIsAnError(int length, String message) {
        s3.onGet = bytes -> Arrays.copyOf(bytes, length);

        assertThat(bench("100B ops=get files=1" + SHORT).out()).contains(message);
    }

    @Test
    void aListingThatLacksOrRepeatsANameIsAnError() {
        s3.onList = keys -> keys.subList(0, 1);
        assertThat(bench("1B ops=list files=2" + SHORT).out()).contains("has 1 names instead of 2");

        s3.onList = keys -> List.of(keys.get(0), keys.get(0));
        assertThat(bench("1B ops=list files=2" + SHORT).out()).contains("the listing has bench-");
    }

    @Test
    void theHtmlReportLoadsNothingAndShowsNoSecret() throws IOException {
        Path page = directory.resolve("report.html");
        terminal.with("B_AWS_ACCESS_KEY_ID", "key-b").with("B_AWS_SECRET_ACCESS_KEY", "very-secret");

        bench("1kB ops=put files=2" + SHORT, "-t", s3.target() + " env=B_ name=<script>", "--html=" + page);

        assertThat(s3.authorizations).isNotEmpty().allMatch(header -> header.contains("Credential=key-b/"));
        assertThat(Files.readString(page))
                .contains("<svg", "class=bar ", "&lt;script&gt;", "kepler bench --runs=1")
                .doesNotContain("<script", "src=", "href=", "url(", "NaN", "very-secret");
    }

    @Test
    void oneFileCannotHoldBothReports() {
        Path report = directory.resolve("report");

        Terminal.Result result = terminal.run(
                "bench", "--html=" + report, "--json-file=" + directory.resolve("./report"), "-t", s3.target());

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("need a file each");
    }

    @Test
    void aDeadUrlIsRefusedBeforeTheFirstPut() {
        Terminal.Result result =
                terminal.run("bench", "-w", "1B ops=put files=9" + SHORT, "-t", s3.target() + ",http://127.0.0.1:1");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err())
                .contains("cannot connect to http://127.0.0.1:1")
                .doesNotContain("run 1");
        assertThat(s3.stored).isEmpty();
    }

    @Test
    void aServerThatNeverAnswersEndsTheBenchmark() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Terminal.Result result =
                    terminal.run("bench", "--timeout=1ms", "--url=http://127.0.0.1:" + silent.getLocalPort());

            assertThat(result.exitCode()).isEqualTo(1);
            assertThat(result.err()).contains("cannot create the bucket", "no answer within");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-w=0B",
                "-w=4XB",
                "-w=1B clients=0",
                "-w=1B client=1",
                "-w=1B ops=get",
                "-w=1B ops=put,move",
                "-w=1B time=5",
                "-w=7B keys=1",
                "-w=1B time=0s",
                "-w=1B rate=1 rate=2",
                "-t=ftp",
                "-t=local set=CLUSTER_SECRET=x",
                "-t=local api=ftp",
                "-t=local api=s3,s3",
                "-t=s3",
                "-t=filer url=http://127.0.0.1:1",
                "-t=s3 url=http://a:b@c",
                "-t=http url=http://a pids=x",
                "-t=s3 url=http://a bucket=a/b",
                "-t=local jar=/no/such.jar",
                "-t=embedded",
                "--runs=0",
                "--html=/no/such/report.html"
            })
    void whatCannotBeMeasuredIsRefusedBeforeANodeStarts(String option) {
        assertThat(terminal.run("bench", "-t=embedded", option).exitCode()).isEqualTo(2);
        assertThat(terminal.nodes()).isEmpty();
    }
}
