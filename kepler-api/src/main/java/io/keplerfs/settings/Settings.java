package io.keplerfs.settings;

import static io.keplerfs.settings.Kind.BOOLEAN;
import static io.keplerfs.settings.Kind.HOST;
import static io.keplerfs.settings.Kind.LIST;
import static io.keplerfs.settings.Kind.PATH;
import static io.keplerfs.settings.Kind.PORT;
import static io.keplerfs.settings.Kind.TEXT;
import static io.keplerfs.settings.Kind.number;
import static io.keplerfs.settings.Kind.time;

import io.keplerfs.spi.Keyring;
import io.keplerfs.text.AddressRange;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.HostText;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.SystemText;
import io.keplerfs.text.Words;
import io.keplerfs.values.Disks;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Network;
import io.keplerfs.values.OnShutdown;
import io.keplerfs.values.S3Options;
import io.keplerfs.values.Secrets;
import io.keplerfs.values.Target;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Declares each setting of a node: its property, its variable, its kind, its default and its meaning. To add one, declare it here,
 * give {@code KeplerOptions} a getter and a method of the builder, and let {@code ConfigurationReferenceTest} rewrite the text files.
 */
public final class Settings {
    /** The value of {@link #BACKUP} for files that have no backup. */
    public static final String NO_BACKUP = "none";

    /** The default of {@link #INLINE_LIMIT} for fast writes and for later versions of a key. */
    public static final int SMALL_INLINE_BYTES = 16 * 1024;

    /** The largest file that an append, a join or a put into a versioned bucket stores inline. */
    public static final int MEDIUM_INLINE_BYTES = 64 * 1024;

    /** A larger file would be put faster too, but its copies and changes of notes would take twice as long as with a chunk. */
    private static final int DEFAULT_INLINE_BYTES = 128 * 1024;

    public static final int MOST_INLINE_BYTES = 256 * 1024;
    private static final List<Setting<?>> ALL = new ArrayList<>();
    private static final String NONE = "";
    private static final int MEBIBYTE = 1 << 20;
    private static final int MEGABYTE = 1_000_000;

    private static final Kind<Integer> CHUNK_BYTES = Kind.of(
                    Integer.class, Settings::readChunkSize, bytes -> "" + bytes / MEBIBYTE)
            .checkedBy(Kind.range(64 * 1024, 64 * MEBIBYTE));
    /** Up to 100 GB/s. A larger number is a mistake. */
    private static final Kind<Integer> INLINE_BYTES = Kind.of(Integer.class, Settings::readInlineLimit, String::valueOf)
            .checkedBy(Kind.range(0, MOST_INLINE_BYTES));

    private static final Kind<Long> BANDWIDTH = Kind.of(
                    Long.class, Settings::readBandwidth, bytes -> "" + bytes / MEGABYTE)
            .checkedBy(Kind.require(
                    bytes -> bytes >= MEGABYTE && bytes <= 100_000L * MEGABYTE,
                    "allowed are 1000000 (1 MB/s) to 100000000000 (100 GB/s)"));

    private static final Kind<Duration> POSITIVE_TIME =
            time(0).checkedBy(Kind.require(time -> time.compareTo(Duration.ZERO) > 0, "it must be positive"));
    /** The builder checks the two times of a probe against each other. */
    private static final Kind<Duration> PROBE_TIME = time(0).checkedBy((option, time) -> time);

    /** Keeps the {@linkplain SecretText literal} secrets. */
    private static final Kind<List<String>> SECRETS =
            new Kind<>(List.class, List::of, LIST.writer(), Settings::checkSecrets);

    /** {@code rack # 12} and {@code hall # B} have no comment, or all racks would be one zone. */
    private static final String COMMENT_AFTER_ZONE = "\\s#\\s(?!\\s*(\\S*[0-9]\\S*|\\S[\"']?)\\s*($|#\\s)).*";

    /** Text in which a {@code #} may have a meaning. Its check reads it. */
    private static final Kind<String> FREE_TEXT = Kind.of(String.class, text -> text, text -> text);

    private static final Kind<Integer> PORT_OF_S3 =
            Kind.of(Integer.class, Settings::readS3Port, port -> "" + Math.max(port, 0));

    public static final Setting<String> LABEL = declare(
                    "label", "NODE_ID", TEXT.checkedBy(Settings::checkLabel), "node")
            .byDefault("required")
            .inSpring(
                    null,
                    "For a new directory, the default is `HOSTNAME`, or without seeds `spring.application.name`. With `kepler.discovery`, it gets a random suffix")
            .means(
                    "Name of this node. Each node needs a unique name. The data directory stores it, so it is optional if you point the node at an existing directory");
    public static final Setting<Integer> HTTP_PORT = declare("http-port", PORT.checkedBy(Kind.range(-1, 65535)), 3000)
            .inSpring(-1, "-1 is off. The gateway needs `io.netty:netty-codec-http`")
            .means("TCP port of the HTTP gateway. 0 takes any free port");
    public static final Setting<Integer> GOSSIP_PORT = declare("gossip-port", PORT, 4000)
            .means("UDP and TCP port for gossip between nodes. 0 takes any free port");
    public static final Setting<Integer> TRANSFER_PORT = declare("transfer-port", PORT, 5000)
            .means("TCP port for all other messages between nodes. 0 takes any free port");
    public static final Setting<List<String>> SEEDS = declare("seeds", LIST.checkedBy(Settings::checkSeeds), List.of())
            .means(
                    "Nodes to contact at the start, as `host:gossip_port`, or one DNS name for all of them. The port defaults to the gossip port of this node. Without seeds a node bootstraps a cluster");
    public static final Setting<Integer> EXPECTED_NODES = declare("expected-nodes", number(0, 1000), 0)
            .means(
                    "Nodes that must meet to bootstrap a cluster, up to 1000. 0 means three, or the number of seed addresses if that is lower. A DNS name counts as three, and with discovery through a database one node is enough. The same on every node");
    public static final Setting<Disks> DISKS = declare("disks", Kind.choice(Disks.class), Disks.LASTING)
            .means(
                    "`lasting` if the data directory outlives its instance, otherwise `temporary`, which you must set for an emptyDir or the disk of a container. It decides how the cluster deploys. The same on every node");

    public static final Setting<String> BACKUP = declare("backup", TEXT.checkedBy(Settings::checkBackup), null)
            .means(
                    "The target that the buckets of this node are mirrored to, and that an empty cluster restores them from. `none` confirms that there is no backup. Temporary disks require one of the two. The same on every node");

    public static final Setting<List<String>> BACKUP_BUCKETS = declare(
                    "backup-buckets", "BACKUP_BUCKETS", LIST.checkedBy(Settings::checkBuckets), List.of())
            .means(
                    "Further buckets that have their own bucket at a target without the field bucket. Your code creates them");

    public static final Setting<String> RESTORE_FROM = declare(
                    "restore-from",
                    TEXT.checkedBy((option, name) -> Words.named(option, () -> Target.checkName(name))),
                    null)
            .means(
                    "A target with the backup of another cluster. An empty cluster fills its buckets from it, and never writes there");

    public static final Setting<List<String>> RESTORE_WITHOUT = declare(
                    "restore-without", LIST.checkedBy(Settings::checkRestoreTokens), List.of())
            .means(
                    "The tokens that the health of an unfinished restore prints. The restore gives up exactly the files that they stand for");

    public static final Setting<Boolean> AUTOPILOT = declare("autopilot", BOOLEAN, null)
            .byDefault("true, but false for a server that does not set disks")
            .means(
                    "`false` means lasting disks, and that a node which stops keeps its data and its place. `true` needs the kind of disks, which then decides");
    public static final Setting<OnShutdown> ON_SHUTDOWN = declare("on-shutdown", Kind.choice(OnShutdown.class), null)
            .byDefault("the kind of disks decides, or leave without the autopilot")
            .means(
                    "What the node does before it stops. `leave` keeps its data and its place, and `drain` hands its data over");

    public static final Setting<Duration> DRAIN_TIMEOUT = declare("drain-timeout", POSITIVE_TIME, null)
            .byDefault("ten minutes, of which `drain` waits one for a new node")
            .means("Longest time for the hand-over at a stop");

    public static final Setting<Integer> REPLICATION_FACTOR = declare("replication-factor", number(1, 7), 3)
            .means("Number of replicas of each file, 1 to 7. The first node of a cluster decides");
    public static final Setting<Integer> CHUNK_SIZE = declare(
                    "chunk-size-bytes", "CHUNK_SIZE_MB", CHUNK_BYTES, 4 * MEBIBYTE)
            .means("Largest chunk, 64 KiB to 64 MiB", "In MiB");
    public static final Setting<Integer> INLINE_LIMIT = declare("inline-limit-bytes", INLINE_BYTES, null)
            .means(
                    "Largest file that is stored inside its manifest, up to 256 KiB. By default 128 KiB, or 64 KiB with compression or"
                            + " a storage plugin, and at most a quarter of a chunk. Appends, joins and versioned buckets stop at 64 KiB."
                            + " Fast writes and later versions of a key stop at 64 KiB too, and by default at 16 KiB");
    public static final Setting<Boolean> COMPRESS = declare("compress", BOOLEAN, false)
            .means("Whether the node compresses new small files, and the chunks on its disk");
    public static final Setting<Long> REBALANCE_BANDWIDTH = declare(
                    "rebalance-bytes-per-second", "REBALANCE_BANDWIDTH_MBPS", BANDWIDTH, 50L * MEGABYTE)
            .means("Bandwidth for repair and rebalancing on this node", "In MB/s");
    public static final Setting<Path> DATA_DIRECTORY = declare("data-directory", "DATA_DIR", PATH, null)
            .byDefault("./data/$NODE_ID", values -> Path.of("data", LABEL.get(values)))
            .inSpring(Path.of("data", "kepler"), "")
            .means("Data directory. Created if it is missing");
    public static final Setting<String> BIND_HOST =
            declare("bind-host", HOST, "127.0.0.1").means("Address to listen on");
    public static final Setting<String> ADVERTISE_HOST = declare("advertise-host", HOST, null)
            .byDefault("bind host", BIND_HOST::get)
            .means("Host that other nodes and clients use. For 0.0.0.0 or ::, the address on the default route");
    public static final Setting<Integer> ADVERTISE_HTTP_PORT = declare("advertise-http-port", PORT, 0)
            .means("HTTP port that clients use, if it is mapped. 0 is the port that the node listens on");
    public static final Setting<Integer> ADVERTISE_GOSSIP_PORT = declare("advertise-gossip-port", PORT, 0)
            .means("Gossip port that other nodes use, if it is mapped. 0 is the port that the node listens on");
    public static final Setting<Integer> ADVERTISE_TRANSFER_PORT = declare("advertise-transfer-port", PORT, 0)
            .means("Transfer port that other nodes use, if it is mapped. 0 is the port that the node listens on");
    /** The ports through which other nodes reach this one. */
    public static final List<Setting<Integer>> NODE_PORTS =
            List.of(GOSSIP_PORT, TRANSFER_PORT, ADVERTISE_GOSSIP_PORT, ADVERTISE_TRANSFER_PORT);

    public static final Setting<S3Options> S3 = group("s3", S3Options.DEFAULT);
    public static final Setting<Integer> S3_PORT = declare("s3.port", PORT_OF_S3, S3Options.DEFAULT.port())
            .partOf(S3, S3Options::withPort)
            .inSpring(S3Options.OFF, "-1 is off, and 0 takes any free port")
            .means("TCP port of the S3 endpoint", "0 is off, and `any` takes any free port");

    static {
        declare("s3.domains", "S3_DOMAIN", LIST, S3Options.DEFAULT.domains())
                .partOf(S3, S3Options::withDomains)
                .means("Domains below which the host of an S3 request names its bucket, such as `s3.example.com`");
        declare("s3.web-domains", "S3_WEB_DOMAIN", LIST, S3Options.DEFAULT.webDomains())
                .partOf(S3, S3Options::withWebDomains)
                .means("Domains below which the S3 port serves buckets as websites");
        declare("s3.region", TEXT, S3Options.DEFAULT.region())
                .partOf(S3, S3Options::withRegion)
                .means("Region that the S3 endpoint reports. Clients may sign with any");
        declare("s3.signature-v2", "S3_SIGV2", BOOLEAN, S3Options.DEFAULT.signatureV2())
                .partOf(S3, S3Options::withSignatureV2)
                .means("Whether S3 clients may sign with the old Signature V2");
        declare("s3.lifecycle-day", "S3_DAY_SECONDS", Kind.seconds(1, 86_400), S3Options.DEFAULT.lifecycleDay())
                .partOf(S3, S3Options::withLifecycleDay)
                .means("Length of a day in lifecycle rules, which only tests shorten");
        declare("s3.key-file", PATH, null)
                .partOf(S3, S3Options::withKeyFile)
                .means("File with the keys of encrypted buckets, whether or not you use S3. The same on every node");
    }

    public static final Setting<String> ZONE = declare("zone", FREE_TEXT.checkedBy(Settings::checkZone), "")
            .means("Failure zone, such as a rack or data centre. Replicas are spread over zones first");
    public static final Setting<Integer> WEIGHT =
            declare("weight", number(1, 100), 1).means("Share of data relative to other nodes, 1 to 100");
    public static final Setting<Boolean> OWNS_DATA = declare("owns-data", BOOLEAN, true)
            .means("Whether the node stores replicas. If not, it serves all calls, and may come and go at any time");
    public static final Setting<List<String>> CLUSTER_SECRETS = declare(
                    "cluster-secrets", "CLUSTER_SECRET", SECRETS, List.of())
            .means(
                    "Secrets that authenticate nodes and encrypt their traffic. The first is used, and all are accepted. The same on every node");
    public static final Setting<String> CLUSTER_SECRET = declare("cluster-secret", NONE, FREE_TEXT, null)
            .partOf(CLUSTER_SECRETS, (others, secret) -> List.of(secret))
            .means("A single cluster secret, instead of a list of secrets. It needs 20 random characters or more");
    public static final Setting<Boolean> INSECURE_NETWORK = declare(
                    "allow-insecure-network", "INSECURE_NETWORK", BOOLEAN, false)
            .means("Whether other machines may join, read and delete files without a secret");

    public static final Setting<Path> HTTP_TLS_CERT = declare("http-tls.certificate", "HTTP_TLS_CERT", PATH, null)
            .means("PEM file with the certificate chain of the gateway, which then speaks only TLS");
    public static final Setting<Path> HTTP_TLS_KEY =
            declare("http-tls.key", PATH, null).means("PEM file with the private key of that certificate");
    public static final Setting<Path> NODE_TLS_CERT = declare("node-tls.certificate", "NODE_TLS_CERT", PATH, null)
            .means("PEM file with a certificate chain for the advertised host, shown to other nodes");
    public static final Setting<Path> NODE_TLS_KEY =
            declare("node-tls.key", PATH, null).means("PEM file with the private key of that certificate");
    public static final Setting<Path> NODE_TLS_CA = declare("node-tls.authorities", "NODE_TLS_CA", PATH, null)
            .means("PEM file with the CAs that this node trusts for the certificates of other nodes");

    public static final Setting<HttpAccess> HTTP_ACCESS = group("http-access", HttpAccess.DEFAULT);

    static {
        declare("http-access.auth", "HTTP_AUTH", Kind.choice(HttpAccess.Auth.class), null)
                .byDefault("keys with a secret, else open")
                .partOf(HTTP_ACCESS, HttpAccess::withAuth)
                .means("`keys`: every HTTP caller needs an access key. `open`: only administrative calls need one");
        declare("http-access.hosts", "HTTP_HOSTS", LIST, HttpAccess.DEFAULT.hosts())
                .partOf(HTTP_ACCESS, HttpAccess::withHosts)
                .means("Further host names that an open gateway answers to");
        declare("http-access.origins", "HTTP_ORIGINS", LIST, HttpAccess.DEFAULT.origins())
                .partOf(HTTP_ACCESS, HttpAccess::withOrigins)
                .means("Web origins whose pages may call the gateway, such as `https://app.example.com`");
        declare("http-access.public-metrics", "PUBLIC_METRICS", BOOLEAN, HttpAccess.DEFAULT.publicMetrics())
                .partOf(HTTP_ACCESS, HttpAccess::withPublicMetrics)
                .means("Whether the gateway serves `/metrics` without a key");
        declare("http-access.audit-writes", "AUDIT", Kind.either("writes", "admin"), HttpAccess.DEFAULT.auditWrites())
                .partOf(HTTP_ACCESS, HttpAccess::withAuditWrites)
                .means(
                        "Whether the audit log also records writes of files. It always records other changes and refused callers",
                        "`writes` or `admin`");
    }

    public static final Setting<List<String>> TRUSTED_PROXIES = declare(
                    "trusted-proxies", LIST.checkedBy(Settings::checkRanges), List.of())
            .means(
                    "Addresses and ranges, such as `10.0.0.0/8`, of the proxies whose `Forwarded` and `X-Forwarded-` headers are trusted");

    public static final Setting<Duration> EVICT_AFTER = declare("evict-after", time(5), Duration.ofMinutes(10))
            .means("Time until a dead node is removed if enough nodes remain, 5 s or more. The same on every node");
    public static final Setting<Boolean> REPLACE_SAME_LABEL = declare("replace-same-label", BOOLEAN, true)
            .means("Whether a new node replaces a dead or stopped one of the same name. The same on every node");
    public static final Setting<Integer> MINIMUM_OWNERS = declare("minimum-owners", number(1, 7), null)
            .byDefault("replication factor")
            .means(
                    "Minimum number of nodes with data that a drain or eviction must leave, 1 to the replication factor. With fewer nodes than replicas, each node has one replica. The same on every node");
    public static final Setting<Duration> CONFLICT_RETENTION = declare(
                    "conflict-retention", NONE, Kind.age(POSITIVE_TIME), Duration.ofDays(7))
            .means("Time for which the losing version of a conflict is kept");
    public static final Setting<Duration> COLLECT_AFTER = declare(
                    "collect-after", Kind.age(time(1)), Duration.ofHours(1))
            .means("Time until a chunk that no file needs is moved to the trash. The same on every node");
    public static final Setting<Duration> TRASH_RETENTION = declare(
                    "trash-retention", Kind.age(time(1)), Duration.ofDays(1))
            .means("Time until a chunk in the trash is deleted");
    public static final Setting<Boolean> FSYNC = declare("fsync", NONE, BOOLEAN, true)
            .means("Whether writes wait for the disk. Otherwise a power failure can destroy acknowledged files");
    public static final Setting<Network> NETWORK = declare("network", Kind.choice(Network.class), Network.LAN)
            .means("Timeouts for `local` (one machine), `lan` or `wan` (regions). The same on every node");
    public static final Setting<Duration> PROBE_INTERVAL = declare("probe-interval", NONE, PROBE_TIME, null)
            .byDefault("by network", values -> NETWORK.get(values).probeInterval())
            .means("Time between two probes of the failure detector");
    public static final Setting<Duration> PROBE_TIMEOUT = declare("probe-timeout", NONE, PROBE_TIME, null)
            .byDefault("by network", values -> NETWORK.get(values).probeTimeout())
            .means("Time that a direct probe waits for its response");
    public static final Setting<Duration> STOP_DELAY = declare(
                    NONE, "STOP_DELAY_S", Kind.seconds(0, 3600), Duration.ZERO)
            .means(
                    "Time for which the node keeps serving after SIGTERM, up to an hour. `/health/ready` is 503 meanwhile");

    public static final Setting<List<String>> BUCKETS = declare(
                    "buckets", "INITIAL_BUCKETS", LIST.checkedBy(Settings::checkBuckets), List.of())
            .means(
                    "Buckets to create at the start if they are missing. The node or application is not ready until they exist");
    public static final Setting<String> KEY_ID = declare("initial-key.id", TEXT.checkedBy(Settings::checkKeyId), null)
            .means("Id of an access key to create at the start if it is missing. It may use and create all buckets");
    public static final Setting<String> KEY_SECRET = declare(
                    "initial-key.secret", FREE_TEXT.checkedBy(Settings::checkKeySecret), null)
            .means("Secret of that key, 16 to 128 characters");

    public static final Setting<Path> TARGETS_FILE = declare("targets-file", PATH, null)
            .means(
                    "JSON file with the targets of mirrors and webhooks. It is read at the start. The same on every node");

    /** Those that the builder or the properties of Spring name, besides those of the file. */
    public static final Setting<List<Target>> TARGETS = group("targets", List.of());

    /** No message and no report shows these values. */
    public static final Set<Setting<?>> HIDDEN = Set.of(CLUSTER_SECRETS, CLUSTER_SECRET, KEY_SECRET);

    /** The ages at which something is deleted. */
    public static final Set<Setting<?>> AGES = Set.of(CONFLICT_RETENTION, COLLECT_AFTER, TRASH_RETENTION);

    /** The settings of each of these lists work only together. */
    public static final List<List<Setting<?>>> TOGETHER = List.of(
            List.of(HTTP_TLS_CERT, HTTP_TLS_KEY),
            List.of(NODE_TLS_CERT, NODE_TLS_KEY, NODE_TLS_CA),
            List.of(KEY_ID, KEY_SECRET));

    private Settings() {}

    /** Returns the settings in the order of their declaration. */
    public static List<Setting<?>> all() {
        return List.copyOf(ALL);
    }

    /** Returns the values by the name of their option, in the order of their declaration and without secrets. */
    public static Map<String, Object> toShow(Map<Setting<?>, Object> values) {
        Map<String, Object> shown = new LinkedHashMap<>();
        for (Setting<?> setting : ALL) {
            if (!HIDDEN.contains(setting) && !setting.name().isEmpty()) {
                setting.whole().find(values).ifPresent(value -> shown.put(setting.option(), value));
            }
        }
        shown.put(CLUSTER_SECRET.option(), CLUSTER_SECRETS.get(values).isEmpty() ? "(none)" : "(set)");
        shown.putIfAbsent(MINIMUM_OWNERS.option(), "(as many as copies)");
        return shown;
    }

    /**
     * The largest inline file of an ordinary put. Whoever chooses small chunks wants small content to be deduplicated. Larger inline
     * files than medium ones cannot be compressed.
     *
     * @param hasOwnStorage whether the node has a store or a storage of chunks whose owner has planned where the bytes go
     */
    public static int inlineLimit(Map<Setting<?>, Object> values, boolean hasOwnStorage) {
        int usual = hasOwnStorage || COMPRESS.get(values) ? MEDIUM_INLINE_BYTES : DEFAULT_INLINE_BYTES;
        return INLINE_LIMIT.find(values).orElse(Math.min(usual, CHUNK_SIZE.get(values) / 4));
    }

    /** Names the variable after the property: {@code HTTP_PORT} for {@code http-port}, and with {@code _S} for a time. */
    private static <T> Setting<T> declare(String name, Kind<T> kind, @Nullable T fallback) {
        String variable = name.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_");
        return declare(name, kind.type() == Duration.class ? variable + "_S" : variable, kind, fallback);
    }

    private static <T> Setting<T> declare(String name, String variable, Kind<T> kind, @Nullable T fallback) {
        Setting<T> setting = new Setting<>(name, variable, kind, fallback);
        ALL.add(setting);
        return setting;
    }

    /** A record of the API that holds several settings. Variables and properties set only its parts, so it has no text. */
    private static <T> Setting<T> group(String name, T fallback) {
        return new Setting<>(name, NONE, Kind.of(fallback.getClass(), text -> fallback, value -> ""), fallback);
    }

    private static int readS3Port(String text) {
        return switch (Words.keyword(text)) {
            case "0", "-1", "off", "false", "no" -> S3Options.OFF;
            case "any" -> 0;
            default -> {
                int port = PORT.reader().apply(text);
                yield port == 0 ? S3Options.OFF : port;
            }
        };
    }

    private static int readChunkSize(String text) {
        return Math.toIntExact(Kind.within(
                () -> SizeText.BINARY.bytes(text, MEBIBYTE),
                64L * 1024,
                64L * MEBIBYTE,
                "1 to 64 MiB are needed, or with a unit 64KiB or more"));
    }

    private static int readInlineLimit(String text) {
        return Math.toIntExact(Kind.within(
                () -> SizeText.DECIMAL.bytes(text),
                0L,
                (long) MOST_INLINE_BYTES,
                "0 to " + MOST_INLINE_BYTES + " bytes (256KiB) are needed"));
    }

    private static long readBandwidth(String text) {
        return Kind.within(
                () -> SizeText.DECIMAL.bytesPerSecond(text, MEGABYTE),
                (long) MEGABYTE,
                100_000L * MEGABYTE,
                "1 to 100000 MB/s are needed");
    }

    private static String checkLabel(String option, String given) {
        String label = Words.bare(given);
        if (!label.matches("[A-Za-z0-9._-]{1,63}")) {
            throw new IllegalArgumentException(
                    option + " '" + label + "' is not allowed: 1 to 63 letters, digits, '.', '_' or '-'");
        }
        return label;
    }

    private static String checkBackup(String option, String given) {
        return Words.keyword(given).equals(NO_BACKUP) ? NO_BACKUP : Words.named(option, () -> Target.checkName(given));
    }

    private static List<String> checkRestoreTokens(String option, List<String> given) {
        List<String> tokens = Words.list(given).stream().map(Words::keyword).toList();
        for (String token : tokens) {
            if (!token.matches("[0-9a-f]{16}")) {
                throw new IllegalArgumentException(option + " has '" + token
                        + "', but it takes the tokens of 16 hexadecimal digits that health prints during a restore");
            }
        }
        return tokens;
    }

    private static String checkZone(String option, String given) {
        // Zones that look the same must be one zone, or all copies of a file could lie in one rack.
        String zone = Normalizer.normalize(
                Words.clean(given.replaceAll("\\p{Zs}", " ").replaceFirst(COMMENT_AFTER_ZONE, "")),
                Normalizer.Form.NFC);
        if (zone.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(option + " has a line break or another control character");
        } else if (zone.length() > 63) {
            throw new IllegalArgumentException(
                    option + " has " + zone.length() + " characters, at most 63 are allowed");
        }
        return zone;
    }

    private static List<String> checkSeeds(String unusedOption, List<String> given) {
        List<String> seeds = Words.list(given).stream().map(HostText::seed).toList();
        if (seeds.isEmpty() && !given.isEmpty()) {
            throw new IllegalArgumentException("seed '" + given.get(0) + "' is not host:gossip_port");
        }
        return seeds;
    }

    private static List<String> checkRanges(String option, List<String> given) {
        List<String> ranges = Words.list(given);
        ranges.forEach(range -> Words.named(option, () -> AddressRange.parseHosts(range)));
        return ranges;
    }

    private static List<String> checkSecrets(String unusedOption, List<String> given) {
        List<String> texts = given.stream().map(String::strip).toList();
        // A program may pass on a variable, and every undecoded letter would be the same one.
        texts.forEach(text -> SystemText.requireDecoded("the cluster secret", text));
        List<String> meant = SecretText.meant(texts);
        for (String secret : meant.isEmpty() && !given.isEmpty() ? List.of("") : meant) {
            if (secret.length() < Keyring.MIN_SECRET_CHARACTERS) {
                throw new IllegalArgumentException(
                        (meant.size() > 1 ? "commas separate secrets, and one of them" : "the cluster secret")
                                + " is weak: " + Secrets.weakness(secret).orElseThrow()
                                + ". 'openssl rand -hex 20' prints a strong one");
            }
        }
        var unused = new Keyring(meant); // refuses too many, and equal ones
        return texts;
    }

    private static List<String> checkBuckets(String unusedOption, List<String> given) {
        List<String> names = Words.list(given).stream()
                .map(BucketAndKey::bucketOnly)
                .distinct()
                .toList();
        for (String name : names) {
            if (!BucketAndKey.isBucketName(name)) {
                throw new IllegalArgumentException("'" + name + "'" + BucketAndKey.NO_BUCKET_NAME);
            }
        }
        return names;
    }

    private static String checkKeyId(String unusedOption, String given) {
        String id = Words.bare(given);
        if (!id.matches("(?!(root|admin|anonymous)$)[A-Za-z0-9][A-Za-z0-9.-]{2,63}")) {
            throw new IllegalArgumentException("the id of an access key has 3 to 64 letters, digits, dots or hyphens, "
                    + "and is not root, admin or anonymous");
        }
        return id;
    }

    private static String checkKeySecret(String unusedOption, String given) {
        String secret = SecretText.single(given);
        if (!secret.matches("[!-~]{16,128}")) {
            throw new IllegalArgumentException("the secret of an access key has 16 to 128 printable ASCII characters, "
                    + "without spaces. 'openssl rand -hex 20' prints a strong one");
        }
        return secret;
    }
}
