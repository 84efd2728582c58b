package io.keplerfs.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.bench.target.BenchFile;
import io.keplerfs.cli.bench.target.Client;
import io.keplerfs.cli.bench.target.Content;
import io.keplerfs.cli.bench.target.EmbeddedClient;
import io.keplerfs.cli.bench.target.Processes;
import io.keplerfs.cli.bench.target.SignatureV4;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeasuringTest {
    private static final List<Client> ONE_CLIENT = List.of(new EmbeddedClient(new Terminal().cluster(), "unused"));

    private static Timings run(Pace pace, Load.Request request) throws InterruptedException {
        return new Load(pace, Duration.ofMinutes(5), () -> false).run(ONE_CLIENT, () -> request);
    }

    @Test
    void percentilesAreExactAndNeedEnoughRequests() {
        assertThat(Latencies.of(LongStream.rangeClosed(1, 1000).map(i -> i * 1_000_000)))
                .isEqualTo(new Latencies(500, 990, 999, 1000));
        assertThat(Latencies.of(LongStream.rangeClosed(1, 101).map(i -> i * 1_000_000)))
                .isEqualTo(new Latencies(51, 100, Double.NaN, 101));
        assertThat(Latencies.of(LongStream.of(5_000_000))).isEqualTo(new Latencies(5, Double.NaN, Double.NaN, 5));
    }

    @Test
    void atAFixedRateOneStallCountsForEveryRequestThatItDelays() throws InterruptedException {
        Timings timings = run(
                new Pace(Pace.MAX_REQUESTS, TimeUnit.MILLISECONDS.toNanos(100), 1000),
                (client, number) -> number > 0
                        ? 1
                        : new CompletableFuture<Integer>()
                                .completeOnTimeout(1, 200, TimeUnit.MILLISECONDS)
                                .join());

        assertThat(timings.items()).isEqualTo(100);
        assertThat(timings.latencies().p50Millis()).isGreaterThanOrEqualTo(150);
    }

    @Test
    void theThroughputIsNeverAboveTheRate() throws InterruptedException {
        assertThat(run(Pace.counted(1, 2), (client, number) -> 1).itemsPerSecond())
                .isLessThanOrEqualTo(2);
    }

    @Test
    void anErrorShowsNeitherAKeyNorAControlCharacter() throws InterruptedException {
        Timings timings = run(Pace.counted(1, 0), (client, number) -> {
            throw new IOException("Bearer kfs_id_secret \033[2J");
        });

        assertThat(timings.firstError()).isEqualTo("Bearer kfs_... \\u001b[2J");
    }

    @Test
    void failedRequestsAreNoThroughput() throws InterruptedException {
        Timings timings = run(Pace.counted(1000, 0), (client, number) -> {
            if (number >= 3) {
                throw new IOException("request " + number);
            }
            return 1;
        });

        assertThat(timings.items()).isEqualTo(3);
        assertThat(timings.errors()).isEqualTo(Load.MAX_ERRORS_IN_A_ROW);
        assertThat(timings.firstError()).isEqualTo("request 3");
    }

    @Test
    void ratiosPairTheRunsAndWrittenBytesCountAllRuns() {
        Series first = series(100, 200, 900);
        Series second = series(50, 400, 450);

        assertThat(first.value(Figure.OPERATIONS_PER_SECOND)).isEqualTo(200);
        assertThat(first.value(Figure.MB_PER_SECOND)).isEqualTo(200);
        assertThat(first.value(Figure.CPU_MS_PER_OPERATION)).isEqualTo(10);
        assertThat(first.value(Figure.CPU_SECONDS_PER_GB)).isEqualTo(10);
        assertThat(first.value(Figure.DISK_KB_PER_OPERATION)).isEqualTo(3 * 1800.0 / 1200);
        assertThat(first.ratioTo(second, Figure.OPERATIONS_PER_SECOND)).isEqualTo(2);
    }

    @Test
    void onlyTheFirstTwentySecondsOfTheWarmUpAreComparedWithTheWarmSpeed() {
        Series series = series(200);

        series.addWarmUp(timings(
                LongStream.range(0, 60).map(second -> second < 20 ? 50 : 200).toArray()));
        assertThat(series.firstSpeedShare()).isEqualTo(0.25);

        Series brief = series(200);
        brief.addWarmUp(timings(50, 50));
        assertThat(brief.firstSpeedShare()).isNaN();
    }

    /** Each run takes one second, two seconds of CPU and 1,800 kB on the disks. */
    private static Series series(long... filesOfOneMegabyte) {
        Series series = new Series("target");
        for (long files : filesOfOneMegabyte) {
            series.add(new Sample(
                    timings(files),
                    1_000_000,
                    2,
                    0,
                    new WrittenBytes(Processes.SELF),
                    0,
                    new DiskCounters(1_800_000, 0)));
        }
        return series;
    }

    private static Timings timings(long... itemsBySecond) {
        return new Timings(itemsBySecond.length, itemsBySecond, Latencies.of(LongStream.empty()), 0, "");
    }

    @Test
    void contentCannotBeCompressedOrDeduplicated() throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        Set<Long> words = new HashSet<>();
        try (OutputStream deflater = new DeflaterOutputStream(compressed)) {
            for (int number = 0; number < 3; number++) {
                byte[] bytes = new Content()
                        .stream(new BenchFile("file", Content.mix(number), 400_000))
                                .readAllBytes();
                deflater.write(bytes);
                for (ByteBuffer buffer = ByteBuffer.wrap(bytes); buffer.hasRemaining(); ) {
                    words.add(buffer.getLong());
                }
            }
        }

        assertThat(compressed.size()).isGreaterThan(1_200_000);
        assertThat(words.size()).isEqualTo(1_200_000 / Long.BYTES);
    }

    /** The example "GET Bucket (List Objects)" of the S3 API reference. */
    @Test
    void theSignatureIsThatOfThePublishedExample() {
        SignatureV4 signature = new SignatureV4("example", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "", "us-east-1");
        String emptyPayload = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

        assertThat(signature.headers(
                        "GET",
                        "examplebucket.s3.amazonaws.com",
                        "/?max-keys=2&prefix=J",
                        emptyPayload,
                        "",
                        Instant.parse("2013-05-24T00:00:00Z")))
                .endsWith("Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7\r\n");
    }

    @ParameterizedTest
    @CsvSource({"100, 100", "100B, 100", "4kB, 4000", "4KiB, 4096", "1MB, 1000000", "5GiB, 5368709120"})
    void sizesHaveDecimalAndBinaryUnits(String text, long bytes) {
        assertThat(Workload.parse(text).sizeBytes()).isEqualTo(bytes);
    }
}
