package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.Site;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class DescriptionHeaderTest {
    /** A long description is stored under the hash of its JSON, so each byte counts. */
    @Test
    void theDescriptionsOfARecordedBackupAreWrittenAsTheyWereRead() throws IOException {
        String backup = Resources.toString(Resources.getResource("follow/backup-ded580ac.tsv"), UTF_8);
        List<String> samples = Pattern.compile("1 (eyJ[\\w-]+)")
                .matcher(backup)
                .results()
                .map(header -> new String(Base64.getUrlDecoder().decode(header.group(1)), UTF_8))
                .toList();

        assertThat(samples)
                .isNotEmpty()
                .allSatisfy(json -> assertThat(DescriptionHeader.JSON.parse(json))
                        .map(DescriptionHeader.JSON::text)
                        .contains(json));
    }

    @Test
    void metadataAreSortedAndAPartIsAnArray() {
        String sample = """
                {"type":"a/b","metadata":{"a":"<ä>","b":"","c":""},"notes":{"tag":"","pairs":{}},"parts":[[2,5000000000,"t"]]}""";
        Site.Description file = new Site.Description(
                "a/b",
                Map.of("c", "", "b", "", "a", "<ä>"),
                Notes.NONE,
                List.of(new Site.Part(2, 5_000_000_000L, "t")));

        assertThat(DescriptionHeader.JSON.parse(sample)).contains(file);
        assertThat(DescriptionHeader.JSON.text(file)).isEqualTo(sample);
    }
}
