package io.keplerfs.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Causes a problem, takes the command out of what the node prints, runs it, and checks that the problem is gone. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
@ResourceLock(value = AdviceTest.LOG, mode = ResourceAccessMode.READ, target = ResourceLockTarget.CHILDREN)
class AdviceTest {
    private static final UnaryOperator<KeplerOptions.Builder> AS_IS = UnaryOperator.identity();
    private static final byte[] CONTENT = "content".repeat(20_000).getBytes(UTF_8);

    /** Taken before the tests begin, because SLF4J gives other threads a substitute while it starts. */
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.keplerfs");

    /** All nodes write to one log. So a test that reads it runs alone. */
    static final String LOG = "log";

    @TempDir
    private Path home;

    private Path data;
    private LocalCluster nodes;
    private final Queue<String> log = new ConcurrentLinkedQueue<>();

    /** Of the node that gets the commands. Another node may give its advice before this one has heard the cause. */
    private final Queue<String> logOfNodeA = new ConcurrentLinkedQueue<>();

    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage());
            if (event.getThreadName().startsWith("kepler-node-a-")) {
                logOfNodeA.add(event.getFormattedMessage());
            }
        }
    };

    @BeforeEach
    void listen() {
        data = home.resolve("node data");
        nodes = LocalCluster.onDisk(data);
        appender.start();
        LOGGER.addAppender(appender);
    }

    @AfterEach
    void close() {
        nodes.close();
        LOGGER.detachAppender(appender);
    }

    private Terminal terminal() {
        return new Terminal()
                .calling(nodes.a())
                .with("CLUSTER_SECRET", LocalCluster.SECRET)
                .with("TARGETS_FILE", home.resolve("targets.json").toString());
    }

    private String printed(String command) {
        Terminal.Result result = terminal().run(command.split(" "));
        return result.out() + result.err();
    }

    /** Waits for a text that names a command with this beginning, and runs that. It stands in quotes, or ends its line. */
    private void follow(String beginning, Callable<String> text) {
        follow(terminal(), beginning, text, Map.of());
    }

    /** @param values for the placeholders in the command */
    private void follow(Terminal terminal, String beginning, Callable<String> text, Map<String, Object> values) {
        follow(terminal, beginning, text, values, 0);
    }

    private void follow(
            Terminal terminal, String beginning, Callable<String> text, Map<String, Object> values, int exitCode) {
        Pattern advice = Pattern.compile(
                "'kepler (" + beginning + "[^']*)'|: kepler (" + beginning + ".*?)(?: \\(status .*)?$",
                Pattern.MULTILINE);
        String found = await(beginning)
                .atMost(LocalCluster.PATIENCE)
                .until(text, one -> advice.matcher(one).find());
        Matcher command = advice.matcher(found);
        assertThat(command.find()).isTrue();
        String[] words = Pattern.compile("'([^']*)'|\"([^\"]*)\"|\\S+")
                .matcher(command.group(1) == null ? command.group(2) : command.group(1))
                .results()
                .map(word -> word.group().replaceAll("^['\"]|['\"]$", ""))
                .map(word -> values.getOrDefault(word, word).toString())
                .toArray(String[]::new);
        Terminal.Result result = terminal.run(words);
        assertThat(result.exitCode())
                .as("%s%n%s%s", found, result.out(), result.err())
                .isEqualTo(exitCode);
    }

    private String logged() {
        return String.join("\n", log);
    }

    private void startWithFile(int count, UnaryOperator<KeplerOptions.Builder> change) throws Exception {
        nodes.start(count, change);
        nodes.a().cluster().createBucket("photos").put("a", CONTENT);
        nodes.awaitHealthy();
    }

    private void assertHealthyWithFile(String through) throws Exception {
        nodes.awaitHealthy();
        assertThat(nodes.node(through).cluster().bucket("photos").get("a")).isEqualTo(CONTENT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"is missing", "cannot be opened", "is a backup"})
    void aNodeThatRefusesItsMetadataIsRebuilt(String problem) throws Exception {
        startWithFile(3, AS_IS);
        Path backup = NodeAdmin.of(nodes.node("node-c"))
                .backup(home.resolve("backup.db"))
                .file();
        nodes.stop("node-c");
        Path database = data.resolve("node-c/meta.db");
        switch (problem) {
            case "is missing" -> Files.delete(database);
            case "cannot be opened" -> Files.write(database, CONTENT);
            default -> Files.copy(backup, database, StandardCopyOption.REPLACE_EXISTING);
        }
        Throwable refusal = catchThrowable(() -> nodes.start("node-c", AS_IS));
        assertThat(refusal).hasMessageContaining(problem);

        follow("rebuild --from-peers", refusal::getMessage);
        nodes.start("node-c", AS_IS);

        assertHealthyWithFile("node-c");
    }

    @Test
    void aForcedViewThatIsNotNeededNamesTheEviction() throws Exception {
        startWithFile(4, AS_IS);
        nodes.stop("node-d");

        follow("evict", () -> printed("force-view --survivors node-a,node-b,node-c --i-accept-data-loss"));

        assertHealthyWithFile("node-b");
    }

    @Test
    void threeNodesAreToldToReplaceTheDeadOneBecauseTheyCannotEvictIt() throws Exception {
        startWithFile(3, AS_IS);
        nodes.stop("node-c");
        MoreFiles.deleteRecursively(data.resolve("node-c"), RecursiveDeleteOption.ALLOW_INSECURE);

        String advice = await().atMost(LocalCluster.PATIENCE)
                .until(
                        () -> printed("force-view --survivors node-a,node-b --i-accept-data-loss"),
                        text -> text.contains("is not needed"));
        assertThat(advice).contains("with an empty directory").doesNotContain("kepler evict");
        nodes.start("node-c", AS_IS);

        assertHealthyWithFile("node-c");
    }

    @Test
    void aNodeWithoutItsChunksFetchesThem() throws Exception {
        startWithFile(3, AS_IS);
        nodes.stop("node-c");
        MoreFiles.deleteRecursively(data.resolve("node-c/chunks"), RecursiveDeleteOption.ALLOW_INSECURE);
        Path marker = data.resolve("node-c/chunks.lost");
        assertThat(catchThrowable(() -> nodes.start("node-c", AS_IS))).hasMessageContaining(marker.toString());

        Files.createFile(marker);
        nodes.start("node-c", AS_IS);

        assertHealthyWithFile("node-c");
    }

    @Test
    void aSurvivorAmongReplacementsIsForced() throws Exception {
        startWithFile(3, AS_IS);
        nodes.close();
        nodes.start("node-b", options -> options.dataDirectory(home.resolve("new-b")));
        nodes.awaitHealthy();
        nodes.start("node-c", options -> options.dataDirectory(home.resolve("new-c")));
        nodes.awaitHealthy();
        nodes.start("node-a", AS_IS);

        follow("force-view", () -> nodes.node("node-b").health().reason());

        assertHealthyWithFile("node-b");
    }

    @Test
    @ResourceLock(LOG)
    void theFilesOfASurvivorAreRestoredIntoReplacementsThatAreInService() throws Exception {
        startWithFile(3, AS_IS);
        nodes.close();
        nodes.start(1, options -> options.dataDirectory(home.resolve("new-a")));
        nodes.a().cluster().createBucket("later").put("b", CONTENT);
        String seed = "127.0.0.1:" + nodes.a().address().gossipPort();
        try (LocalCluster earlier = LocalCluster.onDisk(data)) {
            earlier.start("node-a", options -> options.seeds(seed));
            await().atMost(LocalCluster.PATIENCE).until(() -> logged().contains("stop that node"));
        }

        // One of three nodes may have missed writes, which the exit code tells.
        follow(
                terminal(),
                "rebuild --into",
                this::logged,
                Map.of("URL", nodes.a().httpUri().orElseThrow(), "DATA_DIR", data.resolve("node-a")),
                7);

        assertHealthyWithFile("node-a");
    }

    /** Copies the directory of a stopped node. */
    private Path copyOf(String label) throws IOException {
        return copy(data.resolve(label), home.resolve("copy of " + label));
    }

    private static Path copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        return to;
    }

    @Test
    void aTwinBecomesADrill() throws Exception {
        startWithFile(1, AS_IS);
        int port = nodes.a().address().transferPort();
        nodes.stop("node-a");
        Path copy = copyOf("node-a");
        nodes.start(1, options -> options.transferPort(port));
        Path drill = home.resolve("drill");

        try (LocalCluster beside = LocalCluster.onDisk(home)) {
            String refusal = beside.start("node-a", options -> options.dataDirectory(copy))
                    .health()
                    .reason();
            beside.stop("node-a");
            follow(terminal(), "rebuild --drill", () -> refusal, Map.of("NEW_DIR", drill, "COPIED_DIR", copy));

            KeplerNode restored = beside.start("drill", AS_IS);
            beside.awaitHealthy();
            assertThat(restored.cluster().bucket("photos").get("a")).isEqualTo(CONTENT);
        }
        assertHealthyWithFile("node-a");
    }

    @Test
    @ResourceLock(LOG)
    void aMajorityThatWasPutBackIsForcedAndItsWebhookIsResumed() throws Exception {
        Queue<String> events = new ConcurrentLinkedQueue<>();
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", call -> {
            events.add(new String(call.getRequestBody().readAllBytes(), UTF_8));
            call.sendResponseHeaders(204, -1);
            call.close();
        });
        receiver.start();
        try {
            Target hook = Target.webhook(
                    "hook", "http://127.0.0.1:" + receiver.getAddress().getPort(), LocalCluster.SECRET);
            // Only a node that syncs tells how far it has come.
            UnaryOperator<KeplerOptions.Builder> hooked =
                    options -> options.fsync(true).targets(List.of(hook));
            startWithFile(3, hooked);
            printed("webhook add photos hook");
            putAndAwaitEvent("before.jpg", events);
            putBack(List.of("node-b", "node-c"), hooked);

            follow("force-view --survivors", () -> String.join("\n", logOfNodeA));
            assertHealthyWithFile("node-b");
            follow("webhook resume", () -> printed("webhook list").replace("' with '--from now'", " --from now'"));

            putAndAwaitEvent("after.jpg", events);
        } finally {
            receiver.stop(0);
        }
    }

    private void putAndAwaitEvent(String key, Queue<String> events) throws IOException {
        nodes.a().cluster().bucket("photos").put(key, CONTENT);
        await(key).atMost(LocalCluster.PATIENCE).until(() -> events.toString().contains(key));
    }

    /** Starts nodes with copies of their directories that lack their last run. */
    private void putBack(List<String> labels, UnaryOperator<KeplerOptions.Builder> change) throws Exception {
        Map<String, Path> copies = new HashMap<>();
        for (String label : labels) {
            nodes.stop(label);
            copies.put(label, copyOf(label));
            nodes.start(label, change);
            nodes.awaitHealthy();
        }
        labels.forEach(nodes::stop);
        for (String label : labels) {
            nodes.start(label, options -> change.apply(options).dataDirectory(copies.get(label)));
        }
    }

    @Test
    void aDrainedNodeIsKept() throws Exception {
        startWithFile(4, AS_IS);
        KeplerNode drained = nodes.node("node-d");
        drained.drain(left -> {});

        follow("drain", () -> drained.health().reason());

        assertHealthyWithFile("node-d");
    }

    @Test
    void pausedCopiesAreResumed() throws Exception {
        startWithFile(3, AS_IS);
        printed("repair pause queue");
        nodes.stop("node-c");
        nodes.a().cluster().bucket("photos").put("late", "late".repeat(50_000).getBytes(UTF_8));

        follow("repair resume", () -> printed("repair --wait"));
        nodes.start("node-c", AS_IS);

        assertHealthyWithFile("node-c");
        assertThat(terminal().run("repair", "--wait").exitCode()).isZero();
    }

    @Test
    @ResourceLock(LOG)
    void aSecretThatWasAddedAtRunTimeIsRemoved() throws Exception {
        startWithFile(1, AS_IS);
        NodeAdmin.of(nodes.a()).keys().add("a second secret of the cluster of this test");
        nodes.stop("node-a");
        nodes.start(1, AS_IS);

        follow("keys remove", this::logged);

        assertThat(NodeAdmin.of(nodes.a()).keys().list()).hasSize(1);
    }

    @Test
    @ResourceLock(LOG)
    void theInitialKeyGetsItsNewSecret() throws Exception {
        String renewed = "b".repeat(40);
        startWithFile(1, options -> options.initialKey("advised", "a".repeat(40)));
        nodes.stop("node-a");
        nodes.start("node-a", options -> options.initialKey("advised", renewed));

        follow("access remove advised", this::logged);
        follow(terminal().withInput(renewed + "\n"), "access import advised", this::logged, Map.of());
        nodes.awaitHealthy();
        nodes.stop("node-a");
        nodes.start(1, options -> options.initialKey("advised", renewed));

        Terminal app = new Terminal().calling(nodes.a()).with("KEPLER_KEY", "kfs_advised_" + renewed);
        assertThat(app.run("ls", "photos").lines()).containsExactly("a");
    }

    @Test
    void aMissingBucketIsCreated() throws Exception {
        nodes.start(1, AS_IS);
        String[] put = {"put", Files.write(home.resolve("a"), CONTENT).toString(), "photos/a"};

        follow("mb photos", () -> terminal().run(put).err());

        assertThat(terminal().run(put).exitCode()).isZero();
    }

    @Test
    void stoppedMirrorsGoOnOrAreRemoved() throws Exception {
        try (KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            offsite.cluster()
                    .createBucket("photos", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Bucket copies = offsite.cluster().bucket("photos");
            Path targets = Files.writeString(home.resolve("targets.json"), """
                    {"offsite": {"kind": "kepler", "url": "%s", "bucket": "photos"}}""".formatted(
                            offsite.httpUri().orElseThrow()));
            startWithFile(1, options -> options.targetsFile(targets));
            printed("mirror add photos offsite");
            await().atMost(LocalCluster.PATIENCE).until(() -> copies.exists("a"));

            // The cluster is lost.
            nodes.stop("node-a");
            nodes.start(1, options -> options.targetsFile(targets).dataDirectory(home.resolve("new")));
            printed("mb photos other");
            printed("mirror add photos offsite");
            follow("mirror restore", () -> printed("mirror list"));
            follow("mirror adopt", () -> printed("mirror list"));
            assertHealthyWithFile("node-a");
            nodes.a().cluster().bucket("photos").put("b", CONTENT);
            await().atMost(LocalCluster.PATIENCE).until(() -> copies.exists("b"));

            // A second bucket is sent to the same place.
            printed("mirror add other offsite");
            follow("mirror remove other", () -> printed("mirror list"));

            // The bucket is deleted.
            printed("rb --force photos");
            follow("mirror remove photos", () -> printed("mirror list"));
            await().atMost(LocalCluster.PATIENCE)
                    .until(() -> ClusterAdmin.of(nodes.a().cluster())
                            .mirrors()
                            .list()
                            .isEmpty());
        }
    }
}
