package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Credentials;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Versions, deleted files, settings of buckets, access keys and mirrors in the browser page. The tests share a node and a
 * browser, and each has its own buckets. The pages of their lists have two entries.
 */
@Tag("long")
class PageOperatingIT {
    private static final String SECRET = "correct horse battery staple 42";
    private static final String ROOT = Credentials.root(SECRET).bearerToken();

    @AutoClose
    private static Daemons nodes;

    @AutoClose
    private static KeplerCluster cluster;

    @AutoClose
    private static Browser browser;

    private static AccessKeys keys;
    private static HttpServer brokenTarget;

    @TempDir
    private Path disk;

    @BeforeAll
    static void start(@TempDir Path home) throws IOException {
        ToolCheck.program("chromium");
        brokenTarget = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        brokenTarget.createContext("/", exchange -> {
            exchange.sendResponseHeaders(503, -1);
            exchange.close();
        });
        brokenTarget.start();
        Path targets = Files.writeString(home.resolve("targets.json"), """
                {"offsite": {"kind": "s3", "url": "http://127.0.0.1:%d", "accessKeyId": "id", "secretAccessKey": "secret"}}
                """.formatted(
                        brokenTarget.getAddress().getPort()));
        nodes = Daemons.start(home, 1, Map.of("CLUSTER_SECRET", SECRET, "TARGETS_FILE", targets.toString()));
        cluster = nodes.a().connect();
        keys = ClusterAdmin.of(cluster).accessKeys();
        browser = new Browser(nodes.all());
        browser.devTools.call(
                "Page.addScriptToEvaluateOnNewDocument", Map.of("source", Browser.resource("/planted-answers.js")));
    }

    @AfterAll
    static void stopTarget() {
        Optional.ofNullable(brokenTarget).ifPresent(server -> server.stop(0));
    }

    /** Loads the page anew, up to the sign-in. */
    private static Browser visit(String place) {
        return browser.viewport(1440, 900).theme("light").openAnew(nodes.a().url() + "/#/" + place);
    }

    private static Bucket withVersions(String name) throws IOException {
        Bucket bucket = cluster.createBucket(name);
        cluster.changeBucket(name, settings -> settings.withVersioning(Versioning.ON));
        return bucket;
    }

    private static void put(Bucket bucket, String key, String... contents) throws IOException {
        for (String content : contents) {
            bucket.put(key, content.getBytes(UTF_8));
        }
    }

    private static String content(Bucket bucket, String key) throws IOException {
        try (InputStream in = bucket.open(key)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private static void check(String state) {
        browser.viewport(390, 844).assertAccessible(state).screenshot(state + "-phone");
        browser.viewport(1440, 900).theme("dark").assertAccessible(state).screenshot(state + "-dark");
        browser.theme("light").screenshot(state + "-light");
    }

    @Test
    void anOlderVersionIsDownloadedAndRestoredUnlessSomebodyWritesFirst() throws Exception {
        Bucket bucket = withVersions("drafts");
        put(bucket, "plan.txt", "1", "22");
        bucket.delete("plan.txt");
        put(bucket, "plan.txt", "4444");
        put(bucket, "plan.txt.sig", "another file");

        visit("files/drafts/").signIn(ROOT).click("plan.txt").click("Older versions");
        browser.awaitTrue("probe.text('.versions .size') === '4 B deleted 2 B 1 B'");
        check("versions");
        browser.download(disk, List.of("plan.txt"), () -> browser.clickOn(".versions li:nth-child(4) .icon"));
        assertThat(disk.resolve("plan.txt")).hasContent("1");

        put(bucket, "plan.txt", "55555");
        browser.clickOn(".versions li:nth-child(3) .quiet")
                .awaitText(".banner", "The version was not restored. Somebody else wrote or deleted plan.txt")
                .awaitText("pre", "55555")
                .awaitTrue("probe.text('.versions .size') === '5 B 4 B'");
        assertThat(content(bucket, "plan.txt")).isEqualTo("55555");

        browser.clickOn(".versions li:nth-child(2) .quiet")
                .awaitText(".banner", "plan.txt is again as on")
                .awaitText("pre", "4444")
                .awaitTrue("probe.text('.versions .size') === '4 B 5 B'");
        assertThat(content(bucket, "plan.txt")).isEqualTo("4444");

        browser.drop(Files.writeString(disk.resolve("plan.txt"), "mine"))
                .awaitText("dialog", "the old version stays in the bucket")
                .click("Skip");
        assertThat(content(bucket, "plan.txt")).isEqualTo("4444");
        cluster.changeBucket("drafts", settings -> settings.withVersioning(Versioning.SUSPENDED));
        browser.clickOn(".versions li:nth-child(2) .quiet")
                .awaitText("dialog", "permanently replaces")
                .click("Restore")
                .awaitText("pre", "55555");
        assertThat(content(bucket, "plan.txt")).isEqualTo("55555");
    }

    @Test
    void deletedFilesAndFoldersComeBackButNothingThatWasWrittenMeanwhile() throws Exception {
        Bucket bucket = withVersions("papers");
        put(bucket, "alive", "alive");
        for (String key : List.of("<b>bold", "back.txt", "came and went", "old/1", "old/deep/2", "rewritten")) {
            put(bucket, key, "first", "last of " + key);
            bucket.delete(key);
        }
        bucket.delete("back.txt");

        visit("files/papers/")
                .signIn(ROOT)
                .click("Choose alive")
                .click("Delete")
                .awaitElement(".undo");
        browser.click("Deleted files").awaitGone(".undo").awaitText(".count", "1 folder, 5 files");
        browser.awaitText("tbody", "<b>bold");
        browser.click("back.txt").awaitText("pre", "last of back.txt").awaitText(".versions", "deleted");
        check("deleted");
        browser.click("Restore").awaitText(".banner", "1 of 1 file restored").awaitGone(".details");
        assertThat(content(bucket, "back.txt")).isEqualTo("last of back.txt");

        put(bucket, "rewritten", "new");
        put(bucket, "came and went", "new");
        bucket.delete("came and went");
        List.of("old", "rewritten", "came and went").forEach(name -> browser.click("Choose " + name));
        browser.click("Restore").awaitText("dialog", "Restore 4 files?").clickOn("dialog .main");
        browser.awaitText(".banner", "2 of 4 files restored").awaitText(".banner", "2 files were not restored.");
        assertThat(bucket.list(""))
                .extracting(file -> file.key())
                .containsExactly("back.txt", "old/1", "old/deep/2", "rewritten");
        assertThat(content(bucket, "rewritten")).isEqualTo("new");
        assertThat(content(bucket, "old/deep/2")).isEqualTo("last of old/deep/2");

        browser.evaluate("location.hash = '#/deleted/papers/old/deep/'");
        browser.awaitText(".empty", "No deleted file is kept here");
        browser.click("Deleted files").awaitText("tbody", "2 18 B");
    }

    @Test
    void theDialogOfABucketShowsItsExpiryRules() throws Exception {
        cluster.createBucket("exports");
        cluster.changeBucket("exports", settings -> settings.withExpiry("tmp/", Duration.ofHours(2)));

        visit("files/exports/").signIn(ROOT).awaitText(".buckets", "exports").click("Bucket");

        browser.awaitText("dialog", "Files in tmp/ after 2h").assertAccessible("expiry");
    }

    @Test
    void anOperatorChangesVersioningAndQuota() throws Exception {
        Bucket bucket = cluster.createBucket("archive");
        bucket.put("large", new byte[950_000]);

        visit("files/archive/")
                .signIn(ROOT)
                .awaitText(".buckets", "archive 950 kB")
                .click("Bucket");
        browser.awaitElement("[name=versioning]:focus")
                .awaitText("dialog", "Files 1")
                .fill("[name=bytes]", "much")
                .press("Enter");
        browser.awaitText("dialog .wrong", "is not a size").fill("[name=bytes]", "1 MB");
        cluster.changeBucket("archive", settings -> settings.withNote("team", "sky"));
        browser.evaluate("document.querySelector('[name=versioning]').focus()");
        browser.press("End").click("Save").awaitGone("dialog").awaitElement(".buckets .nearly-full");
        assertThat(cluster.bucketInfo("archive").settings().versioning()).isEqualTo(Versioning.ON);
        assertThat(cluster.bucketInfo("archive").settings().notes()).containsEntry("team", "sky");

        browser.drop(Files.write(disk.resolve("more"), new byte[100_000])).awaitText(".failed", "quota");
        browser.awaitText(".where", "Deleted files").click("Bucket").awaitText("dialog", "Quota 1.0 MB");
        browser.awaitTrue("probe.all('[name=bytes]')[0]?.value === '1MB'");
        check("bucket");
        browser.fill("[name=bytes]", " ").click("Save").awaitGone(".quota");
        browser.click("Try more again").awaitText(".uploads", "Safe on 1 disk");
        assertThat(bucket.find("more").orElseThrow().sizeBytes()).isEqualTo(100_000);
        // The dialog grows when its form arrives, and that moves the button.
        browser.click("Bucket").awaitElement("[name=versioning]");
        browser.click("Count now").awaitText("dialog", "Files 2");
    }

    @Test
    void anOperatorMakesChangesAndRemovesAKey() throws Exception {
        cluster.createBucket("logs-1");
        for (String name : List.of("backup", "album", "<i>prometheus")) {
            keys.create(AccessKeyOptions.named(name).withRights(Rights.NONE.with(Right.READ, "*")));
        }
        visit("keys").signIn(ROOT).awaitText(".count", "2+ keys");
        loadAll("More keys", "tbody tr");
        browser.awaitText(".count", keys.list().size() + " keys").awaitText("tbody", "<i>prometheus");

        browser.click("New key")
                .fill("[name=name]", "shipper")
                .fill("[name=read]", "Logs")
                .press("Enter");
        browser.awaitText("dialog .wrong", "'Logs' names no buckets").fill("[name=read]", "logs-*, photos");
        browser.fill("[name=write]", "logs-1").evaluate("document.querySelector('[name=days]').focus()");
        browser.press("End");
        check("keys-new");
        browser.evaluate("const [form] = probe.all('dialog form'); form.requestSubmit(); form.requestSubmit()");
        browser.click("Copy: Secret access key, for S3");
        check("keys-secret");
        String secret = browser.paste();
        String token = browser.evaluate("probe.all('[name=token]')[0].value").getAsString();
        assertThat(token).endsWith("_" + secret);
        browser.click("I have copied it").awaitGone("dialog").awaitText("tbody", "shipper");
        assertThat(browser.evaluate("document.body.innerHTML + JSON.stringify([localStorage, sessionStorage])")
                        .getAsString())
                .doesNotContain(secret);
        AccessKey made = shipper();
        assertThat(made.rights())
                .isEqualTo(Rights.NONE
                        .with(Right.READ, "logs-*")
                        .with(Right.READ, "photos")
                        .with(Right.WRITE, "logs-1"));
        assertThat(made.expiresAt()).isPresent();

        try (KeplerCluster shipper =
                KeplerCluster.connect(nodes.a().url(), Credentials.from(Map.of("KEPLER_KEY", token)))) {
            shipper.bucket("logs-1").put("today", new byte[1]);
            Rights meanwhile = Rights.NONE.with(Right.WRITE, "*");
            keys.change(made.id(), AccessKeyOptions.unchanged().withRights(meanwhile));
            browser.click("Change shipper").click("Disabled").click("Save").awaitText("tbody", "disabled");
            assertThat(shipper().rights()).isEqualTo(meanwhile);
            assertThat(shipper().expiresAt()).isEqualTo(made.expiresAt());
            assertThatThrownBy(() -> shipper.bucket("logs-1").put("today", new byte[1]))
                    .isInstanceOf(ForbiddenException.class);
        }
        check("keys");

        browser.click("Remove shipper")
                .awaitText(":focus", "Cancel")
                .press("Enter")
                .awaitGone("dialog");
        browser.click("Remove shipper").click("Remove").awaitTrue("!probe.text('tbody').includes('shipper')");
        assertThat(keys.list()).extracting(AccessKey::name).doesNotContain("shipper");
    }

    private static AccessKey shipper() throws IOException {
        List<AccessKey> found =
                keys.list().stream().filter(key -> key.name().equals("shipper")).toList();
        assertThat(found).hasSize(1);
        return found.get(0);
    }

    /** Clicks the button until it is gone, and waits for the new rows of each page. */
    private static void loadAll(String button, String rows) {
        while (browser.evaluate("probe.controls(%s).length", button).getAsInt() > 0) {
            int before = browser.evaluate("probe.all(%s).length", rows).getAsInt();
            browser.click(button)
                    .awaitTrue("probe.all(%s).length > %s || !probe.controls(%s).length", rows, before, button);
        }
    }

    @Test
    void aReaderPagesThroughBucketsAndIsOfferedNoChange() throws Exception {
        for (int number = 1; number <= 5; number++) {
            put(withVersions("shelf-" + number), "book", "first", "second");
        }
        AccessKeys.Created key =
                keys.create(AccessKeyOptions.named("reader").withRights(Rights.NONE.with(Right.READ, "shelf-*")));

        visit("files/shelf-1/").signIn(key.credentials().bearerToken());
        browser.awaitTrue("probe.text('.buckets a') === 'shelf-1 shelf-2'");
        loadAll("More buckets", ".buckets li");
        browser.awaitElement(".buckets ul:focus").click("shelf-5").awaitText(".crumbs", "shelf-5");
        browser.awaitText(".buckets", "shelf-5 11 B")
                .click("Choose book")
                .click("book")
                .awaitText(".versions", "5 B");
        assertThat(browser.text(".buckets a")).isEqualTo("shelf-1 shelf-2 shelf-3 shelf-4 shelf-5");
        assertThat(browser.text("body")).doesNotContain("Keys", "New bucket", "Copy to", "Restore", "Delete ");
        browser.click("Choose none").click("Bucket").awaitText("dialog", "Versioning on");
        assertThat(browser.text("body")).doesNotContain("Upload", "Save", "Quota of bytes");

        keys.change(
                key.key().id(),
                AccessKeyOptions.unchanged().withRights(key.key().rights().with(Right.WRITE, "shelf-5")));
        browser.press("Escape").evaluate("dispatchEvent(new Event('focus'))");
        browser.awaitText(".tools", "Upload");
    }

    @Test
    void theClusterViewSaysThatTheBackupIsBehindWhileItsTargetIsDown() throws Exception {
        put(cluster.createBucket("photos"), "moon", "craters");
        cluster.createBucket("notes");
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        mirrors.add("photos", "offsite", MirrorOptions.defaults());

        visit("files/photos/").signIn(ROOT).awaitText(".trouble", "1");
        browser.clickOn("[href='#/cluster']").awaitText("h1", "The backup of photos is behind");
        assertThat(browser.awaitText(".unsaved", "notes").text(".unsaved")).doesNotContain("photos");
        browser.awaitText(".followers", "photos to offsite mirror retrying first pass not done")
                .awaitText(".followers li p", "503");
        check("followers");

        mirrors.remove("photos", "offsite");
        browser.awaitText("h1", "One node, one replica").awaitGone(".followers").awaitGone(".trouble");
        browser.awaitText(".unsaved", "photos");
    }

    @Test
    void aRouteThatTheNodeLacksIsNamed() throws Exception {
        cluster.createBucket("ancient");
        visit("files/ancient/")
                .evaluate("['/v1/usage', '/v1/buckets/ancient/usage', '/v1/mirrors'].forEach(planted.noRoute)");
        browser.signIn(ROOT).awaitText(".buckets", "ancient").click("Bucket");
        browser.awaitText("dialog", "Size and quota are not known. The connected node runs an older release")
                .awaitElement("[name=versioning]")
                .click("Cancel");
        browser.click("Cluster").awaitText(".say", "The mirrors are not known. The connected node runs an older");
    }
}
