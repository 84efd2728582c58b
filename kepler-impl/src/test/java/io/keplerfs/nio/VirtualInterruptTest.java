package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.files.VirtualCluster;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Interrupts a job at each wait for three nodes in virtual time. */
class VirtualInterruptTest {
    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);

    @Test
    void aJobCleansUpWhereverTheInterruptArrives() throws IOException {
        cluster.put(1, "job.lock", new byte[0]);
        cluster.put(1, "taken", "input".getBytes(UTF_8));
        try (SimThreads threads = new SimThreads()) {
            Bucket bucket = threads.carried(cluster.node(1).cluster, (target, method, arguments) -> {
                        Thread.currentThread().interrupt();
                        CompletableFuture<?> call = (CompletableFuture<?>) method.invoke(target, arguments);
                        if (!Interrupts.mustStop()) {
                            threads.await(call);
                        }
                        return call;
                    })
                    .bucket(cluster.node(1).bucket().name());
            Path root = new VirtualEnvironment(1, new AtomicLong()) {
                @Override
                public Instant now() {
                    return Instant.ofEpochMilli(cluster.millis());
                }
            }.fileSystem(bucket).getPath("/");

            List<String> names = cluster.await(threads.start(cluster.node(1).life(), () -> {
                Files.writeString(root.resolve("log"), "stopped", CREATE, APPEND);
                Files.move(root.resolve("taken"), root.resolve("waiting"));
                Files.delete(root.resolve("job.lock"));
                assertThat(Thread.currentThread().isInterrupted()).isTrue();
                return TestFiles.names(root);
            }));

            assertThat(names).containsExactly("log", "waiting");
        }
        assertThat(cluster.get(2, "log")).asString(UTF_8).isEqualTo("stopped");
        assertThat(cluster.get(2, "waiting")).asString(UTF_8).isEqualTo("input");
    }
}
