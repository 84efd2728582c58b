package io.keplerfs.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.cli.daemon.NodeSettings.BadSettingsException;
import io.keplerfs.cli.daemon.NodeSettings.Effective;
import io.keplerfs.settings.Settings;
import io.keplerfs.values.Disks;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Network;
import io.keplerfs.values.OnShutdown;
import io.keplerfs.values.S3Options;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeSettingsTest {
    @Test
    void aServerOnlyLeavesUnlessItStatesItsDisks() {
        assertThat(read(Map.of("NODE_ID", "a")).options().onShutdown()).contains(OnShutdown.LEAVE);
        assertThat(read(Map.of("NODE_ID", "a", "DISKS", "temporary", "BACKUP", "none"))
                        .options()
                        .onShutdown())
                .isEmpty();
    }

    private static NodeSettings read(Map<String, String> environment) {
        return NodeSettings.read(ConfigFile.NONE, environment, Map.of());
    }

    private static Map<String, String> nodeAnd(String name, String value) {
        Map<String, String> environment = new HashMap<>(Map.of("NODE_ID", "node-a"));
        environment.put(name, value);
        return environment;
    }

    @Test
    void aDataDirectoryWithANameNeedsNoOther(@TempDir Path data) throws IOException {
        Map<String, String> environment = Map.of("DATA_DIR", data.toString());
        assertThatThrownBy(() -> read(environment)).hasMessageContaining("NODE_ID is not set");

        Files.writeString(data.resolve("node.json"), "{\"format\": 1, \"label\": \"first\"}");
        assertThat(read(environment).options().label()).isEqualTo("first");
        assertThat(read(nodeAnd("DATA_DIR", data.toString())).options().label()).isEqualTo("node-a");
    }

    @Test
    void onlyTheNameIsRequired() {
        KeplerOptions options = read(Map.of("NODE_ID", "node-a")).options();

        assertThat(options.label()).isEqualTo("node-a");
        assertThat(options.httpPort()).isEqualTo(3000);
        assertThat(options.gossipPort()).isEqualTo(4000);
        assertThat(options.transferPort()).isEqualTo(5000);
        assertThat(options.seeds()).isEmpty();
        assertThat(options.replicationFactor()).isEqualTo(3);
        assertThat(options.chunkSizeBytes()).isEqualTo(4 << 20);
        assertThat(options.inlineLimitBytes()).isEqualTo(128 << 10);
        assertThat(options.rebalanceBytesPerSecond()).isEqualTo(50_000_000);
        assertThat(options.dataDirectory()).isEqualTo(Path.of("data/node-a"));
        assertThat(options.bindHost()).isEqualTo("127.0.0.1");
        assertThat(options.advertiseHost()).isEqualTo("127.0.0.1");
        assertThat(options.zone()).isEmpty();
        assertThat(options.weight()).isEqualTo(1);
        assertThat(options.clusterSecret()).isEmpty();
        assertThat(options.evictAfter()).isEqualTo(Duration.ofMinutes(10));
        assertThat(options.network()).isEqualTo(Network.LAN);
    }

    @Test
    void aCertificateWithoutItsKeyIsRefused() {
        assertThatThrownBy(() -> NodeSettings.read(
                        ConfigFile.NONE, Map.of("NODE_ID", "a", "HTTP_TLS_CERT", "http.crt"), Map.of()))
                .hasMessageContaining("Set HTTP_TLS_KEY too");
    }

    @Test
    void everyVariableReachesItsOption() {
        Map<String, String> environment = new HashMap<>();
        environment.put("NODE_ID", "node-b");
        environment.put("HTTP_PORT", "3001");
        environment.put("GOSSIP_PORT", "4001");
        environment.put("TRANSFER_PORT", "0");
        environment.put("ADVERTISE_HTTP_PORT", "13000");
        environment.put("ADVERTISE_GOSSIP_PORT", "14000");
        environment.put("ADVERTISE_TRANSFER_PORT", "15000");
        environment.put("OWNS_DATA", "false");
        environment.put("AUTOPILOT", "true");
        environment.put("DISKS", "temporary");
        environment.put("BACKUP", "none");
        environment.put("BACKUP_BUCKETS", "payroll");
        environment.put("RESTORE_FROM", "offsite");
        environment.put("RESTORE_WITHOUT", "00c0ffee00c0ffee");
        environment.put("ON_SHUTDOWN", "drain");
        environment.put("DRAIN_TIMEOUT_S", "90");
        environment.put("COMPRESS", "true");
        environment.put("SEEDS", "10.0.0.1:4000, [::1]:4002");
        environment.put("EXPECTED_NODES", "4");
        environment.put("REPLICATION_FACTOR", "5");
        environment.put("CHUNK_SIZE_MB", "8");
        environment.put("INLINE_LIMIT_BYTES", "65536");
        environment.put("REBALANCE_BANDWIDTH_MBPS", "20");
        environment.put("DATA_DIR", "/srv/kepler");
        environment.put("BIND_HOST", "0.0.0.0");
        environment.put("ADVERTISE_HOST", "b.example");
        environment.put("S3_PORT", "any");
        environment.put("S3_DOMAIN", "s3.example, S3.test");
        environment.put("S3_WEB_DOMAIN", "web.example");
        environment.put("S3_REGION", "home");
        environment.put("S3_SIGV2", "true");
        environment.put("S3_DAY_SECONDS", "3");
        environment.put("S3_KEY_FILE", "s3.keys");
        environment.put("TARGETS_FILE", "targets.json");
        environment.put("ZONE", "rack-7");
        environment.put("NODE_TLS_CERT", "node.crt");
        environment.put("NODE_TLS_KEY", "node.key");
        environment.put("NODE_TLS_CA", "ca.crt");
        environment.put("HTTP_TLS_CERT", "http.crt");
        environment.put("HTTP_TLS_KEY", "http.key");
        environment.put("WEIGHT", "4");
        environment.put("TRUSTED_PROXIES", "10.0.0.0/8, ::1");
        environment.put("CLUSTER_SECRET", "correct horse battery");
        environment.put("INSECURE_NETWORK", "true");
        environment.put("EVICT_AFTER_S", "120");
        environment.put("REPLACE_SAME_LABEL", "false");
        environment.put("MINIMUM_OWNERS", "2");
        environment.put("COLLECT_AFTER_S", "60");
        environment.put("TRASH_RETENTION_S", "7200");
        environment.put("NETWORK", "wan");
        environment.put("STOP_DELAY_S", "7");
        environment.put("INITIAL_BUCKETS", "docs,photos");
        environment.put("INITIAL_KEY_ID", "app");
        environment.put("INITIAL_KEY_SECRET", "a,secret#of'the-key");
        environment.putAll(Map.of(
                "HTTP_AUTH",
                "open",
                "HTTP_HOSTS",
                "a, b",
                "HTTP_ORIGINS",
                "https://c",
                "PUBLIC_METRICS",
                "true",
                "AUDIT",
                "writes"));
        assertThat(environment.keySet())
                .containsExactlyInAnyOrderElementsOf(
                        NodeVariable.all().stream().map(NodeVariable::name).toList());

        assertThat(read(environment).stopDelay()).isEqualTo(Duration.ofSeconds(7));
        KeplerOptions options = read(environment).options();

        assertThat(options.find(Settings.TARGETS_FILE)).hasValue(Path.of("targets.json"));
        assertThat(options.label()).isEqualTo("node-b");
        assertThat(options.httpPort()).isEqualTo(3001);
        assertThat(options.nodeTls())
                .contains(new TlsFiles(Path.of("node.crt"), Path.of("node.key"), Optional.of(Path.of("ca.crt"))));
        assertThat(options.httpTls())
                .contains(new TlsFiles(Path.of("http.crt"), Path.of("http.key"), Optional.empty()));
        assertThat(options.gossipPort()).isEqualTo(4001);
        assertThat(options.transferPort()).isZero();
        assertThat(options.seeds()).containsExactly("10.0.0.1:4000", "[::1]:4002");
        assertThat(options.expectedNodes()).isEqualTo(4);
        assertThat(options.replicationFactor()).isEqualTo(5);
        assertThat(options.chunkSizeBytes()).isEqualTo(8 << 20);
        assertThat(options.inlineLimitBytes()).isEqualTo(65_536);
        assertThat(options.rebalanceBytesPerSecond()).isEqualTo(20_000_000);
        assertThat(options.dataDirectory()).isEqualTo(Path.of("/srv/kepler"));
        assertThat(options.bindHost()).isEqualTo("0.0.0.0");
        assertThat(options.advertiseHost()).isEqualTo("b.example");
        assertThat(options.zone()).isEqualTo("rack-7");
        assertThat(options.s3())
                .isEqualTo(new S3Options(
                        0,
                        List.of("s3.example", "s3.test"),
                        List.of("web.example"),
                        "home",
                        true,
                        Duration.ofSeconds(3),
                        Optional.of(Path.of("s3.keys"))));
        assertThat(options.weight()).isEqualTo(4);
        assertThat(options.trustedProxies()).containsExactly("10.0.0.0/8", "::1");
        assertThat(options.buckets()).containsExactly("docs", "photos");
        assertThat(options.find(Settings.KEY_ID)).contains("app");
        assertThat(options.find(Settings.KEY_SECRET)).contains("a,secret#of'the-key");
        assertThat(options.toString()).doesNotContain("horse", "the-key");
        assertThat(options.clusterSecret()).contains("correct horse battery");
        assertThat(options.httpAccess())
                .isEqualTo(new HttpAccess(
                        Optional.of(HttpAccess.Auth.OPEN), List.of("a", "b"), List.of("https://c"), true, true));
        assertThat(options.allowInsecureNetwork()).isTrue();
        assertThat(options.evictAfter()).isEqualTo(Duration.ofMinutes(2));
        assertThat(options.replaceSameLabel()).isFalse();
        assertThat(options.ownsData()).isFalse();
        assertThat(options.autopilot()).isTrue();
        assertThat(options.disks()).contains(Disks.TEMPORARY);
        assertThat(options.backup()).contains(KeplerOptions.NO_BACKUP);
        assertThat(options.backupBuckets()).containsExactly("payroll");
        assertThat(options.restoreFrom()).contains("offsite");
        assertThat(options.restoreWithout()).containsExactly("00c0ffee00c0ffee");
        assertThat(options.onShutdown()).contains(OnShutdown.DRAIN);
        assertThat(options.drainTimeout()).contains(Duration.ofSeconds(90));
        assertThat(options.compress()).isTrue();
        assertThat(options.advertiseHttpPort()).isEqualTo(13000);
        assertThat(options.advertiseGossipPort()).isEqualTo(14000);
        assertThat(options.advertiseTransferPort()).isEqualTo(15000);
        assertThat(options.minimumOwners()).hasValue(2);
        assertThat(options.collectAfter()).isEqualTo(Duration.ofMinutes(1));
        assertThat(options.trashRetention()).isEqualTo(Duration.ofHours(2));
        assertThat(options.network()).isEqualTo(Network.WAN);
        assertThat(options.probeInterval()).isEqualTo(Duration.ofSeconds(5));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "NODE_ID | node a | letters, digits",
                "NODE_ID | ../evil | letters, digits",
                "HTTP_PORT | 65536 | 0 to 65535",
                "HTTP_PORT | -1 | 0 to 65535",
                "HTTP_PORT | http | 0 to 65535",
                "GOSSIP_PORT | 99999999999 | 0 to 65535",
                "TRANSFER_PORT | 3.5 | 0 to 65535",
                "SEEDS | http://a:4000 | host:gossip_port",
                "SEEDS | , | nothing between",
                "BIND_HOST | localhost:4000 | port has a setting of its own",
                "DATA_DIR | ${NO_SUCH}/data | no shell has replaced",
                "REBALANCE_BANDWIDTH_MBPS | 100Mbps | may count bits",
                "EVICT_AFTER_S | 1.200 | 5 to",
                "INITIAL_BUCKETS | docs,A | is not a bucket name",
                "INITIAL_KEY_ID | root | is not root",
                "SEEDS | a:70000 | 1 to 65535",
                "REPLICATION_FACTOR | 0 | 1 to 7",
                "REPLICATION_FACTOR | 8 | 1 to 7",
                "CHUNK_SIZE_MB | 65 | 1 to 64",
                "CHUNK_SIZE_MB | 4GB | 1 to 64",
                "REBALANCE_BANDWIDTH_MBPS | 0 | 1 to 100000",
                "S3_PORT | 65536 | 0 to 65535",
                "S3_DOMAIN | s3.example.com:9000 | without a port",
                "S3_DAY_SECONDS | 0 | 1 to 86400",
                "WEIGHT | 0 | 1 to 100",
                "WEIGHT | 101 | 1 to 100",
                "EVICT_AFTER_S | 4 | 5 to",
                "MINIMUM_OWNERS | 8 | 1 to 7",
                "COLLECT_AFTER_S | 0 | 1 to",
                "TRASH_RETENTION_S | soon | 1 to",
                "STOP_DELAY_S | 2h | 0 to 3600",
                "NETWORK | moon | local, lan or wan",
                "NETWORK | lan wan | local, lan or wan",
                "ZONE | 1234567890123456789012345678901234567890123456789012345678901234 | 63",
            })
    void aBadValueIsRefusedWithNameValueAndWhatIsAllowed(String name, String value, String allowed) {
        assertThatThrownBy(() -> read(nodeAnd(name, value)))
                .isInstanceOf(BadSettingsException.class)
                .hasMessageContaining(name + "=" + value + ": ")
                .hasMessageContaining(allowed);
    }

    @Test
    void aContradictionNamesTheVariables() {
        assertThatThrownBy(() -> read(nodeAnd("MINIMUM_OWNERS", "4")))
                .hasMessage("MINIMUM_OWNERS is 4, it must not exceed the REPLICATION_FACTOR 3");
        assertThatThrownBy(() -> read(nodeAnd("INITIAL_KEY_ID", "app")))
                .hasMessageContaining("Set INITIAL_KEY_SECRET too");
        assertThatThrownBy(() -> read(nodeAnd("GOSSIP_PORT", "'3000'"))).hasMessageContaining("are both 3000");
    }

    @Test
    void anEmptyNameIsRefusedAlsoInTheReport() {
        assertThatThrownBy(() -> NodeSettings.toPrint(ConfigFile.NONE, Map.of("NODE_ID", ""), Map.of()))
                .hasMessageContaining("NODE_ID is not set");
    }

    @Test
    void aSeedWithoutAPortHasThatOfThisNodeUnlessItCouldBeThisNode() {
        assertThat(read(nodeAnd("SEEDS", "a, b:1, ::1,")).options().seeds())
                .containsExactly("a:4000", "b:1", "[::1]:4000");
        assertThat(read(Map.of("NODE_ID", "a", "GOSSIP_PORT", "7946", "SEEDS", "a b"))
                        .options()
                        .seeds())
                .containsExactly("a:7946", "b:7946");
        assertThatThrownBy(() -> read(Map.of("NODE_ID", "b", "GOSSIP_PORT", "4002", "SEEDS", "localhost")))
                .hasMessageContaining("SEEDS")
                .hasMessageContaining("localhost:PORT");
    }

    @Test
    void aDirectoryThatCannotBeNamedIsRefused() {
        assertThatThrownBy(() -> read(nodeAnd("DATA_DIR", "a\0b"))).hasMessageContaining("DATA_DIR=");
    }

    @Test
    void theSecretIsNeverPrinted() {
        for (String name : List.of("INITIAL_KEY_ID", "INITIAL_KEY_SECRET")) {
            assertThatThrownBy(() -> read(nodeAnd(name, "kfs_a_hunter2")))
                    .hasMessageContaining(name + "=(hidden)")
                    .hasMessageNotContaining("hunter2");
        }
        assertThatThrownBy(() -> read(nodeAnd("CLUSTER_SECRET", "hunter2")))
                .hasMessageContaining("CLUSTER_SECRET=(hidden)")
                .hasMessageContaining("at least 20")
                .message()
                .doesNotContain("hunter2");

        assertThat(read(nodeAnd("CLUSTER_SECRET", "correct horse")).effective())
                .contains(new Effective("CLUSTER_SECRET", "(set)", "environment"));
    }

    @Test
    void allProblemsAreReportedAtOnce() {
        assertThatThrownBy(() -> read(Map.of("HTTP_PORT", "x", "WEIGHT", "y", "S3_PORT", "z")))
                .message()
                .hasLineCount(4)
                .startsWith("NODE_ID is not set")
                .contains("HTTP_PORT=x", "WEIGHT=y", "S3_PORT=z");
    }

    @Test
    void twoServicesCannotShareAPort() {
        assertThatThrownBy(() -> read(nodeAnd("GOSSIP_PORT", "3000")))
                .hasMessageContaining("HTTP_PORT and GOSSIP_PORT are both 3000");
    }

    @Test
    void anOpenAddressNeedsASecret() {
        assertThatThrownBy(() -> read(nodeAnd("BIND_HOST", "10.1.2.3")))
                .hasMessageContaining("CLUSTER_SECRET")
                .hasMessageContaining("INSECURE_NETWORK=true");
    }

    @Test
    void anOpenAddressWithoutASecretHasToBeWanted() {
        Map<String, String> open = Map.of("NODE_ID", "n", "BIND_HOST", "10.1.2.3", "INSECURE_NETWORK", "true");

        assertThat(read(open).options().allowInsecureNetwork()).isTrue();
        assertThatThrownBy(() -> read(nodeAnd("INSECURE_NETWORK", "maybe"))).hasMessageContaining("true or false");
    }

    @Test
    void severalSecretsAreSeparatedByCommas() {
        assertThat(read(nodeAnd("CLUSTER_SECRET", "the new secret,the old secret"))
                        .options()
                        .clusterSecrets())
                .containsExactly("the new secret", "the old secret");
        assertThatThrownBy(() -> read(nodeAnd("CLUSTER_SECRET", "the same secret,the same secret")))
                .hasMessageContaining("equal");
    }

    @Test
    void aFlagWinsOverTheEnvironmentAndEmptyMeansNotSet() {
        NodeSettings settings = NodeSettings.read(
                ConfigFile.NONE,
                Map.of("NODE_ID", "from-env", "HTTP_PORT", "3001", "ZONE", ""),
                Map.of("NODE_ID", "from-flag"));

        assertThat(settings.options().label()).isEqualTo("from-flag");
        assertThat(settings.options().httpPort()).isEqualTo(3001);
        assertThat(settings.effective())
                .contains(
                        new Effective("NODE_ID", "from-flag", "flag --node-id"),
                        new Effective("HTTP_PORT", "3001", "environment"),
                        new Effective("GOSSIP_PORT", "4000", "default"),
                        new Effective("ZONE", "", "default"),
                        new Effective("DATA_DIR", Path.of("data", "from-flag").toString(), "default"));
    }

    @Test
    void theShownDefaultsAreTheOnesThatApply() {
        KeplerOptions options = read(Map.of("NODE_ID", "node-a")).options();

        assertThat(read(Map.of("NODE_ID", "node-a")).effective())
                .contains(
                        new Effective("HTTP_PORT", Integer.toString(options.httpPort()), "default"),
                        new Effective("GOSSIP_PORT", Integer.toString(options.gossipPort()), "default"),
                        new Effective("TRANSFER_PORT", Integer.toString(options.transferPort()), "default"),
                        new Effective("REPLICATION_FACTOR", Integer.toString(options.replicationFactor()), "default"),
                        new Effective("CHUNK_SIZE_MB", Integer.toString(options.chunkSizeBytes() >> 20), "default"),
                        new Effective(
                                "REBALANCE_BANDWIDTH_MBPS",
                                Long.toString(options.rebalanceBytesPerSecond() / 1_000_000),
                                "default"),
                        new Effective("BIND_HOST", options.bindHost(), "default"),
                        new Effective("ADVERTISE_HOST", "bind host", "default"),
                        new Effective("NETWORK", options.network().name().toLowerCase(Locale.ROOT), "default"),
                        new Effective("WEIGHT", Integer.toString(options.weight()), "default"),
                        new Effective(
                                "EVICT_AFTER_S",
                                Long.toString(options.evictAfter().toSeconds()),
                                "default"),
                        new Effective(
                                "COLLECT_AFTER_S",
                                Long.toString(options.collectAfter().toSeconds()),
                                "default"),
                        new Effective(
                                "TRASH_RETENTION_S",
                                Long.toString(options.trashRetention().toSeconds()),
                                "default"));
    }

    @Test
    void theSecretComesFromAFileAndNeverFromAFlag(@TempDir Path home) throws IOException {
        Path file = Files.writeString(Files.createTempFile(home, "secret", ""), "correct horse battery\n");

        assertThat(read(nodeAnd("CLUSTER_SECRET_FILE", file.toString()))
                        .options()
                        .clusterSecret())
                .contains("correct horse battery");
        assertThatThrownBy(() -> NodeSettings.read(
                        ConfigFile.NONE, Map.of("NODE_ID", "a"), Map.of("CLUSTER_SECRET", "correct horse battery")))
                .hasMessageContaining("CLUSTER_SECRET_FILE")
                .hasMessageNotContaining("horse");
    }

    @Test
    void anOpenGatewayNeedsLoopbackAndAClosedOneASecret() {
        assertThatThrownBy(() -> read(Map.of(
                        "NODE_ID",
                        "a",
                        "CLUSTER_SECRET",
                        "correct horse battery",
                        "BIND_HOST",
                        "0.0.0.0",
                        "HTTP_AUTH",
                        "open")))
                .hasMessageContaining("INSECURE_NETWORK");
        assertThatThrownBy(() -> read(nodeAnd("HTTP_AUTH", "keys"))).hasMessageContaining("no cluster secret");
        assertThatThrownBy(() -> read(nodeAnd("TRUSTED_PROXIES", "nginx")))
                .hasMessageContaining("not a range of addresses");
        assertThatThrownBy(() -> read(nodeAnd("HTTP_ORIGINS", "*"))).hasMessageContaining("not an origin");
    }
}
