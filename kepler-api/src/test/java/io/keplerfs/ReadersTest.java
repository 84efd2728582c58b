package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.settings.Settings;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.HostText;
import io.keplerfs.text.PathText;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives the readers of {@code io.keplerfs.text} what people type, and what the product prints. */
class ReadersTest {
    private static final String A = "k5v2q7c4m3x6a2bdq7c4zzy5w3n6t2rj";
    private static final String B = "zyxwvutsrqponmlkjihgfedcba765432";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2030-01-31T10:00:07Z | 10:00:07.999",
                "2030-01-31T10:00:07.000Z | 10:00:07.999",
                "2030-01-31 11:00:07+01:00 | 10:00:07.999",
                "Thu, 31 Jan 2030 10:00:07 GMT | 10:00:07.999",
                "2030-01-31T10:00:07.250Z | 10:00:07.250",
                "2030-01-31T11:00+01:00 | 10:00:00",
                "2030-01-31 | 00:00:00",
                "1h ago | 10:00:00"
            })
    void aRestoreToAWholeSecondIncludesTheVersionsThatShowIt(String text, String time) {
        assertThat(TimeText.restorePoint(text, Instant.parse("2030-01-31T11:00:00Z")))
                .isEqualTo("2030-01-31T" + time + "Z");
    }

    @ParameterizedTest
    @CsvSource({
        "500ms, PT0.5S",
        "1h30m, PT90M",
        "3 min 20 s, PT200S",
        "0.4 s, PT0.4S",
        "1.5H, PT90M",
        "pt10m, PT10M",
        "2 weeks, P14D",
        "0, PT0S"
    })
    void aTimeIsRead(String text, Duration expected) {
        assertThat(TimeText.duration(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10", "1h30", "-5s", "PT-5S", "1,5h", "1.500s", "1y", "999999999999999999w"})
    void anUnclearTimeIsRefused(String text) {
        assertThatThrownBy(() -> TimeText.duration(text)).hasMessageContaining("not a time with a unit");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1M", "'6 M'", "1.5M", "1M15d", "1M ago"})
    void aCapitalMMayBeMonthsOrMinutes(String text) {
        assertThatThrownBy(() -> TimeText.seconds(text)).hasMessageContaining("months or minutes");
        assertThatThrownBy(() -> TimeText.past(text, Instant.EPOCH)).hasMessageContaining("months or minutes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1m", "1MIN", "0H1M", "1M0S", "PT1M", "60000MS"})
    void otherSpellingsOfAMinuteAreClear(String text) {
        assertThat(TimeText.age(text)).isEqualTo(Duration.ofMinutes(1));
        assertThat(TimeText.duration(text)).isEqualTo(Duration.ofMinutes(1));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2030-01-31T09:00:00.000Z",
                "2030-01-31t09:00z",
                "2030-01-31T09:00",
                "2030-01-31 9:00:00",
                "2030-01-31 09:00 UTC",
                "2030-01-31T10:00+01",
                "2030-01-31 10:00:00 +0100",
                "2030-01-31T03:30-05:30",
                "2h ago",
                "120 minutes ago",
                "PT2H"
            })
    void aPastTimeIsReadAsPeopleTypeIt(String text) {
        assertThat(TimeText.notInFuture(text, Instant.parse("2030-01-31T11:00:00Z")))
                .isEqualTo("2030-01-31T09:00:00Z");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "12:00", "2030-02-30", "2030-01-31T25:00", "2030-01-31 09:00 CET", "01/02/2030", "1900000000"
            })
    void anUnclearPastTimeIsRefused(String text) {
        assertThatThrownBy(() -> TimeText.past(text, Instant.EPOCH)).hasMessageContaining("'2h ago'");
    }

    @Test
    void aPointInTimeNeedsItsZoneUnlessItIsADate() {
        Instant noon = Instant.parse("2030-01-31T12:00:00Z");

        assertThat(TimeText.instant("2030-01-31 13:00+01:00", Instant.EPOCH)).isEqualTo(noon);
        assertThat(TimeText.instant("2030-01-31", Instant.EPOCH)).isEqualTo(noon.minus(Duration.ofHours(12)));
        assertThat(TimeText.instant("PT1H", noon)).isEqualTo(noon.plusSeconds(3600));
        assertThatThrownBy(() -> TimeText.instant("2030-01-31T12:00", noon)).hasMessageContaining("zone");
    }

    @ParameterizedTest
    @CsvSource({"512 B, 512, 512", "4.5 MB, 4500000, 4718592", "4mib, 4194304, 4194304", "16k, 16000, 16384", "7, 7, 7"
    })
    void aSizeIsRead(String text, long decimal, long binary) {
        assertThat(SizeText.DECIMAL.bytes(text)).isEqualTo(decimal);
        assertThat(SizeText.BINARY.bytes(text)).isEqualTo(binary);
        assertThat(SizeText.DECIMAL.bytesPerSecond(text + "/s", 1)).isEqualTo(decimal);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1,5MB", "1.000", "1.000 kB", "1.5", "-1", "20Mbps", "20 Mbit/s", "20Mb/s", "99EB"})
    void anUnclearRateIsRefused(String text) {
        assertThatThrownBy(() -> SizeText.DECIMAL.bytesPerSecond(text, 1)).isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"[::1]:1,[::2]:2", "[::1]:1 ; [::2]:2,", "[\"[::1]:1\", '[::2]:2']", "'[::1]:1\n[::2]:2'"})
    void aListIsRead(String text) {
        assertThat(Words.list(text)).containsExactly("[::1]:1", "[::2]:2");
    }

    @ParameterizedTest
    @CsvSource({
        "A.example:1, a.example:1",
        "::1:4000, [::1]:4000",
        "fd00::5, [fd00::5]",
        "[fe80::1%Eth0]:1, [fe80::1%Eth0]:1"
    })
    void aSeedIsRead(String text, String expected) {
        assertThat(HostText.seed(text)).isEqualTo(expected);
    }

    @Test
    void aUrlNeedsNoScheme() {
        assertThat(HostText.urls("localhost:3000, [::1]:1, HTTPS://A/, files.example:443,"))
                .map(URI::toString)
                .containsExactly("http://localhost:3000", "http://[::1]:1", "https://a/", "https://files.example:443");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "s3://", "S3://", "kepler://", "kepler:"})
    void theKeyOfAFileStaysAsItIs(String scheme) {
        assertThat(BucketAndKey.parse(scheme + "docs// 'a%20#?' ")).isEqualTo(new BucketAndKey("docs", "/ 'a%20#?' "));
        assertThat(BucketAndKey.bucketOnly(scheme + "docs/")).isEqualTo("docs");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aDirectoryThatExistsUnderItsLiteralNameWins(@TempDir Path home) throws IOException {
        String typed = home + "/store\r";
        assertThat(PathText.setting(typed)).isEqualTo(home.resolve("store"));

        Files.createDirectory(Path.of(typed));
        Files.createDirectory(home.resolve("store"));
        assertThat(PathText.setting(typed)).isEqualTo(Path.of(typed));
    }

    @Test
    void aTildeIsTheHomeDirectory() {
        assertThat(PathText.setting("\"~/kepler\""))
                .isAbsolute()
                .hasFileName("kepler")
                .isEqualTo(KeplerOptions.local("a", Path.of("~/kepler")).build().dataDirectory());
    }

    @Test
    void aFileOfSecretsIsReadAsEditorsSaveIt(@TempDir Path home) throws IOException {
        for (byte[] content : List.of(
                ("\ufeff" + A + "\r\n").getBytes(UTF_8),
                ("# the secret of the cluster, which all of the nodes share\n\n" + A + "\n" + B).getBytes(UTF_8),
                ("#" + B + "\n'" + A + "'").getBytes(UTF_8),
                (A + "  # since May, see the ticket").getBytes(UTF_8),
                ("\"" + A + ", " + B + "\"").getBytes(UTF_8))) {
            Path file = Files.write(Files.createTempFile(home, "secret", ""), content);

            assertThat(Credentials.from(Map.of("CLUSTER_SECRET_FILE", file + "\r")))
                    .isEqualTo(Credentials.root(A));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "UTF-16LE", "UTF-16BE", "ISO-8859-1"})
    void aFileOfSecretsInAnotherEncodingIsRefusedByName(String charset, @TempDir Path home) throws IOException {
        String text = charset.startsWith("ISO") ? "\u00fc" + A : A;
        Path file = Files.write(Files.createTempFile(home, "secret", ""), text.getBytes(Charset.forName(charset)));

        assertThatThrownBy(() -> Credentials.from(Map.of("CLUSTER_SECRET_FILE", file.toString())))
                .hasMessageContainingAll(file.toString(), "Save it as UTF-8")
                .hasMessageNotContaining(A);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"#" + A, "# " + A, "ab," + A, A + ",ab", "\"" + A, "it's a 'long' phrase # of words", A + "#1"})
    void aPasswordKeepsItsPunctuation(String secret) {
        assertThat(KeplerOptions.builder().clusterSecret(secret).build().clusterSecrets())
                .containsExactly(secret);
        assertThat(KeplerOptions.builder()
                        .clusterSecrets(List.of(secret, B))
                        .build()
                        .clusterSecrets())
                .containsExactly(secret, B);
    }

    @Test
    void zonesThatLookTheSameAreOne() {
        assertThat(KeplerOptions.builder().zone("Ko\u0308ln\u00a01").build().zone())
                .isEqualTo("K\u00f6ln 1");
    }

    @Test
    void theNumberOfARackIsNoComment() {
        assertThat(List.of("rack # 12", "hall # B", "'rack # 2b'", "rack # 3 # by the door", "eu-1 # Frankfurt"))
                .map(zone -> KeplerOptions.builder().zone(zone).build().zone())
                .containsExactly("rack # 12", "hall # B", "rack # 2b", "rack # 3", "eu-1");
    }

    @Test
    void theApiTakesWhatOtherPartsPrint() {
        assertThat(PutOptions.ifMatch("\"abc\"").ifMatch()).contains("abc");
        assertThat(Durability.parse("ALL")).isEqualTo(Durability.ALL);
        assertThat(new Credentials("Bearer kfs_a_b")).isEqualTo(Credentials.of("a", "b"));
        assertThat(KeplerOptions.builder().clusterSecret(A + "," + B).build().clusterSecrets())
                .containsExactly(A, B);
        assertThat(KeplerOptions.builder().bindHost("[::1]").build().advertiseHost())
                .isEqualTo("::1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1d6M", "1D6M", "2w 6 M", "6M12h", "1h6M2d", "'1d6M'", "1d6M # note", "30s6M"})
    void anAgeThatDeletesTakesNoCapitalMThatMayBeMonths(String text) {
        assertThat(TimeText.duration(text)).as("a time that deletes nothing").isPositive();
        assertThatThrownBy(() -> TimeText.age(text)).hasMessageContaining("months or minutes");
        assertThatThrownBy(() -> TimeText.restorePoint(text, Instant.EPOCH)).hasMessageContaining("months or minutes");
        assertThatThrownBy(() -> Settings.TRASH_RETENTION.kind().reader().apply(text))
                .hasMessageContaining("months or minutes");
        assertThatThrownBy(() -> Settings.COLLECT_AFTER.kind().reader().apply(text))
                .hasMessageContaining("months or minutes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1d6m", "1D0H6M", "1d 6MIN", "P1DT6M", "1 day 0 hours 6 M", "1d5M60S"})
    void anAgeTakesMinutesThatAreClear(String text) {
        assertThat(TimeText.age(text)).isEqualTo(Duration.ofDays(1).plusMinutes(6));
    }
}
