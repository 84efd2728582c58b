package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilePathTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kepler:site/a/",
                "\"kepler://site/a/\"",
                " kepler://site/a/",
                "\ufeffkepler://site/a/",
                "kepler://site/a/\r",
                "kepler://site/a/ ",
                "'s3://site/a/'"
            })
    void aLocationNeverBecomesALocalDirectory(String text) {
        assertThat(FilePath.hasScheme(text)).isTrue();
        assertThat(FilePath.parseFolder(text)).isEqualTo(new FilePath("site", "a/"));
        assertThatThrownBy(() -> FolderFlags.directory(text)).hasMessageContaining("is a name in the cluster");
        assertThatThrownBy(() -> FilePath.refuseAsLocalFile(text)).hasMessageContaining("is a name in the cluster");
    }

    @Test
    void theKeyOfAFileKeepsABlankAtItsEnd() {
        assertThat(FilePath.parse("kepler://site/a ").key()).isEqualTo("a ");
        assertThat(FilePath.parse("\"kepler://site/a\"\r").key()).isEqualTo("a");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "site/%s",
                "kepler://site/%s",
                " kepler://site/%s",
                "'kepler://site/%s'",
                "\"kepler:site/%s\" # the last one"
            })
    void aHashSignBelongsToTheName(String form) {
        assertThat(FilePath.parse(form.formatted("Invoice # 12.pdf")).key()).isEqualTo("Invoice # 12.pdf");
        assertThat(FilePath.parseFolder(form.formatted("Order # 7")).key()).isEqualTo("Order # 7");
    }

    @ParameterizedTest
    @ValueSource(strings = {"kepler://site/", "kepler:site/", "s3://site/"})
    void aFolderKeepsABlankOnlyBeforeASlash(String bucket) {
        assertThat(FilePath.parseFolder(bucket + "a ").key()).isEqualTo("a");
        assertThat(FilePath.parseFolder(bucket + "a /").key()).isEqualTo("a /");
        assertThat(FilePath.parseFolder(bucket + "a\u00a0").key()).isEqualTo("a");
        assertThat(FilePath.parseFolder(bucket + "a\r").key()).isEqualTo("a");
        assertThat(FilePath.parseFolder(bucket.replace("site/", "site "))).isEqualTo(new FilePath("site", ""));
    }
}
