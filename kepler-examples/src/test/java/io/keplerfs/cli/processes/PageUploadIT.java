package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uploads of the browser page survive a node that dies or freezes, and a reload. */
@Tag("long")
class PageUploadIT {
    private static final long LARGE_BYTES = 200_000_000;
    private static final int PARTS = 12;
    private static final Pattern PART = Pattern.compile("&part=(\\d+)");

    @TempDir
    private Path home;

    private Daemons nodes;

    @AutoClose
    private Browser browser;

    /** The part of each request that has left the browser, by the id of the request. */
    private final Map<JsonElement, Integer> sentParts = new ConcurrentHashMap<>();

    @BeforeEach
    void start() throws Exception {
        ToolCheck.program("chromium");
        Path keys = Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E=");
        nodes = Daemons.forLargeFiles(home, Map.of("S3_KEY_FILE", keys.toString()));
        new Http().createBucket(nodes.a(), "sky-survey");
        browser = new Browser(nodes.all());
        browser.devTools.on("Network.requestWillBeSent", event -> {
            JsonObject request = event.getAsJsonObject("request");
            Matcher part = PART.matcher(request.get("url").getAsString());
            if (request.get("method").getAsString().equals("PUT") && part.find()) {
                sentParts.put(event.get("requestId"), Integer.valueOf(part.group(1)));
            }
        });
        browser.devTools.on("Network.loadingFailed", event -> {
            if (event.has("blockedReason")) {
                sentParts.remove(event.get("requestId"));
            }
        });
        browser.open(nodes.a().url()).awaitText(".via", "node-a").evaluate("probe.drawn()");
    }

    @AfterEach
    void stopNodes() {
        Optional.ofNullable(nodes).ifPresent(Daemons::close);
    }

    private Path seeded(String name, long seed, long sizeBytes) throws IOException {
        Path file = Files.createDirectories(home.resolve("seed-" + seed)).resolve(name);
        Files.copy(new SeededStream(seed, sizeBytes), file);
        return file;
    }

    /** Keeps the upload from ending before the test has acted, however slow the test is. */
    private void holdBackPartsFrom(int first) {
        browser.block(IntStream.rangeClosed(first, PARTS)
                .mapToObj(part -> "*&part=" + part)
                .toArray(String[]::new));
    }

    private void awaitPercent(int percent) {
        browser.awaitTrue("probe.all('.bar[aria-label^=jupiter]')[0]?.ariaValueNow >= %s", percent);
    }

    private void assertDownloadsEqual(List<Path> files) throws IOException {
        Path downloads = home.resolve("downloads");
        browser.awaitText(".uploads", "All uploads are done")
                .awaitText(".count", files.size() + " file")
                .click("Choose all");
        browser.download(
                downloads,
                files.stream().map(file -> file.getFileName().toString()).toList());
        for (Path file : files) {
            assertThat(Files.mismatch(file, downloads.resolve(file.getFileName())))
                    .as("first difference in %s", file)
                    .isEqualTo(-1);
        }
    }

    private void assertFewPartsSentTwice(String cause) {
        Set<Integer> parts = new HashSet<>(sentParts.values());
        assertThat(parts).hasSize(PARTS);
        parts.removeIf(part -> Collections.frequency(sentParts.values(), part) == 1);
        System.out.println("parts sent twice after the " + cause + ": " + parts.size());
        assertThat(parts).as("parts sent twice").hasSizeLessThan(4);
    }

    @Test
    void anUploadGoesOnThroughAnotherNodeWhenItsNodeIsKilled() throws Exception {
        List<Path> files = List.of(
                seeded("empty.txt", 1, 0),
                seeded("night-log.bin", 2, 14_200),
                seeded("seeing.dat", 3, 413_000),
                seeded("guide-camera.raw", 4, 5_000_000),
                seeded("largest-put.fits", 5, 16 << 20),
                seeded("jupiter.ser", 6, LARGE_BYTES));
        holdBackPartsFrom(PARTS);
        browser.drop(files.toArray(Path[]::new));
        awaitPercent(10);
        browser.awaitText(".fold", "B/s, ").screenshot("files-uploading");
        awaitPercent(40);

        nodes.a().kill();

        browser.block().awaitText(".banner", "node-a does not answer. The console continues through node-");
        assertDownloadsEqual(files);
        assertFewPartsSentTwice("kill");
        browser.awaitText(".done:last-child", "Safe on 2 disks, the third replica follows");
        browser.click("Choose none")
                .click("jupiter.ser")
                .awaitText(".copies", "have two replicas within reach.")
                .audit("files-node-lost");

        nodes.startAll();
        browser.awaitText(".done:last-child", "Safe on 3 disks");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterAReloadOnlyTheSameFileGoesOn(boolean isEncrypted) throws Exception {
        if (isEncrypted) {
            try (KeplerCluster cluster = nodes.a().connect()) {
                cluster.changeBucket("sky-survey", settings -> settings.withEncryption());
            }
        }
        Path file = seeded("jupiter.ser", 1, LARGE_BYTES);
        Path lookAlike = seeded("jupiter.ser", 2, 1);
        try (InputStream same = Files.newInputStream(file)) {
            assertThat(same.read()).isNotEqualTo(Files.readAllBytes(lookAlike)[0] & 0xff);
            try (OutputStream rest = Files.newOutputStream(lookAlike, StandardOpenOption.APPEND)) {
                same.transferTo(rest);
            }
        }
        Files.setLastModifiedTime(lookAlike, Files.getLastModifiedTime(file));
        holdBackPartsFrom(9);
        browser.drop(file);
        awaitPercent(60);

        browser.reload()
                .block()
                .awaitText(".uploads", "Choose the file again to resume at")
                .audit("files-interrupted");
        browser.chooseFile("Choose file…", lookAlike).awaitText(".interrupted", "This is another file");
        browser.chooseFile("Choose file…", file);

        assertDownloadsEqual(List.of(file));
        assertFewPartsSentTwice("reload");
        assertThat(browser.evaluate("localStorage.length").getAsInt()).isZero();
    }

    @Test
    void anUploadThatWasCompletedBeforeAReloadStandsForNoLookAlike() throws Exception {
        long size = 20_000_000;
        Path file = seeded("saturn.ser", 1, size);
        Path lookAlike = Files.setLastModifiedTime(seeded("saturn.ser", 2, size), Files.getLastModifiedTime(file));
        // The record stays, as if the answer to the completion had not arrived.
        browser.evaluate("Storage.prototype.removeItem = () => {}");
        browser.drop(file).awaitText(".uploads", "All uploads are done");

        browser.reload().awaitText(".uploads", "Choose the file again to resume at");
        browser.chooseFile("Choose file…", lookAlike)
                .awaitText(".uploads", "Replace")
                .click("Replace");

        assertDownloadsEqual(List.of(lookAlike));
    }

    @Test
    void anUploadLeavesAFrozenNodeAndWaitsWhileNoNodeAnswers() throws Exception {
        Path file = seeded("plate.fits", 1, 1_000_000);
        browser.awaitElement(".empty");
        nodes.a().pause();
        browser.block("*/plate.fits")
                .drop(file)
                .awaitText(".banner", "node-a does not answer.")
                .awaitElement(".sending");

        nodes.close();
        browser.block()
                .awaitText(".banner", "No node answers. What you see is from")
                .awaitText(".via", "no node");
        browser.click("Try now").awaitText(".uploads", "Waiting for a node").audit("files-no-node");

        nodes.startAll();
        browser.evaluate("probe.controls('Try now')[0]?.click()");
        // The banner about the lost node may go by itself, and would move the list in the middle of a click.
        browser.awaitText(".uploads", "All uploads are done")
                .evaluate("probe.controls('Close this message')[0]?.click()");
        assertDownloadsEqual(List.of(file));
    }
}
