package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.spi.Keyring;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An update must not change the secret with which a node talks to its peers. */
class ConfiguredSecretsTest {
    private static final String A = "k5v2q7c4m3x6a2bdq7c4zzy5w3n6t2rj";
    private static final String B = "zyxwvutsrqponmlkjihgfedcba765432";

    private static Keyring start(String given, Keyring before) {
        return new Keyring(ConfiguredSecrets.choose(
                List.of(given),
                before.secrets().stream().map(Keyring::fingerprint).toList()));
    }

    private static void assertUnderstandEachOther(Keyring one, Keyring other) {
        assertThat(one.accepts(other) && other.accepts(one))
                .as("%s and %s", one, other)
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"" + A + "\"", "'" + A + "'", "\ufeff" + A, A + "," + B, A + ",", A + " # of May"})
    void anUpdatedNodeUnderstandsOldAndNewOnes(String given) {
        Keyring old = Keyring.of(given);
        Keyring updated = start(given, old);
        Keyring added = start(given, Keyring.NONE);

        assertUnderstandEachOther(updated, old);
        assertUnderstandEachOther(updated, added);
        assertUnderstandEachOther(added, Keyring.of(A));
        assertThat(start(given, updated)).isEqualTo(updated);
        assertThat(start(given, added)).isEqualTo(added);
    }

    @Test
    void onlyANodeThatHasRunWithAnUnexpandedVariableKeepsIt() {
        String variable = "${KEPLER_CLUSTER_SECRET}";
        Keyring old = Keyring.of(variable);

        assertThatThrownBy(() -> start(variable, Keyring.NONE)).hasMessageContaining("nothing has expanded");
        assertThatThrownBy(() -> start(variable, Keyring.of(A))).hasMessageContaining("literal:");
        assertThat(start(variable, old)).isEqualTo(old);
        assertThat(start("literal:" + variable, Keyring.NONE)).isEqualTo(old);
    }

    @Test
    void anUpdateInTheMiddleOfAChangeOfTheSecretLosesNoPeer() {
        List<String> given = List.of(A, "'" + B + "'");
        List<String> before = given.stream().map(Keyring::fingerprint).toList();

        assertUnderstandEachOther(
                new Keyring(ConfiguredSecrets.choose(given, before)), new Keyring(List.of(given.get(1), A)));
    }

    @Test
    void onlyANodeThatHasRunWithACommentKeepsIt() {
        String file = "# the cluster secret, as of last May\n" + A;
        Keyring old = new Keyring(List.of("# the cluster secret", "as of last May", A));

        assertThat(start(file, old)).isEqualTo(old);
        assertThat(start(file, Keyring.NONE)).isEqualTo(Keyring.of(A));
        assertThat(start(A, old)).isEqualTo(Keyring.of(A));
    }

    @ParameterizedTest
    @CsvSource({"'', \ufffd\ufffd", "\", \ufffd\ufffd", "'', \u00c3\u00bc"})
    void onlyANodeThatHasRunWithAMisreadSecretKeepsIt(String quote, String misread) {
        String given = quote + "\u00fc" + A + quote;
        Keyring old = Keyring.of(quote + misread + A + quote);
        Keyring updated = start(given, old);

        assertUnderstandEachOther(updated, old);
        assertThat(updated.secrets()).contains("\u00fc" + A);
        assertThat(start(given, updated)).isEqualTo(updated);
        assertThat(start(given, Keyring.NONE).accepts(old)).isFalse();
        assertThat(start(B, updated)).isEqualTo(Keyring.of(B));
    }

    @Test
    void aMisreadSecondSecretStaysAccepted() {
        List<String> before = List.of(Keyring.fingerprint(A), Keyring.fingerprint("\ufffd\ufffd" + B));

        assertThat(ConfiguredSecrets.choose(List.of(A, "\u00fc" + B), before))
                .containsExactly(A, "\u00fc" + B, "\ufffd\ufffd" + B);
    }
}
