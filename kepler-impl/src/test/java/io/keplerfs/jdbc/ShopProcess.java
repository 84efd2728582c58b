package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.values.Disks;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.LoggerFactory;

/** Is one instance of an application for {@link DiscoveryIT}. It reads a command from each line, and answers with a line. */
final class ShopProcess {
    private final WatchedPool pool;
    private final AtomicInteger bootstraps = new AtomicInteger();
    private KeplerNode node;

    private ShopProcess(String url) {
        pool = new WatchedPool(url, true);
    }

    public static void main(String[] arguments) throws Exception {
        PrintWriter answers = new PrintWriter(System.out, true, UTF_8);
        System.setOut(System.err);
        ShopProcess shop = new ShopProcess(arguments[0]);
        shop.countBootstraps();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            try {
                answers.println(shop.run(line.split(" ")));
            } catch (Exception | AssertionError failed) {
                answers.println(failed.toString().replaceAll("\\R", " "));
            }
        }
    }

    /** An empty second cluster dissolves at once, so only the log shows it. */
    private void countBootstraps() {
        AppenderBase<ILoggingEvent> counter = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                bootstraps.addAndGet(event.getMessage().startsWith("founding cluster") ? 1 : 0);
            }
        };
        counter.start();
        var log = ((LoggerContext) LoggerFactory.getILoggerFactory()).getLogger(ClusterFounding.class);
        log.setLevel(Level.INFO);
        log.setAdditive(false);
        log.addAppender(counter);
    }

    private Object run(String[] command) throws Exception {
        return switch (command[0]) {
            case "cluster" ->
                node.awaitReady(Duration.ofSeconds(60))
                        ? node.cluster().status().clusterId().orElseThrow()
                        : node.health().reason();
            case "bootstraps" -> bootstraps.getAndSet(0);
            case "connections" -> pool.mostHeld;
            case "statements" -> pool.statements.size();
            case "clock" -> System.currentTimeMillis();
            case "health" ->
                (node.health().ready() ? "ready: " : "unready: ")
                        + node.health().reason();
            default -> {
                act(command);
                yield "done";
            }
        };
    }

    private void act(String[] command) throws Exception {
        switch (command[0]) {
            case "start" -> start(Path.of(command[1]));
            case "close" -> node.close();
            case "settle" ->
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> node.cluster().status().settled());
            case "create" -> node.cluster().createBucket("files");
            case "put" -> node.cluster().bucket("files").put(command[1], contentOf(command[1]));
            case "get" ->
                assertThat(node.cluster().bucket("files").get(command[1])).isEqualTo(contentOf(command[1]));
            default -> throw new IllegalArgumentException(command[0]);
        }
    }

    /** The name of the working directory stands in for the host name. All timers have their defaults. */
    private void start(Path directory) throws IOException {
        node = KeplerNode.start(KeplerOptions.builder()
                .label(Path.of("").toAbsolutePath().getFileName().toString())
                .dataDirectory(directory)
                .httpPort(KeplerOptions.NO_HTTP)
                .gossipPort(0)
                .transferPort(0)
                .clusterSecret("correct-horse-battery-staple")
                .disks(Disks.LASTING)
                .expectedNodes(3)
                .seedProvider(JdbcSeeds.of(pool.source(), "shop").withLoopback())
                .build());
    }

    private static byte[] contentOf(String key) {
        byte[] content = new byte[140_000];
        new Random(key.hashCode()).nextBytes(content);
        return content;
    }
}
