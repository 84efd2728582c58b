package io.keplerfs.cli.daemon;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.daemon.NodeSettings.BadSettingsException;
import io.keplerfs.settings.Settings;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Any spelling of any setting, from any source, gives the value of the clean one, or a message with the name of the setting. */
@Tag("seeds")
class SettingSpellingsTest {
    private static final String SECRET = "k5v2q7c4m3x6a2bdq7c4zzy5w3n6t2rj";

    /** For each variable a value that is not its default. Words that mean the same follow after bars. */
    private static final Map<String, String> VALUES = new TreeMap<>(Map.ofEntries(
            entry("NODE_ID", "Node-b"),
            entry("HTTP_PORT", "3001|+3001|03001"),
            entry("GOSSIP_PORT", "4001"),
            entry("TRANSFER_PORT", "5001"),
            entry("ADVERTISE_HTTP_PORT", "3001"),
            entry("ADVERTISE_GOSSIP_PORT", "4001"),
            entry("ADVERTISE_TRANSFER_PORT", "5001"),
            entry("COMPRESS", "true|yes|on|1"),
            entry("OWNS_DATA", "false|no|off|0"),
            entry("SEEDS", "a:4001,[::1]:4001|a, ::1|a;[::1];|[a, \"[::1]:4001\"]"),
            entry("EXPECTED_NODES", "4"),
            entry("AUTOPILOT", "true|yes|on|1"),
            entry("ON_SHUTDOWN", "drain"),
            entry("DRAIN_TIMEOUT_S", "90|90s"),
            entry("DISKS", "temporary"),
            entry("BACKUP", "none"),
            entry("BACKUP_BUCKETS", "docs,photos|docs/ s3://photos"),
            entry("RESTORE_FROM", "Offsite"),
            entry("RESTORE_WITHOUT", "00c0ffee00c0ffee,1111222233334444"),
            entry("REPLICATION_FACTOR", "5"),
            entry("CHUNK_SIZE_MB", "8|8MB|8 MiB|8m|8192KiB|8388608B"),
            entry("INLINE_LIMIT_BYTES", "65536|65_536|64KiB|64 KiB|65536B"),
            entry("REBALANCE_BANDWIDTH_MBPS", "20|20MB|20.0 MB/s|20000kB"),
            entry("DATA_DIR", "/srv/My Data|/srv/My Data/"),
            entry("BIND_HOST", "fd00::1|[fd00::1]"),
            entry("ADVERTISE_HOST", "b.example"),
            entry("S3_PORT", "any"),
            entry("S3_DOMAIN", "s3.example,s3.test|s3.example s3.test,"),
            entry("S3_WEB_DOMAIN", "web.example"),
            entry("S3_REGION", "Home"),
            entry("S3_SIGV2", "true|yes|on|1"),
            entry("S3_DAY_SECONDS", "3|3000ms"),
            entry("S3_KEY_FILE", "S3.keys"),
            entry("TARGETS_FILE", "Targets.json"),
            entry("ZONE", "Rack 7"),
            entry("WEIGHT", "4"),
            entry("CLUSTER_SECRET", SECRET + ",Old" + SECRET + "|" + SECRET + ", Old" + SECRET + ","),
            entry("INSECURE_NETWORK", "true|y"),
            entry("HTTP_TLS_CERT", "Http.crt"),
            entry("HTTP_TLS_KEY", "Http.key"),
            entry("NODE_TLS_CERT", "Node.crt"),
            entry("NODE_TLS_KEY", "Node.key"),
            entry("NODE_TLS_CA", "Ca.crt"),
            entry("HTTP_AUTH", "open"),
            entry("TRUSTED_PROXIES", "10.0.0.0/8,::1|10.0.0.0/8, ::1,"),
            entry("HTTP_HOSTS", "a,b|a, b,"),
            entry("HTTP_ORIGINS", "https://c|https://c/"),
            entry("PUBLIC_METRICS", "true|enabled"),
            entry("AUDIT", "writes|true"),
            entry("EVICT_AFTER_S", "120|2m0s|2 min"),
            entry("REPLACE_SAME_LABEL", "false|no|off|0"),
            entry("MINIMUM_OWNERS", "2"),
            entry("COLLECT_AFTER_S", "5400|1h30m|5_400"),
            entry("TRASH_RETENTION_S", "604800|7d|1 week"),
            entry("NETWORK", "wan"),
            entry("STOP_DELAY_S", "7|7s"),
            entry("INITIAL_BUCKETS", "docs,photos|docs/ s3://photos"),
            entry("INITIAL_KEY_ID", "App"),
            entry("INITIAL_KEY_SECRET", "Of,the-key-" + SECRET)));

    private static final List<UnaryOperator<String>> QUOTES = List.of(
            text -> text,
            text -> "'" + text + "'",
            text -> "\u201c" + text + "\u201d",
            text -> text.contains("\"") ? text : '"' + text + '"');
    private static final List<String> BEFORE = List.of("", " ", "\t", "\ufeff");
    private static final List<String> AFTER = List.of("", " ", "\r", "\r\n", "\n", "\u00a0");

    /** These may be refused. */
    private static final List<UnaryOperator<String>> SLIPS =
            List.of(text -> text + " # as agreed", text -> text + "\r\n\r\n");

    @TempDir
    private Path directory;

    private static Map<String, String> clean() {
        Map<String, String> variables = new HashMap<>();
        VALUES.forEach((name, words) -> variables.put(name, words.split("\\|", -1)[0]));
        return variables;
    }

    private static String meaning(NodeSettings settings) {
        KeplerOptions options = settings.options();
        return options + "\n" + options.clusterSecrets() + options.find(Settings.KEY_SECRET) + settings.stopDelay();
    }

    private static <T> T any(List<T> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    static LongStream seeds() {
        return Seeds.range(Seeds.count(4));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    void everySpellingMeansTheCleanValue(long seed) throws IOException {
        assertThat(NodeVariable.all()).map(NodeVariable::name).hasSameElementsAs(VALUES.keySet());
        String expected = meaning(NodeSettings.read(ConfigFile.NONE, clean(), Map.of()));

        Random random = new Random(seed);
        for (NodeVariable variable : NodeVariable.all()) {
            boolean slips = random.nextInt(4) == 0;
            String spelling = spell(variable.name(), slips, random);
            String where = "seed " + seed + ", " + variable.name() + "=<" + spelling + ">";
            try {
                assertThat(meaning(read(variable, spelling, random))).as(where).isEqualTo(expected);
            } catch (BadSettingsException refused) {
                assertThat(slips).as("%s: %s", where, refused).isTrue();
                assertThat(refused)
                        .as(where)
                        .hasMessageContaining(variable.name())
                        .hasMessageNotContaining(SECRET);
            }
        }
    }

    private static String spell(String name, boolean slips, Random random) {
        String word = any(List.of(VALUES.get(name).split("\\|", -1)), random);
        String first = clean().get(name);
        boolean caseCounts = !first.equals(first.toLowerCase(Locale.ROOT)) || name.endsWith("_BUCKETS");
        String quoted =
                any(QUOTES, random).apply(caseCounts || random.nextBoolean() ? word : word.toUpperCase(Locale.ROOT));
        return any(BEFORE, random) + (slips ? any(SLIPS, random).apply(quoted) : quoted) + any(AFTER, random);
    }

    private NodeSettings read(NodeVariable variable, String spelling, Random random) throws IOException {
        String name = variable.name();
        Map<String, String> environment = clean();
        environment.remove(name);
        int source = random.nextInt(4);
        if (source == 0) {
            String line =
                    any(List.of("", "export ", "  "), random) + name + any(List.of("=", " = "), random) + spelling;
            return NodeSettings.read(ConfigFile.read(save(line, random)), environment, Map.of());
        } else if (source == 1 && !variable.isSecret()) {
            return NodeSettings.read(ConfigFile.NONE, environment, Map.of(name, spelling));
        } else if (source == 2 && !name.contains("_TLS_")) {
            environment.put(name + "_FILE", save(spelling, random).toString());
        } else {
            environment.put(name, spelling);
        }
        return NodeSettings.read(ConfigFile.NONE, environment, Map.of());
    }

    private Path save(String line, Random random) throws IOException {
        String text = any(List.of("", "# Written by hand, on the first of May\r\n\r\n"), random) + line;
        return Files.writeString(
                Files.createTempFile(directory, "setting", ""), any(List.of("", "\ufeff"), random) + text);
    }

    @Test
    void whatTheReportPrintsMeansTheSame() {
        NodeSettings first = NodeSettings.read(ConfigFile.NONE, clean(), Map.of());
        Map<String, String> printed = clean();
        first.effective().stream()
                .filter(setting -> !setting.value().equals("(set)"))
                .forEach(setting -> printed.put(setting.name(), setting.value()));

        assertThat(meaning(NodeSettings.read(ConfigFile.NONE, printed, Map.of())))
                .isEqualTo(meaning(first));
    }
}
