package io.keplerfs.client;

import io.keplerfs.base.net.Authorities;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import okhttp3.OkHttpClient;

/** Makes a client trust the certificates of a file, as {@link io.keplerfs.Credentials#trusting} describes. */
final class GatewayTrust {
    private GatewayTrust() {}

    /** @throws IllegalArgumentException if the file cannot be used */
    static OkHttpClient.Builder trusting(Path file) {
        try {
            Authorities authorities = Authorities.ofJvmAnd(file);
            X509TrustManager trust = authorities.trustManager();
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {trust}, null);
            OkHttpClient.Builder client =
                    new OkHttpClient.Builder().sslSocketFactory(context.getSocketFactory(), trust);
            HostnameVerifier byName = client.build().hostnameVerifier();
            return client.hostnameVerifier(
                    (host, session) -> byName.verify(host, session) || isListed(session, authorities));
        } catch (IOException | GeneralSecurityException unusable) {
            throw new IllegalArgumentException(
                    unusable.getMessage()
                            + ". Check KEPLER_CA_FILE (Credentials.trusting), or HTTP_TLS_CERT if that is not set",
                    unusable);
        }
    }

    private static boolean isListed(SSLSession session, Authorities authorities) {
        try {
            return authorities.certificates().contains(session.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException anonymous) {
            return false;
        }
    }

    /** Says why a connection failed, and what to do if TLS is the reason. */
    static String explain(IOException failure) {
        String message = String.valueOf(failure.getMessage());
        if (message.contains("unrecognized SSL message")) {
            return "it speaks no TLS. Begin the address with http://";
        }
        return failure instanceof SSLHandshakeException && failure.getCause() instanceof CertificateException
                ? "its certificate is not trusted (" + message
                        + "). Name the file of a private authority in KEPLER_CA_FILE. Code that passes its own Credentials needs Credentials.trusting"
                : message;
    }
}
