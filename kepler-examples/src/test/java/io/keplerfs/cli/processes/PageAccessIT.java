package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The browser page of a node that asks for keys: first load, sign-in, rights and links. */
@Tag("long")
class PageAccessIT {
    private static final String SECRET = "correct horse battery staple 42";

    @TempDir
    private Path home;

    @AutoClose
    private Daemons nodes;

    @AutoClose
    private KeplerCluster cluster;

    private AccessKeys keys;

    @AutoClose
    private Browser browser;

    @BeforeEach
    void start() throws IOException {
        ToolCheck.program("chromium");
        nodes = Daemons.start(home, 1, Map.of("CLUSTER_SECRET", SECRET, "S3_PORT", "any"));
        cluster = nodes.a().connect();
        keys = ClusterAdmin.of(cluster).accessKeys();
        browser = new Browser(nodes.all());
    }

    private AccessKeys.Created key(Rights rights) throws IOException {
        return keys.create(AccessKeyOptions.named("page").withRights(rights));
    }

    @Test
    void theConsoleSaysHowToGetAKeyAndWhereS3Is() throws Exception {
        browser.open(nodes.a().url() + "/#/cluster")
                .awaitText(".sign-in", "kepler access new")
                .signIn(key(Rights.NONE).credentials().bearerToken())
                .awaitText(".s3", cluster.status().s3Uri().orElseThrow().toString())
                .audit("cluster-with-s3");
    }

    @Test
    void aNewcomerSignsInMakesABucketAndSharesAFile() throws Exception {
        AccessKeys.Created key =
                key(Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*").with(Right.BUCKETS, "*"));
        browser.open(nodes.a().url())
                .awaitElement("#key:focus")
                .fill("#key", key.key().id())
                .fill("#secret", "wrong")
                .press("Enter");
        browser.awaitText(".wrong", "This key and secret do not belong together.")
                .audit("sign-in");
        browser.signIn(key.secret())
                .awaitText("h1", "Nothing is stored here yet")
                .audit("files-first-bucket");
        browser.fill("#first", "Photos").press("Enter").awaitText(".wrong", "small letters");
        browser.fill("#first", "photos")
                .press("Enter")
                .awaitText(".empty", "Drop files here, or choose them.")
                .audit("files-empty");

        browser.chooseFile("Upload", Files.writeString(home.resolve("a.txt"), "shared"))
                .awaitText(".uploads", "Safe on 1 disk");
        browser.click("a.txt")
                .click("Share link")
                .click("Copy link")
                .awaitText("dialog", "Copied")
                .audit("files-share");

        try (InputStream link = URI.create(browser.paste()).toURL().openStream()) {
            assertThat(link).hasContent("shared");
        }
        assertThat(browser.evaluate("JSON.stringify([localStorage, document.cookie, location])")
                        .getAsString())
                .doesNotContain(key.secret());
        assertFirstLoadIsSmall();
        browser.press("Escape").click("Sign out").awaitElement(".sign-in");
    }

    /** Adds up the compressed bodies of the document and of all assets. */
    private void assertFirstLoadIsSmall() {
        int bytes = browser.evaluate("""
            performance.getEntries().filter(entry => entry.encodedBodySize && !entry.name.includes('/v1/'))
                .reduce((sum, entry) => sum + entry.encodedBodySize, 0)""").getAsInt();
        System.out.println("first load, compressed bytes: " + bytes);
        assertThat(bytes).isBetween(60_000, 160_000);
    }

    @Test
    void aKeyDoesWhatItsRightsAllowAndThePageNamesTheMissingOne() throws Exception {
        cluster.createBucket("hidden");
        cluster.createBucket("reports").put("q3.txt", new byte[1]);
        cluster.createBucket("inbox").put("large.bin", new byte[1]);
        AccessKeys.Created key = key(Rights.NONE.with(Right.READ, "reports").with(Right.WRITE, "inbox"));
        Path large = Files.write(home.resolve("large.bin"), new byte[15_000_000]);

        // The Files view must not depend on the status of the cluster.
        browser.block("*/v1/cluster*")
                .open(nodes.a().url())
                .signIn(key.credentials().bearerToken());
        browser.click("reports")
                .click("q3.txt")
                .awaitText(".copies", "Small files are kept")
                .drop(large);
        browser.awaitText(
                ".failed",
                "Your key may not do this. It lacks the permission to write in “reports”: kepler access change");
        assertThat(browser.text(".buckets a")).isEqualTo("inbox reports");

        browser.click("Cancel large.bin").click("inbox").awaitText(".empty", "lacks the permission to read in “inbox”");
        browser.drop(large).click("Keep both").awaitText(".uploads", "Safe on 1 disk");
        assertThat(cluster.bucket("inbox").find("large.bin").orElseThrow().sizeBytes())
                .isOne();
        assertThat(cluster.bucket("inbox").find("large (2).bin")).isPresent();

        keys.remove(key.key().id());
        browser.evaluate("location.hash = '#/files/reports/'");
        browser.awaitText(".sign-in", "Your key is not valid any more.");
        browser.signIn(Credentials.root(SECRET).bearerToken())
                .awaitText(".buckets", "hidden")
                .click("reports")
                .awaitText("tbody", "q3.txt");
    }

    @Test
    void aLateRefusalOfAnOldKeyDoesNotEndTheNextSession() throws Exception {
        AccessKeys.Created key = key(Rights.NONE.with(Right.READ, "*"));
        browser.open(nodes.a().url()).signIn(key.credentials().bearerToken());
        keys.remove(key.key().id());
        browser.evaluate("""
            void import(performance.getEntries().find(entry => entry.name.includes('/net/api.js')).name).then(api => {
              const send = async (...call) => {
                const response = await fetch(...call);
                await new Promise(resolve => { window.release = resolve; });
                return response;
              };
              api.request('GET', '/v1/buckets', { send }).catch(problem => { window.late = problem.name; });
              api.request('GET', '/v1/buckets').catch(() => {});
            })""");
        browser.awaitTrue("window.release");
        browser.awaitText(".sign-in", "Your key is not valid any more.")
                .signIn(Credentials.root(SECRET).bearerToken());

        browser.evaluate("window.release()");
        browser.awaitTrue("window.late === 'AbortError'");

        assertThat(browser.evaluate("document.querySelectorAll('.sign-in').length")
                        .getAsInt())
                .isZero();
    }
}
