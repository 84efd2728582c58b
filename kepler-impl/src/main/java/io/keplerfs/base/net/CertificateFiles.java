package io.keplerfs.base.net;

import com.google.common.collect.Ordering;
import io.keplerfs.TlsFiles;
import io.keplerfs.values.Measure;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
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
    /** Time before the end of a certificate from which the node warns. It is at most a fifth of the lifetime. */
    private static final Duration NOTICE = Duration.ofDays(14);

    private static final Logger log = LoggerFactory.getLogger(CertificateFiles.class);

    private final TlsFiles files;
    private final String settings;
    private Content loaded;
    private String lastProblem = "";
    private String lastWarning = "";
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

    /** Reads the files again. If they cannot be used, it keeps the identity and returns false. It warns once of that, and daily of a near end. */
    public boolean refresh(Instant time) {
        try {
            Content now = Content.read(files);
            if (!now.equals(loaded)) {
                TlsIdentity next = now.identity();
                if (isValid(identity, time) && !isValid(next, time)) {
                    throw new IOException(validity(next));
                }
                identity = next;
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
                        end(identity),
                        settings);
            }
            lastProblem = problem;
        }
        warnOfEnd(time);
        return lastProblem.isEmpty();
    }

    private void warnOfEnd(Instant time) {
        Duration fifth = Duration.between(start(identity), end(identity)).dividedBy(5);
        boolean valid = isValid(identity, time);
        if (valid && isValid(identity, time.plus(Ordering.natural().min(NOTICE, fifth)))) {
            return;
        }
        String warning = validity(identity) + ", and today is " + LocalDate.ofInstant(time, ZoneOffset.UTC)
                + (valid ? ". Renew it soon" : ". Others refuse new connections now");
        if (!warning.equals(lastWarning)) {
            log.warn("{}. Check {}", warning, settings);
        }
        lastWarning = warning;
    }

    /** The metric with the end of the certificate. */
    public Measure measure(String port) {
        return Measure.gauge(
                "kepler_certificate_expiry_timestamp_seconds",
                "End of the certificate that this node shows",
                "port=\"" + port + "\"",
                (double) end(identity).getEpochSecond());
    }

    private String validity(TlsIdentity of) {
        return "the certificate from " + files.certificate() + " is valid only from " + start(of) + " to " + end(of);
    }

    private static boolean isValid(TlsIdentity of, Instant time) {
        return !time.isBefore(start(of)) && time.isBefore(end(of));
    }

    private static Instant start(TlsIdentity of) {
        return of.certificate().getNotBefore().toInstant();
    }

    private static Instant end(TlsIdentity of) {
        return of.certificate().getNotAfter().toInstant();
    }

    private void logCertificate() {
        log.info(
                "new connections use the certificate of {} from {}, which is valid until {}",
                identity.certificate().getSubjectX500Principal(),
                files.certificate(),
                end(identity));
    }
}
