package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.junit.KeplerTestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.http.ContentDisposition;
import org.springframework.http.RequestEntity;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Checks the names, versions and failures of uploads, on a node and through a remote client. FilesFollowRowsIT has a database. */
class StoredUploadsTest {
    private static final RequestEntity<Void> GET =
            RequestEntity.get(URI.create("/")).build();
    private static final MockMultipartFile PHOTO = new MockMultipartFile("file", "a.png", null, new byte[140_000]);

    private static KeplerTestCluster nodes;
    private static KeplerCluster remote;
    private static KeplerTemplate kepler;
    private static Bucket files;

    private final TransactionTemplate transaction = new TransactionTemplate(new EmptyTransactions());

    @BeforeAll
    static void start() throws Exception {
        nodes = KeplerTestCluster.start(1, options -> options.httpPort(0));
        remote = connect();
        kepler = new KeplerTemplate(nodes.cluster());
        files = nodes.cluster().createBucket("files");
    }

    private static KeplerCluster connect() {
        return KeplerCluster.connect(nodes.node(0).httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void stop() {
        remote.close();
        nodes.close();
    }

    static List<Arguments> names() {
        return List.of(
                arguments("Übersicht 報告 😀.pdf", "Übersicht 報告 😀.pdf"),
                arguments("../../other/a.txt", ".._.._other_a.txt"),
                arguments("..", ".."),
                arguments("a" + (char) 0xFFFE + (char) 0xFFFF + (char) 0xFFFD, "a__" + (char) 0xFFFD),
                arguments("C:\\photos\\a.png", "C:_photos_a.png"),
                arguments("a\r\nSet-Cookie: b\0", "a__Set-Cookie: b_"),
                arguments("a\"; filename=\"b.exe", "a\"; filename=\"b.exe"),
                arguments(" ${a} # 100%2F+?* ", " ${a} # 100%2F+?* "),
                arguments("a" + (char) 0x202E + "fdp.exe" + (char) 0xD800, "a_fdp.exe_"));
    }

    /** Others have sent names in a wrong charset (paulcwarren/spring-content#1583), or with control characters (spring-framework#35034). */
    @ParameterizedTest(name = "{1}")
    @MethodSource("names")
    void aNameStaysOutOfTheKeyAndIsTextInHeaders(String name, String safe) throws IOException {
        for (Bucket bucket : List.of(files, remote.bucket("files"))) {
            String key = kepler.store(bucket, "in/", new MockMultipartFile("file", name, null, new byte[2]))
                    .key();
            assertThat(key).matches("in/[0-9a-f-]{36}(\\.[a-z]{3})?");
            assertThat(bucket.find(key).orElseThrow().metadata()).containsExactly(Map.entry("kepler-filename", safe));
            assertThat(disposition(bucket, key, GET, null)).isEqualTo(disposition(bucket, key, GET, name));
            String inline = kepler.respond(bucket, key, GET).getHeaders().getFirst("Content-Disposition");
            assertThat(ContentDisposition.parse(inline).getFilename()).isEqualTo(safe);
            assertThat(files.get(key)).hasSize(2);
            String header = disposition(bucket, key, GET, name);
            assertThat(header).matches("attachment; filename=\"[\\w .()+-]+\"; filename\\*=UTF-8''[\\w.%~-]+");
            assertThat(ContentDisposition.parse(header).getFilename()).isEqualTo(safe);
        }
    }

    private static String disposition(Bucket bucket, String key, RequestEntity<?> request, String name)
            throws IOException {
        return kepler.respond(bucket, key, request, name).getHeaders().getFirst("Content-Disposition");
    }

    @Test
    void aLongNameKeepsItsEndingAndWholeCharacters() throws IOException {
        String name = "😀".repeat(3000) + ".pdf";
        String key = kepler.storeStream(files, "", name, null, InputStream.nullInputStream())
                .key();
        assertThat(key).hasSize(40).endsWith(".pdf");
        assertThat(ContentDisposition.parse(disposition(files, key, GET, null)).getFilename())
                .isEqualTo("😀".repeat(62) + ".pdf");
    }

    @ParameterizedTest
    @CsvSource({"scan.PDF, .pdf", "ann.smith, ''", "ann, ''"})
    void onlyTheEndingOfAKnownTypeIsInTheKey(String name, String ending) {
        assertThat(kepler.storeStream(files, "", name, null, InputStream.nullInputStream())
                        .key()
                        .substring(36))
                .isEqualTo(ending);
    }

    @Test
    void withoutADownloadNameEveryKindOfResponseHasThatOfTheKey() throws IOException {
        files.put("2026/a.txt", new byte[9]);
        for (RequestEntity<Void> request : List.of(
                GET,
                RequestEntity.head("/").build(),
                RequestEntity.get("/").header("Range", "bytes=1-2").build())) {
            assertThat(disposition(files, "2026/a.txt", request, null)).startsWith("attachment; filename=\"a.txt\"");
        }
    }

    static List<Arguments> types() {
        return List.of(
                arguments(null, null, "application/octet-stream"),
                arguments("", "", "application/octet-stream"),
                arguments("a.png", "text/csv; charset=utf-8", "text/csv; charset=utf-8"),
                arguments("a.png", null, "image/png"),
                arguments("a.png", "application/octet-stream", "image/png"),
                arguments("a.png", "*/*", "image/png"),
                arguments("a.png", "text/csv; a=ü", "image/png"),
                arguments("a.png", "text/csv;\r\n", "image/png"),
                arguments("a.png", "text/" + "x".repeat(251), "image/png"));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("types")
    void aPartNeedsNeitherNameNorType(String name, String type, String stored) {
        Bucket bucket = remote.bucket("files");
        assertThat(List.of(
                        kepler.store(files, "", new MockMultipartFile("file", name, type, new byte[0])),
                        kepler.storeStream(bucket, "", name, type, InputStream.nullInputStream())))
                .extracting(FileInfo::contentType)
                .containsOnly(stored);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "video/webm;codecs=vp8,opus | video/webm;codecs=\"vp8,opus\"",
                "video/mp4; codecs=avc1.42E01E, mp4a.40.2; a=b | video/mp4;codecs=\"avc1.42E01E, mp4a.40.2\";a=b",
                "image/png; charset=binary | image/png",
                "text/plain; a=\"b;c\"; charset=unknown-8bit; q=7; d= | text/plain;a=\"b;c\"",
                "text/csv; charset=utf-8 | text/csv; charset=utf-8"
            })
    void aParameterThatSpringRefusesDoesNotCostTheType(String uploaded, String sent) throws IOException {
        String key = kepler.storeStream(files, "", "a", uploaded, InputStream.nullInputStream())
                .key();
        assertThat(kepler.respond(files, key, GET).getHeaders().getFirst("Content-Type"))
                .isEqualTo(sent);
    }

    @Test
    void aNullKeyDeletesNothing() {
        String key = kepler.store(files, "", PHOTO).key();
        kepler.deleteAfterCommit(files, null);
        transaction.executeWithoutResult(status -> kepler.deleteAfterCommit(files, null));
        assertThat(files.list(key)).hasSize(1);
    }

    /** Only a put without a condition commits in one round trip. */
    @Test
    void anUploadIsOnePutWithoutACondition() {
        List<PutOptions> puts = new ArrayList<>();
        Bucket watched = Reflection.newProxy(Bucket.class, (proxy, method, values) -> {
            if (!method.getName().equals("name")) {
                puts.add((PutOptions) values[2]);
            }
            return method.invoke(files, values);
        });
        kepler.store(watched, "", PHOTO);
        kepler.storeStream(watched, "", "a", "text/csv", InputStream.nullInputStream());
        assertThat(puts).extracting(PutOptions::onlyIfAbsent).containsExactly(false, false);
    }

    @Test
    void outsideEverySweptPathARollbackLeavesItsFileAndNothingDeletes() {
        String key = transaction.execute(status -> {
            status.setRollbackOnly();
            return kepler.store(files, "unswept/", PHOTO).key();
        });

        assertThatThrownBy(() -> kepler.deleteAfterCommit(files, key))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll(key, "kepler.uploads", "Bucket.delete");
        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> kepler.deleteAfterCommit(files, key)))
                .isInstanceOf(IllegalStateException.class);
        assertThat(files.list("unswept/")).hasSize(1);
    }

    /** Returns a sweeper that has ended its first sweep, and whose rows name no file that exists. */
    private static UploadSweeper sweeping(KeplerCluster cluster, String folder) {
        UploadSweeper sweeper = UploadSweeper.of(cluster, "files/" + folder, () -> Stream.of(folder + "other"))
                .start();
        await().until(() -> sweeper.lastSweep().isPresent());
        return sweeper;
    }

    private static void awaitUnused(String folder, int count) {
        UploadSweeper eager = UploadSweeper.of(nodes.cluster(), "files/" + folder, Stream::empty)
                .withAfter(Duration.ofSeconds(1));
        await().until(() -> eager.dryRun().unused() == count);
    }

    @Test
    @Tag("long")
    void aRollbackGivesUpAFileWhosePutWasNotConfirmed() {
        UploadSweeper sweeper = sweeping(nodes.cluster(), "lost/");
        Bucket unconfirmed = Reflection.newProxy(Bucket.class, (proxy, method, values) -> {
            if (method.invoke(files, values) instanceof FileInfo stored) {
                throw new IndeterminateException("the answer is lost", stored.version());
            }
            return files.name();
        });
        try (sweeper) {
            assertThatThrownBy(() -> transaction.execute(status -> kepler.store(unconfirmed, "lost/", PHOTO)))
                    .hasCauseInstanceOf(IndeterminateException.class);
        }
        awaitUnused("lost/", 1);
    }

    @Test
    void aBrokenStreamStoresNothing() throws IOException {
        InputStream closed = InputStream.nullInputStream();
        closed.close();
        assertThatThrownBy(() -> kepler.storeStream(files, "broken/", "a", null, closed))
                .isInstanceOf(UncheckedIOException.class);
        assertThat(files.list("broken/")).isEmpty();
    }

    @Test
    @Tag("long")
    void callbacksAfterTheCommitCanGiveFilesUp() {
        UploadSweeper sweeper = sweeping(remote, "late/");
        String first = kepler.store(files, "late/", PHOTO).key();
        String second = kepler.store(files, "late/", PHOTO).key();
        transaction.executeWithoutResult(
                status -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        kepler.deleteAfterCommit(files, first);
                    }

                    @Override
                    public void afterCompletion(int outcome) {
                        kepler.deleteAfterCommit(files, second);
                    }
                }));
        sweeper.close();
        awaitUnused("late/", 2);
    }

    @Test
    @Tag("long")
    void aLedgerThatCannotBeWrittenAfterTheCommitIsLoggedAndHindersNoOther() {
        String first = kepler.store(files, "stuck/", PHOTO).key();
        String second = kepler.store(files, "free/", PHOTO).key();
        KeplerCluster client = connect();
        Logger log = (Logger) LoggerFactory.getLogger(KeplerTemplate.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        UploadSweeper unreachable = sweeping(client, "stuck/");
        UploadSweeper reachable = sweeping(nodes.cluster(), "free/");
        try (unreachable;
                reachable) {
            transaction.executeWithoutResult(status -> {
                kepler.deleteAfterCommit(files, first);
                kepler.deleteAfterCommit(files, second);
                client.close();
            });
        } finally {
            log.detachAppender(lines);
        }
        assertThat(lines.list).singleElement().asString().contains(first, "may stay as unclaimed");
        awaitUnused("free/", 1);
    }
}
