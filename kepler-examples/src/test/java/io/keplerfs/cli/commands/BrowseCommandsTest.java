package io.keplerfs.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.cli.Terminal;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.junit.KeplerTestCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs cat, du, find, tree and watch against a real node. */
@Tag("long")
class BrowseCommandsTest {
    private static final String SECRET = "a secret that is long enough for a cluster";

    private static KeplerNode node;
    private static int buckets;

    private Terminal terminal;

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .build());
        Bucket docs = node.cluster().createBucket("docs");
        docs.put("a.txt", "0123456789".getBytes(UTF_8));
        docs.put("a/b/c.JPG", new byte[2000]);
        docs.put("a/d.txt", "dd".getBytes(UTF_8));
        docs.put("ab/", new byte[0]);
        docs.put("z", "z".getBytes(UTF_8));
    }

    @AfterAll
    static void close() {
        node.close();
    }

    @BeforeEach
    void connect() {
        terminal = new Terminal().calling(node).with("CLUSTER_SECRET", SECRET);
    }

    private static Bucket newBucket(String... keys) throws IOException {
        Bucket bucket = node.cluster().createBucket("box-" + ++buckets);
        for (String key : keys) {
            bucket.put(key, new byte[1]);
        }
        return bucket;
    }

    private Terminal.Result ok(String line) {
        Terminal.Result result = terminal.run(line.split(" "));
        assertThat(result.exitCode()).as(line + ": " + result.err()).isZero();
        return result;
    }

    private static JsonObject json(String line) {
        return JsonParser.parseString(line).getAsJsonObject();
    }

    @ParameterizedTest
    @CsvSource({
        "docs/z, 0123456789z",
        "--range 2-4, 234",
        "--range Bytes=2-4, 234",
        "--range 2..4, 234",
        "--range 7-, 789",
        "--range -2, 89",
        "--range -1KiB, 0123456789",
        "--range 8-1MB, 89",
        "--offset 3 --length 2, 34",
        "--offset 10, ''",
        "--tail 0, ''",
        "--tail 1 docs/a/d.txt, 9d",
        "--head 2, 01"
    })
    void catPrintsThePart(String arguments, String bytes) {
        assertThat(ok("cat docs/a.txt " + arguments).out()).isEqualTo(bytes);
    }

    @Test
    void catPrintsAnOlderVersion() throws IOException {
        Bucket bucket = newBucket();
        node.cluster().changeBucket(bucket.name(), settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        String first = bucket.put("a", "old".getBytes(UTF_8)).version().toString();
        bucket.put("a", "new".getBytes(UTF_8));

        assertThat(ok("cat --range 1- --version " + first + " " + bucket.name() + "/a")
                        .out())
                .isEqualTo("ld");
    }

    @ParameterizedTest
    @CsvSource({
        "cat docs/none docs/z, 3, none",
        "cat docs, 2, names a bucket",
        "cat docs/z --range 5, 2, is not a range",
        "cat docs/z --range 5-4, 2, ends before",
        "cat docs/z --range 2-, 2, the file has 1",
        "cat docs/z --tail 1 --offset 1, 2, only one",
        "du docs/none, 3, no folder",
        "du docs/z, 3, docs/z is a file",
        "find docs/a/d.txt, 3, docs/a/d.txt is a file",
        "du -d -1 docs, 2, --depth",
        "find none, 3, none",
        "find docs --name [, 2, no glob",
        "find docs --name a/b, 2, slash",
        "find docs --larger big, 2, --larger",
        "find docs --older-than 7, 2, --older-than",
        "find docs -0 --json, 2, not both",
        "tree --json docs/none, 3, no folder",
        "watch none, 3, none",
        "watch none --all, 3, none",
        "watch docs --cursor odd, 2, no cursor"
    })
    void badInputPrintsOnlyAnError(String line, int exitCode, String words) {
        Terminal.Result result = terminal.run(line.split(" "));

        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        assertThat(result.err()).contains(words);
        assertThat(result.out()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cat docs/z docs/z",
                "get -q docs/z -",
                "du -d 2 docs",
                "find docs",
                "find -0 docs",
                "tree --json docs",
                "ls -r docs",
                "watch --all docs"
            })
    void aClosedPipeEndsTheCommandQuietly(String line) {
        AtomicInteger writes = new AtomicInteger();
        terminal.withOutput(new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                writes.incrementAndGet();
                throw new IOException("Broken pipe");
            }
        });

        assertThat(ok(line).err()).isEmpty();
        assertThat(writes).as("one result, and its line end").hasValueBetween(1, 2);
    }

    @Test
    void duSumsUpEachFolderAfterTheFoldersInIt() {
        assertThat(ok("du -b -d 2 docs").lines())
                .map(line -> line.strip().replaceAll(" +", " "))
                .containsExactly(
                        "2000 1 file docs/a/b/", "2002 2 files docs/a/", "0 1 file docs/ab/", "2013 5 files docs/");
        assertThat(ok("du -d 1 docs").lines()).hasSize(3);
        assertThat(ok("du -sh docs/a").out()).containsSubsequence("2.0 kB", "2 files", "docs/a/");
        assertThat(ok("du --json docs/a").out()).contains("\"prefix\":\"a/\",\"files\":2,\"sizeBytes\":2002");
    }

    @Test
    void duWithoutArgumentsAddsUpAllBuckets() throws IOException {
        newBucket("one");
        List<Long> sizes = ok("du -b").lines().stream()
                .map(line -> Long.valueOf(line.strip().split(" ")[0]))
                .toList();

        assertThat(sizes).hasSize(node.cluster().buckets().size() + 1);
        assertThat(sizes.stream().mapToLong(Long::longValue).sum()).isEqualTo(2 * sizes.get(sizes.size() - 1));
    }

    @ParameterizedTest
    @CsvSource({
        "docs --name *.txt, a.txt a/d.txt",
        "docs --name *.jpg, ''",
        "docs -iname *.jpg, a/b/c.JPG",
        "docs --name z --name d.*, a/d.txt z",
        "docs --larger 2 --smaller 2kB, a.txt",
        "docs/a --newer-than 1d, a/b/c.JPG a/d.txt",
        "docs --older-than 1d, ''",
        "docs --newer-than 2999-01-01, ''",
        "docs --older-than 2999-01-01 --max-depth 1, a.txt z",
        "docs --include a/ --exclude b, a/d.txt"
    })
    void findPrintsWhatMeetsAllConditions(String arguments, String keys) {
        assertThat(String.join(" ", ok("find " + arguments).lines()).replace("docs/", ""))
                .isEqualTo(keys);
    }

    @Test
    void treeDrawsItsBranches() {
        assertThat(ok("tree docs").lines())
                .containsExactly(
                        "docs/",
                        "├── a.txt",
                        "├── a/",
                        "│   ├── b/",
                        "│   │   └── c.JPG",
                        "│   └── d.txt",
                        "├── ab/",
                        "└── z");
        assertThat(ok("tree -d -L 1 docs").lines()).containsExactly("docs/", "├── a/", "└── ab/");
        assertThat(ok("tree --json docs/a").lines())
                .map(line -> json(line).get("depth").getAsInt())
                .containsExactly(1, 2, 1);
    }

    @Test
    void aTreeGoesOnOverPages() throws IOException {
        List<String> names = IntStream.rangeClosed(0, ListOptions.prefix("").pageSize())
                .mapToObj(number -> (10_000 + number) + (number % 100 == 99 ? "/" : ""))
                .toList();
        String box = newBucket(names.toArray(String[]::new)).name();

        List<String> lines = ok("tree " + box).lines();

        assertThat(lines.stream().skip(1).map(line -> line.substring(4))).containsExactlyElementsOf(names);
        assertThat(lines).filteredOn(line -> line.startsWith("└")).containsExactly(lines.get(names.size()));
    }

    @Test
    void aNameCannotPassForOthers() throws IOException {
        String box = newBucket("a\nb/c\u001b", "d\0e").name();

        for (String command : List.of("find", "tree", "du -d 1", "watch --all -n 2")) {
            assertThat(ok(command + " " + box).out()).contains("a\\u000ab/").doesNotContain("\u001b", "\0");
        }
        Terminal.Result exact = terminal.run("find", "-0", box);
        assertThat(exact.out()).isEqualTo(box + "/a\nb/c\u001b\0");
        assertThat(exact.err()).contains("d\\u0000e");
        assertThat(exact.exitCode()).isEqualTo(1);
    }

    /** Runs the action when the command writes its first byte. */
    private static OutputStream onFirstByte(Callable<?> action) {
        return new OutputStream() {
            private boolean done;

            @Override
            public void write(int value) throws IOException {
                try {
                    if (!done) {
                        done = true;
                        action.call();
                    }
                } catch (Exception failure) {
                    throw new AssertionError(failure);
                }
            }
        };
    }

    @Test
    void watchBeginsNowAndGoesOnFromACursor() throws IOException {
        Bucket bucket = newBucket("in/old");
        terminal.withErrors(
                onFirstByte(() -> List.of(bucket.put("out", new byte[1]), bucket.put("in/new", new byte[1]))));

        assertThat(ok("watch -n 1 " + bucket.name() + "/in").lines())
                .containsExactly("put     " + bucket.name() + "/in/new");

        String cursor = new PrefixWatch(bucket, "").cursorOfNow();
        bucket.delete("in/old");
        JsonObject change = json(
                ok("watch --json -n 1 --cursor " + cursor + " " + bucket.name()).out());
        assertThat(change.get("key").getAsString()).isEqualTo("in/old");
        assertThat(change.get("deleted").getAsBoolean()).isTrue();

        bucket.put("later", new byte[1]);
        assertThat(ok("watch -n 1 --cursor " + change.get("cursor").getAsString() + " " + bucket.name())
                        .out())
                .contains("/later");
    }

    @Test
    void watchTellsAProgramThatItIsReady() throws IOException {
        Bucket bucket = newBucket();
        terminal.withErrors(onFirstByte(() -> bucket.put("new", new byte[1])));

        Terminal.Result result =
                assertTimeoutPreemptively(Duration.ofSeconds(30), () -> ok("watch --json -n 1 " + bucket.name()));

        assertThat(json(result.err()).keySet()).containsExactly("event", "cursor");
        assertThat(json(result.out()).get("key").getAsString()).isEqualTo("new");
    }

    @Test
    void aWatchLosesNoChangeWhileItFindsItsStart() throws IOException {
        Bucket filled = newBucket(
                IntStream.range(0, 300).mapToObj(number -> "old" + number).toArray(String[]::new));
        try (KeplerCluster remote =
                KeplerCluster.connect(node.httpUri().orElseThrow().toString(), Credentials.root(SECRET))) {
            Bucket bucket = remote.bucket(filled.name());
            AtomicInteger pages = new AtomicInteger();
            InvocationHandler busy = (proxy, method, arguments) -> {
                if (pages.incrementAndGet() == 2) {
                    filled.put("new", new byte[1]);
                    filled.delete("old0");
                }
                Optional<String> cursor = ((Optional<?>) arguments[0]).map(String.class::cast);
                return bucket.changePage(cursor);
            };
            Bucket watched =
                    (Bucket) Proxy.newProxyInstance(Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, busy);
            // An acknowledged write may be stamped in the millisecond in which the watch begins.
            bucket.listPage(ListOptions.prefix(""));

            String cursor = new PrefixWatch(watched, "").cursorOfNow();

            assertThat(bucket.changePage(Optional.of(cursor)).changes())
                    .map(Change::key)
                    .isEqualTo(List.of("new", "old0"));
        }
    }

    @Test
    void watchTellsOfAnExpiredCursor() throws IOException {
        try (KeplerNode other = KeplerNode.start(
                KeplerOptions.inMemory("b", InMemoryNetwork.create()).build())) {
            String cursor = new PrefixWatch(other.cluster().createBucket("docs"), "").cursorOfNow();

            Terminal.Result result = terminal.run("watch", "docs", "--cursor", cursor);

            assertThat(result.exitCode()).as(result.err()).isEqualTo(4);
            assertThat(result.err()).contains("cannot go on", "kepler watch --all");
        }
    }

    @Test
    void watchGoesOnThroughAnotherNode() throws Exception {
        try (KeplerTestCluster nodes = KeplerTestCluster.start(3, options -> options.httpPort(0))) {
            Bucket bucket = nodes.node(2).cluster().createBucket("docs");
            terminal = new Terminal()
                    .calling(nodes.node(0))
                    .withErrors(onFirstByte(() -> bucket.put("first", new byte[1])));
            terminal.withOutput(onFirstByte(() -> {
                nodes.stop(0);
                return bucket.put("second", new byte[1]);
            }));

            String urls = nodes.node(0).httpUri().orElseThrow() + ","
                    + nodes.node(1).httpUri().orElseThrow();
            assertThat(ok("watch docs -n 2 --url " + urls).lines())
                    .containsExactly("put     docs/first", "put     docs/second");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"kepler://", "s3://"})
    void everyCommandTakesAScheme(String scheme, @TempDir Path work) throws IOException {
        Files.writeString(work.resolve("a"), "text");
        String box = "walk-" + ++buckets;
        node.cluster()
                .createBucket(box + "-past", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        List<String> lines = List.of(
                "mb @",
                "put FILE @/a",
                "get @/a -",
                "cat @/a",
                "stat @/a",
                "cp @/a @/b",
                "mv @/b @/c",
                "ls @",
                "du @",
                "find @",
                "tree @",
                "watch --all -n 1 @",
                "versions @",
                "uploads @",
                "conflicts ls @",
                "link @/a",
                "owners @/a",
                "sync DIR @/d/",
                "sync @/d/ DIR",
                "access new app --read @ --write @* --buckets @/",
                "mirror list @",
                "webhook list @",
                "restore @-past --to 1s --dry-run",
                "rm @/c",
                "lock @/lock -- JAVA -version",
                "rb --force @");

        for (String line : lines) {
            String[] words = line.replace("@", scheme + box).split(" ");
            List<String> arguments = new ArrayList<>(
                    List.of("--url", node.httpUri().orElseThrow().toString()));
            for (String word : words) {
                arguments.add(
                        switch (word) {
                            case "FILE" -> work.resolve("a").toString();
                            case "DIR" -> work.toString();
                            case "JAVA" ->
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString();
                            default -> word;
                        });
            }
            Terminal.Result result = terminal.run(arguments.toArray(String[]::new));
            assertThat(result.exitCode()).as(line + ": " + result.err()).isZero();
        }
        assertThat(ok("access list").out()).contains(box + "*").doesNotContain(scheme);
        assertThat(Terminal.model()
                        .parseArgs("import", "old", scheme + box)
                        .subcommand()
                        .matchedPositionalValue(1, ""))
                .isEqualTo(box);
        assertThat(Terminal.commandsThatNameBuckets())
                .isSubsetOf(Stream.concat(lines.stream().map(line -> line.split(" ")[0]), Stream.of("import"))
                        .toList());
    }

    @Test
    void completionKnowsTheCommands() {
        assertThat(ok("completion").out())
                .contains(
                        "_kepler_cat",
                        "_kepler_du",
                        "_kepler_find",
                        "_kepler_tree",
                        "_kepler_watch",
                        "_kepler_profile",
                        "--profile");
    }
}
