package io.keplerfs.base.net;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** The certificates that one end of a TLS connection trusts. */
public record Authorities(List<X509Certificate> certificates) {
    /** Whether a client has to set up TLS. One that need not starts sooner, because it loads no ciphers and reads no certificates. */
    public static boolean areNeeded(List<URI> servers, Optional<Path> caFile) {
        return caFile.isPresent() || !servers.stream().allMatch(url -> "http".equalsIgnoreCase(url.getScheme()));
    }

    public static Authorities ofJvm() throws GeneralSecurityException {
        return new Authorities(List.of(trustManagerOf(null).getAcceptedIssuers()));
    }

    /** Those of a PEM file and those of the JVM. */
    public static Authorities ofJvmAnd(Path file) throws IOException, GeneralSecurityException {
        List<X509Certificate> all = new ArrayList<>(Pem.read(file).certificates());
        all.addAll(ofJvm().certificates());
        return new Authorities(List.copyOf(all));
    }

    /** Accepts the chains that lead to one of the certificates. */
    public X509TrustManager trustManager() throws IOException, GeneralSecurityException {
        KeyStore store = emptyStore();
        for (X509Certificate certificate : certificates) {
            store.setCertificateEntry("authority-" + store.size(), certificate);
        }
        return trustManagerOf(store);
    }

    /** The store stays in memory. PKCS#12 would spend a tenth of a second to encrypt a key. */
    static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }

    private static X509TrustManager trustManagerOf(@Nullable KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }
}
