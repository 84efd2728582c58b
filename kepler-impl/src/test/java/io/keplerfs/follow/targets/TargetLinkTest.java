package io.keplerfs.follow.targets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.base.net.OpenSsl;
import io.keplerfs.node.host.MachineClock;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import okhttp3.OkHttpClient;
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
    void itOffersEveryCipherSuiteThatTheJdkAllows(@TempDir Path directory) throws Exception {
        TlsFiles tls = new OpenSsl(directory).issue("IP:127.0.0.1");
        List<String> command =
                new ArrayList<>(List.of("openssl", "s_server", "-www", "-accept", "127.0.0.1:0", "-tls1_2"));
        command.addAll(List.of("-cipher", "ECDHE-RSA-AES256-SHA384:ECDHE-ECDSA-AES256-SHA384"));
        command.addAll(
                List.of("-cert", tls.certificate().toString(), "-key", tls.key().toString()));
        Process server = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String accept = server.inputReader()
                    .lines()
                    .filter(line -> line.startsWith("ACCEPT "))
                    .findFirst()
                    .orElseThrow();
            Target target = Target.webhook("hook", "https://" + accept.substring("ACCEPT ".length()), "secret");

            assertThat(statusOf(target.withCaFile(tls.authorities().orElseThrow())))
                    .isEqualTo(200);
        } finally {
            server.destroyForcibly().waitFor();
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
                    .isInstanceOf(SSLPeerUnverifiedException.class);
        }
    }

    @Test
    void aCertificateWithoutAlternativeNamesCountsForItsCommonName(@TempDir Path directory) throws Exception {
        // Its common name is that of its folder.
        TlsFiles tls = new OpenSsl(directory).issue("email:a@example.com");
        String name = tls.key().getParent().getFileName().toString();
        try (KeplerNode server = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .httpTls(tls.certificate(), tls.key())
                .build())) {
            Target target = Target.webhook("hook", server.httpUri().orElseThrow() + "/health/live", "s")
                    .withCaFile(tls.authorities().orElseThrow());
            OkHttpClient.Builder http = new OkHttpClient.Builder();
            TargetTrust.configure(http, target);
            try (SSLSocket socket = (SSLSocket) http.build()
                    .sslSocketFactory()
                    .createSocket("127.0.0.1", target.url().getPort())) {
                assertThat(List.of(name, "x" + name, "127.0.0.1"))
                        .filteredOn(host -> http.build().hostnameVerifier().verify(host, socket.getSession()))
                        .containsExactly(name);
            }
        }
    }

    private static int statusOf(Target target) throws IOException {
        return statusOf(target, target.url());
    }

    private static int statusOf(Target target, URI url) throws IOException {
        try (TargetLink link = new TargetLink(target, new MachineClock(() -> 0), Thread::new, new Random(1))) {
            TargetAnswer answer = link.connections()
                    .send("GET", url, Map.of(), InputStream.nullInputStream(), 0, Duration.ofMinutes(1));
            answer.body().close();
            return answer.statusCode();
        }
    }
}
