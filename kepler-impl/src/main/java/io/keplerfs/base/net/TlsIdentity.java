package io.keplerfs.base.net;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** The certificate that one end of a TLS connection shows, and the certificates that it accepts. Thread-safe. */
public final class TlsIdentity {
    /** Sessions that clients can resume. The default of the JDK lets strangers fill tens of megabytes. */
    private static final int MAX_SESSIONS = 1000;

    private final X509Certificate certificate;
    private final KeyManager[] keys;
    private final TrustManager trust;
    private final SSLContext shared;

    TlsIdentity(PrivateKey key, List<X509Certificate> chain, TrustManager trust)
            throws IOException, GeneralSecurityException {
        char[] noPassword = {};
        KeyStore store = Authorities.emptyStore();
        store.setKeyEntry("node", key, noPassword, chain.toArray(X509Certificate[]::new));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, noPassword);
        this.certificate = chain.get(0);
        this.keys = factory.getKeyManagers();
        this.trust = trust;
        this.shared = newContext();
    }

    public X509Certificate certificate() {
        return certificate;
    }

    /** Returns the context whose connections may resume each other's sessions. */
    public SSLContext sharedContext() {
        return shared;
    }

    /** Returns a context that knows no session, so that its first connection exchanges certificates. */
    public SSLContext newContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, new TrustManager[] {trust}, null);
            context.getServerSessionContext().setSessionCacheSize(MAX_SESSIONS);
            return context;
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException("this JVM has no TLS", notThisJvm);
        }
    }
}
