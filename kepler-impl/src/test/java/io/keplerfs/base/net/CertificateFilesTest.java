package io.keplerfs.base.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class CertificateFilesTest {
    private OpenSsl openssl;

    @BeforeEach
    void makeAuthority(@TempDir Path directory) throws Exception {
        openssl = new OpenSsl(directory);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "genrsa 2048",
                "genrsa -traditional 2048",
                "ecparam -genkey -name prime256v1",
                "ecparam -genkey -noout -name secp384r1",
                "genpkey -algorithm ed25519"
            })
    void theUsualFormsOfKeysAreReadAlsoFromOneFileWithTheChain(String keyCommand) throws Exception {
        TlsFiles files = openssl.issue("DNS:a", keyCommand);
        String all = Files.readString(files.key())
                + Files.readString(files.certificate())
                + Files.readString(openssl.authority());
        Path one = Files.writeString(files.key(), all.replace("\n", "\r\n"));

        assertThat(new CertificateFiles(new TlsFiles(one, one, Optional.empty()), "X")
                        .get()
                        .certificate())
                .isEqualTo(certificateOf(files));
    }

    @Test
    void aKeyWithAPassphraseIsRefusedWithAdvice() throws Exception {
        TlsFiles files = openssl.issue("DNS:a", "genpkey -algorithm ed25519 -aes256 -pass pass:word");

        assertThatThrownBy(() -> new CertificateFiles(files, "THE_SETTING"))
                .hasMessageContainingAll("passphrase", files.key().toString(), "THE_SETTING");
    }

    @Test
    void aHalfReplacedOrBrokenPairKeepsTheOldCertificate() throws Exception {
        TlsFiles files = openssl.issue("DNS:a");
        TlsFiles next = openssl.issue("DNS:a");
        CertificateFiles watched = new CertificateFiles(files, "X");
        TlsIdentity old = watched.get();
        String key = Files.readString(next.key());

        Files.copy(next.certificate(), files.certificate(), StandardCopyOption.REPLACE_EXISTING);
        for (String wrong :
                List.of(Files.readString(files.key()), "", key.substring(0, 100), key.replace("MI", "AA"))) {
            Files.writeString(files.key(), wrong);
            watched.refresh(Instant.now());
            assertThat(watched.get()).isSameAs(old);
        }
        Files.delete(files.key());
        watched.refresh(Instant.now());
        assertThat(watched.get()).isSameAs(old);

        Files.writeString(files.key(), key);
        watched.refresh(Instant.now());
        assertThat(watched.get().certificate()).isEqualTo(certificateOf(next));
    }

    @Test
    void anExpiredCertificateDoesNotReplaceAValidOne() throws Exception {
        TlsFiles files = openssl.issue("DNS:a");
        TlsFiles brief = openssl.issueForOneDay("DNS:a");
        CertificateFiles watched = new CertificateFiles(files, "X");
        TlsIdentity old = watched.get();

        Files.copy(brief.certificate(), files.certificate(), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(brief.key(), files.key(), StandardCopyOption.REPLACE_EXISTING);
        watched.refresh(Instant.now().plus(Duration.ofDays(2)));

        assertThat(watched.get()).isSameAs(old);
    }

    @Test
    void theEndOfACertificateIsAnnounced() throws Exception {
        TlsFiles files = openssl.issue("DNS:a");
        CertificateFiles watched = new CertificateFiles(files, "X");
        Instant end = certificateOf(files).getNotAfter().toInstant();
        Logger log = (Logger) LoggerFactory.getLogger(CertificateFiles.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.setLevel(Level.WARN);
        log.addAppender(lines);

        for (int daysLeft : List.of(20, 3, 3, 0)) {
            watched.refresh(end.minus(Duration.ofDays(daysLeft)));
        }

        log.detachAppender(lines);
        log.setLevel(null);
        assertThat(lines.list).hasSize(2).asString().containsSubsequence("Renew it soon", "refuse new connections");
        assertThat((long) watched.measure("http").value()).isEqualTo(end.getEpochSecond());
    }

    private static X509Certificate certificateOf(TlsFiles files) throws IOException {
        return Pem.read(files.certificate()).certificates().get(0);
    }
}
