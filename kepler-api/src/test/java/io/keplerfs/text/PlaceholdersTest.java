package io.keplerfs.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlaceholdersTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "${HOOK_SECRET}",
                "\"${S}\"",
                "${HOOK_SECRET:-fallback}",
                "${HOOK_SECRET:?is needed}",
                "${app.hook-secret}",
                "${env:HOOK_SECRET}",
                "$HOOK_SECRET",
                "$(HOOK_SECRET)",
                "%HOOK_SECRET%",
                "{{ vault_hook_secret }}",
                "{{.Values.secret}}",
                "${{ secrets.HOOK }}",
                "Bearer ${TOKEN}",
                "kfs_app_${app.keySecret}",
                "https://example.com/hooks/${TOKEN}?a=b"
            })
    void anUnexpandedVariableIsNoValueAndNoSecret(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> Placeholders.requireNone(text));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Placeholders.secret(text))
                .withMessageContaining("literal:")
                .withMessageNotContaining(text);
        assertThat(Placeholders.secret("literal:" + text)).isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "pa$$word-with-dollars",
                "$ecretPassword123456",
                "$2b$12$R9h/cIPz0gi.URNNX3kh2O",
                "k9${x}Qw8{zT$(1)e77Lm",
                "Zq${aB3x}0pLw8-Ty62Rr",
                "https://example.com/a%20B%2Fc",
                "literal:an-ordinary-secret"
            })
    void aPasswordWithSuchCharactersStaysAsItIs(String text) {
        assertThat(Placeholders.secret(text)).isEqualTo(text);
    }
}
