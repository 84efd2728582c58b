package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Does the main jobs of the web console in Firefox, and behind nginx with HTTPS as the manual sets it up. */
@Tag("long")
class MainJobsPageIT {
    private static final String SECRET = "correct horse battery staple 42";

    @AutoClose
    private static Daemons nodes;

    @AutoClose
    private static KeplerCluster cluster;

    @AutoClose
    @SuppressWarnings("UnusedVariable") // JUnit closes it
    private static Nginx nginx;

    private static String proxy;

    @TempDir
    private Path disk;

    @TempDir
    private Path downloads;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        ToolCheck.program("nginx");
        nodes = Daemons.start(home, 1, Map.of("CLUSTER_SECRET", SECRET, "TRUSTED_PROXIES", "127.0.0.1"));
        cluster = nodes.a().connect();
        int port = FreePorts.next();
        nginx = Nginx.asDocumented(home, port, nodes.a().port("HTTP_PORT"), false);
        proxy = "https://127.0.0.1:" + port;
    }

    @Test
    void inFirefox() throws Exception {
        try (Browser browser = new Firefox(downloads)) {
            doMainJobs(browser, nodes.a().url(), "firefox");
        }
    }

    @Test
    void inFirefoxBehindAProxy() throws Exception {
        try (Browser browser = new Firefox(downloads)) {
            doMainJobs(browser, proxy, "firefox-proxy");
        }
    }

    @Test
    void inChromiumBehindAProxy() throws Exception {
        try (Browser browser = new Browser(List.of())) {
            browser.devTools.call("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
            doMainJobs(browser, proxy, "chromium-proxy");
        }
    }

    private void doMainJobs(Browser browser, String url, String name) throws IOException {
        browser.open(url + "/#/files/" + cluster.createBucket("first-" + name).name() + "/");
        browser.signIn(Credentials.root(SECRET).bearerToken()).reload();
        browser.click("New bucket").fill("dialog input", name).press("Enter").awaitGone("dialog");
        browser.awaitTrue("probe.text('.crumbs [aria-current]') === %s", name);
        Bucket bucket = cluster.bucket(name);

        uploadAndDownloadInParts(browser, bucket);
        organize(browser, bucket);
        String link = share(browser);
        makeAndRemoveKey(browser, name);
        browser.click("Cluster").awaitText("h1", "One node, one replica").screenshot("jobs-" + name);
        browser.click("Sign out").awaitElement(".sign-in").reload().awaitElement(".sign-in");

        assertThat(link).startsWith(url);
        browser.navigate(link);
        browser.awaitTrue("document.body.textContent === %s", "Grüße");
    }

    private void uploadAndDownloadInParts(Browser browser, Bucket bucket) throws IOException {
        Path large = disk.resolve("large.bin");
        Files.copy(new SeededStream(1, 20_000_000), large);
        browser.chooseFile("Upload", large).awaitText(".uploads", "All uploads are done");
        browser.click("large.bin").download(downloads, List.of("large.bin"));
        assertThat(Files.mismatch(large, downloads.resolve("large.bin"))).isEqualTo(-1);

        browser.evaluate("probe.holdTimers(8000)");
        browser.click("Rename, copy or delete")
                .click("Delete")
                .awaitElement(".undo")
                .evaluate("probe.releaseTimers()");
        browser.awaitText(".banner", "1 file deleted");
        assertThat(bucket.list("")).isEmpty();
    }

    private void organize(Browser browser, Bucket bucket) throws IOException {
        browser.chooseFile("Upload", Files.writeString(disk.resolve("a.txt"), "Grüße"));
        browser.click("a.txt")
                .awaitText("pre", "Grüße")
                .click("Rename, copy or delete")
                .click("Rename…");
        browser.fill("dialog input", "b.txt").press("Enter").awaitText(".details h2", "b.txt");
        browser.click("Rename, copy or delete")
                .click("Copy to…")
                .fill("dialog input", "old")
                .press("Enter");
        PageEffectsIT.awaitFiles(bucket, "b.txt=Grüße", "old/b.txt=Grüße");

        browser.click("Close").click("Choose old").download(downloads, List.of("large.bin", "old.zip"));
        assertThat(PageEffectsIT.filesOf(downloads.resolve("old.zip"))).containsExactly("old/b.txt=Grüße");
    }

    private static String share(Browser browser) {
        String link =
                browser.click("b.txt").click("Share link").click("Copy link").paste();
        browser.click("Close").awaitGone("dialog");
        return link;
    }

    private static void makeAndRemoveKey(Browser browser, String name) throws IOException {
        AccessKeys keys = ClusterAdmin.of(cluster).accessKeys();
        browser.click("Keys").click("New key").fill("[name=name]", name).press("Enter");
        String id = browser.click("Copy: Access key id, for S3")
                .press("Escape", "Escape")
                .paste();
        assertThat(keys.get(id).name()).isEqualTo(name);

        browser.click("I have copied it").click("Remove " + name).click("Remove");
        browser.awaitTrue("!probe.text('tbody').includes(%s)", id);
        assertThat(keys.list()).extracting(AccessKey::id).doesNotContain(id);
    }
}
