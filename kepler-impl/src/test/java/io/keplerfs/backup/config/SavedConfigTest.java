package io.keplerfs.backup.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The file of a configuration: its fixture, what editors make of it, and damage. */
class SavedConfigTest {
    private static final String PASSPHRASE = "caf\u00e9 au lait for the fixture";
    private static final Instant TIME = Instant.parse("2026-03-01T12:00:00Z");
    private static final ClusterConfig CONFIG = new ClusterConfig(
            new UUID(1, 2),
            TIME,
            List.of(new ClusterConfig.BucketConfig(
                    new BucketInfo("photos", TIME, new BucketSettings(Versioning.ON, true, Map.of("team", "Zo\u00eb"))),
                    Quota.NONE.withBytes(Long.MAX_VALUE).withFiles(0),
                    List.of(
                            new ClusterConfig.Follower(
                                    "offsite",
                                    new Mirrors.Rule(FollowerStatus.Kind.MIRROR, true, Map.of("deletes", "false"))),
                            new ClusterConfig.Follower(
                                    "hook",
                                    new Mirrors.Rule(
                                            FollowerStatus.Kind.WEBHOOK,
                                            false,
                                            Map.of("0.events", "s3:ObjectCreated:*")))))),
            List.of(new AccessKeys.Created(
                    new AccessKey(
                            "app",
                            "the app",
                            Rights.NONE.with(Right.READ, "pho*").with(Right.OPERATE, "*"),
                            TIME,
                            Optional.of(TIME),
                            true,
                            new User("ann", "Ann", Optional.of("ann@example.com"))),
                    "the-secret-of-the-app")));

    @TempDir
    private Path home;

    /** It has few iterations, so that it opens fast. Never write it again. */
    private static String fixture() throws IOException {
        return Files.readString(Path.of("src/test/resources/config/format-1.config"));
    }

    private ClusterConfig load(byte[] bytes, String passphrase) throws IOException {
        return SavedConfig.load(Files.write(home.resolve("file"), bytes), passphrase);
    }

    private void assertRefused(String text, String passphrase, String why) {
        assertThatThrownBy(() -> load(text.getBytes(UTF_8), passphrase))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(why);
    }

    @Test
    void formatOneOpensHoweverAnEditorHasSavedIt() throws IOException {
        String text = fixture();
        for (String saved : List.of(
                text,
                "\uFEFF" + text,
                text.replace("\n", " \r\n\t"),
                text.replace("\n", "\r"),
                text.replace("\n", ""),
                text.replace(" ", "\u00a0"),
                "# Zo\u00eb\n" + text + "Regards")) {
            for (String charset : List.of("UTF-8", "UTF-16", "UTF-16LE", "windows-1252")) {
                assertThat(load(saved.getBytes(Charset.forName(charset)), PASSPHRASE))
                        .isEqualTo(CONFIG);
            }
        }
        assertThat(load(text.getBytes(UTF_8), PASSPHRASE.replace("\u00e9", "e\u0301")))
                .isEqualTo(CONFIG);
    }

    @Test
    void damageIsToldFromAWrongPassphrase() throws IOException {
        String text = fixture();
        for (int at = text.indexOf('\n') + 1; at < text.indexOf("-----END") - 5; at += 13) {
            assertRefused(text.substring(0, at), PASSPHRASE, "damaged");
            assertRefused(
                    text.substring(0, at) + (text.charAt(at) == 'A' ? 'B' : 'A') + text.substring(at + 1),
                    PASSPHRASE,
                    "damaged");
        }
        assertRefused(text, "another", "passphrase is wrong");
        assertRefused(text, "", "passphrase is wrong");
        assertRefused("", PASSPHRASE, "lacks the line");
        assertRefused(text + text, PASSPHRASE, "several");
        assertRefused(ConfigEnvelope.seal("{}", PASSPHRASE, 1, new Random(1)), PASSPHRASE, "no configuration");
    }

    @ParameterizedTest
    @CsvSource({"0, has format 65", "1, iterations", "50, forged"})
    void aChangeWithAMatchingChecksumIsRefused(int offset, String why) throws IOException {
        String body = fixture().split("-----", -1)[2];
        byte[] bytes = Base64.getMimeDecoder().decode(body);
        bytes[offset] ^= 64;
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - 4);
        ByteBuffer.wrap(bytes).putInt(bytes.length - 4, (int) crc.getValue());
        assertRefused(fixture().replace(body, Base64.getEncoder().encodeToString(bytes)), PASSPHRASE, why);
    }

    @Test
    void aWrittenTextHidesItsContent() throws IOException {
        String text = ConfigEnvelope.seal(ConfigJson.CONFIG.text(CONFIG), PASSPHRASE, 1, new Random(1));
        assertThat(new String(Base64.getMimeDecoder().decode(text.split("-----", -1)[2]), UTF_8))
                .doesNotContain("the-secret", "photos");
        assertThat(load(text.getBytes(UTF_8), PASSPHRASE)).isEqualTo(CONFIG);
        assertThatThrownBy(() -> ConfigEnvelope.seal("", "short", 1, new Random(1)))
                .hasMessageContaining("at least 16");
    }

    @Test
    void theLineAndTheTextOfAPassphraseFileOpenEachOthersExports() throws IOException {
        String text = ConfigEnvelope.seal(ConfigJson.CONFIG.text(CONFIG), PASSPHRASE + "\n", 1, new Random(1));
        assertThat(load(text.getBytes(UTF_8), PASSPHRASE)).isEqualTo(CONFIG);
        assertThat(load(fixture().getBytes(UTF_8), "# of the backup\r\n" + PASSPHRASE + "\r\n"))
                .isEqualTo(CONFIG);
    }

    @Test
    void aMarkerLineIsFoundAcrossTwoReads() throws IOException {
        for (int before = 7000; before < 8300; before += 17) {
            assertThat(load(("x".repeat(before) + fixture()).getBytes(UTF_8), PASSPHRASE))
                    .isEqualTo(CONFIG);
        }
    }
}
