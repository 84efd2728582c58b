package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.RequestEntity;

/** Checks the options of a download, and what its failures tell the user of an application. */
class DownloadsTest {
    private static final String INTERNAL = "node-c at 10.0.0.3";
    private static final RequestEntity<Void> GET =
            RequestEntity.get(URI.create("/")).build();

    private static KeplerNode node;
    private static KeplerTemplate kepler;
    private static Bucket files;
    private static FileInfo report;

    @BeforeAll
    static void start() throws IOException {
        node = Applications.node("a", InMemoryNetwork.create());
        kepler = new KeplerTemplate(node.cluster());
        files = node.cluster().createBucket("files");
        report = kepler.storeStream(files, "", "q3.pdf", null, new ByteArrayInputStream(new byte[10]));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static Map<String, String> headers(DownloadOptions options, String header, String value)
            throws IOException {
        RequestEntity<Void> request =
                RequestEntity.get(URI.create("/")).header(header, value).build();
        return kepler.respond(files, report.key(), options, request)
                .getHeaders()
                .toSingleValueMap();
    }

    @Test
    void aFileIsShownOrSavedUnderAnyName() throws IOException {
        assertThat(headers(DownloadOptions.inline().withName("Mü/\"\r\n.pdf"), "Accept", "*/*"))
                .containsEntry(
                        "Content-Disposition", "inline; filename=\"M_____.pdf\"; filename*=UTF-8''M%C3%BC_%22__.pdf")
                .containsEntry("Content-Security-Policy", "sandbox")
                .containsEntry("Cache-Control", "private, no-cache");
        assertThat(headers(DownloadOptions.inline().withName(" "), "Accept", "*/*"))
                .containsEntry("Content-Disposition", "inline; filename*=UTF-8''q3.pdf");
        assertThat(headers(DownloadOptions.attachment(), "Accept", "*/*"))
                .containsEntry("Content-Disposition", "attachment; filename=\"q3.pdf\"; filename*=UTF-8''q3.pdf");
    }

    @Test
    void onlyTheBrowserKeepsTheFileAndNoRefusal() throws IOException {
        DownloadOptions hour = DownloadOptions.inline().withMaxAge(Duration.ofHours(1));
        Map.Entry<String, String> kept = Map.entry("Cache-Control", "private, max-age=3600");
        assertThat(headers(hour, "Accept", "*/*")).contains(kept);
        assertThat(headers(hour, "Range", "bytes=1-2")).contains(kept);
        assertThat(headers(hour, "If-None-Match", "*")).contains(kept);
        assertThat(headers(hour, "If-Match", "\"other\"")).doesNotContain(kept);
        assertThat(headers(hour, "Range", "bytes=10-")).doesNotContain(kept);
        assertThatThrownBy(() -> hour.withMaxAge(Duration.ofSeconds(-1))).isInstanceOf(IllegalArgumentException.class);
    }

    static List<KeplerException> failures() {
        return List.of(
                new CorruptFileException(INTERNAL),
                new ForbiddenException(INTERNAL),
                ForbiddenException.quotaExceeded(INTERNAL, null),
                new IndeterminateException(INTERNAL, VersionId.parse("1".repeat(32))),
                new InvalidRequestException(INTERNAL),
                new NotFoundException(INTERNAL),
                new PreconditionFailedException(INTERNAL, OptionalLong.of(7), null),
                new UnavailableException(INTERNAL, Duration.ofSeconds(9), null),
                UnavailableException.noSpace(INTERNAL, null),
                UnavailableException.closed(INTERNAL, null));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aFailureKeepsItsOutcomeAndNamesNodesOnlyInItsCause(KeplerException failure) {
        Bucket failing = Reflection.newProxy(Bucket.class, (proxy, method, arguments) -> {
            if (method.getName().equals("name")) {
                return "files";
            }
            throw failure;
        });
        FileSnapshot unreadable = unreadable(failure);
        List<ThrowingCallable> calls = List.of(
                () -> kepler.respond(failing, "a", GET),
                () -> kepler.respond(failing, "a", GET, "name"),
                () -> kepler.respond(unreadable, GET).getBody().getContentAsByteArray(),
                () -> kepler.variant(failing, "a", "copy", InputStream::transferTo),
                () -> kepler.storeStream(failing, "", null, null, InputStream.nullInputStream()));
        for (ThrowingCallable call : calls) {
            Throwable thrown = catchThrowable(call);
            assertThat(thrown.toString()).doesNotContain(INTERNAL);
            Throwable outcome = thrown instanceof UncheckedIOException ? thrown.getCause() : thrown;
            assertThat(outcome.getCause()).isSameAs(failure);
            assertThat(factsOf(outcome)).isEqualTo(factsOf(failure));
        }
    }

    private static List<?> factsOf(Throwable failure) {
        if (failure instanceof UnavailableException unavailable) {
            return List.of(unavailable.retryAfter(), unavailable.isNoSpace(), unavailable.isClosed());
        } else if (failure instanceof ForbiddenException forbidden) {
            return List.of(forbidden.isQuotaExceeded());
        } else if (failure instanceof IndeterminateException unknown) {
            return List.of(unknown.version());
        } else if (failure instanceof PreconditionFailedException refused) {
            return List.of(refused.storedToken());
        }
        return List.of(failure.getClass());
    }

    @Test
    void aFunctionThatSwallowsAFailedReadStoresNoVariant() {
        FileSnapshot unreadable = unreadable(new UnavailableException(INTERNAL));
        Bucket failing = Reflection.newProxy(Bucket.class, (proxy, method, arguments) -> unreadable);
        assertThatThrownBy(() -> kepler.variant(failing, report.key(), "half", (in, out) -> {
                    out.write(1);
                    try {
                        in.transferTo(out);
                    } catch (IOException swallowed) {
                        out.write(2);
                    }
                }))
                .isInstanceOf(UnavailableException.class);
    }

    private static FileSnapshot unreadable(KeplerException failure) {
        InputStream content = new InputStream() {
            @Override
            public int read() throws IOException {
                throw failure;
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                throw failure;
            }
        };
        return Reflection.newProxy(
                FileSnapshot.class,
                (proxy, method, arguments) -> method.getName().equals("info") ? report : content);
    }
}
