package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.files.admission.BufferBudget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests a node whose threads meet errors, whose loop is blocked, or that gets more calls than it can run. */
@Timeout(120)
@Isolated("Awaitility reports uncaught errors to whichever test waits")
@Tag("long")
class StrainedNodeTest {
    private static final byte[] CONTENT = {1, 2, 3};

    @TempDir
    Path directory;

    private final CompletableFuture<Boolean> release = new CompletableFuture<>();
    private KeplerOptions options;
    private NodeParts.Environment inside;
    private KeplerNode node;
    private Bucket files;

    @BeforeEach
    void start() throws Exception {
        options = KeplerOptions.local("strained", directory)
                .httpPort(KeplerOptions.NO_HTTP)
                .build();
        NodeStartup startup = new NodeStartup(options);
        node = startup.start();
        inside = startup.parts().environment();
        files = node.cluster().createBucket("files");
        files.put("kept", CONTENT);
    }

    @AfterEach
    void close() {
        release.complete(true);
        node.close();
    }

    @Test
    void anErrorThatEndsAThreadFailsOpenAndNewCallsAndTheDirectoryOpensAgain() throws Exception {
        var blocked = inside.store().write(tables -> release.join());
        var sent = files.putAsync("sent", CONTENT);
        inside.loop().onLoop(CompletableFuture.completedFuture(true)).join();
        inside.loop().execute(release::join);
        var unsent = files.putAsync("unsent", CONTENT);
        FutureTask<FileInfo> blocking = new FutureTask<>(() -> files.put("unsent", CONTENT));
        Thread caller = new Thread(blocking);
        caller.start();
        await().atMost(Duration.ofMinutes(1)).until(() -> caller.getState() == Thread.State.WAITING);

        Error error = new InternalError("planted");
        inside.workers().hashing().execute(() -> {
            throw error;
        });

        assertThatThrownBy(sent::get)
                .cause()
                .isInstanceOf(IndeterminateException.class)
                .hasCause(error);
        assertThatThrownBy(unsent::get)
                .cause()
                .isInstanceOf(UnavailableException.class)
                .hasCause(error);
        assertThatThrownBy(blocking::get)
                .cause()
                .isInstanceOf(UnavailableException.class)
                .hasRootCause(error);
        assertThatThrownBy(() -> files.get("kept"))
                .isInstanceOf(UnavailableException.class)
                .hasRootCauseMessage("planted");
        assertThat(node.health().live()).isFalse();
        assertThat(node.health().reason()).contains("planted");

        release.complete(true);
        blocked.get();
        node.close();
        node = KeplerNode.start(options);
        assertThat(node.cluster().bucket("files").get("kept")).isEqualTo(CONTENT);
        assertThat(node.cluster().bucket("files").exists("unsent")).isFalse();
    }

    @Test
    void aLackOfMemoryThatTheLoopCatchesFailsTheNodeEvenIfItWasReportedBefore() {
        Error error = new OutOfMemoryError("planted");
        CompletableFuture.runAsync(() -> OutOfMemory.reportIfCauseOf(error)).join();
        inside.loop().execute(() -> {
            throw error;
        });

        await().dontCatchUncaughtExceptions()
                .atMost(Duration.ofMinutes(1))
                .until(() -> !node.health().live());
    }

    @Test
    void anErrorOfTheApplicationFailsOnlyItsCall() throws Exception {
        Error error = new OutOfMemoryError("of the application");
        PutOptions progress = PutOptions.defaults().withProgress((done, total) -> {
            throw error;
        });
        PutOptions notes = PutOptions.defaults().withNotesAtEnd(() -> {
            throw error;
        });
        for (PutOptions failing : List.of(progress, notes)) {
            for (byte[] content : List.of(CONTENT, new byte[200_000])) {
                assertThatThrownBy(() -> files.put("a", content, failing)).isSameAs(error);
                assertThatThrownBy(files.putAsync("a", content, failing)::get).hasCause(error);
            }
        }
        assertThatThrownBy(files.putAsync("a", CONTENT).thenRun(() -> {
                    throw error;
                })::get)
                .hasCause(error);

        assertThat(node.health().live()).isTrue();
        assertThat(files.get("a")).isEqualTo(CONTENT);
    }

    @Test
    void callsEndWhileTheLoopIsBlockedAndTheNodeGoesOnAfterwards() throws Exception {
        inside.loop().execute(release::join);
        PutOptions quick = PutOptions.defaults().withTimeout(Duration.ofSeconds(1));
        var async = files.putAsync("late", CONTENT, quick);

        assertThatThrownBy(() -> files.put("late", CONTENT, quick))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("stands still");
        assertThat(Thread.interrupted()).isFalse();
        assertThatThrownBy(async::get).hasCauseInstanceOf(UnavailableException.class);
        assertThat(node.health().ready()).isFalse();

        release.complete(true);
        assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
        assertThat(files.exists("late")).isFalse();
    }

    @Test
    void aBurstWaitsAndIsStored() throws Exception {
        inside.loop().execute(release::join);
        var puts = IntStream.range(0, 300)
                .mapToObj(i -> files.putAsync("burst/" + i, CONTENT))
                .toList();
        assertThat(inside.calls().budget().measures().get(0).value()).isEqualTo(300 - 128);

        release.complete(true);
        for (var put : puts) {
            assertThat(files.get(put.get().key())).isEqualTo(CONTENT);
        }
    }

    @Test
    void streamsGoOnInSmallPiecesWhenTheBudgetsAreUsedUp() throws Exception {
        assertThat(Stream.generate(inside.calls().budget().readChunks::tryAcquire)
                        .anyMatch(taken -> !taken))
                .isTrue();
        for (BufferBudget budget :
                List.of(inside.calls().budget().copies, inside.calls().budget().pieces)) {
            assertThat(IntStream.generate(budget::reserve).anyMatch(bytes -> bytes == BufferBudget.SMALL_BYTES))
                    .isTrue();
        }
        byte[] content = new byte[200_001];
        new Random(1).nextBytes(content);
        files.put("large", new ByteArrayInputStream(content));
        ByteArrayOutputStream copy = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                assertThat(bytes).hasSize(BufferBudget.SMALL_BYTES);
                super.write(bytes, offset, length);
            }
        };

        try (InputStream download = files.open("large")) {
            copy.write(download.read());
            assertThat(download.available()).isLessThan(BufferBudget.SMALL_BYTES);
            download.transferTo(copy);
        }
        assertThat(copy.toByteArray()).isEqualTo(content);
    }

    @Test
    void aSmallHeapGetsAWarning() {
        assertThat(NodeResources.heapWarning(64 << 20, 4 << 20).orElseThrow()).contains("64 MiB", "-Xmx256m");
        assertThat(NodeResources.heapWarning(512 << 20, 64 << 20).orElseThrow()).contains("-Xmx2048m");
        assertThat(NodeResources.heapWarning(228 << 20, 4 << 20)).isEmpty();
    }
}
