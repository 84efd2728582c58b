package io.keplerfs.follow.targets;

import com.google.common.net.InetAddresses;
import io.keplerfs.base.net.Authorities;
import io.keplerfs.text.UrlHost;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import okhttp3.OkHttpClient;

/** Decides which certificates a target may present. */
final class TargetTrust {
    private static final Integer DNS_NAME = 2;

    /** The group is the first common name of a subject in the form of RFC 2253, in which a backslash escapes a comma. */
    private static final Pattern COMMON_NAME = Pattern.compile("(?:(?:[^,\\\\]|\\\\.)*+,)*?CN=([^,]*)");

    private TargetTrust() {}

    /** Trusts the authorities of the JVM, and those of the target's file. Without a file, the JVM's default context applies. */
    static void configure(OkHttpClient.Builder http, Target target) throws IOException {
        try {
            X509TrustManager chains = chainsOf(target);
            SSLContext context = target.caFile().isPresent() ? contextOf(chains) : SSLContext.getDefault();
            http.sslSocketFactory(context.getSocketFactory(), chains);
        } catch (GeneralSecurityException unusable) {
            throw new IOException("TLS cannot be set up for target " + target + ": " + unusable.getMessage(), unusable);
        }
        String named = UrlHost.of(target.url()).orElseThrow().name();
        HostnameVerifier byAlternativeName = http.build().hostnameVerifier();
        http.hostnameVerifier((reached, session) -> {
            // A request for a name with an underscore goes to its IP address.
            String host = named.contains("_") ? named : reached;
            return byAlternativeName.verify(host, session) || hasOnlyCommonName(session, host);
        });
    }

    /** @throws IOException if the file of the target cannot be used */
    static X509TrustManager chainsOf(Target target) throws IOException {
        try {
            Authorities authorities = target.caFile().isPresent()
                    ? Authorities.ofJvmAnd(target.caFile().get())
                    : Authorities.ofJvm();
            return authorities.trustManager();
        } catch (IOException | GeneralSecurityException unusable) {
            throw new IOException("target '" + target.name() + "': field 'caFile': " + unusable.getMessage(), unusable);
        }
    }

    private static SSLContext contextOf(X509TrustManager chains) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {chains}, null);
        return context;
    }

    /** A self-made certificate often has the host only as its common name. The JDK accepts that, as RFC 2818 says, and OkHttp does not. */
    private static boolean hasOnlyCommonName(SSLSession session, String host) {
        try {
            X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            Matcher common =
                    COMMON_NAME.matcher(certificate.getSubjectX500Principal().getName());
            return !InetAddresses.isInetAddress(host)
                    && (names == null || names.stream().noneMatch(name -> DNS_NAME.equals(name.get(0))))
                    && common.lookingAt()
                    && covers(common.group(1), host);
        } catch (SSLPeerUnverifiedException | CertificateParsingException nameless) {
            return false;
        }
    }

    /** A star stands for the first label, and needs at least two others. */
    private static boolean covers(String name, String host) {
        return name.equalsIgnoreCase(host)
                || (name.matches("\\*\\.[^.]+\\..+") && name.equalsIgnoreCase(host.replaceFirst("[^.]+", "*")));
    }
}
