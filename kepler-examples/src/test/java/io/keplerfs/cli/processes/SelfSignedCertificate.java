package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** A certificate for 127.0.0.1 in a PEM file, with its private key. */
record SelfSignedCertificate(Path file, Path key, X509TrustManager trust) {
    static SelfSignedCertificate createIn(Path directory) throws Exception {
        String request =
                " req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert";
        Process openssl = new ProcessBuilder("sh", "-c", ToolCheck.program("openssl") + request)
                .directory(directory.toFile())
                .start();
        assertThat(openssl.waitFor()).isZero();
        Path file = directory.resolve("cert");
        return new SelfSignedCertificate(file, directory.resolve("key"), trustIn(file));
    }

    private static X509TrustManager trustIn(Path file) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream pem = Files.newInputStream(file)) {
            trusted.setCertificateEntry(
                    "node", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trusted);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    /** Lets the gateways of this node speak TLS. */
    Daemon giveTo(Daemon daemon) {
        return daemon.with("HTTP_TLS_CERT", file.toString()).with("HTTP_TLS_KEY", key.toString());
    }

    TrustManager[] trustManagers() {
        return new TrustManager[] {trust};
    }

    SSLContext clientContext() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trustManagers(), null);
        return context;
    }
}
