package io.keplerfs.follow.targets;

import io.keplerfs.base.net.Authorities;
import io.keplerfs.text.UrlHost;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/** Decides which certificates a target may present. */
final class TargetTrust {
    private TargetTrust() {}

    /** Can open no connection. Without it, a client for plain HTTP would load all ciphers and read the JVM's certificates. */
    static SSLContext noTls() {
        return new SSLContext(null, null, "none") {};
    }

    /** Trusts the authorities of the JVM, and those of the target's file. */
    static SSLContext of(Target target) throws IOException {
        String host = UrlHost.of(target.url()).orElseThrow().name();
        try {
            Authorities authorities = target.caFile().isPresent()
                    ? Authorities.ofJvmAnd(target.caFile().get())
                    : Authorities.ofJvm();
            X509TrustManager chains = authorities.trustManager();
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {host.contains("_") ? new OfName(chains, host) : chains}, null);
            return context;
        } catch (IOException | GeneralSecurityException unusable) {
            throw new IOException("target '" + target.name() + "': field 'caFile': " + unusable.getMessage(), unusable);
        }
    }

    /** Checks a host name with an underscore, which the JDK refuses. It would compare the IP address that the request goes to. */
    private static final class OfName extends X509ExtendedTrustManager {
        private static final Integer DNS_NAME = 2;

        private final X509TrustManager chains;
        private final String host;

        OfName(X509TrustManager chains, String host) {
            this.chains = chains;
            this.host = host;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            chains.checkServerTrusted(chain, type);
            Collection<List<?>> names = chain[0].getSubjectAlternativeNames();
            if (names == null
                    || names.stream().noneMatch(name -> DNS_NAME.equals(name.get(0)) && covers((String) name.get(1)))) {
                throw new CertificateException("the certificate does not name the host " + host);
            }
        }

        /** A star stands for the first label, and needs at least two others. */
        private boolean covers(String name) {
            return name.equalsIgnoreCase(host)
                    || (name.matches("\\*\\.[^.]+\\..+") && name.equalsIgnoreCase(host.replaceFirst("[^.]+", "*")));
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw new CertificateException("a target is never the client");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return chains.getAcceptedIssuers();
        }
    }
}
