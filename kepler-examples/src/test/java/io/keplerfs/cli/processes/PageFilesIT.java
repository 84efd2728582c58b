package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Files view of the browser page, on three real nodes. Each test has its own bucket and browser. */
@Tag("long")
class PageFilesIT {
    private static final AtomicInteger BUCKETS = new AtomicInteger();

    private static Daemons nodes;

    @TempDir
    private Path disk;

    @AutoClose
    private KeplerCluster cluster;

    @AutoClose
    private Browser browser;

    private Bucket bucket;

    @BeforeAll
    static void startNodes(@TempDir Path home) throws IOException {
        ToolCheck.program("chromium");
        nodes = Daemons.start(home);
    }

    @AfterAll
    static void stopNodes() {
        Optional.ofNullable(nodes).ifPresent(Daemons::close);
    }

    @BeforeEach
    void startBrowser() throws IOException {
        cluster = nodes.a().connect();
        bucket = cluster.createBucket("survey-" + BUCKETS.incrementAndGet());
        browser = new Browser(nodes.all());
    }

    private String address(Daemon node) {
        return node.url() + "/#/files/" + bucket.name() + "/";
    }

    /** Stores files whose content is their key, and opens the bucket. */
    private Browser openWith(String... keys) throws IOException {
        for (String key : keys) {
            put(key, "text/plain", key.getBytes(UTF_8));
        }
        return browser.open(address(nodes.a())).awaitElement("tbody tr, .empty");
    }

    private void put(String key, String type, byte[] content) throws IOException {
        bucket.put(key, content, PutOptions.defaults().withContentType(type));
    }

    private Path local(String name, String content) throws IOException {
        Files.createDirectories(disk.resolve(name).getParent());
        return Files.writeString(disk.resolve(name), content);
    }

    /** Waits until the bucket has exactly these files, each written as key=content. */
    private void awaitFiles(String... expected) {
        await().atMost(Browser.PATIENCE).ignoreExceptions().untilAsserted(() -> {
            List<String> found = new ArrayList<>();
            for (FileInfo file :
                    bucket.listPageAsync(ListOptions.prefix("")).join().files()) {
                try (InputStream content = bucket.open(file.key())) {
                    found.add(file.key() + "=" + new String(content.readAllBytes(), UTF_8));
                }
            }
            assertThat(found).containsExactlyInAnyOrder(expected);
        });
    }

    @Test
    void tenThousandFilesScrollAndNeedNoMouse() throws Exception {
        for (int first = 0; first < 10_000; first += 100) {
            IntStream.range(first, first + 100)
                    .mapToObj(number -> bucket.putAsync(
                            "frame-%05d".formatted(number), new byte[number == 4711 ? 9 : 1], PutOptions.defaults()))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        openWith().awaitText(".count", "1 000+ files").awaitElement("th.right button:disabled");

        browser.press("/", "Tab", "Tab", "Tab", "Tab", "Tab", "Tab").awaitText(":focus", "frame-00000");
        browser.press(Collections.nCopies(45, "ArrowDown").toArray(String[]::new))
                .awaitText("button:focus", "frame-00045");
        browser.press("Enter")
                .awaitText(".details:focus", "frame-00045")
                .press("Escape")
                .awaitText("button:focus", "frame-00045");
        browser.press(" ", "ArrowUp", " ").awaitText(".tools", "2 files, 2 B").press(" ", "ArrowDown", " ");
        await().atMost(Browser.PATIENCE)
                .until(() -> browser.press("End").text("button:focus").equals("frame-09999"));
        browser.awaitText(".count", "10 000 files").press("Home").awaitText("button:focus", "frame-00000");

        System.out.println(
                "frames per second while 10,000 files scroll: " + browser.evaluate("probe.framesPerSecond('.scroll')"));
        assertThat(browser.evaluate("probe.all('tr').length").getAsInt()).isLessThan(60);

        browser.press("Home").click("Size").click("Size").awaitText("[data-index='0']", "frame-04711");
        browser.press("/frame-0999".split("")).awaitText(".count", "10 files");
        browser.press("x")
                .awaitText(".empty", "No name here begins with “frame-0999x”")
                .audit("files-no-match");
        browser.click("Show all").awaitText(".count", "1 000+ files");
    }

    @Test
    void oddNamesAreVisibleAndLeadToTheirOwnFiles() throws Exception {
        Map<String, String> shownAs = Map.of(
                ".",
                ".",
                "..",
                "..",
                "a%2Fb",
                "a%2Fb",
                "?#+&",
                "?#+&",
                "<script>alert(1)<script>",
                "<script>alert(1)<script>",
                "gpj\u202e.exe",
                "gpj\\u202e.exe",
                " wide ",
                "␣wide␣",
                "two\nlines",
                "two\\u000alines");
        put("a//../%2F/deep", "text/plain", "at the bottom".getBytes(UTF_8));
        openWith(shownAs.keySet().toArray(String[]::new));

        shownAs.forEach((key, shown) -> browser.click(shown).awaitTrue("probe.all('pre')[0]?.textContent === %s", key));
        browser.screenshot("files-odd-names");
        Stream.of("a", "(no name)", "..", "%2F").forEach(folder -> browser.click(folder + ", folder"));
        browser.awaitText("tbody", "deep").reload().click("deep").download(disk, List.of("deep"));
        assertThat(disk.resolve("deep")).hasContent("at the bottom");

        browser.click(bucket.name())
                .awaitText(".count", "8 files")
                .click("Choose all")
                .click("Choose .")
                .click("Delete");
        browser.awaitText(".undo", "8 files will be deleted")
                .devTools
                .call("Page.navigate", Map.of("url", "about:blank"));
        awaitFiles(".=.");
    }

    @Test
    void deletingSparesWhatWasUndoneOrWrittenMeanwhile() throws Exception {
        openWith("undone", "gone", "rewritten").click("Choose undone").audit("files-chosen");
        browser.evaluate("probe.holdTimers(8000)");
        browser.click("Delete").awaitText(".count", "2 files").audit("files-deleted");
        browser.click("Undo").awaitText("tbody", "undone");

        browser.click("Choose gone")
                .click("Choose rewritten")
                .click("Delete")
                .awaitText(".undo", "2 files will be deleted");
        bucket.put("rewritten", "new".getBytes(UTF_8));
        awaitFiles("undone=undone", "gone=gone", "rewritten=new");
        browser.evaluate("probe.releaseTimers()");

        browser.awaitText(".banner", "rewritten was not deleted. Somebody else wrote this file in the meantime.");
        browser.awaitText("tbody", "rewritten 3 B");
        awaitFiles("undone=undone", "rewritten=new");
    }

    @Test
    void reusingADeletedNameLeavesUndoForTheOthers() throws Exception {
        openWith("a", "b").evaluate("probe.holdTimers(8000)");
        browser.click("Choose a").click("Choose b").click("Delete").awaitText(".undo", "2 files will be deleted");
        // The list of uploads moves Undo when it appears.
        browser.drop(local("a", "new")).awaitText(".uploads", "All uploads are done");
        browser.awaitText(".undo", "1 file will be deleted").click("Undo");
        awaitFiles("a=new", "b=b");
    }

    /** The node answers each repetition of the put with 504, because it cannot tell what became of it. */
    @Test
    void aPutThatWasOverwrittenBeforeItsAnswerCameAsksTheUser() throws Exception {
        resumeAfterLaterPuts(140).click("Keep both");

        awaitFiles("a.txt=second", "a (2).txt=first");
    }

    @Test
    void aPutThatTheOwnersStillRememberIsDoneAndSparesTheLaterOne() throws Exception {
        resumeAfterLaterPuts(20).awaitText(".uploads", "All uploads are done");

        awaitFiles("a.txt=second");
    }

    /** A file keeps the outcomes of its last 128 writes whose callers have chosen the id, as the page does. */
    private Browser resumeAfterLaterPuts(int count) throws IOException {
        Map<String, ?> lost = Map.of("type", "urn:keplerfs:problem:indeterminate", "detail", "planted");
        browser.devTools.on("Fetch.requestPaused", request -> answer(request, 504, lost));
        browser.devTools.call(
                "Fetch.enable",
                Map.of("patterns", List.of(Map.of("urlPattern", "*/v1/files/*/a.txt", "requestStage", "Response"))));
        openWith()
                .drop(local("a.txt", "first"))
                .awaitText(".sending", "Asking again")
                .click("Pause a.txt");
        for (int put = 0; put < count; put++) {
            VersionId id = VersionId.parse("%012x84b98%015x".formatted(System.currentTimeMillis(), put));
            bucket.put("a.txt", "second".getBytes(UTF_8), PutOptions.defaults().withVersion(id));
        }
        browser.devTools.call("Fetch.disable", Map.of());
        return browser.click("Resume a.txt");
    }

    @Test
    void aDroppedFolderAsksAboutEachTakenName() throws Exception {
        local("night/a.txt", "A");
        local("night/b.txt", "B");
        local("night/raw/empty", "");
        openWith("night/a.txt", "night/b.txt").drag(disk.resolve("night"));
        browser.awaitText(".drop", "Drop to upload to " + bucket.name() + "/").audit("files-drop");

        browser.drop(disk.resolve("night"))
                .awaitText("dialog", "is already here")
                .audit("files-exists");
        browser.click("Do the same for 1 more file").click("Keep both").awaitText(".uploads", "All uploads are done");
        browser.click("night, folder").awaitText(".count", "1 folder, 4 files");
        browser.drop(local("a.txt", "replaced"), local("b.txt", "skipped")).click("Replace");
        browser.awaitText("dialog", "b.txt is already here").click("Skip");
        browser.click("New folder")
                .fill("dialog input", "day")
                .press("Enter")
                .awaitText(".empty", "once it holds a file");
        browser.drop(local("c", "C"));

        awaitFiles(
                "night/a.txt=replaced",
                "night/b.txt=night/b.txt",
                "night/a (2).txt=A",
                "night/b (2).txt=B",
                "night/raw/empty=",
                "night/day/c=C");
    }

    @Test
    void ofTwoBrowsersThatWriteOneNameTheLaterIsAsked() throws Exception {
        openWith()
                .block("*/plan.txt")
                .drop(local("ada/plan.txt", "Ada"))
                .click("Pause plan.txt")
                .block();
        try (Browser other = new Browser(nodes.all())) {
            other.open(address(nodes.b())).drop(local("bob/plan.txt", "Bob")).awaitText(".uploads", "Safe on 3 disks");
        }
        browser.click("Resume plan.txt")
                .awaitText(".conflict", "Somebody else wrote this file in the meantime.")
                .audit("files-race");

        bucket.put("plan.txt", "Carol".getBytes(UTF_8));
        browser.click("Replace").awaitText("tbody", "plan.txt 5 B").click("Keep both");

        awaitFiles("plan.txt=Carol", "plan (2).txt=Ada");
    }

    @Test
    @Tag("gate")
    void renameAndCopyNeverLoseAFile() throws Exception {
        openWith("a", "b", "folder/c").click("a").click("Rename, copy or delete");
        browser.click("Rename…").awaitElement("dialog").press("Enter").awaitGone("dialog");
        browser.click("Rename…").fill("dialog input", "b").press("Enter").click("Skip");
        awaitFiles("a=a", "b=b", "folder/c=folder/c");

        browser.click("Rename…").fill("dialog input", "b").press("Enter").awaitText("dialog", "b is already here");
        bucket.put("b", "newer".getBytes(UTF_8));
        browser.click("Replace").click("Keep both").awaitText(".details h2", "b (2)");
        awaitFiles("b (2)=a", "b=newer", "folder/c=folder/c");

        browser.click("Rename, copy or delete").click("Rename…").fill("dialog input", "stale");
        bucket.put("b (2)", "newest".getBytes(UTF_8));
        browser.press("Enter").awaitText(".banner", "The file was not renamed.").awaitText("tbody", "b (2) 6 B");

        browser.awaitText("tbody", "b 5 B")
                .click("Choose b")
                .click("Copy to…")
                .click("Copy")
                .awaitText("tbody", "b (3)");
        browser.click("Choose folder")
                .click("Copy to…")
                .fill("dialog input", "old")
                .audit("files-copy")
                .click("Copy");
        awaitFiles(
                "b (2)=newest", "b=newer", "b (3)=newer", "folder/c=folder/c", "old/b=newer", "old/folder/c=folder/c");
    }

    @Test
    void aFileThatWasRewrittenAfterItsListingOpensAsItIsNow() throws Exception {
        openWith("a.txt").awaitText("tbody", "a.txt");
        bucket.put("a.txt", "rewritten".getBytes(UTF_8));
        browser.click("a.txt").awaitText("pre", "rewritten");
    }

    @Test
    void aCopyNeverReplacesOneOfItsOwnSources() throws Exception {
        openWith("a", "old/a")
                .click("Choose a")
                .click("Choose old")
                .click("Copy to…")
                .fill("dialog input", "old");
        browser.click("Copy")
                .awaitText(".banner", "A copy would land on old/a")
                .click("old, folder")
                .awaitGone(".banner");
        awaitFiles("a=a", "old/a=old/a");
    }

    @Test
    void aFileThatChangesOnTheDiskIsNotStored() throws Exception {
        Path file = Files.write(disk.resolve("log"), new byte[20_000_000]);
        openWith()
                .block("*part=2")
                .drop(file)
                .awaitElement(".sending [aria-valuenow='83']")
                .click("Pause all");
        Files.setLastModifiedTime(
                Files.writeString(file, "x", StandardOpenOption.WRITE), FileTime.fromMillis(1_000_000));

        browser.block()
                .click("Resume log")
                .awaitText(".uploads", "The file changed while it was sent. Upload it again.");
        awaitFiles();
    }

    @Test
    void replacingAfterARaceSendsNoPartAgain() throws Exception {
        openWith()
                .block("*part=2")
                .drop(Files.write(disk.resolve("log"), new byte[20_000_000]))
                .awaitElement(".sending [aria-valuenow='83']");
        bucket.put("log", "first".getBytes(UTF_8));
        browser.block().awaitElement(".conflict");
        awaitFiles("log=first");

        browser.block("*part=*").click("Replace").awaitText("tbody", "log 20 MB");
        assertThat(bucket.find("log").orElseThrow().sizeBytes()).isEqualTo(20_000_000);
    }

    /** The node stores the file at the first attempt, and the test replaces its answers. */
    @Test
    void eachProblemHasItsSentenceAndARepeatedPutHappensOnce() throws Exception {
        AtomicReference<String> problem = new AtomicReference<>("indeterminate");
        browser.devTools.on(
                "Fetch.requestPaused",
                request -> answer(
                        request,
                        500,
                        Map.of(
                                "type",
                                "urn:keplerfs:problem:" + problem.get(),
                                "detail",
                                "planted",
                                "correlationId",
                                "5f0c")));
        browser.devTools.call(
                "Fetch.enable",
                Map.of("patterns", List.of(Map.of("urlPattern", "*/v1/files/*/a.txt", "requestStage", "Response"))));

        openWith().drop(local("a.txt", "once")).awaitText(".sending", "Sent, not yet confirmed. Asking again…");
        problem.set("unavailable");
        browser.awaitText(".sending", "Too few nodes answer; nothing was changed. Trying again in");
        problem.set("no-space");
        browser.awaitText(".failed", "Too many disks are full. Free some space, then try again.")
                .audit("files-failed");
        problem.set("internal");
        browser.click("Try a.txt again").awaitText(".failed", "The node made a mistake. Its log has more under 5f0c.");

        browser.devTools.call("Fetch.disable", Map.of());
        browser.click("Try a.txt again").awaitText(".uploads", "Safe on 3 disks");
        awaitFiles("a.txt=once");
    }

    private void answer(JsonObject request, int status, Map<String, ?> json) {
        String body = Chromium.GSON.toJson(json);
        String type = status == 200 ? "application/json" : "application/problem+json";
        browser.devTools.send(
                "Fetch.fulfillRequest",
                Map.of(
                        "requestId", request.get("requestId"),
                        "responseCode", status,
                        "responseHeaders", List.of(Map.of("name", "Content-Type", "value", type)),
                        "body", Base64.getEncoder().encodeToString(body.getBytes(UTF_8))));
    }

    @Test
    @Tag("gate")
    void detailsShowContentAndCopiesAndRunNoStoredScript() throws Exception {
        put("m42-orion.png", "image/png", starField());
        put("page.html", "text/html", "<script>alert(1)</script>".getBytes(UTF_8));
        put(
                "plot.svg",
                "image/svg+xml",
                "<svg xmlns='http://www.w3.org/2000/svg' width='7' height='7' onload='alert(1)'/>".getBytes(UTF_8));
        put("false.pdf", "application/pdf;x=1,text/html", new byte[1]);
        put("long.txt", "text/plain", "x".repeat(100_000).getBytes(UTF_8));
        String numbers = new Random(1).ints(30_000).mapToObj(Integer::toString).collect(Collectors.joining(" "));
        bucket.put("packed.txt", BrowserIT.gzip("unpacked " + numbers), BrowserIT.GZIP_TEXT);
        bucket.put("short.txt", BrowserIT.gzip("a short text"), BrowserIT.GZIP_TEXT);
        put("second.wav", "audio/wav", secondOfSilence());
        openWith("darks/1", "flats/1", "a-very-long-name".repeat(12));

        browser.click("page.html").awaitText("pre", "<script>");
        browser.awaitText(".copies", "Small files are kept with their name, on node-a, node-b and node-c.");
        browser.click("false.pdf").awaitText(".preview", "No preview for this type.");
        browser.click("plot.svg").awaitTrue("document.images[0]?.naturalWidth === 7");
        browser.click("long.txt")
                .awaitTrue("probe.text('pre').length === 64000")
                .assertAccessible("text");
        browser.click("packed.txt").awaitText("pre", "unpacked ").awaitTrue("probe.text('pre').length >= 63999");
        browser.click("short.txt").awaitText("pre", "a short text");
        browser.click("second.wav").awaitTrue("probe.all('audio')[0]?.duration === 1");
        browser.click("m42-orion.png").awaitTrue("document.images[0]?.naturalWidth === 400");
        browser.awaitText(".copies", "3 chunks, each on 3 nodes.")
                .clickOn(".map [data-mark='0']")
                .press("ArrowRight");
        browser.awaitText(".chunk", "Chunk 2, 4.2 MB").audit("files-details");

        browser.viewport(390, 844)
                .click("Back to the list")
                .click("Buckets")
                .awaitElement(".at-buckets")
                .assertAccessible("buckets");
        browser.click("New bucket")
                .fill("dialog input", "by-phone")
                .press("Enter")
                .awaitText(".crumbs", "by-phone");
        assertThat(cluster.bucketInfo("by-phone").name()).isEqualTo("by-phone");
    }

    /** The test answers in place of twelve nodes with a file of 3 GB. */
    @Test
    void withManyChunksAndNodesACellShowsTheWorstOfItsChunks() throws Exception {
        String version = bucket.put("large", new byte[1]).etag();
        List<?> chunks =
                IntStream.range(0, 800).mapToObj(PageFilesIT::madeUpChunk).toList();
        Map<String, ?> copies = Map.of("version", version, "owners", List.of(), "holders", List.of(), "chunks", chunks);
        browser.devTools.on("Fetch.requestPaused", request -> answer(request, 200, copies));
        browser.devTools.call("Fetch.enable", Map.of("patterns", List.of(Map.of("urlPattern", "*/file-copies/*"))));

        openWith()
                .click("large")
                .awaitText(".copies", "1 of 800 chunks has two replicas within reach.")
                .screenshot("files-cells");
        browser.clickOn(".cells .short").awaitText(".chunk", "Chunk 78,").assertAccessible("cells");
        assertThat(browser.evaluate("probe.all('.cells i').length").getAsInt()).isEqualTo(400);
    }

    private static Map<String, ?> madeUpChunk(int index) {
        List<?> copies = IntStream.range(0, 3)
                .mapToObj(copy -> Map.of(
                        "node", "node-" + (index + copy) % 12, "state", index == 77 && copy == 0 ? "unknown" : "live"))
                .toList();
        return Map.of("id", "%064x".formatted(index), "sizeBytes", 4 << 20, "copies", copies);
    }

    /** A picture with enough bytes behind its end for three chunks. */
    private static byte[] starField() throws IOException {
        BufferedImage sky = new BufferedImage(400, 250, BufferedImage.TYPE_INT_RGB);
        Random random = new Random(42);
        random.ints(900, 0, 256)
                .forEach(light -> sky.setRGB(random.nextInt(400), random.nextInt(250), light * 0x010101));
        ByteArrayOutputStream png = new ByteArrayOutputStream();
        ImageIO.write(sky, "png", png);
        return Arrays.copyOf(png.toByteArray(), 10_000_000);
    }

    private static byte[] secondOfSilence() {
        String wavHeader = "52494646641f000057415645666d74201000000001000100401f0000401f00000100080064617461401f0000";
        return Arrays.copyOf(HexFormat.of().parseHex(wavHeader), 44 + 8000);
    }
}
