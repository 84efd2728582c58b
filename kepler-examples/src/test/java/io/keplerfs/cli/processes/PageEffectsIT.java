package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares what the web console says with what has happened to the clipboard, the files and the access keys. The tests share a
 * node and a browser, and each has its own bucket.
 */
@Tag("long")
class PageEffectsIT {
    private static final String SECRET = "correct horse battery staple 42";
    private static final String ROOT = Credentials.root(SECRET).bearerToken();
    private static final AtomicInteger BUCKETS = new AtomicInteger();
    private static final String ALL_TRACES =
            "document.body.innerHTML + JSON.stringify([localStorage, sessionStorage, document.cookie, location])";
    private static final String SAVED_OR_REFUSED =
            "!document.querySelector('dialog') || document.querySelector('dialog .wrong')";

    @AutoClose
    private static Daemons nodes;

    @AutoClose
    private static KeplerCluster cluster;

    @AutoClose
    private static Browser browser;

    private static AccessKeys keys;

    @TempDir
    private Path disk;

    private Bucket bucket;

    @BeforeAll
    static void start(@TempDir Path home) throws IOException {
        ToolCheck.program("chromium");
        nodes = Daemons.start(home, 1, Map.of("CLUSTER_SECRET", SECRET));
        cluster = nodes.a().connect();
        keys = ClusterAdmin.of(cluster).accessKeys();
        browser = new Browser(nodes.all());
        browser.devTools.call(
                "Page.addScriptToEvaluateOnNewDocument", Map.of("source", Browser.resource("/planted-answers.js")));
    }

    @BeforeEach
    void createBucket() throws IOException {
        bucket = cluster.createBucket("box-%02d".formatted(BUCKETS.incrementAndGet()));
        browser.block().viewport(1440, 900).devTools.call("Fetch.disable", Map.of());
    }

    private Browser visit(String place) {
        return browser.openAnew(nodes.a().url() + "/#/" + place);
    }

    private Browser visitBucket() {
        return visit("files/" + bucket.name() + "/");
    }

    /** Stores files whose content is their key, and opens the bucket. */
    private Browser openWith(String... names) throws IOException {
        for (String key : names) {
            put(key, "text/plain", key);
        }
        return visitBucket().signIn(ROOT).awaitElement("tbody tr, .empty");
    }

    private void put(String key, String type, String content) throws IOException {
        bucket.put(key, content.getBytes(UTF_8), PutOptions.defaults().withContentType(type));
    }

    private Path local(String name, String content) throws IOException {
        Files.createDirectories(disk.resolve(name).getParent());
        return Files.writeString(disk.resolve(name), content);
    }

    /** Each file of a bucket as key=content. */
    static List<String> filesOf(Bucket bucket) throws IOException {
        List<String> found = new ArrayList<>();
        for (FileInfo file : bucket.list("")) {
            try (InputStream content = bucket.open(file.key())) {
                found.add(file.key() + "=" + new String(content.readAllBytes(), UTF_8));
            }
        }
        return found;
    }

    static void awaitFiles(Bucket bucket, String... expected) {
        await().atMost(Browser.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(filesOf(bucket)).containsExactlyInAnyOrder(expected));
    }

    /** Each file of an archive as name=content. The stream checks the checksums, and ZipFile reads the directory. */
    static List<String> filesOf(Path archive) throws IOException {
        List<String> found = new ArrayList<>();
        try (ZipInputStream in = new ZipInputStream(Files.newInputStream(archive));
                ZipFile directory = new ZipFile(archive.toFile())) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                byte[] content = in.readAllBytes();
                assertThat(directory.getInputStream(directory.getEntry(entry.getName())))
                        .hasBinaryContent(content);
                found.add(entry.getName() + "=" + new String(content, UTF_8));
            }
        }
        return found;
    }

    private static AccessKeys.Created key(String name, Rights rights) throws IOException {
        return keys.create(AccessKeyOptions.named(name).withRights(rights));
    }

    private static String valueOf(String field) {
        return browser.evaluate("document.getElementsByName(%s)[0].value", field)
                .getAsString();
    }

    private static boolean warnsBeforeLeaving() {
        return browser.evaluate("!dispatchEvent(new Event('beforeunload', {cancelable: true}))")
                .getAsBoolean();
    }

    @Test
    void whatIsCopiedCanBePasted() throws Exception {
        openWith("a.txt").click("a.txt").click("Copy the whole version id");
        assertThat(browser.paste()).isEqualTo(bucket.find("a.txt").orElseThrow().etag());

        browser.click("Share link").click("Copy link");
        assertThat(browser.paste()).isEqualTo(valueOf("link")).contains("signature=");

        browser.click("Close")
                .click("Keys")
                .click("New key")
                .fill("[name=name]", "pasted")
                .press("Enter");
        browser.click("Copy: Whole key, for this page and KEPLER_KEY");
        assertThat(browser.paste()).isEqualTo(valueOf("token")).startsWith("kfs_");
    }

    @Test
    void filesCountAsDeletedOnlyOnceTheNodesHaveConfirmedIt() throws Exception {
        openWith("old/a", "old/b", "old/c").block("*%2Fb").evaluate("probe.holdTimers(8000)");
        browser.click("Choose old").click("Delete").awaitElement(".undo");
        assertThat(browser.text("body")).doesNotContain("files deleted");

        browser.evaluate("probe.releaseTimers()");
        awaitFiles(bucket, "old/b=old/b");
        browser.click("Cluster")
                .awaitText(".banner", "Deleting 3 files. 1 left.")
                .assertAccessible("deleting");
        assertThat(browser.text("body")).doesNotContain("files deleted");
        assertThat(warnsBeforeLeaving()).isTrue();

        browser.block().awaitText(".banner", "3 files deleted");
        assertThat(filesOf(bucket)).isEmpty();
        assertThat(warnsBeforeLeaving()).isFalse();
    }

    @Test
    void anUploadThatIsCancelledAfterItWasSentSaysThatItMayHaveArrived() throws Exception {
        openWith("a.txt")
                .devTools
                .call(
                        "Fetch.enable",
                        Map.of(
                                "patterns",
                                List.of(Map.of("urlPattern", "*/v1/files/*/a.txt", "requestStage", "Response"))));
        browser.drop(local("a.txt", "the new one")).click("Replace");
        awaitFiles(bucket, "a.txt=the new one");

        browser.click("Cancel a.txt")
                .awaitText(".uploads", "It may have arrived")
                .awaitText("tbody", "a.txt 11 B");
        browser.assertAccessible("cancelled").click("Clear finished").awaitGone(".uploads");
    }

    @Test
    void choosingAllIncludesThePagesThatAreNotLoaded() throws Exception {
        IntStream.range(0, 210)
                .mapToObj(number -> bucket.putAsync("many/%03d".formatted(number), new byte[1], PutOptions.defaults()))
                .toList()
                .forEach(CompletableFuture::join);
        openWith().evaluate("planted.listFilesBy(200)");
        browser.click("many, folder").awaitText(".count", "200+ files").click("Choose all");

        browser.click("Copy to…").fill("dialog input", "copy").press("Enter");

        await().atMost(Browser.PATIENCE)
                .untilAsserted(() -> assertThat(bucket.list("copy/")).hasSize(210));
    }

    @Test
    void aFolderIsCopiedBesideItself() throws Exception {
        openWith("v1.0/a", "v1.0/deep/b", "v1.0 (2)/taken")
                .click("Choose v1.0")
                .click("Copy to…")
                .click("Copy");

        awaitFiles(
                bucket,
                "v1.0/a=v1.0/a",
                "v1.0/deep/b=v1.0/deep/b",
                "v1.0 (2)/taken=v1.0 (2)/taken",
                "v1.0 (3)/a=v1.0/a",
                "v1.0 (3)/deep/b=v1.0/deep/b");
    }

    @Test
    void aFileThatWasReplacedMeanwhileIsNotCopiedFromItsOlderVersion() throws Exception {
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        openWith("plan").click("Choose plan").click("Copy to…").fill("dialog input", "copy");
        put("plan", "text/plain", "later");

        browser.press("Enter").awaitText(".banner", "Somebody else wrote or deleted");

        awaitFiles(bucket, "plan=later");
    }

    private static String share(String name) {
        browser.click(name).click("Share link").awaitTrue("document.getElementsByName('link')[0]?.value");
        return valueOf("link");
    }

    private static String follow(String link) {
        browser.navigate(link);
        return browser.awaitTrue("location.href === %s && document.readyState === 'complete'", link)
                .evaluate("document.contentType + ' ' + document.body.innerText")
                .getAsString();
    }

    @Test
    void theRecipientOfALinkToARenamedOrReplacedFileGetsAReadablePage() throws Exception {
        openWith("a.txt");
        String link = share("a.txt");
        String dialog = browser.text("dialog");
        bucket.move("a.txt", "b.txt");
        assertThat(follow(link)).startsWith("text/html This file is no longer here");
        browser.navigate("about:blank");
        browser.awaitTrue("location.href === 'about:blank'");
        put("a.txt", "text/plain", "replaced");

        assertThat(follow(link)).startsWith("text/html This file is no longer here");
        assertThat(follow(link + "0")).startsWith("text/html This link does not work");
        assertThat(new Http().text(nodes.a(), link.substring(nodes.a().url().length())))
                .contains("problem:not-found");
        assertThat(dialog).contains("stops working if the file is renamed, replaced or deleted");
    }

    @Test
    void aLinkThatIsSharedWithoutAWarningOutlivesItsFile() throws Exception {
        put("a.txt", "text/plain", "older than the versioning");
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        openWith().awaitText(".where", "Deleted files");
        String link = share("a.txt");
        assertThat(browser.text("dialog")).doesNotContain("stops working");

        put("a.txt", "text/plain", "replaced");
        bucket.delete("a.txt");

        assertThat(follow(link)).isEqualTo("text/plain older than the versioning");
    }

    @Test
    void aLinkIsOfferedOnlyWithTheLifetimeThatIsShown() throws Exception {
        openWith("a.txt");
        share("a.txt");

        browser.block("*/v1/links").evaluate("document.querySelector('dialog select').focus()");
        browser.press("Home").evaluate("probe.drawn()");
        assertThat(valueOf("link")).isEmpty();

        String link = browser.block().click("Copy link").paste();
        assertThat(Instant.ofEpochSecond(Long.parseLong(link.replaceFirst(".*expires=(\\d+).*", "$1"))))
                .isBefore(Instant.now().plusSeconds(3602));
    }

    /** A browser decides by itself whether it keeps a page for Back. So the test sends the event of one that has. */
    @Test
    void backDoesNotUndoASignOutInALaterPage() throws Exception {
        String wake = "dispatchEvent(new PageTransitionEvent('pageshow', {persisted: true}))";
        openWith("private.txt").evaluate(wake);
        browser.click("private.txt").awaitText("pre", "private.txt");

        browser.evaluate("sessionStorage.clear(), " + wake);

        browser.awaitElement(".sign-in");
        browser.awaitTrue("!(" + ALL_TRACES + ").match(%s)", ROOT + "|private.txt");
    }

    @Test
    void anOlderFormOfAQuotaCannotLiftALimitThatWasSetSince() throws Exception {
        Quotas quotas = ClusterAdmin.of(cluster).quotas();
        openWith().click("Bucket").fill("[name=files]", "7");
        quotas.set(bucket.name(), Quota.NONE.withBytes(1000));

        browser.click("Save").awaitTrue(SAVED_OR_REFUSED);
        assertThat(quotas.usage(bucket.name()).quota()).isEqualTo(Quota.NONE.withBytes(1000));

        browser.click("Cancel").click("Bucket").fill("[name=files]", "7");
        browser.click("Save").awaitGone("dialog");
        assertThat(quotas.usage(bucket.name()).quota())
                .isEqualTo(Quota.NONE.withBytes(1000).withFiles(7));
    }

    @Test
    void aNodeOfTheLastReleaseDisablesAKeyAndChangesNoPermissionUnchecked() throws Exception {
        String id = key("leaked", Rights.NONE).key().id();
        visit("keys").signIn(ROOT).evaluate("planted.refuseField('expected')");
        browser.fill("[type=search]", "leaked").click("Change leaked").fill("[name=read]", "logs");

        browser.click("Save").awaitText("dialog .wrong", "older release").click("Cancel");
        browser.click("Change leaked").click("Disabled").click("Save").awaitGone("dialog");

        assertThat(keys.get(id).rights()).isEqualTo(Rights.NONE);
        assertThat(keys.get(id).disabled()).isTrue();
    }

    @Test
    void aSharedTextIsReadAsUtf8() throws Exception {
        put("a.txt", "text/plain", "Grüße");
        openWith();

        assertThat(follow(share("a.txt"))).isEqualTo("text/plain Grüße");
    }

    @Test
    void signingOutNeedsNoNode() throws Exception {
        openWith("private.txt");
        nodes.a().pause();
        try {
            browser.click("Sign out").awaitElement(".sign-in");
            browser.awaitTrue("!(" + ALL_TRACES + ").match(%s)", ROOT + "|private.txt|" + bucket.name());
        } finally {
            nodes.a().resume();
        }
        browser.reload().awaitElement(".sign-in");

        visitBucket().signIn(ROOT).awaitText("tbody", "private.txt").block("*");
        browser.click("Sign out").awaitElement(".sign-in");
        browser.awaitTrue("!(" + ALL_TRACES + ").match(%s)", ROOT + "|private.txt|" + bucket.name());
    }

    @Test
    void theNextUserOfATabNeitherSeesNorContinuesTheWorkOfTheLastOne() throws Exception {
        put("salaries.txt", "text/plain", "high");
        AccessKeys.Created first =
                key("first", Rights.NONE.with(Right.READ, bucket.name()).with(Right.WRITE, bucket.name()));
        AccessKeys.Created second =
                key("second", Rights.NONE.with(Right.READ, "shared").with(Right.WRITE, "*"));
        Bucket shared = cluster.createBucket("shared");
        visitBucket().signIn(first.credentials().bearerToken()).awaitText("tbody", "salaries.txt");
        browser.block("*part=2").drop(Files.write(disk.resolve("dismissals"), new byte[20_000_000]));
        browser.awaitElement(".sending [aria-valuenow='83']");

        keys.remove(first.key().id());
        browser.awaitElement(".sign-in")
                .block()
                .signIn(second.credentials().bearerToken())
                .awaitText(".buckets a", "shared");

        assertThat(browser.evaluate(ALL_TRACES).getAsString()).doesNotContain("salaries", "dismissals", bucket.name());
        browser.drop(local("own", "own")).awaitText(".uploads", "All uploads are done");
        assertThat(filesOf(shared)).containsExactly("own=own");
        assertThat(filesOf(bucket)).containsExactly("salaries.txt=high");
    }

    @Test
    void aReloadKeepsTheUserSignedInAndOtherTabsCannotFindTheKey() throws Exception {
        openWith("a.txt").reload().click("a.txt").awaitText("pre", "a.txt");

        assertThat(browser.evaluate("JSON.stringify([localStorage, document.cookie, location])")
                        .getAsString())
                .doesNotContain(ROOT);
    }

    @Test
    void anOlderFormOfAKeyCannotBringARevokedPermissionBack() throws Exception {
        Rights reads = Rights.NONE.with(Right.READ, "logs");
        visit("keys")
                .signIn(ROOT)
                .click("New key")
                .fill("[name=name]", "shipper")
                .fill("[name=read]", "logs");
        browser.fill("[name=write]", "logs").press("Enter").awaitElement("[name=keyId]");
        String id = valueOf("keyId");
        browser.click("I have copied it").click("Change shipper").fill("[name=read]", "logs, photos");
        keys.change(id, AccessKeyOptions.unchanged().withRights(reads));

        browser.click("Save").awaitTrue(SAVED_OR_REFUSED);
        assertThat(keys.get(id).rights()).isEqualTo(reads);

        browser.awaitText("dialog .wrong", "Somebody else changed this key").click("Cancel");
        browser.click("Change shipper")
                .fill("[name=read]", "logs, photos")
                .click("Save")
                .awaitGone("dialog");
        assertThat(keys.get(id).rights()).isEqualTo(reads.with(Right.READ, "photos"));
    }

    @Test
    void aFolderIsChosenForUpload() throws Exception {
        local("trip/a.txt", "A");
        local("trip/raw/a.txt", "raw");

        openWith().viewport(390, 844).assertAccessible("tools").chooseFile("Upload folder", disk.resolve("trip"));

        awaitFiles(bucket, "trip/a.txt=A", "trip/raw/a.txt=raw");
    }

    @Test
    void aPhoneDownloadsAFolderWithItsPaths() throws Exception {
        openWith("trip/ä.txt", "trip/raw/ä.txt", "trip/../../up")
                .viewport(390, 844)
                .click("Choose trip");

        browser.assertAccessible("chosen").download(disk, List.of("trip.zip"));

        assertThat(filesOf(disk.resolve("trip.zip")))
                .containsExactlyInAnyOrder(
                        "trip/ä.txt=trip/ä.txt", "trip/raw/ä.txt=trip/raw/ä.txt", "trip/_../_../up=trip/../../up");
    }

    @Test
    void sourceFilesHaveAPreviewAndACutOneSaysSo() throws Exception {
        put("Main.java", "application/octet-stream", "class Main {}");
        put("main.ts", "video/mp2t", "let main;");
        put("long.txt", "text/plain", "x".repeat(70_000));

        openWith()
                .click("Main.java")
                .awaitText("pre", "class Main {}")
                .click("main.ts")
                .awaitText("pre", "let main;");
        assertThat(browser.text(".details")).doesNotContain("only the beginning");
        browser.click("long.txt").awaitText(".details", "This is only the beginning.");
    }

    @Test
    void theSizeOfABucketFollowsAnUpload() throws Exception {
        bucket = cluster.createBucket("aaa");
        openWith("a").awaitText(".buckets", "aaa 1 B");

        browser.drop(local("b", "1234")).awaitText(".buckets", "aaa 5 B");
    }

    @Test
    void deletedFilesListsOnlyFoldersThatHaveSome() throws Exception {
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        for (String key : List.of("kept/1", "kept/2", "kept/3", "mixed/1", "mixed/2", "mixed/deep/3")) {
            put(key, "text/plain", key);
        }
        bucket.delete("mixed/deep/3");

        openWith().click("Deleted files").awaitText(".of-deleted tbody", "mixed");

        assertThat(browser.text("tbody")).isEqualTo("mixed");
    }

    @Test
    void aRenameRefusesNamesThatNobodyMeans() throws Exception {
        openWith("a").click("a").click("Rename, copy or delete");

        for (String name : List.of("/x", "./x", " ", "x//y")) {
            browser.click("Rename…")
                    .fill("dialog input", name)
                    .press("Enter")
                    .awaitElement("dialog .wrong")
                    .click("Cancel");
        }

        assertThat(filesOf(bucket)).containsExactly("a=a");
    }

    @Test
    void aFolderThatIsUploadedAgainDuringItsUndoShows() throws Exception {
        openWith("trip/old").evaluate("probe.holdTimers(8000)");
        browser.click("Choose trip").click("Delete").awaitElement(".undo");

        browser.drop(local("trip/new", "new").getParent())
                .awaitText("tbody", "trip")
                .evaluate("probe.releaseTimers()");

        awaitFiles(bucket, "trip/new=new");
        browser.click("trip, folder").awaitText("tbody", "new");
    }

    @Test
    void escapeCancelsAllFilesOfAnUploadThatAsksAboutOne() throws Exception {
        openWith("taken").drop(local("free", "free"), local("taken", "new")).awaitText("dialog", "is already here");

        browser.press("Escape").awaitGone("dialog").drop(local("later", "later"));

        browser.awaitText(".uploads .done", "later").awaitText(".uploads", "All uploads are done");
        assertThat(filesOf(bucket)).containsExactly("later=later", "taken=taken");
    }

    @Test
    void escapeDoesNotTakeTheSecretOfANewKeyAway() {
        visit("keys")
                .signIn(ROOT)
                .click("New key")
                .fill("[name=name]", "precious")
                .press("Enter");
        browser.awaitElement("[name=token]");

        for (int press = 0; press < 3; press++) {
            browser.press("Escape").evaluate("probe.drawn()");
            browser.awaitText("dialog[open]", "Have you copied the key?");
        }
        assertThat(warnsBeforeLeaving()).isTrue();

        browser.click("I have copied it").awaitGone("dialog");
        assertThat(warnsBeforeLeaving()).isFalse();
    }

    @Test
    void aKeyIsFoundByItsNameOnAnyPage() throws Exception {
        keys.importKey("zzz-last", SECRET.replace(' ', '-'), AccessKeyOptions.named("Nightly export"));
        key("one", Rights.NONE);
        key("two", Rights.NONE);

        visit("keys").signIn(ROOT).fill("[type=search]", "nightly");

        browser.awaitTrue("probe.text('tbody th') === 'Nightly export zzz-last'");
    }

    @Test
    void onlyTheHolderOfAKeyLearnsThatItIsDisabledOrHasExpired() throws Exception {
        String disabled = keys.create(AccessKeyOptions.named("off").withDisabled(true))
                .credentials()
                .bearerToken();
        String expired = keys.create(AccessKeyOptions.named("old").withExpiresAt(Instant.parse("2001-01-01T00:00:00Z")))
                .credentials()
                .bearerToken();

        visit("").fill("#secret", disabled).press("Enter").awaitText(".wrong", "This key is disabled.");
        browser.fill("#secret", disabled + "x").press("Enter").awaitText(".wrong", "do not belong together");
        browser.fill("#secret", expired).press("Enter").awaitText(".wrong", "This key has expired.");
    }

    @Test
    void messagesLeaveOutWhatOnlyProgrammersKnow() {
        String detail =
                "listing of $keys/* and plan (finalDraft): set MINIMUM_OWNERS (minimumOwners), or evict it (without a gateway, use the action"
                        + " 'evict' of /actuator/kepler/view in Spring Boot, or cluster.admin().views().evict in Java)";
        visit("keys").evaluate("planted.refuse('/v1/access-keys', 400, 'invalid-request', %s)", detail);

        browser.signIn(ROOT).awaitElement(".wrong");

        assertThat(browser.text(".wrong"))
                .isEqualTo("Listing of the access keys and plan (finalDraft): set MINIMUM_OWNERS, or evict it.");
    }
}
