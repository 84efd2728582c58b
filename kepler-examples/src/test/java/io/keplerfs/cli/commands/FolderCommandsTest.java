package io.keplerfs.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.Terminal;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the commands for folders against a real node. */
class FolderCommandsTest {
    private static final List<String> PIECES = List.of(
            "a",
            "b",
            "A",
            "/",
            "/",
            "/",
            ".",
            "..",
            " ",
            "-",
            "\\",
            "C:",
            "%2F",
            "%",
            "+",
            "?",
            "#",
            "*",
            "\"",
            "'",
            "\n",
            "\r",
            "\t",
            "\0",
            "\u001b",
            "\u007f",
            "\u0085",
            "\u00e9",
            "e\u0301",
            "\u2028",
            "\u202e",
            "\ufeff",
            "\ufffd",
            "\ue000",
            "\ud83d\ude00",
            "CON",
            "~",
            "@",
            "x".repeat(130));

    private static KeplerNode node;
    private static int buckets;

    private Terminal terminal;
    private Bucket bucket;
    private String box;

    @TempDir
    private Path work;

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
    }

    @AfterAll
    static void close() {
        node.close();
    }

    @BeforeEach
    void makeBucket() throws IOException {
        terminal = new Terminal().calling(node);
        box = "box-" + ++buckets;
        bucket = node.cluster().createBucket(box);
    }

    private String local(String name) {
        return work.resolve(name).toString();
    }

    private void write(String... names) throws IOException {
        for (String name : names) {
            Files.createDirectories(work.resolve(name).getParent());
            Files.writeString(work.resolve(name), name);
        }
    }

    private void store(String... keys) throws IOException {
        for (String key : keys) {
            bucket.put(key, key.getBytes(UTF_8));
        }
    }

    private Stream<String> keys() {
        return bucket.stream("").map(FileInfo::key);
    }

    private String succeeds(String... words) {
        Terminal.Result result = terminal.run(words);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private String fails(int exitCode, String... words) {
        Terminal.Result result = terminal.run(words);
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        return result.err();
    }

    @Test
    void aTreeIsPutCopiedMovedFetchedAndRemoved() throws IOException {
        write("in/a.html", "in/d/b", "in/c.tmp");

        assertThat(succeeds("put", "-r", local("in"), box + "/one", "--exclude", "*.tmp", "--meta", "by=ada"))
                .contains("2 uploaded");
        succeeds("cp", "-r", box + "/one/", box + "/two/");
        succeeds("mv", "-r", box + "/two/", box + "/three/");
        succeeds("get", "-r", box + "/three/", local("out"));
        store("plain");
        succeeds("rm", "-r", box + "/one", box + "/plain");

        assertThat(keys()).containsExactly("three/a.html", "three/d/b");
        assertThat(bucket.find("three/a.html").orElseThrow().metadata()).containsEntry("by", "ada");
        assertThat(work.resolve("out/d/b")).hasContent("in/d/b");
    }

    @Test
    void aSyncListsADryRunAndThenSendsOnlyWhatDiffers() throws IOException {
        write("a");
        store("extra");
        String[] sync = {"sync", work.toString(), "kepler://" + box, "--delete"};

        assertThat(succeeds("sync", work.toString(), "s3://" + box + "/", "--delete", "--dry-run")
                        .lines())
                .startsWith("would upload a", "would delete extra");
        assertThat(keys()).containsExactly("extra");
        assertThat(succeeds(sync)).contains("1 uploaded", "1 deleted");
        assertThat(succeeds(sync)).contains("0 uploaded", "1 unchanged");
        assertThat(succeeds("sync", "kepler://" + box, "kepler://" + box + "/copy"))
                .contains("1 copied");
    }

    @Test
    void aFileThatFailsIsNamedAndTheOthersArrive() throws IOException {
        store("../\u001bout", "fine");

        assertThat(fails(1, "get", "-r", "-q", box, local("out")))
                .contains("failed ../\\u001bout: no local file", "1 of 2 files failed");

        assertThat(work.resolve("out/fine")).exists();
    }

    @Test
    void aTerminalGetsOneBarForTheTree() throws IOException {
        write("a", "b", "c/d");

        Terminal.Result result = terminal.watched().run("put", "-r", work.toString(), box);

        assertThat(result.err()).contains("upload 100%", "3 of 3 files");
        assertThat(result.lines()).hasSize(1);
    }

    @Test
    void mistakesChangeNothing() throws IOException {
        write("a");
        store("d/", "d/a", "file");

        assertThat(fails(2, "rm", box + "/d/")).contains("add -r");
        assertThat(fails(2, "rm", box + "/d")).contains("add -r");
        assertThat(fails(2, "rm", "--dry-run", box + "/file")).contains("Add -r");
        assertThat(fails(2, "rm", "-r", "--versions", box + "/file")).contains("is a file");
        assertThat(fails(2, "get", box + "/d/", work.toString())).contains("add -r");
        assertThat(fails(2, "put", "-r", local("a"), box)).contains("no directory");
        assertThat(fails(2, "sync", work.toString(), box)).contains("kepler://");
        assertThat(fails(2, "sync", "kepler://" + box, "", "--dry-run")).contains("names no directory");
        assertThat(fails(2, "mv", "-r", box + "/d", box + "/d/")).contains("the same folder");
        assertThat(fails(3, "sync", "--delete", "kepler://" + box + "/none", work.toString()))
                .contains("no folder");
        assertThat(fails(3, "put", "-r", work.toString(), "no-bucket")).contains("no-bucket");
        assertThat(fails(4, "rb", box)).contains("--force");
        assertThat(fails(2, "rb", "--force", box + "/d")).contains("no bucket");
        assertThat(fails(1, "get", box + "/file", local("a") + "/")).contains("no directory");

        assertThat(keys()).containsExactly("d/", "d/a", "file");
        assertThat(work.resolve("a")).hasContent("a");
    }

    @Test
    void aCapitalMIsNoUnitOfTime() {
        assertThat(fails(2, "find", box, "--older-than", "1d6M")).contains("--older-than", "months or minutes");
        assertThat(fails(2, "find", box, "--older-than", "1M")).contains("--older-than", "months or minutes");
    }

    @Test
    void aGlobThatWouldMissItsFilesIsRefused() throws IOException {
        write("a");
        store("v/a,b", "v/c.tmp", "v/cache/d", "v/e", "v/v/f");
        String folder = box + "/v";

        assertThat(fails(2, "rm", "-r", folder, "--exclude", "*.tmp,*.JPG")).contains("Repeat --exclude");
        assertThat(fails(2, "find", folder, "--name", "*.tmp,*.JPG")).contains("Repeat --name");
        for (String glob : List.of(folder + "/cache", "v/cache", "s3://" + folder + "/cache")) {
            assertThat(fails(2, "rm", "-r", folder, "--exclude", glob)).contains("Write '/cache'");
            assertThat(fails(2, "mv", "-r", folder, box + "/u", "--exclude", glob))
                    .contains("Write '/cache'");
            assertThat(fails(2, "sync", "--delete", local(""), "s3://" + folder, "--exclude", glob))
                    .contains("Write '/cache'");
        }
        String localGlob = local("a").replace('\\', '/');
        assertThat(fails(2, "sync", "--delete", "s3://" + folder, local(""), "--exclude", localGlob))
                .contains("Write '/a'");
        assertThat(keys()).hasSize(5);

        succeeds("rm", "-r", folder, "--exclude=*.{tmp,JPG}", "--exclude=a[,]b", "--exclude=/cache", "--exclude=/v/f");
        assertThat(keys()).containsExactly("v/a,b", "v/c.tmp", "v/cache/d", "v/v/f");
    }

    @Test
    void aNameOfTheWrongKindGetsAdvice() throws IOException {
        write("a");
        store("d/a");

        assertThat(fails(2, "get", "-r", box + "/d", "s3://photos/y")).contains("kepler cp");
        assertThat(fails(2, "get", box + "/d/a", "kepler://photos/y/")).contains("kepler cp");
        assertThat(fails(2, "put", "s3://photos/y", box)).contains("kepler cp");
        assertThat(fails(2, "put", "-r", local(""), box + "//x")).contains("two slashes");
        assertThat(fails(2, "cp", "-r", box + "/d", box + "/../x")).contains("'..'");
        assertThat(fails(3, "mv", box + "/d", box + "/u")).contains("is a folder", "add -r");
        assertThat(fails(3, "get", box + "/d", local("b"))).contains("is a folder", "add -r");
        assertThat(fails(3, "cat", box + "/d")).contains("is a folder");
        assertThat(fails(2, "cp", "./.", box)).contains("kepler put");
        assertThat(fails(3, "rm", "no-bucket/x")).contains("no-bucket").doesNotContain("kepler mb");
        assertThat(fails(3, "put", local("a"), "no-bucket")).contains("kepler mb");

        assertThat(keys()).containsExactly("d/a");
    }

    @Test
    void aLikelySlipSucceedsWithAWarning() throws IOException {
        write("a");
        store("b", "sub/c");

        assertThat(terminal.run("cp", box + "/b", box + "/sub/").err()).isEmpty();
        assertThat(terminal.run("mv", box + "/b", box + "/sub").err()).contains("end the target with '/'");
        assertThat(terminal.run("put", local("a"), box + "//a").err()).contains("two slashes");
        assertThat(terminal.run("rm", "-r", box + "/sub/*").err()).contains("literal", "--include");
        assertThat(terminal.run("rm", box + "/sub/*").err()).contains("literal", "--include");

        assertThat(keys()).containsExactly("/a", "sub", "sub/b", "sub/c");
    }

    @Test
    void versionsAndBucketsGoOnlyIfAskedFor() throws IOException {
        node.cluster().changeBucket(box, settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        store("d/a", "e/a");

        succeeds("rm", "-r", box);
        succeeds("rm", "-r", "--versions", box + "/d");
        assertThat(bucket.versions().list(""))
                .extracting(version -> version.file().key())
                .containsExactly("e/a", "e/a");
        succeeds("rb", "--force", box);

        assertThat(node.cluster().buckets()).noneMatch(found -> found.name().equals(box));
    }

    @Test
    void aLocalNameWithASlashAtItsEndIsADirectory() throws IOException {
        store("d/a");

        succeeds("get", box + "/d/a", local("new/restore") + "/");

        assertThat(work.resolve("new/restore/a")).hasContent("d/a");
    }

    @Test
    void aPutTakesTheTypeOfTheNameUnlessItHasOne() throws IOException {
        write("a.html", "b.html");

        succeeds("put", local("a.html"), box);
        succeeds("put", local("b.html"), box, "--content-type", FileInfo.DEFAULT_CONTENT_TYPE);
        succeeds("put", "-", box + "/c.json");

        assertThat(bucket.stream("").map(FileInfo::contentType))
                .containsExactly("text/html", FileInfo.DEFAULT_CONTENT_TYPE, "application/json");
    }

    @Test
    void aFilterForAnotherToolOrShellIsRefused() throws IOException {
        write("a.jpg");
        store("b");
        String[] sync = {"sync", "--delete", local(""), "s3://" + box};

        assertThat(fails(2, with(sync, "--exclude", "*", "--include", "*.jpg"))).contains("can take no file");
        assertThat(fails(2, with(sync, "--include", "*/", "--include", "*.jpg", "--exclude", "*")))
                .contains("can take no file");
        assertThat(fails(2, with(sync, "--exclude", "'b'"))).contains("quotes");
        assertThat(fails(2, with(sync, "--exclude", "${KEEP}"))).contains("variable");
        assertThat(fails(2, with(sync, "--include", ""))).contains("names no file");
        assertThat(fails(2, "get", "-r", box + "/none", "")).contains("names no file or directory");
        assertThat(fails(2, "sync", "--delete", "--dry-run", "s3://no-bucket", "/"))
                .contains("unset variable");

        assertThat(keys()).containsExactly("b");
    }

    @Test
    void theLimitOfDeletesHoldsForTheWholeCommand() throws IOException {
        store("d/a", "d/b", "e/a");

        assertThat(fails(4, "rm", "-r", box + "/d", box + "/e", "--max-delete", "2"))
                .contains("3 files");
        assertThat(fails(4, "sync", "--delete", local(""), "s3://" + box, "--max-delete", "2"))
                .contains("3 files");
        assertThat(keys()).hasSize(3);
        succeeds("rm", "-r", box + "/d", box + "/e", "--max-delete", "3");
        assertThat(keys()).isEmpty();
    }

    @Test
    void noClobberSkipsSingleFilesAndSucceeds() throws IOException {
        write("in/a");
        store("a", "b");

        assertThat(succeeds("put", local("in/a"), box, "--no-clobber")).contains("skipped");
        assertThat(succeeds("get", box + "/a", local("in/a"), "--no-clobber")).contains("skipped");
        assertThat(succeeds("mv", box + "/b", box + "/a", "--no-clobber")).contains("skipped");

        assertThat(keys()).containsExactly("a", "b");
        assertThat(bucket.get("a")).isEqualTo("a".getBytes(UTF_8));
        assertThat(work.resolve("in/a")).hasContent("in/a");
    }

    @Test
    void onlyAPersonIsAskedBeforeALoss() throws IOException {
        store("d/a", "e/a");
        String[] sync = {"sync", "--delete", local(""), "s3://" + box};

        terminal.watched().withInput("\n");
        assertThat(fails(4, sync)).contains("Delete 2 files");
        assertThat(fails(4, "mv", "-r", box + "/d", box + "/e")).contains("Replace 1 file");
        assertThat(keys()).hasSize(2);
        terminal.withInput("y\n");
        succeeds("mv", "-r", box + "/d", box + "/e");
        assertThat(keys()).containsExactly("e/a");

        Terminal.Result refused = new Terminal().calling(node).run(sync);
        assertThat(refused.exitCode()).isEqualTo(4);
        assertThat(refused.err()).contains("--max-delete").doesNotContain("[y/N]");
        assertThat(keys()).containsExactly("e/a");

        Terminal.Result script = new Terminal().calling(node).run(with(sync, "--yes", "--exclude", "*.tpm"));
        assertThat(script.err()).contains("'*.tpm' matches no file").doesNotContain("[y/N]");
        assertThat(keys()).isEmpty();
    }

    private static String[] with(String[] command, String... more) {
        return Stream.concat(Stream.of(command), Stream.of(more)).toArray(String[]::new);
    }

    static LongStream seeds() {
        return Seeds.range(5);
    }

    @ParameterizedTest(name = "-Dseed={0}")
    @MethodSource("seeds")
    @Tag("long")
    @ExtendWith(SeedReplay.class)
    void anyKeySurvivesARoundTripOrIsReported(long seed) throws IOException {
        Random random = new Random(seed);
        Set<String> keys = new HashSet<>();
        while (keys.size() < 60) {
            keys.add(random.ints(1 + random.nextInt(5), 0, PIECES.size())
                    .mapToObj(PIECES::get)
                    .collect(Collectors.joining()));
        }
        store(keys.toArray(String[]::new));
        Bucket back = node.cluster().createBucket(box + "-back");
        String directory = local("deep/target");

        assertThat(objects("ls", "-r", box).map(file -> file.get("key").getAsString()))
                .containsExactlyInAnyOrderElementsOf(keys);
        Set<String> reported = objects("sync", "kepler://" + box, directory)
                .filter(line -> line.has("reason"))
                .map(line -> line.get("name").getAsString())
                .collect(Collectors.toSet());
        succeeds("sync", directory, "kepler://" + back.name());

        keys.removeAll(reported);
        assertThat(back.stream("").map(FileInfo::key)).isNotEmpty().containsExactlyInAnyOrderElementsOf(keys);
        for (String key : keys) {
            assertThat(back.get(key)).isEqualTo(key.getBytes(UTF_8));
        }
        assertThat(work.toFile().list()).containsExactly("deep");
        assertThat(work.resolve("deep").toFile().list()).containsExactly("target");
        assertThat(succeeds("sync", "--delete", "kepler://" + back.name(), directory))
                .contains(" 0 downloaded")
                .doesNotContain("deleted");
    }

    private Stream<JsonObject> objects(String... words) {
        return terminal
                .run(Stream.concat(Stream.of(words), Stream.of("--json")).toArray(String[]::new))
                .lines()
                .stream()
                .map(line -> JsonParser.parseString(line).getAsJsonObject());
    }
}
