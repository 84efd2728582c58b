package io.keplerfs.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Credentials;
import io.keplerfs.ForbiddenException;
import io.keplerfs.admin.NodeMaintenance;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import javax.net.SocketFactory;
import mockwebserver3.MockResponse;
import mockwebserver3.MockWebServer;
import okhttp3.OkHttpClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every socket of this test leads to one server on loopback, whichever address the client believes it has called. */
class SecretsWithoutTlsTest {
    private static final String SECRET = "correct horse battery staple";
    private static final Credentials ROOT = Credentials.root(SECRET);
    private static final Credentials ACCESS_KEY = Credentials.of("rooted", "a-secret-of-this-key");
    private static final String ELSEWHERE = "http://192.0.2.1:3000";

    private final MockWebServer server = new MockWebServer();

    @BeforeEach
    void start() throws IOException {
        server.start(InetAddress.getLoopbackAddress(), 0);
        server.enqueue(new MockResponse.Builder().code(204).build());
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void theRootKeyGoesToNoOtherMachine() {
        try (RemoteCluster cluster = connect(ROOT, Proxy.NO_PROXY, ELSEWHERE)) {
            assertThatThrownBy(() -> cluster.deleteBucket("reports"))
                    .isInstanceOf(ForbiddenException.class)
                    .hasMessageContainingAll("root key", "192.0.2.1", "https");
        }
        assertThat(server.getRequestCount()).isZero();
    }

    @Test
    void theRootKeyGoesThroughNoProxy() {
        Proxy proxy = new Proxy(Proxy.Type.HTTP, server.getSocketAddress());
        try (RemoteCluster cluster = connect(ROOT, proxy, ELSEWHERE)) {
            assertThatThrownBy(() -> cluster.deleteBucket("reports")).isInstanceOf(ForbiddenException.class);
        }
        assertThat(server.getRequestCount()).isZero();
    }

    @Test
    void theRootKeyGoesToTheAddressOfThisMachineInAList() throws Exception {
        try (RemoteCluster cluster = connect(ROOT, Proxy.NO_PROXY, ELSEWHERE, "http://127.0.0.1:3000")) {
            cluster.deleteBucket("reports");
        }
        assertThat(server.takeRequest().getHeaders().get("Host")).isEqualTo("127.0.0.1:3000");
    }

    @Test
    void anAccessKeyGoesAnywhereButTakesNoClusterSecretAlong() throws Exception {
        try (RemoteCluster cluster = connect(ACCESS_KEY, Proxy.NO_PROXY, ELSEWHERE)) {
            cluster.deleteBucket("reports");

            assertThatThrownBy(() -> NodeMaintenance.of(cluster).keys().add(SECRET))
                    .isInstanceOf(ForbiddenException.class)
                    .hasMessageContaining("cluster secret")
                    .hasMessageNotContaining(SECRET);
        }
        assertThat(server.getRequestCount()).isOne();
    }

    private RemoteCluster connect(Credentials key, Proxy proxy, String... urls) {
        GatewayClock clock = GatewaysOnLoopback.informedClock(System::nanoTime);
        OkHttpClient.Builder http = new OkHttpClient.Builder().proxy(proxy).socketFactory(new SocketsToServer());
        List<Gateway> gateways =
                List.of(urls).stream().map(URI::create).map(Gateway::of).toList();
        GatewayClient client = new GatewayClient(
                new Connections(clock, http),
                new GatewaySelector(gateways, System::nanoTime),
                Thread::new,
                Thread::new);
        return new RemoteCluster(
                new RequestFactory(key, clock, new Random(1)), client, Duration.ofHours(1), Thread::new);
    }

    /** OkHttp asks only for sockets that are not connected. */
    private final class SocketsToServer extends SocketFactory {
        @Override
        public Socket createSocket() {
            return new Socket(Proxy.NO_PROXY) {
                @Override
                public void connect(SocketAddress ignored, int timeoutMillis) throws IOException {
                    super.connect(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()), timeoutMillis);
                }
            };
        }

        @Override
        public Socket createSocket(String host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress local, int localPort) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
            throw new UnsupportedOperationException();
        }
    }
}
