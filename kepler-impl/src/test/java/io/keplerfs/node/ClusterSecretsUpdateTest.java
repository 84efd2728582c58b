package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerOptions;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An update must not cut a node off from peers that go on with the secret that it had. */
class ClusterSecretsUpdateTest {
    private static final String A = "k5v2q7c4m3x6a2bdq7c4zzy5w3n6t2rj";
    private static final String B = "zyxwvutsrqponmlkjihgfedcba765432";

    private final Store store = InMemoryNetwork.create().newStore();

    @AfterEach
    void close() throws Exception {
        store.close();
    }

    /** Stores what 0.1.0-M8 leaves behind. An empty {@code chosen} means that it used the first configured secret. */
    private void ranWith(List<String> added, String chosen, String... configured) {
        byte[] record = new WireWriter()
                .list(added, WireWriter::text)
                .list(Stream.of(configured).map(Keyring::fingerprint).toList(), WireWriter::text)
                .text(chosen.isEmpty() ? "" : Keyring.fingerprint(chosen))
                .list(List.<String>of(), WireWriter::text)
                .toBytes();
        store.write(tables -> {
                    tables.putSetting("cluster-keys", record);
                    return true;
                })
                .join();
    }

    private List<String> start(String... given) throws IOException {
        return ClusterSecrets.open(store, List.of(given), false).ring().secrets();
    }

    private void assertRefused(String given, String inUse) {
        ClusterSecretsRecord before = store.read(ClusterSecretsRecord::read).join();
        // A supervisor starts the node again.
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> start(given))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(Keyring.fingerprint(inUse), "kepler keys --help")
                    .hasMessageNotContaining(A);
        }
        assertThat(store.read(ClusterSecretsRecord::read).join()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"" + A + "\"", "'" + A + "'", "\ufeff" + A, A + ",", A + " # of May", "# a, b\n" + A})
    void whatSurroundsASecretIsNoPartOfIt(String given) throws IOException {
        ranWith(List.of(), "", A, given);

        assertThat(start(given)).containsExactly(A);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"" + A + "\"", "\ufeff" + A, A + "," + B, A + ",", A + " # of May"})
    void aNodeThatUsedTheWholeTextRefusesToStart(String given) {
        ranWith(List.of(), "", given, A);

        assertRefused(given, given);
    }

    @ParameterizedTest
    @CsvSource({"\ufffd\ufffd", "\u00c3\u00bc"})
    void aNodeThatUsedAMisreadSecretRefusesToStart(String misread) {
        ranWith(List.of(), "", misread + A);

        assertRefused("\u00fc" + A, misread + A);
    }

    @Test
    void aNodeStartsOnceItsClusterUsesThePlainSecret() throws IOException {
        ranWith(List.of(), A, "'" + A + "'", A);

        assertThat(start("'" + A + "'")).containsExactly(A);
    }

    @Test
    void aSecretThatWasChosenAtRunTimeIsNotLost() throws IOException {
        ranWith(List.of(B), B, "\ufffd\ufffd" + A);

        assertRefused("\u00fc" + A, B);
        assertThat(start(B)).containsExactly(B);
    }

    @Test
    void anUpdateMayBeAStepOfARotation() throws IOException {
        ranWith(List.of(), "", A, B);

        assertThat(start(B, A)).containsExactly(B, A);
    }

    @Test
    void afterItsFirstStartTheNodeTakesANewSecret() throws IOException {
        ranWith(List.of(), "", A);

        assertRefused(B, A);
        assertThat(start(A)).containsExactly(A);
        assertThat(start(B)).containsExactly(B);
    }

    @Test
    void aLostSecretIsGivenUpByOneOpenStart() throws IOException {
        ranWith(List.of(), "", A);

        assertThat(ClusterSecrets.open(store, List.of(), true).ring()).isEqualTo(Keyring.NONE);
        assertThat(start(B)).containsExactly(B);
    }

    @Test
    void aSecretThatLooksLikeAVariableNeedsItsMark() throws IOException {
        String variable = "${KEPLER_CLUSTER_SECRET}";
        ranWith(List.of(), "", variable);

        assertThatThrownBy(() -> start(variable)).hasMessageContainingAll("nothing has expanded", "literal:");
        assertThat(start("literal:" + variable)).containsExactly(variable);
    }

    @Test
    void aProgramCannotPassOnASecretThatJavaCouldNotDecode() {
        assertThatThrownBy(() -> KeplerOptions.builder()
                        .clusterSecret("\ufffd\ufffd" + A)
                        .build())
                .hasMessageContaining("could not decode")
                .hasMessageNotContaining(A);
    }
}
