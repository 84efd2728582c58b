package io.keplerfs.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.profile.Profiles;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

class SystemTextTest {
    private static final String GARBLED = "M\ufffdller";

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void anArgumentThatJavaCouldNotDecodeIsRefused() {
        assertThat(SystemText.arguments(List.of("ls", "M\u00fcller"))).containsExactly("ls", "M\u00fcller");
        assertThatThrownBy(() -> SystemText.arguments(List.of("ls", GARBLED)))
                .hasMessageContainingAll("argument 2", "UTF-8", "bin/kepler");
    }

    @Test
    void onlyTheVariablesThatAreReadMustBeText() {
        Map<String, String> decoded = Map.of("ZONE", GARBLED);

        assertThat(SystemText.variables(decoded, "SEEDS"::equals)).isEqualTo(decoded);
        assertThatThrownBy(() -> SystemText.variables(decoded, "ZONE"::equals))
                .hasMessageContaining("ZONE")
                .hasMessageNotContaining("ller");
    }

    @Test
    void soundVariablesDoNotMakeACommandLoadTheSettingsOfANode() {
        Map<String, String> sound = Map.of("PATH", "/bin");
        assertThat(SystemText.variables(sound, name -> {
                    throw new AssertionError(name);
                }))
                .isEqualTo(sound);
    }

    @Test
    void aGarbledHomeDoesNotHideTheDefaultProfile() {
        assertThatThrownBy(() -> Profiles.chosenBy(Map.of("HOME", "/home/" + GARBLED)))
                .hasMessageContainingAll("HOME", "could not decode");
    }
}
