package io.keplerfs.base.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The digests are those of the text {@code hello}. */
class NamedDigestsTest {
    private static final String SHA256 = "LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=";
    private static final String MD5 = "XUFAKrxLKna5cZ2REBfFkg==";

    private static NamedDigests named(String line) {
        return digests(List.of(), List.of(line));
    }

    private static NamedDigests digests(List<String> md5, List<String> contentDigest) {
        return new NamedDigests(name ->
                Map.of("Content-MD5", md5, "Content-Digest", contentDigest).getOrDefault(name, List.of()));
    }

    private static Optional<String> check(NamedDigests digests, String body) {
        body.chars()
                .forEach(next ->
                        digests.update(ByteBuffer.wrap(Character.toString(next).getBytes(US_ASCII))));
        return digests.mismatch();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sha-256=:" + SHA256 + ":",
                "SHA-256=" + SHA256,
                "sha256=:" + SHA256 + ":",
                "sha-256=\"" + SHA256 + "\"",
                "sha-256=:LPJNul-wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ:",
                "sha-256=2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824",
                "blake3=:AA==:, note=\"a,md5=x\",sha-256=:" + SHA256 + ":;by=me,,",
                "sha-512=:m3HSJL1i83hdltRq0+o9czGb+8KJDKra4t/3JRlnPKcjI8PZm6XBHXx6zG4UuMXaDEZjR1wuXDre9G9zvN7AQw==:",
                "sha=:qvTGHdzF6KLavt4PO0gs2a6pQ00=:",
                "md5=:" + MD5 + ":",
                "crc32c=:mnG7TA==:",
                "adler=:BiwCFQ==:",
                "ADLER32=062c0215"
            })
    void eachSpellingIsChecked(String line) {
        assertThat(check(named(line), "hello")).isEmpty();
        assertThat(check(named(line), "jello").orElseThrow()).contains("Content-Digest names");
        assertThat(check(named(line), "")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                MD5,
                MD5 + ", " + MD5,
                "5D41402ABC4B2A76B9719D911017C592",
                "NWQ0MTQwMmFiYzRiMmE3NmI5NzE5ZDkxMTAxN2M1OTI="
            })
    void eachSpellingOfContentMd5IsChecked(String line) {
        assertThat(check(digests(List.of(line), List.of()), "hello")).isEmpty();
        assertThat(check(digests(List.of(line), List.of()), "jello").orElseThrow())
                .contains("Content-MD5 names " + MD5);
    }

    @Test
    void oneRightDigestExcusesNoWrongOne() {
        String right = "sha-256=:" + SHA256 + ":";
        String zeros = "A".repeat(22) + "==";

        assertThat(check(named(right + ", md5=:" + zeros + ":"), "hello")).isPresent();
        assertThat(check(digests(List.of(), List.of("md5=" + zeros, "md5=" + MD5)), "hello"))
                .isPresent();
        assertThat(check(digests(List.of(zeros), List.of(right)), "hello")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {",", "sha-256", "sha-256=::", "sha-384=:AAAA:", "unixsum=30637", "\"", "=", ";"})
    void aHeaderWithoutADigestThatCanBeCheckedIsRefused(String line) {
        for (String header : NamedDigests.DICTIONARIES) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new NamedDigests(name -> name.equals(header) ? List.of(line) : List.of()))
                    .withMessageStartingWith(header + " is ");
        }
    }

    @Test
    void anEmptyHeaderNamesNothing() {
        assertThat(new NamedDigests(name -> List.of("")).isEmpty()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"sha-256=:" + MD5 + ":", "sha-256=undefined", "sha-256=:!:"})
    void aValueThatNoBodyCanHaveIsRefused(String line) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> named(line))
                .withMessageContaining("the base64 of 32 bytes");
    }
}
