package io.keplerfs.follow.targets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.base.net.OpenSsl;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mockito.Mockito;

class TargetLinkTest {
    @Test
    void allStreamsOfATargetShareItsBandwidth() throws Exception {
        AtomicLong nanos = new AtomicLong();
        FollowClock clock = mock(FollowClock.class, Mockito.CALLS_REAL_METHODS);
        when(clock.nanoTime()).then(call -> nanos.get());
        doAnswer(call -> nanos.addAndGet(call.<Duration>getArgument(0).toNanos()))
                .when(clock)
                .pause(any());
        Target target = Target.webhook("hook", "http://127.0.0.1:1", "secret").withBytesPerSecond(100_000);

        try (TargetLink link = new TargetLink(target, clock, Thread::new, new Random(1))) {
            for (int stream = 0; stream < 3; stream++) {
                assertThat(link.paced(new ByteArrayInputStream(new byte[200_000]))
                                .readAllBytes())
                        .hasSize(200_000);
            }
        }

        assertThat(Duration.ofNanos(nanos.get())).isBetween(Duration.ofMillis(5900), Duration.ofSeconds(6));
    }

    @Test
    void itTrustsAPrivateAuthorityOnlyIfTheTargetNamesIt(@TempDir Path directory) throws Exception {
        TlsFiles tls = new OpenSsl(directory).issue("IP:127.0.0.1");
        try (KeplerNode server = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .httpTls(tls.certificate(), tls.key())
                .build())) {
            Target target = Target.webhook("hook", server.httpUri().orElseThrow() + "/health/live", "secret");

            assertThatThrownBy(() -> statusOf(target)).isInstanceOf(IOException.class);
            assertThat(statusOf(target.withCaFile(tls.authorities().orElseThrow())))
                    .isEqualTo(200);
        }
    }

    @Test
    void aHostWithAnUnderscoreNeedsItsNameInTheCertificate(@TempDir Path directory) throws Exception {
        TlsFiles tls = new OpenSsl(directory).issue("DNS:app_hook_1");
        try (KeplerNode server = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .httpTls(tls.certificate(), tls.key())
                .build())) {
            URI resolved = URI.create(server.httpUri().orElseThrow() + "/health/live");
            Path authorities = tls.authorities().orElseThrow();

            assertThat(statusOf(
                            Target.webhook("hook", "https://app_hook_1", "s").withCaFile(authorities), resolved))
                    .isEqualTo(200);
            assertThatThrownBy(() -> statusOf(
                            Target.webhook("hook", "https://app_hook_2", "s").withCaFile(authorities), resolved))
                    .hasStackTraceContaining("does not name the host app_hook_2");
        }
    }

    private static int statusOf(Target target) throws IOException, InterruptedException {
        return statusOf(target, target.url());
    }

    private static int statusOf(Target target, URI url) throws IOException, InterruptedException {
        try (TargetLink link = new TargetLink(target, new MachineClock(() -> 0), Thread::new, new Random(1))) {
            return link.http()
                    .send(HttpRequest.newBuilder(url).build(), BodyHandlers.discarding())
                    .statusCode();
        }
    }

    @Test
    void aCancelledRequestClosesItsConnection() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Target target = Target.webhook("hook", "http://127.0.0.1:" + server.getLocalPort(), "secret");
            try (TargetLink link = new TargetLink(target, new MachineClock(() -> 0), Thread::new, new Random(1))) {
                Future<?> answer =
                        link.send(HttpRequest.newBuilder(target.url()).build(), BodyHandlers.discarding());
                try (Socket silent = server.accept()) {
                    silent.setSoTimeout(30_000);
                    assertThat(silent.getInputStream().read()).isEqualTo('G');

                    answer.cancel(true);

                    assertThat(silent.getInputStream().readAllBytes())
                            .asString()
                            .endsWith("\r\n\r\n");
                }
            }
        }
    }

    @Test
    void itFollowsNoRedirectAndLeavesNoThread() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getResponseHeaders().add("Location", "/moved");
            exchange.sendResponseHeaders(exchange.getRequestURI().getPath().equals("/moved") ? 200 : 307, -1);
            exchange.close();
        });
        server.start();
        Target target =
                Target.webhook("hook", "http://127.0.0.1:" + server.getAddress().getPort(), "secret");
        TargetLink link =
                new TargetLink(target, new MachineClock(() -> 0), task -> new Thread(task, "link-test"), new Random(1));
        HttpClient client = link.http();
        String ofClient = "link-test|HttpClient-" + client.toString().replaceAll(".*\\(|\\)", "") + "-.*";
        try (link) {
            assertThat(client.send(HttpRequest.newBuilder(target.url()).build(), BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(307);
            assertThat(Thread.getAllStackTraces().keySet())
                    .anyMatch(thread -> thread.getName().matches(ofClient)
                            && thread.getName().startsWith("Http"));
        } finally {
            server.stop(0);
        }

        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().matches(ofClient)));
        assertThatThrownBy(link::http).isInstanceOf(IOException.class);
    }
}
