package io.keplerfs.gateway.s3.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.net.InetAddresses;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Notes;
import io.keplerfs.base.encryption.KeyFile;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Sender;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptionKeysTest {
    private static final String OLD = "default " + "A".repeat(42) + "E=";
    private static final String NEW = "default " + "B".repeat(42) + "E=";
    private static final BucketInfo BUCKET = new BucketInfo("bucket", Instant.EPOCH, BucketSettings.DEFAULTS);

    @TempDir
    Path directory;

    private EncryptionKeys keys(String... lines) throws IOException {
        WrappingKeys keys = new WrappingKeys(
                Optional.of(new KeyFile(Files.write(directory.resolve("keys"), List.of(lines)))),
                new SplittableRandom(1));
        keys.load();
        return new EncryptionKeys(keys);
    }

    private static S3Request request(String header, String value) {
        HttpRequest head = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.PUT, "/bucket/key");
        head.headers().set(header, value);
        return S3Request.parse(head, new Sender(InetAddresses.forString("192.0.2.1"), false, ""), List.of(), List.of());
    }

    private static Notes writtenWith(EncryptionKeys keys) {
        return keys.forNewObject(request(EncryptionHeaders.ALGORITHM_HEADER, "AES256"), BUCKET)
                .addTo(Notes.NONE);
    }

    @Test
    void theFirstKeyOfANameWrapsAndAllUnwrap() throws IOException {
        Notes before = writtenWith(keys("# comment", "", OLD, NEW));
        Notes after = writtenWith(keys(NEW, OLD));

        assertThat(keys(NEW, OLD).open(before, Optional.empty())).isInstanceOf(Encryption.Aes.class);
        assertThat(keys(NEW).open(after, Optional.empty())).isInstanceOf(Encryption.Aes.class);
        assertThatThrownBy(() -> keys(NEW).open(before, Optional.empty()))
                .hasMessageContaining("lacks the key 'default'");
    }

    @Test
    void whatAnOlderReleaseHasWrittenWithoutAKeyFileStaysReadable() throws IOException {
        WrappingKeys none = new WrappingKeys(Optional.empty(), new SplittableRandom(1));
        WrappingKey open = new WrappingKey(WrappingKey.Kind.S3, "", new SecretKeySpec(new byte[32], "AES"));
        Notes notes = new Encryption.Aes(open, none.newDataKey()).addTo(Notes.NONE);

        assertThat(new EncryptionKeys(none).open(notes, Optional.empty())).isInstanceOf(Encryption.Aes.class);
        assertThat(keys(NEW).open(notes, Optional.empty())).isInstanceOf(Encryption.Aes.class);
    }

    @Test
    void sseS3IsRefusedWithoutAKeyFile() {
        EncryptionKeys keys = new EncryptionKeys(new WrappingKeys(Optional.empty(), new SplittableRandom(1)));

        assertThatThrownBy(() -> writtenWith(keys)).hasMessageContaining("no encryption keys");
        assertThatThrownBy(() -> keys.named("AES256", Optional.empty())).hasMessageContaining("no encryption keys");
    }

    @Test
    void aBadKeyFileIsRefusedWithoutShowingAKey() {
        assertThatThrownBy(() -> keys(OLD, "short c2VjcmV0"))
                .hasMessageContaining("line 2 of S3_KEY_FILE")
                .hasMessageNotContaining("c2VjcmV0");
        assertThatThrownBy(() -> keys("not-" + OLD)).hasMessageContaining("needs a key with the name 'default'");
        assertThatThrownBy(() -> new KeyFile(directory.resolve("missing")).keys())
                .hasMessageContaining("cannot be read");
        assertThatThrownBy(() -> new KeyFile(Path.of(OLD)).keys())
                .hasMessageContaining("looks like a key")
                .hasMessageNotContaining("AAAA")
                .hasNoCause();
    }

    @Test
    void aKeyOfTheClientMustNotCrossTheNetworkInTheClear() {
        assertThatThrownBy(
                        () -> EncryptionHeaders.ofCustomer(request("x-amz-server-side-encryption-customer-key", "key")))
                .hasMessageContaining("HTTPS");
    }

    /** The values were computed with OpenSSL by the comment of {@code DataKey}. If this test fails, stored objects are lost. */
    @Test
    void theStoredFormatStaysReadable() throws IOException {
        Notes notes = Notes.NONE
                .with("s3.encryption", "S3 default kZ9mT5+AX++HzFLqBFDxDbQsibleKKc1bEC0JRUWjQeVXiDAiK91Rw==")
                .with("s3.checksum", "CRC32:6pVW8g==");

        Encryption encryption = keys(OLD).open(notes, Optional.empty());

        byte[] plain = "more than one block of AES".getBytes(UTF_8);
        assertThat(encryption.encrypt(plain, Encryption.WHOLE))
                .asBase64Encoded()
                .isEqualTo("JKC+qdE6uLDslp2kJtEVdEG5bJ16ubS4Ids=");
        assertThat(encryption.encrypt(plain, "00ff"))
                .asBase64Encoded()
                .isEqualTo("exn79gS3DrQ+FBsmb76/ptgOWUTkZagkybE=");
        assertThat(encryption.checksumIn(notes)).contains(new Checksum(ChecksumAlgorithm.CRC32, "AAAAAA=="));
    }

    @Test
    void kmsHasNoDefaultKeyWithoutAKeyFile() {
        EncryptionKeys keys = new EncryptionKeys(new WrappingKeys(Optional.empty(), new SplittableRandom(1)));

        assertThatThrownBy(() -> keys.forNewObject(request(EncryptionHeaders.ALGORITHM_HEADER, "aws:kms"), BUCKET))
                .hasMessageContaining("no key 'default'");
    }
}
