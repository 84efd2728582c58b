package io.keplerfs.cli.bench.target;

import io.keplerfs.text.HostText;
import io.keplerfs.text.UrlHost;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/**
 * The address of a server, and whom to trust for https.
 *
 * @param url scheme, host and port
 * @param caFile PEM file with the only certificates to trust. Without it, the authorities of the JVM are trusted
 */
record Endpoint(URI url, Optional<Path> caFile) {
    static Endpoint parse(String given, Optional<Path> caFile) {
        String url = given.contains("@") ? given : HostText.urls(given).get(0).toString();
        if (!url.matches("https?://[^/@?#\\s]+/?")
                || UrlHost.of(URI.create(url)).isEmpty()) {
            throw new IllegalArgumentException("a url has only scheme, host and port, as in http://127.0.0.1:3000");
        }
        return new Endpoint(URI.create(url), caFile);
    }

    boolean usesTls() {
        return url.getScheme().equals("https");
    }

    InetSocketAddress resolve() throws IOException {
        return new InetSocketAddress(InetAddress.getByName(host().name()), host().portFor(url.getScheme()));
    }

    private UrlHost host() {
        return UrlHost.of(url).orElseThrow();
    }

    /** Makes the TLS handshake, and checks the certificate and its name. */
    Socket secure(Socket plain) throws IOException {
        try {
            SSLContext context = caFile.isPresent() ? trusting(caFile.get()) : SSLContext.getDefault();
            SSLSocket socket =
                    (SSLSocket) context.getSocketFactory().createSocket(plain, host().name(), plain.getPort(), true);
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(parameters);
            socket.startHandshake();
            return socket;
        } catch (GeneralSecurityException unusable) {
            throw new IOException("cannot load the certificates to trust: " + unusable.getMessage(), unusable);
        }
    }

    private static SSLContext trusting(Path file) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream pem = Files.newInputStream(file)) {
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
                trusted.setCertificateEntry("certificate-" + trusted.size(), certificate);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
