package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.base.net.Authorities;
import io.keplerfs.base.net.OpenSsl;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Java client at a gateway with TLS. */
@Tag("long")
class HttpsTest {
    @TempDir
    Path directory;

    private OpenSsl openssl;
    private KeplerNode node;
    private String url;

    @BeforeEach
    void start() throws Exception {
        openssl = new OpenSsl(directory);
        Path current = link(openssl.issue("IP:127.0.0.1"));
        node = KeplerNode.start(KeplerOptions.local("a", directory.resolve("data"))
                .httpPort(0)
                .fsync(false)
                .httpTls(current.resolve("tls.crt"), current.resolve("tls.key"))
                .build());
        node.cluster().createBucket("files");
        url = node.httpUri().orElseThrow().toString();
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void aClientMayCloseItsHalfAfterAPut() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                null,
                new TrustManager[] {Authorities.ofJvmAnd(openssl.authority()).trustManager()},
                null);
        String key = Files.readString(directory.resolve("data/admin.key")).strip();
        try (Socket socket = context.getSocketFactory()
                .createSocket("127.0.0.1", node.address().httpPort())) {
            String put = "PUT /v1/files/files/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + key
                    + "\r\nContent-Length: 2\r\n\r\nhi";
            socket.getOutputStream().write(put.getBytes(StandardCharsets.US_ASCII));
            socket.shutdownOutput();

            assertThat(socket.getInputStream().readNBytes(13))
                    .asString(StandardCharsets.US_ASCII)
                    .isEqualTo("HTTP/1.1 200 ");
        }
    }

    @Test
    void filesTravelOverHttps() throws Exception {
        assertThat(url).startsWith("https://");
        try (KeplerCluster remote = KeplerCluster.connect(url, Credentials.NONE.trusting(openssl.authority()))) {
            for (int size : new int[] {0, 4096, 5_000_000}) {
                byte[] content = new byte[size];
                new Random(size).nextBytes(content);
                remote.bucket("files").put("one", content);
                try (InputStream in = remote.bucket("files").open("one")) {
                    assertThat(Arrays.mismatch(in.readAllBytes(), content)).isNegative();
                }
            }
        }
    }

    @Test
    void aClientWithoutTheAuthorityOrWithoutTlsLearnsWhatToDo() {
        assertThatThrownBy(() -> call(url, Credentials.NONE)).hasMessageContaining("KEPLER_CA_FILE");
        assertThatThrownBy(() -> call(url.replace("https", "http"), Credentials.NONE))
                .hasMessageContaining("https://");
    }

    @Test
    void aSwappedLinkBringsTheNextCertificateWhoseNameIsChecked() throws Exception {
        TlsFiles next = openssl.issue("DNS:elsewhere.example");

        link(next);

        await().atMost(DiskCluster.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> call(url, Credentials.NONE.trusting(next.certificate())));
        assertThatThrownBy(() -> call(url, Credentials.NONE.trusting(openssl.authority())))
                .hasMessageContaining("elsewhere.example");
    }

    /** A further handshake is a renegotiation in TLS 1.2, and an update of keys in TLS 1.3. */
    @ParameterizedTest
    @CsvSource({"TLSv1.2, 0, 1", "TLSv1.3, 3, 100"})
    void aClientThatKeepsRenewingItsKeysIsClosed(String protocol, int allowed, int tooMany) throws Exception {
        SSLContext context = SSLContext.getInstance(protocol);
        context.init(
                null,
                new TrustManager[] {Authorities.ofJvmAnd(openssl.authority()).trustManager()},
                null);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory()
                .createSocket("127.0.0.1", node.address().httpPort())) {
            socket.startHandshake();

            assertThat(isServedAfterRenewals(socket, allowed)).isTrue();
            assertThat(isServedAfterRenewals(socket, tooMany)).isFalse();
        }
    }

    private static boolean isServedAfterRenewals(SSLSocket socket, int renewals) {
        try {
            for (int i = 0; i < renewals; i++) {
                socket.startHandshake();
            }
            socket.getOutputStream()
                    .write("HEAD /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return socket.getInputStream().read(new byte[4096]) > 0;
        } catch (IOException closed) {
            return false;
        }
    }

    /** Swaps a link to the directory of the files, as Kubernetes does. */
    private Path link(TlsFiles files) throws IOException {
        Path next =
                Files.createSymbolicLink(directory.resolve("next"), files.key().getParent());
        return Files.move(next, directory.resolve("current"), StandardCopyOption.ATOMIC_MOVE);
    }

    private static void call(String url, Credentials credentials) throws IOException {
        try (KeplerCluster remote = KeplerCluster.connect(url, credentials)) {
            assertThat(remote.buckets()).hasSize(1);
        }
    }
}
