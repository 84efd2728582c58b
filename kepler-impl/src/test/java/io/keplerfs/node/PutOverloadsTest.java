package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.ProgressListener;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.admission.NodeBudget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs every overload of put against the same obstacles, and expects the same outcome of each. */
@Timeout(180)
@Tag("long")
class PutOverloadsTest {
    private static final String KEY = "a";
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final PutOptions PATIENT = PutOptions.defaults().withTimeout(PATIENCE);

    @TempDir
    Path directory;

    private final Map<String, Put> overloads = new LinkedHashMap<>();
    private final List<Thread> callers = new ArrayList<>();
    private final CompletableFuture<Boolean> release = new CompletableFuture<>();
    private NodeParts.Environment inside;
    private KeplerNode node;
    private Bucket files;

    private interface Put {
        FileInfo run(Bucket bucket, PutOptions options) throws IOException;
    }

    @BeforeEach
    void start() throws IOException {
        NodeStartup startup = new NodeStartup(KeplerOptions.local("puts", directory.resolve("node"))
                .httpPort(0)
                .build());
        node = startup.start();
        inside = startup.parts().environment();
        files = node.cluster().createBucket("files");
        for (int size : List.of(3, 32 << 10, 100 << 10, 140 << 10)) {
            byte[] bytes = new byte[size];
            Path file = Files.write(directory.resolve("file" + size), bytes);
            ProgressListener progress = (done, total) -> {};
            Map<String, Put> ofSize = Map.of(
                    "array", (to, options) -> to.put(KEY, bytes, options),
                    "array with progress", (to, options) -> to.put(KEY, bytes, options.withProgress(progress)),
                    "stream", (to, options) -> to.put(KEY, new ByteArrayInputStream(bytes), options),
                    "path", (to, options) -> to.put(KEY, file, options),
                    "async array", (to, options) -> Waiting.forResult(to.putAsync(KEY, bytes, options)),
                    "async array with progress",
                            (to, options) -> Waiting.forResult(to.putAsync(KEY, bytes, options.withProgress(progress))),
                    "async stream",
                            (to, options) ->
                                    Waiting.forResult(to.putAsync(KEY, new ByteArrayInputStream(bytes), options)));
            ofSize.forEach((name, put) -> overloads.put(name + " of " + size + " bytes", put));
        }
    }

    @AfterEach
    void close() {
        release.complete(true);
        node.close();
    }

    private KeplerCluster connect() {
        return KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    /** Starts each overload on a thread of its own. */
    private Map<String, FutureTask<FileInfo>> startAll(Bucket bucket, PutOptions options) {
        Map<String, FutureTask<FileInfo>> puts = new LinkedHashMap<>();
        overloads.forEach((name, put) -> {
            FutureTask<FileInfo> task = new FutureTask<>(() -> put.run(bucket, options));
            Thread caller = new Thread(task);
            callers.add(caller);
            puts.put(name, task);
            caller.start();
        });
        return puts;
    }

    /** Takes all turns of the key, and starts the puts behind them. */
    private Map<String, FutureTask<FileInfo>> startBehindOthers(PutOptions options) {
        NodeBudget budget = inside.calls().budget();
        Deadline deadline = Deadline.after(inside.loop(), PATIENCE);
        Demand stream = Demand.of(Demand.Kind.STREAM, PATIENT).named("", "files", KEY);
        for (int i = 0; i < 48; i++) {
            budget.streams.inTurn(inside.loop(), stream, deadline, () -> false, () -> release);
            budget.calls.inTurn(
                    inside.loop(), Demand.put("files", KEY, 1, PATIENT), deadline, () -> false, () -> release);
        }
        return startAll(files, options);
    }

    private void awaitWaiting(int calls) {
        await().atMost(PATIENCE).until(() -> metric("kepler_admission_waiting", "") == calls);
    }

    private double metric(String name, String labels) {
        return inside.calls().budget().measures().stream()
                .filter(measure ->
                        measure.name().equals(name) && measure.labels().equals(labels))
                .findFirst()
                .orElseThrow()
                .value();
    }

    private static void assertAllFail(Map<String, FutureTask<FileInfo>> puts, Class<?> type, String message) {
        SoftAssertions.assertSoftly(each -> puts.forEach((name, put) -> each.assertThat(catchThrowable(put::get))
                .as(name)
                .extracting(
                        failure -> String.valueOf(failure == null ? null : failure.getCause()),
                        InstanceOfAssertFactories.STRING)
                .startsWith(type.getName())
                .contains(message)));
    }

    private void assertNothingIsWritten() throws IOException {
        release.complete(true);
        awaitWaiting(0);
        // This put waits for the earlier writes of the key, and fails if one of them has happened.
        files.put(KEY, new byte[100 << 10], PutOptions.ifAbsent());
    }

    @Test
    void anInterruptedPutWritesNothing() throws IOException {
        var puts = startBehindOthers(PATIENT);
        awaitWaiting(puts.size());
        callers.forEach(Thread::interrupt);

        assertAllFail(puts, UnavailableException.class, "Nothing was written");
        assertNothingIsWritten();
    }

    @Test
    void anInterruptedRetryStaysInDoubt() throws IOException {
        var puts = startBehindOthers(
                PATIENT.retryOf(files.put("other", new byte[1]).version()));
        awaitWaiting(puts.size());
        callers.forEach(Thread::interrupt);

        assertAllFail(puts, IndeterminateException.class, "may still appear");
    }

    @Test
    void aNodeThatClosesEndsWaitingPutsAndRefusesNewOnes() {
        var puts = startBehindOthers(PATIENT);
        awaitWaiting(puts.size());
        inside.calls().cutOff();

        assertAllFail(puts, UnavailableException.class, "is closed");
        assertAllFail(startAll(files, PATIENT), UnavailableException.class, "is closed");
    }

    @Test
    void aRecreatedBucketGetsNothing() throws IOException {
        var puts = startBehindOthers(PATIENT);
        awaitWaiting(puts.size());
        node.cluster().deleteBucket("files");
        node.cluster().createBucket("files");
        release.complete(true);

        assertAllFail(puts, NotFoundException.class, "was deleted during this call");
        assertNothingIsWritten();
    }

    @Test
    void aPutThatGetsNoTurnWritesNothing() throws IOException {
        var puts = startBehindOthers(PutOptions.defaults().withTimeout(Duration.ofSeconds(1)));

        assertAllFail(puts, UnavailableException.class, "this node is overloaded");
        assertNothingIsWritten();
    }

    @Test
    void aFullQuotaRefusesEveryPut() throws IOException {
        files.put("first", new byte[1]);
        node.cluster().admin().quotas().set("files", Quota.NONE.withFiles(1));

        assertAllFail(startAll(files, PATIENT), ForbiddenException.class, "has a quota");
        try (KeplerCluster remote = connect()) {
            assertAllFail(startAll(remote.bucket("files"), PATIENT), ForbiddenException.class, "has a quota");
        }
    }

    @Test
    void aClosedClientRefusesEveryPut() {
        KeplerCluster remote = connect();
        remote.close();

        assertAllFail(startAll(remote.bucket("files"), PATIENT), UnavailableException.class, "is closed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tenThousandAsyncPutsOfStreamsWaitTheirTurn(boolean isRemote) throws IOException {
        try (KeplerCluster remote = connect()) {
            Bucket bucket = isRemote ? remote.bucket("files") : files;
            var puts = IntStream.range(0, 10_000)
                    .mapToObj(i -> bucket.putAsync("file" + i, emptyAfterRelease(), PATIENT))
                    .toList();
            assertThat(puts.stream().filter(CompletableFuture::isDone).count()).isZero();
            assertThat(metric("kepler_limit_waiting", "limit=\"workers\"")).isEqualTo(isRemote ? 0 : 10_000 - 64);
            assertThat(metric("kepler_admission_waiting", "")).isEqualTo(isRemote ? 0 : 10_000 - 64);
            release.complete(true);

            // Requests over HTTP cost much more, and the rest of them would wait in the same queue.
            int awaited = isRemote ? 300 : puts.size();
            assertThat(puts.stream()
                            .limit(awaited)
                            .map(put -> put.join().key())
                            .distinct()
                            .count())
                    .isEqualTo(awaited);
        }
    }

    private InputStream emptyAfterRelease() {
        return new BlockStream() {
            @Override
            public int read(byte[] target, int offset, int length) {
                release.join();
                return -1;
            }
        };
    }
}
