package io.keplerfs.follow.targets;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TargetsFileTest {
    private static final String OFFSITE = """
            {"offsite": {"kind": "s3", "url": "http://127.0.0.1:9000", "bucket": "copy", "accessKeyId": "id",
                         "secretAccessKey": "SECRET"}}""";

    @TempDir
    private Path directory;

    private Path file(String text) throws IOException {
        return Files.writeString(directory.resolve("targets.json"), text);
    }

    @Test
    void theFileOfAnyEditorGivesWhatTheBuilderDoes() throws IOException {
        Target built =
                Target.s3("offsite", "http://127.0.0.1:9000", "id", "SECRET").withBucket("copy");

        assertThat(TargetsFile.read(file(OFFSITE))).containsExactly(built);
        assertThat(TargetsFile.read(file("\uFEFF" + OFFSITE.replace("\n", "\r\n"))))
                .containsExactly(built);
        Path wide = Files.writeString(directory.resolve("wide"), OFFSITE, UTF_16);
        assertThatThrownBy(() -> TargetsFile.read(wide)).hasMessageContainingAll(wide.toString(), "Save it as UTF-8");
        assertThatThrownBy(() -> TargetsFile.merge(Optional.of(file(OFFSITE)), List.of(built)))
                .hasMessage("target 'offsite' is named twice");
    }

    @Test
    void eachOptionalFieldHasItsValue() throws IOException {
        List<Target> targets = TargetsFile.read(file("""
                {"cloud": {"Kind": "S3", "url": "HTTPS://s3.example.com", "access_key_id": "id", "secret-access-key": "s",
                           "region": "eu-1", "bandwidth": "2.5 MB/s", "buckets": ["logs-*", "photos"], "caFile": null,
                           "prefix": "/backups/shop", "history": false},
                 "other": {"kind": "kepler", "url": ["a:3000", "b:3000"], "caFile": "ca.pem"}}"""));

        Target cloud = targets.get(0);
        assertThat(cloud.url()).hasToString("https://s3.example.com");
        assertThat(targets).extracting(Target::prefix).containsExactly("backups/shop/", "");
        assertThat(targets).extracting(Target::keepsHistory).containsExactly(false, true);
        assertThat(cloud.region()).hasValue("eu-1");
        assertThat(cloud.bytesPerSecond()).hasValue(2_500_000);
        assertThat(List.of("logs-1", "photos", "photos2", "log"))
                .filteredOn(cloud::allows)
                .containsExactly("logs-1", "photos");
        assertThat(targets.get(1).urls()).hasToString("[http://a:3000, http://b:3000]");
        assertThatThrownBy(() -> TargetsFile.merge(Optional.empty(), targets))
                .hasMessageStartingWith("target 'other': field 'caFile'");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "s3"                    | "ftp"                       | target 'offsite': field 'kind' must be s3, kepler or webhook
            "s3"                    | "webhook"                   | target 'offsite': the kind webhook has no field 'accessKeyId'
            "bucket"                | "buket"                     | target 'offsite': the kind s3 has no field 'buket'. It has kind, url
            "id"                    | ""                          | target 'offsite': field 'accessKeyId' is missing or empty
            "id"                    | {"a": "SECRET"}             | target 'offsite': field 'accessKeyId' must be a text
            "SECRET"                | "SECRET 2"                  | field 'secretAccessKey' may have only printable
            "SECRET"                | SECRET                      | not valid JSON at line 2
            "copy"                  | "Copy!"                     | field 'bucket': 'Copy!' is not a bucket name
            "bucket": "copy"        | "bandwidth": 20             | field 'bandwidth': it needs a unit
            "bucket": "copy"        | "bandwidth": "100Mbps"      | field 'bandwidth': '100Mbps' may count bits
            "bucket": "copy"        | "buckets": []               | field 'buckets': it names no bucket
            "bucket": "copy"        | "URL": "http://a"           | field 'url' is given twice
            http://127.0.0.1:9000   | http://id:SECRET@127.0.0.1  | field 'url': it takes no user and no password
            http://127.0.0.1:9000   | 127.0.0.1/SECRET x          | field 'url': an address such as
            "copy"                  | ""                          | field 'bucket' is empty
            "SECRET"                | "${SECRET}"                 | field 'secretAccessKey': it has a variable
            "bucket": "copy"        | "region": "${REGION}"       | field 'region': it has a variable
            "bucket": "copy"        | "encryption": ""            | field 'encryption' is empty
            "bucket": "copy"        | "encryption": "rot13"       | field 'encryption': it must be
            "bucket": "copy"        | "proxy": "socks5://a:SECRET@b:1" | field 'proxy': an HTTP proxy
            "bucket": "copy"        | "prefix": ""                | field 'prefix' is empty
            "bucket": "copy"        | "prefix": "/"               | field 'prefix': '/' is no folder
            "bucket": "copy"        | "prefix": "a/../b"          | field 'prefix': 'a/../b' is no folder
            "bucket": "copy"        | "prefix": "a.versions"      | field 'prefix': 'a.versions' is no folder
            "bucket": "copy"        | "history": "never"          | field 'history': it must be true or false
            "bucket": "copy"        | "credentials": "SECRET"     | field 'credentials': it must be aws
            "bucket": "copy"        | "credentials": "aws"        | field 'credentials' takes the place of the access key
            "offsite"               | "off/site"                  | 'off/site' is not the name of a target
            """)
    void aMistakeIsNamedWithoutTheSecret(String right, String wrong, String message) {
        assertThatThrownBy(() -> TargetsFile.read(file(OFFSITE.replace(right, wrong))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("TARGETS_FILE", message)
                .satisfies(refused ->
                        assertThat(Throwables.getStackTraceAsString(refused)).doesNotContain("SECRET"));
    }

    @Test
    void credentialsFollowTheFileUnlessItIsBrokenOrNamesAnotherServer() throws IOException {
        Target target = TargetsFile.merge(Optional.of(file(OFFSITE)), List.of()).get("offsite");
        TargetCredentials next = TargetCredentials.temporary("id", "NEXT", "token");

        file(OFFSITE.replace("\"SECRET\"", "\"NEXT\", \"sessionToken\": \"token\""));
        assertThat(target.credentials()).isEqualTo(next);
        file("{\"offsite\": ");
        assertThat(target.credentials()).isEqualTo(next);
        file(OFFSITE.replace("9000", "9001"));
        assertThat(target.credentials()).isEqualTo(next);
    }

    @Test
    void noTextOfATargetOrOfTheOptionsHasASecret() {
        Target hook = Target.webhook("hook", "https://example.com:8443/SECRET?token=SECRET", "SECRET");

        assertThat(hook).hasToString("hook (webhook at https://example.com:8443)");
        assertThat(KeplerOptions.builder().targets(List.of(hook)).build().toString())
                .doesNotContain("SECRET");
    }
}
