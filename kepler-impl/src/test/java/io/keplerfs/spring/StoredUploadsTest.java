package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.junit.KeplerTestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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
    void aNameStaysTextInKeysAndHeaders(String name, String safe) throws IOException {
        for (Bucket bucket : List.of(files, remote.bucket("files"))) {
            String key = kepler.store(bucket, "in/", new MockMultipartFile("file", name, null, new byte[2]))
                    .key();
            assertThat(key).matches("in/[0-9a-f-]{37}\\Q" + safe + "\\E");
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
        assertThat(key).endsWith("-" + "😀".repeat(36) + ".pdf");
        assertThat(ContentDisposition.parse(disposition(files, key, GET, name)).getFilename())
                .isEqualTo("😀".repeat(62) + ".pdf");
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
            puts.add((PutOptions) values[2]);
            return method.invoke(files, values);
        });
        kepler.store(watched, "", PHOTO);
        kepler.storeStream(watched, "", "a", "text/csv", InputStream.nullInputStream());
        assertThat(puts).extracting(PutOptions::onlyIfAbsent).containsExactly(false, false);
    }

    @Test
    void withoutATransactionBothCallsActAtOnce() {
        String first = kepler.store(files, "twice/", PHOTO).key();
        String second = kepler.store(files, "twice/", PHOTO).key();
        kepler.deleteAfterCommit(files, first);
        kepler.deleteAfterCommit(files, first);
        assertThat(files.list("twice/")).extracting(FileInfo::key).containsExactly(second);
    }

    /** django-cleanup deleted a file that was written again before the commit (un1t/django-cleanup#116). */
    @ParameterizedTest
    @CsvSource({"OFF, false", "OFF, true", "ON, false", "ON, true", "SUSPENDED, false", "SUSPENDED, true"})
    void onlyTheVersionOfTheCallIsDeleted(Versioning versioning, boolean isRemote) throws IOException {
        String name = "b-" + UUID.randomUUID();
        nodes.cluster().createBucket(name, BucketSettings.DEFAULTS.withVersioning(versioning));
        Bucket bucket = (isRemote ? remote : nodes.cluster()).bucket(name);

        String key = transaction.execute(status -> {
            status.setRollbackOnly();
            kepler.store(bucket, "", PHOTO);
            return bucket.putAsync(kepler.store(bucket, "", PHOTO).key(), new byte[1])
                    .join()
                    .key();
        });
        assertThat(bucket.versions().list("")).hasSize(1);
        assertThat(bucket.get(key)).hasSize(1);

        transaction.executeWithoutResult(status -> {
            kepler.deleteAfterCommit(bucket, "missing");
            kepler.deleteAfterCommit(bucket, key);
            bucket.putAsync(key, new byte[2]).join();
        });
        assertThat(bucket.get(key)).hasSize(2);

        transaction.executeWithoutResult(status -> kepler.deleteAfterCommit(bucket, key));
        assertThat(bucket.list("")).isEmpty();
        if (versioning == Versioning.ON) {
            assertThat(bucket.versions().list(""))
                    .as("two versions and a marker")
                    .hasSize(3);
        }
    }

    @Test
    void aRollbackRemovesAFileWhosePutWasNotConfirmed() {
        nodes.loseNextAnswer();
        assertThatThrownBy(() -> transaction.execute(status -> kepler.store(files, "lost/", PHOTO)))
                .hasCauseInstanceOf(IndeterminateException.class);
        assertThat(files.list("lost/")).isEmpty();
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
    void callbacksAfterTheCommitCanDelete() {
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
        assertThat(files.list("late/")).isEmpty();
    }

    @Test
    void aDeleteThatFailsAfterTheCommitIsLoggedAndHindersNoOther() {
        String first = kepler.store(files, "stuck/", PHOTO).key();
        String second = kepler.store(files, "stuck/", PHOTO).key();
        KeplerCluster client = connect();
        Bucket unreachable = client.bucket("files");
        Logger log = (Logger) LoggerFactory.getLogger(TransactionFiles.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        try {
            transaction.executeWithoutResult(status -> {
                kepler.deleteAfterCommit(unreachable, first);
                kepler.deleteAfterCommit(files, second);
                client.close();
            });
        } finally {
            log.detachAppender(lines);
        }
        assertThat(files.list("stuck/")).extracting(FileInfo::key).containsExactly(first);
        assertThat(lines.list).singleElement().asString().contains(first, "may be unused");
        assertThatThrownBy(() -> kepler.deleteAfterCommit(unreachable, first))
                .hasCauseInstanceOf(KeplerException.class);
    }
}
