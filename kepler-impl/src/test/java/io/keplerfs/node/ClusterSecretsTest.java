package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClusterSecretsTest {
    private static final String OLD = "the old secret of the cluster";
    private static final String NEW = "the new secret of the cluster";
    private static final String OTHER = "another secret of the cluster";

    private final Store store = InMemoryNetwork.create().newStore();

    @AfterEach
    void close() throws Exception {
        store.close();
    }

    private ClusterSecrets startWith(String... configured) throws IOException {
        return ClusterSecrets.open(store, List.of(configured), false);
    }

    private static String fingerprint(String secret) {
        return Keyring.fingerprint(secret);
    }

    @Test
    void theConfiguredSecretsComeInTheirOrder() throws Exception {
        ClusterSecrets keys = startWith(OLD, NEW);

        assertThat(keys.ring()).isEqualTo(new Keyring(List.of(OLD, NEW)));
        assertThat(keys.list())
                .containsExactly(
                        new ClusterKeys.Key(fingerprint(OLD), true, true),
                        new ClusterKeys.Key(fingerprint(NEW), false, true));
    }

    @Test
    void everyChangeIsInEffectAtOnceAndSurvivesARestart() throws Exception {
        List<Keyring> effects = new ArrayList<>();
        ClusterSecrets keys = startWith(OLD);
        keys.onChange(effects::add);

        assertThat(keys.add(NEW)).isEqualTo(new ClusterKeys.Key(fingerprint(NEW), false, false));
        assertThat(startWith(OLD).ring()).isEqualTo(new Keyring(List.of(OLD, NEW)));
        keys.use(fingerprint(NEW));
        assertThat(startWith(OLD).ring()).isEqualTo(new Keyring(List.of(NEW, OLD)));
        keys.remove(fingerprint(OLD));
        assertThat(startWith(OLD).ring()).isEqualTo(Keyring.of(NEW));

        assertThat(effects)
                .containsExactly(
                        Keyring.of(OLD),
                        new Keyring(List.of(OLD, NEW)),
                        new Keyring(List.of(NEW, OLD)),
                        Keyring.of(NEW));
    }

    @Test
    void theConfigurationCanBeChangedLater() throws Exception {
        ClusterSecrets keys = startWith(OLD);
        keys.add(NEW);
        keys.use(fingerprint(NEW));
        keys.remove(fingerprint(OLD));

        assertThat(startWith(NEW).ring()).isEqualTo(Keyring.of(NEW));
        assertThat(startWith(NEW, OLD).ring()).as("named anew").isEqualTo(new Keyring(List.of(NEW, OLD)));
    }

    @Test
    void aNewFirstConfiguredSecretReplacesTheChosenOne() throws Exception {
        ClusterSecrets keys = startWith(OLD);
        keys.add(NEW);
        keys.use(fingerprint(NEW));

        keys.add(OTHER);

        assertThat(startWith(OTHER).ring()).isEqualTo(new Keyring(List.of(OTHER, NEW)));
    }

    @Test
    void aStartWithAnUnknownSecretEndsTheAddedOnes() throws Exception {
        startWith(OLD).add(NEW);

        assertThat(startWith(OTHER).ring()).isEqualTo(Keyring.of(OTHER));
    }

    @Test
    void withoutAConfiguredSecretTheAddedOnesStay() throws Exception {
        ClusterSecrets keys = startWith(OLD);
        keys.add(NEW);
        keys.use(fingerprint(NEW));

        assertThat(startWith().ring()).isEqualTo(Keyring.of(NEW));
    }

    @Test
    void changesThatWouldCutTheNodeOffAreRefused() throws Exception {
        ClusterSecrets keys = startWith(OLD);

        assertThatThrownBy(() -> keys.remove(fingerprint(OLD)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("use another first");
        assertThatThrownBy(() -> keys.use(fingerprint(NEW)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("add it first");
        assertThatThrownBy(() -> keys.add("short"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("at least 20");
        assertThatThrownBy(() -> keys.add(NEW + ", and more")).hasMessageContaining("comma");
        for (int i = 1; i < Keyring.MAX_SECRETS; i++) {
            keys.add("one of far too many secrets " + i);
        }
        assertThatThrownBy(() -> keys.add("the last straw")).isInstanceOf(IllegalArgumentException.class);
        assertThat(startWith(OLD).ring().secrets()).hasSize(Keyring.MAX_SECRETS);
    }

    @Test
    void aRepeatedChangeHasNoEffect() throws Exception {
        ClusterSecrets keys = startWith(OLD);
        keys.add(NEW);
        keys.add(NEW);
        keys.add(OLD);
        keys.use(fingerprint(NEW));
        keys.use(fingerprint(NEW));
        keys.remove(fingerprint(OLD));
        keys.remove(fingerprint(OLD));

        assertThat(keys.ring()).isEqualTo(Keyring.of(NEW));
        keys.add(OLD);
        assertThat(keys.ring()).as("removed, then added again").isEqualTo(new Keyring(List.of(NEW, OLD)));
    }

    @Test
    void aClusterWithoutSecretsCannotBeginToSealWhileItRuns() throws Exception {
        ClusterSecrets keys = startWith();

        assertThat(keys.list()).isEmpty();
        assertThatThrownBy(() -> keys.add(NEW))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("CLUSTER_SECRET");
    }

    @Test
    void noTextContainsASecret() throws Exception {
        ClusterSecrets keys = startWith(OLD);
        keys.add(NEW);

        assertThat(keys.ring().toString()
                        + keys.list()
                        + store.read(ClusterSecretsRecord::read).join())
                .doesNotContain(OLD, NEW)
                .contains(fingerprint(OLD));
    }

    @Test
    void aClosedNodeOpensOnlyOnPurpose() throws Exception {
        startWith(OLD);

        assertThatThrownBy(this::startWith).hasMessageContaining(fingerprint(OLD));
        assertThatThrownBy(this::startWith).as("second try").hasMessageContaining("HTTP_AUTH=open");
        assertThat(ClusterSecrets.open(store, List.of(), true).ring()).isEqualTo(Keyring.NONE);
    }

    @Test
    void aRestartDuringTheSecondRotationKeepsTheChosenSecret() throws Exception {
        ClusterSecrets keys = startWith(OLD);
        keys.add(NEW);
        keys.add(OTHER);
        keys.use(fingerprint(OTHER));

        assertThat(startWith(NEW).ring()).isEqualTo(new Keyring(List.of(OTHER, NEW)));
    }
}
