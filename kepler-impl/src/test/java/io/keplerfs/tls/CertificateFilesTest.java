package io.keplerfs.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
            watched.refresh();
            assertThat(watched.get()).isSameAs(old);
        }
        Files.delete(files.key());
        watched.refresh();
        assertThat(watched.get()).isSameAs(old);

        Files.writeString(files.key(), key);
        watched.refresh();
        assertThat(watched.get().certificate()).isEqualTo(certificateOf(next));
    }

    private static X509Certificate certificateOf(TlsFiles files) throws IOException {
        return Pem.read(files.certificate()).certificates().get(0);
    }
}
