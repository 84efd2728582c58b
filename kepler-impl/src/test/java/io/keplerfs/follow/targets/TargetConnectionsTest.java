package io.keplerfs.follow.targets;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test plays the server on a plain socket, and so sees the bytes of each request. */
class TargetConnectionsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String HALF = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nabc";

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final String url = "http://127.0.0.1:" + server.getLocalPort();
    private final ExecutorService callers = Executors.newCachedThreadPool();
    private final List<Socket> accepted = new ArrayList<>();
    private TargetLink link = linkTo(Target.webhook("hook", url, "secret"));

    TargetConnectionsTest() throws IOException {
        server.setSoTimeout((int) PATIENCE.toMillis());
    }

    private static TargetLink linkTo(Target target) {
        return new TargetLink(target, new MachineClock(() -> 0), Thread::new, new Random(1));
    }

    @AfterEach
    void close() throws IOException {
        link.close();
        callers.shutdownNow();
        server.close();
        for (Socket socket : accepted) {
            socket.close();
        }
    }

    private TargetAnswer get(String address, Duration stall) throws IOException {
        return link.connections().send("GET", URI.create(address), Map.of(), InputStream.nullInputStream(), 0, stall);
    }

    private Future<TargetAnswer> begin(String address) {
        return callers.submit(() -> get(address, PATIENCE));
    }

    /** Returns the head of the request on the next connection, which stays open. */
    private String serve(String answer) throws IOException {
        Socket socket = server.accept();
        accepted.add(socket);
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = socket.getInputStream().read();
            assertThat(next).isNotNegative();
            head.append((char) next);
        }
        socket.getOutputStream().write(answer.getBytes(ISO_8859_1));
        return head.toString();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/b/a/../c", "/b/..", "/b/./", "/b/%2e%2E/c", "/b/%252e", "/b//a%5C%2B~?a=%2F%20&b="})
    void aPathArrivesAsItIsGiven(String path) throws IOException {
        var unused = begin(url + path);

        assertThat(serve(HALF)).startsWith("GET " + path + " HTTP/1.1\r\n");
    }

    @Test
    void aBodyIsNotUnpackedAndHeadersKeepTheirBytes() throws Exception {
        Future<TargetAnswer> answer = begin(url);

        assertThat(
                        serve(
                                "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 3\r\nA: \u00c3\u00bc\r\nB: \u00fc\r\n\r\nabc"))
                .doesNotContain("gzip");
        AnswerHeaders headers = answer.get().headers();
        assertThat(answer.get().body()).hasContent("abc");
        assertThat(headers.firstValue("content-encoding")).contains("gzip");
        assertThat(headers.firstValue("a")).contains("\u00c3\u00bc");
        assertThat(headers.firstValue("b").orElseThrow()).matches(AnswerHeaders::hasLostBytes);
    }

    @ParameterizedTest
    @ValueSource(ints = {301, 307, 401, 408, 503})
    void noAnswerCausesASecondRequest(int status) throws Exception {
        Future<TargetAnswer> answer = begin(url);

        serve("HTTP/1.1 " + status + " No\r\nLocation: /moved\r\nRetry-After: 0\r\nContent-Length: 0\r\n\r\n");

        assertThat(answer.get().statusCode()).isEqualTo(status);
        assertThat(answer.get().headers().firstValue("Retry-After")).contains("0");
    }

    @Test
    void aHeaderThatCannotBeSentIsNamedWithoutItsValue() {
        assertThatThrownBy(() -> link.connections()
                        .post(
                                URI.create(url),
                                Map.of("x-token", "hidden\u00fc"),
                                InputStream.nullInputStream(),
                                0,
                                PATIENCE))
                .hasMessageContaining("x-token")
                .hasMessageNotContaining("hidden")
                .hasNoCause();
    }

    @Test
    void aStallIsNotTakenForAnInterrupt() {
        assertThatThrownBy(() -> get(url, Duration.ofMillis(50))).isInstanceOf(TargetStalledException.class);
    }

    @Test
    void manyRequestsRunAtOnceAndAnInterruptClosesTheirConnections() throws Exception {
        for (int i = 0; i < 12; i++) {
            var unused = callers.submit(() -> get(url, Duration.ofDays(1)));
            serve("");
        }

        callers.shutdownNow();

        for (Socket socket : accepted) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            assertThat(socket.getInputStream().read()).isNegative();
        }
    }

    @Test
    void closingTheLinkBreaksOffAnAnswer() throws Exception {
        CompletableFuture<byte[]> begun = new CompletableFuture<>();
        Future<Integer> rest = callers.submit(() -> {
            try (InputStream body = get(url, Duration.ofDays(1)).body()) {
                begun.complete(body.readNBytes(3));
                return body.read();
            }
        });
        serve(HALF);
        assertThat(begun).succeedsWithin(PATIENCE);

        link.close();

        assertThat(rest).failsWithin(PATIENCE).withThrowableThat().withCauseInstanceOf(InterruptedIOException.class);
        assertThatThrownBy(link::connections).isInstanceOf(InterruptedIOException.class);
    }

    @Test
    void aTunnelGetsTheLoginAndItsRefusalIsAnAnswer() throws Exception {
        link = linkTo(
                Target.webhook("hook", "https://127.0.0.1:1", "secret").withProxy(url.replace("//", "//me:p%40ss@")));
        Future<TargetAnswer> answer = begin("https://127.0.0.1:1/hidden");

        assertThat(serve("HTTP/1.1 407 No\r\nProxy-Authenticate: Basic\r\nContent-Length: 0\r\n\r\n"))
                .startsWith("CONNECT 127.0.0.1:1 ")
                .contains("Proxy-Authorization: Basic bWU6cEBzcw==");
        assertThat(answer.get().statusCode()).isEqualTo(407);
    }
}
