package io.keplerfs.client;

import static io.keplerfs.DefaultWait.PATIENCE;
import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static io.keplerfs.client.GatewaysOnLoopback.request;
import static io.keplerfs.client.GatewaysOnLoopback.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.IndeterminateException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import mockwebserver3.Dispatcher;
import mockwebserver3.MockResponse;
import mockwebserver3.MockWebServer;
import mockwebserver3.RecordedRequest;
import mockwebserver3.SocketEffect;
import okio.Buffer;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the content of puts is sent. */
class UploadTest {
    private static final VersionId VERSION = VersionId.parse(GatewaysOnLoopback.ETAG);
    private static final PutOptions THIS_VERSION = PutOptions.defaults().retryOf(VERSION);

    private final byte[] big = new byte[3 << 20];
    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(2);

    UploadTest() {
        new Random(7).nextBytes(big);
    }

    @AfterEach
    void close() {
        gateways.close();
    }

    @Test
    void aStreamIsSentInChunksAfterTheGatewaySaysContinue() throws Exception {
        gateways.a().enqueue(stored().add100Continue().build());
        List<String> progress = new ArrayList<>();
        PutOptions options = PutOptions.defaults().withProgress((done, total) -> progress.add(done + "/" + total));

        gateways.reports().put("q3", new ByteArrayInputStream(big), options);

        RecordedRequest put = request(gateways.a());
        assertThat(put.getHeaders().get("Expect")).isEqualTo("100-continue");
        assertThat(put.getHeaders().get("Transfer-Encoding")).isEqualTo("chunked");
        assertThat(put.getHeaders().get("Content-Length")).isNull();
        assertThat(contentOf(put)).isEqualTo(big);
        assertThat(progress).hasSize(48).startsWith("65536/-1").endsWith("3145728/-1");
    }

    @Test
    void anEmptyStreamIsAnEmptyFile() throws Exception {
        gateways.a().enqueue(stored().add100Continue().build());

        gateways.reports().put("q3", InputStream.nullInputStream());

        assertThat(contentOf(request(gateways.a()))).isEmpty();
    }

    @Test
    void aStreamThatWasNotReadMayGoToAnotherGateway() throws Exception {
        gateways.a()
                .enqueue(problem(503, "unavailable", "joining")
                        .doNotReadRequestBody()
                        .build());
        gateways.b().enqueue(stored().add100Continue().build());

        gateways.reports().put("q3", new ByteArrayInputStream(big));

        assertThat(contentOf(request(gateways.b()))).isEqualTo(big);
    }

    @Test
    void aRefusalBeforeTheBodyLeavesTheStreamUnread() {
        gateways.a()
                .enqueue(problem(412, "precondition-failed", "it exists")
                        .doNotReadRequestBody()
                        .build());
        ByteArrayInputStream content = new ByteArrayInputStream(big);

        assertThatThrownBy(() -> gateways.reports().put("q3", content, PutOptions.ifAbsent()))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(content.available()).isEqualTo(big.length);
    }

    @Test
    void aStreamWhoseResponseIsLostIsIndeterminate() throws Exception {
        gateways.a()
                .enqueue(new MockResponse.Builder()
                        .add100Continue()
                        .onResponseStart(new SocketEffect.CloseSocket())
                        .build());

        assertThatThrownBy(() -> gateways.reports().put("q3", new ByteArrayInputStream(big), THIS_VERSION))
                .asInstanceOf(InstanceOfAssertFactories.type(IndeterminateException.class))
                .returns(VERSION, IndeterminateException::version);
        assertThat(gateways.b().getRequestCount()).isZero();
        assertThat(request(gateways.a()).getHeaders().get("X-Kepler-Version-Id"))
                .isEqualTo(VERSION.toString());
    }

    @Test
    void aStreamThatBreaksInTheMiddleIsIndeterminate() throws Exception {
        try (OneUpload upload = new OneUpload(1 << 20);
                RemoteCluster cluster = upload.client()) {
            assertThatThrownBy(() -> cluster.bucket("reports").put("q3", endless(), THIS_VERSION))
                    .asInstanceOf(InstanceOfAssertFactories.type(IndeterminateException.class))
                    .returns(VERSION, IndeterminateException::version);
        }
    }

    @Test
    void withoutAGatewayAStreamIsNotRead() {
        gateways.servers.forEach(MockWebServer::close);
        ByteArrayInputStream content = new ByteArrayInputStream(big);

        assertThatThrownBy(() -> gateways.reports().put("q3", content)).isInstanceOf(UnavailableException.class);
        assertThat(content.available()).isEqualTo(big.length);
    }

    @Test
    void aBodyFromMemoryIsSentAgainInFullAndProgressNeverFalls() throws Exception {
        gateways.a()
                .enqueue(new MockResponse.Builder()
                        .add100Continue()
                        .onResponseStart(new SocketEffect.CloseSocket())
                        .build());
        gateways.b().enqueue(stored().add100Continue().build());
        List<Long> progress = new ArrayList<>();

        gateways.reports().put("q3", big, PutOptions.defaults().withProgress((done, total) -> progress.add(done)));

        assertThat(request(gateways.a()).getHeaders().get("Expect")).isEqualTo("100-continue");
        assertThat(request(gateways.b()).getBody().toByteArray()).isEqualTo(big);
        assertThat(progress).isSorted().doesNotHaveDuplicates().endsWith((long) big.length);
    }

    @Test
    void aLocalFileIsSentWithItsLengthAndAgainInFull(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("q3"), big);
        gateways.a()
                .enqueue(new MockResponse.Builder()
                        .add100Continue()
                        .onResponseStart(new SocketEffect.CloseSocket())
                        .build());
        gateways.b().enqueue(stored().add100Continue().build());
        List<String> progress = new ArrayList<>();

        gateways.reports()
                .put("q3", file, PutOptions.defaults().withProgress((done, total) -> progress.add(done + "/" + total)));

        RecordedRequest put = request(gateways.b());
        assertThat(put.getHeaders().get("Content-Length")).isEqualTo(Long.toString(put.getBodySize()));
        assertThat(put.getHeaders().get("Transfer-Encoding")).isNull();
        assertThat(contentOf(put)).isEqualTo(big);
        assertThat(progress).doesNotHaveDuplicates().startsWith("65536/3145728").endsWith("3145728/3145728");
    }

    @Test
    void aLocalFileThatIsCutMeanwhileIsTheCallersOwnFailure(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("q3"), big);
        gateways.a().enqueue(stored().add100Continue().build());
        PutOptions options = PutOptions.defaults().withProgress((done, total) -> cut(file));

        assertThatThrownBy(() -> gateways.reports().put("q3", file, options))
                .isInstanceOf(FileSystemException.class)
                .hasMessageContaining("the file changed while it was sent");
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void aLocalFileThatIsCutAfterALostAnswerLeavesItsPutInDoubt(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("q3"), new byte[100]);
        gateways.a().setDispatcher(new Dispatcher() {
            @Override
            public MockResponse dispatch(RecordedRequest whole) {
                cut(file);
                return new MockResponse.Builder()
                        .onResponseStart(new SocketEffect.CloseSocket())
                        .build();
            }
        });
        gateways.b().enqueue(stored().build());

        assertThatThrownBy(() -> gateways.reports().put("q3", file, THIS_VERSION))
                .isInstanceOfSatisfying(
                        IndeterminateException.class,
                        doubt -> assertThat(doubt.version()).isEqualTo(VERSION))
                .hasMessageContaining("the file changed while it was sent");
    }

    private static void cut(Path file) {
        try {
            Files.write(file, new byte[0]);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Test
    void aStreamThatThrowsBreaksTheUploadOffAndTheCallerGetsItsOwnException() throws Exception {
        IOException own = new IOException("the tape tore");
        try (OneUpload upload = new OneUpload(Integer.MAX_VALUE);
                RemoteCluster cluster = upload.client()) {
            InputStream content = new SequenceInputStream(new ByteArrayInputStream(big), throwing(own));

            assertThatThrownBy(() -> cluster.bucket("reports").put("q3", content))
                    .isSameAs(own);

            String received = upload.received();
            assertThat(received).hasSizeGreaterThan(big.length).doesNotEndWith("0\r\n\r\n");
        }
    }

    @Test
    void theAsyncPutFailsWithTheCallersOwnExceptionToo() {
        gateways.a().enqueue(stored().add100Continue().build());
        IOException own = new IOException("the tape tore");

        CompletableFuture<?> put = gateways.reports().putAsync("q3", throwing(own), PutOptions.defaults());

        assertThat(put).failsWithin(PATIENCE).withThrowableThat().havingCause().isSameAs(own);
    }

    @Test
    void aListenerThatThrowsBreaksTheUploadOff() throws Exception {
        try (OneUpload upload = new OneUpload(Integer.MAX_VALUE);
                RemoteCluster cluster = upload.client()) {
            PutOptions options = PutOptions.defaults().withProgress((done, total) -> {
                throw new IllegalStateException("the user closed the window");
            });

            assertThatThrownBy(() -> cluster.bucket("reports").put("q3", new ByteArrayInputStream(big), options))
                    .isInstanceOf(IllegalStateException.class);
            assertThat(upload.received()).doesNotEndWith("0\r\n\r\n");
        }
    }

    @Test
    void aListenerThatThrowsAtTheLastByteLeavesTheBodyIncomplete() throws Exception {
        try (OneUpload upload = new OneUpload(Integer.MAX_VALUE);
                RemoteCluster cluster = upload.client()) {
            PutOptions options = PutOptions.defaults().withProgress((done, total) -> {
                if (done == total) {
                    throw new IllegalStateException("the user closed the window");
                }
            });

            assertThatThrownBy(() -> cluster.bucket("reports").put("q3", big, options))
                    .isInstanceOf(IllegalStateException.class);
            assertThat(upload.received()).hasSizeLessThan(big.length);
        }
    }

    @Test
    void anErrorOfTheCallersCodeReachesTheCallerAndClosesTheConnection() {
        Error own = new StackOverflowError("in the application");
        PutOptions options = PutOptions.defaults().withProgress((done, total) -> {
            throw own;
        });
        for (Object content : List.of(big, new ByteArrayInputStream(big))) {
            gateways.a().enqueue(stored().add100Continue().build());

            assertThatThrownBy(() -> {
                        if (content instanceof InputStream stream) {
                            gateways.reports().put("q3", stream, options);
                        } else {
                            gateways.reports().put("q3", big, options);
                        }
                    })
                    .isSameAs(own);
        }
        await().until(() -> gateways.connections.open() == gateways.connections.idle());
    }

    /** The content in the pieces of a streamed body. */
    static byte[] contentOf(RecordedRequest put) throws IOException {
        assertThat(put.getUrl().queryParameter("notes")).isEqualTo("after-content");
        Buffer body = new Buffer().write(put.getBody());
        Buffer content = new Buffer();
        for (int length = body.readInt(); length > 0; length = body.readInt()) {
            content.write(body, length);
        }
        return content.readByteArray();
    }

    private static InputStream throwing(IOException failure) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                throw failure;
            }
        };
    }

    private static InputStream endless() {
        return new InputStream() {
            @Override
            public int read() {
                return 'x';
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                return length;
            }
        };
    }
}
