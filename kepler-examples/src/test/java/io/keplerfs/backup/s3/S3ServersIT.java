package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.ForbiddenException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.cli.processes.OffsiteServer;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Holds the site against real servers: KeplerFS and MinIO, or those in {@code -Dservers}. */
@Tag("long")
class S3ServersIT {
    private static final int PART_BYTES = 5 << 20;
    private static final int PAGE_KEYS = 7;
    private static final Origin ORIGIN =
            new Origin("a".repeat(32), "b".repeat(64), Instant.ofEpochMilli(5), new MirrorMark("c".repeat(16), 1));
    private static final Site.Description PLAIN = new Site.Description("text/plain", Map.of(), Notes.NONE, List.of());

    /** The servers keep these under their own names. */
    private static final List<String> PLAIN_KEYS = List.of(
            "a",
            "a-b",
            "a.b",
            "a0",
            "c/d",
            "e/f",
            "e!",
            "e-f",
            "p+q",
            "p q",
            " s ",
            "p%41",
            "pA",
            "q?x#y",
            "<&'\">",
            "ü/日本",
            "\uFB01",
            "\uD83D\uDE42",
            "gone",
            "x",
            ("d".repeat(240) + "/").repeat(4) + "d".repeat(60));

    /** At least one server changes, hides or refuses each of these. */
    private static final List<String> AWKWARD_KEYS = List.of(
            "a/b",
            "a/c/d",
            "c",
            "gone/child",
            "e//f",
            "../x",
            "e/../x",
            "./x",
            ".",
            "..",
            "/x",
            "e/",
            "/",
            "e\\f",
            "c\u0001d",
            "line\nbreak",
            "\r",
            "\uFFFF",
            "x.versions/y",
            ".uploads/u",
            "x/xl.meta",
            "k__XLDIR__",
            "w/.. /x",
            "soap",
            "n".repeat(256),
            "o".repeat(1024),
            "//" + "m".repeat(1022),
            "/" + "m".repeat(500));

    @TempDir
    private Path home;

    private final List<AutoCloseable> open = new ArrayList<>();
    private OffsiteServer server;

    private record Bytes(byte[] all, Site.Description description) implements Site.Content {
        @Override
        public long sizeBytes() {
            return all.length;
        }

        @Override
        public InputStream stream(long offset, long length) {
            return new ByteArrayInputStream(all, (int) offset, (int) length);
        }
    }

    private record ShiftedClock(Duration shift) implements FollowClock {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long clusterMillis() {
            return wall().toEpochMilli();
        }

        @Override
        public Instant wall() {
            return Instant.now().plus(shift);
        }

        @Override
        public void pause(Duration time) throws InterruptedException {
            Thread.sleep(time.toMillis());
        }
    }

    @TestFactory
    Stream<DynamicContainer> eachServer() {
        return OffsiteServer.kinds("kepler,minio").stream()
                .map(kind -> DynamicContainer.dynamicContainer(
                        kind,
                        Stream.of(
                                DynamicTest.dynamicTest(kind + " starts", () -> start(kind)),
                                onServer(kind + ": keys, with versions", () -> everyKeyArrives(true)),
                                onServer(kind + ": keys, without versions", () -> everyKeyArrives(false)),
                                onServer(kind + ": pages", this::noPageLosesAKey),
                                onServer(kind + ": parts", this::aLargeFileKeepsItsBytesAndALongDescription),
                                onServer(kind + ": copies, with versions", () -> aCopyReplacesOnlyTheDescription(true)),
                                onServer(
                                        kind + ": copies, without versions",
                                        () -> aCopyReplacesOnlyTheDescription(false)),
                                onServer(kind + ": conditions", this::aStaleWriteIsRefusedAndVersionsStay),
                                onServer(kind + ": mistakes", this::theMistakesOfAnOperatorAreNamed))));
    }

    private DynamicTest onServer(String name, Executable test) {
        return DynamicTest.dynamicTest(name, () -> {
            assumeTrue(server != null, "the server has not started");
            test.execute();
        });
    }

    private void start(String kind) throws Exception {
        stop();
        server = OffsiteServer.start(kind, Files.createDirectory(home.resolve(kind)));
        open.add(server);
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
        open.clear();
        server = null;
    }

    private Site site(String bucket, String secret, Duration shift) {
        Target target = Target.s3("offsite", server.url(), OffsiteServer.KEY_ID, secret);
        TargetLink link = new TargetLink(target, new ShiftedClock(shift), Thread::new, new Random(1));
        open.add(link);
        return new S3Site(link, bucket, PART_BYTES, PAGE_KEYS, S3Site.STALL);
    }

    private Site newBucket(String bucket, boolean keepsVersions) {
        server.createBucket(bucket, keepsVersions);
        return site(bucket, OffsiteServer.SECRET, Duration.ZERO);
    }

    private static void put(Site site, String key, String text, Optional<String> seen) throws IOException {
        site.put(key, ORIGIN, new Bytes(text.getBytes(UTF_8), PLAIN), seen);
    }

    private static Site.Entry current(Site site, String key) throws IOException {
        return site.stat(key, Optional.empty()).orElseThrow(() -> new AssertionError("'" + key + "' is missing"));
    }

    private static String text(Site site, Site.Entry entry) throws IOException {
        try (InputStream bytes = site.open(entry).stream(0, entry.sizeBytes())) {
            return new String(bytes.readAllBytes(), UTF_8);
        }
    }

    private static List<Site.Listed> all(Site site, boolean versions) throws IOException {
        List<Site.Listed> all = new ArrayList<>();
        Optional<String> next = Optional.empty();
        do {
            Site.Page page = versions ? site.listVersions(next) : site.list(next);
            all.addAll(page.files());
            next = page.next();
        } while (next.isPresent());
        return all;
    }

    private void everyKeyArrives(boolean keepsVersions) throws IOException {
        String bucket = "keys-" + keepsVersions;
        Site site = newBucket(bucket, keepsVersions);
        assertThat(site.keepsVersions()).isEqualTo(keepsVersions);
        List<String> keys = new ArrayList<>(PLAIN_KEYS);
        keys.addAll(AWKWARD_KEYS);
        for (String key : keys) {
            if (key.equals("gone/child")) {
                site.delete("gone", current(site, "gone").etag());
            }
            assertThat(site.stat(key, Optional.empty())).as(key).isEmpty();
            put(site, key, key, Optional.empty());
        }
        keys.remove("gone");
        keys.sort(EscapedNames.BYTE_ORDER);

        for (String key : keys) {
            assertThat(text(site, current(site, key))).isEqualTo(key);
            if (PLAIN_KEYS.contains(key)) {
                assertThat(server.client()
                                .getObjectAsBytes(get -> get.bucket(bucket).key(key))
                                .asUtf8String())
                        .isEqualTo(key);
            }
        }
        assertThat(all(site, false)).extracting(Site.Listed::key).containsExactlyInAnyOrderElementsOf(keys);
        if (keepsVersions) {
            List<String> sorted = new ArrayList<>();
            for (Site.Page page = site.listAfter("a"); ; page = site.list(page.next())) {
                page.files().forEach(file -> sorted.add(file.key()));
                if (page.next().isEmpty()) {
                    break;
                }
            }
            assertThat(sorted).isEqualTo(keys.subList(keys.indexOf("a") + 1, keys.size()));
        }

        put(site, "a/b", "again", Optional.of(current(site, "a/b").etag()));
        assertThat(text(site, current(site, "a/b"))).isEqualTo("again");
        site.delete("e//f", current(site, "e//f").etag());
        assertThat(site.stat("e//f", Optional.empty())).isEmpty();
        assertThat(text(site, current(site, "e/f"))).isEqualTo("e/f");
    }

    private void noPageLosesAKey() throws IOException {
        Site site = newBucket("pages", true);
        List<String> keys = new ArrayList<>(List.of("p.zip", "q", "z"));
        for (int i = 0; i <= PAGE_KEYS + 1; i++) {
            keys.addAll(List.of("p/" + i, "p-2/" + i, "p-2 b/" + i, "q-" + i, "r" + i));
        }
        for (String key : keys) {
            put(site, key, key, Optional.empty());
        }
        for (int i = 0; i <= PAGE_KEYS; i++) {
            site.delete("r" + i, current(site, "r" + i).etag());
            keys.remove("r" + i);
        }
        keys.sort(EscapedNames.BYTE_ORDER);

        assertThat(all(site, false)).extracting(Site.Listed::key).isEqualTo(keys);
        assertThat(all(site, true)).hasSize(keys.size() + 2 * (PAGE_KEYS + 1));
    }

    private void aLargeFileKeepsItsBytesAndALongDescription() throws IOException {
        Site site = newBucket("parts", true);
        byte[] bytes = new SeededStream(1, 2 * PART_BYTES + 77).readAllBytes();
        Site.Description description = new Site.Description(
                "text/x-ü;  a=b",
                Map.of("colour", " rot und grün "),
                Notes.NONE.withTag("tag").with("s3.key", "=?wrapped?="),
                IntStream.rangeClosed(1, 500)
                        .mapToObj(n -> new Site.Part(n, n, "t" + n))
                        .toList());

        site.put("large", ORIGIN, new Bytes(bytes, description), Optional.empty());
        put(site, "empty", "", Optional.empty());

        Site.Entry entry = current(site, "large");
        assertThat(entry.origin()).contains(ORIGIN);
        assertThat(entry.etag()).endsWith("-3\"");
        Site.Content content = site.open(entry);
        assertThat(content.description()).isEqualTo(description);
        assertThat(content.stream(0, bytes.length)).hasBinaryContent(bytes);
        assertThat(content.stream(PART_BYTES - 1, 2))
                .hasBinaryContent(new byte[] {bytes[PART_BYTES - 1], bytes[PART_BYTES]});
        assertThat(text(site, current(site, "empty"))).isEmpty();
        assertThat(site.listAfter("").files()).extracting(Site.Listed::key).containsExactly("empty", "large");
    }

    private void aStaleWriteIsRefusedAndVersionsStay() throws IOException {
        Site site = newBucket("conditions", true);
        for (String key : List.of("plain", "escaped/")) {
            put(site, key, "one", Optional.empty());
            Site.Entry first = current(site, key);
            put(site, key, "two", Optional.of(first.etag()));

            for (Optional<String> stale : List.of(Optional.<String>empty(), Optional.of(first.etag()))) {
                assertThatThrownBy(() -> put(site, key, "late", stale)).isInstanceOf(PreconditionFailedException.class);
            }
            assertThatThrownBy(() -> site.open(first)).isInstanceOf(PreconditionFailedException.class);
            site.delete(key, current(site, key).etag());

            assertThat(site.stat(key, Optional.empty())).isEmpty();
            List<String> history = new ArrayList<>();
            for (Site.Listed version : all(site, true)) {
                if (version.key().equals(key)) {
                    Optional<Site.Entry> entry = site.stat(key, version.version());
                    assertThat(entry.isEmpty()).isEqualTo(version.marker());
                    history.add(version.marker() ? "deleted" : text(site, entry.orElseThrow()));
                }
            }
            assertThat(history).containsExactly("deleted", "two", "one");
            put(site, key, "three", Optional.empty());
        }
    }

    private void theMistakesOfAnOperatorAreNamed() throws IOException {
        server.createBucket("mistakes", true);

        assertThatThrownBy(() -> site("mistakes", "wrong-secret", Duration.ZERO).stat("a", Optional.empty()))
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContainingAll("offsite", "SignatureDoesNotMatch")
                .hasMessageNotContaining("wrong-secret");
        assertThatThrownBy(() ->
                        site("missing", OffsiteServer.SECRET, Duration.ZERO).stat("a", Optional.empty()))
                .isInstanceOf(NotFoundException.class);
        Site late = site("mistakes", OffsiteServer.SECRET, Duration.ofHours(-3));
        put(late, "a", "in time", Optional.empty());
        assertThat(text(late, current(late, "a"))).isEqualTo("in time");
    }

    private void aCopyReplacesOnlyTheDescription(boolean keepsVersions) throws IOException {
        Site site = newBucket("copies-" + keepsVersions, keepsVersions);
        Origin next = new Origin("d".repeat(32), ORIGIN.sha256(), ORIGIN.writtenAt(), ORIGIN.mark());
        Site.Description rewrapped =
                new Site.Description("text/plain", Map.of(), Notes.NONE.with("key", "new"), List.of());
        for (String key : List.of("p+q %41 \u00fc?", "e//f", "large")) {
            byte[] bytes = new SeededStream(1, key.equals("large") ? PART_BYTES + 77 : 77).readAllBytes();
            site.put(key, ORIGIN, new Bytes(bytes, PLAIN), Optional.empty());

            assertThat(site.redescribe(current(site, key), next, rewrapped))
                    .as(key)
                    .isTrue();

            Site.Content content = site.open(current(site, key));
            assertThat(content.description()).isEqualTo(rewrapped);
            assertThat(content.stream(0, bytes.length)).hasBinaryContent(bytes);
        }
    }
}
