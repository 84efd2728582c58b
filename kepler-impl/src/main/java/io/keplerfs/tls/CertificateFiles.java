package io.keplerfs.tls;

import io.keplerfs.TlsFiles;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the last usable identity from a set of PEM files. It compares their content, because times and sizes say nothing when a
 * symbolic link is swapped. One thread refreshes, and any thread may get the identity.
 */
public final class CertificateFiles implements Supplier<TlsIdentity> {
    private static final Logger log = LoggerFactory.getLogger(CertificateFiles.class);

    private final TlsFiles files;
    private final String settings;
    private Content loaded;
    private String lastProblem = "";
    private volatile TlsIdentity identity;

    private record Content(
            Pem certificate, Pem key, @Nullable Pem authorities) {
        static Content read(TlsFiles files) throws IOException {
            return new Content(
                    Pem.read(files.certificate()),
                    Pem.read(files.key()),
                    files.authorities().isPresent()
                            ? Pem.read(files.authorities().get())
                            : null);
        }

        TlsIdentity identity() throws IOException {
            List<X509Certificate> chain = certificate.certificates();
            Authorities trusted = new Authorities(authorities == null ? List.of() : authorities.certificates());
            try {
                return new TlsIdentity(key.keyOf(chain.get(0)), chain, trusted.trustManager());
            } catch (GeneralSecurityException unusable) {
                throw new IOException("this JVM cannot use " + certificate + " (" + unusable + ")", unusable);
            }
        }
    }

    /**
     * @param settings names of the settings that name the files, for messages
     * @throws IOException if the files cannot be used
     */
    public CertificateFiles(TlsFiles files, String settings) throws IOException {
        this.files = files;
        this.settings = settings;
        try {
            loaded = Content.read(files);
            identity = loaded.identity();
        } catch (IOException unusable) {
            throw new IOException(unusable.getMessage() + ". Check " + settings, unusable);
        }
        logCertificate();
    }

    @Override
    public TlsIdentity get() {
        return identity;
    }

    /** Reads the files again. If they cannot be used, it keeps the identity and warns once. */
    public void refresh() {
        try {
            Content now = Content.read(files);
            if (!now.equals(loaded)) {
                identity = now.identity();
                loaded = now;
                logCertificate();
            }
            lastProblem = "";
        } catch (IOException | RuntimeException unusable) {
            String problem = String.valueOf(unusable.getMessage());
            if (!problem.equals(lastProblem)) {
                log.warn(
                        "{}. This node keeps its former certificate, which is valid until {}. Check {}",
                        problem,
                        identity.certificate().getNotAfter().toInstant(),
                        settings);
            }
            lastProblem = problem;
        }
    }

    private void logCertificate() {
        log.info(
                "new connections use the certificate of {} from {}, which is valid until {}",
                identity.certificate().getSubjectX500Principal(),
                files.certificate(),
                identity.certificate().getNotAfter().toInstant());
    }
}
