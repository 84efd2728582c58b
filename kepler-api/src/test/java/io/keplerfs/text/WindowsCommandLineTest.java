package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.util.List;
import org.junit.jupiter.api.Test;

class WindowsCommandLineTest {
    private static final Charset WESTERN = Charset.forName("windows-1252");

    @Test
    void quotesGroupWordsAndEverythingElseStays() {
        assertThat(WindowsCommandLine.split(" *.tmp\t\"a  b\" \"\" --to=\"c d\"e İ報告 'f' \"open end"))
                .containsExactly("*.tmp", "a  b", "", "--to=c de", "İ報告", "'f'", "open end");
    }

    @Test
    void backslashesEscapeOnlyBeforeAQuote() {
        assertThat(WindowsCommandLine.split("\\\\host\\share\\ \"C:\\a b\\\\\" a\\\"b a\\\\\\\"b \"c\"\" d\""))
                .containsExactly("\\\\host\\share\\", "C:\\a b\\", "a\"b", "a\\\"b", "c\" d");
    }

    @Test
    void withoutTheLauncherAQuestionMarkMayBeALostCharacter() {
        List<String> lost = List.of("rm", "photos/??.txt");
        List<String> query =
                List.of("https://example.com/hook?token=1", "Müller", "--exclude=?.tmp", "--include", "a?");

        assertThatThrownBy(() -> WindowsCommandLine.arguments(lost, WESTERN))
                .hasMessageContainingAll("argument 2", "kepler.cmd");
        assertThat(WindowsCommandLine.arguments(lost, UTF_8)).isEqualTo(lost);
        assertThat(WindowsCommandLine.arguments(query, WESTERN)).isEqualTo(query);
    }
}
