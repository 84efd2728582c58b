package io.keplerfs.cli.daemon;

import io.keplerfs.KeplerOptions;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Network;
import io.keplerfs.values.S3Options;
import io.keplerfs.values.Secrets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A setting of {@code kepler node}: an environment variable and the flag that overrides it.
 *
 * @param name name of the variable
 * @param fallback default as shown in help and README
 * @param meaning description for help and README
 * @param rule checks a value and sets the option
 */
record NodeVariable(String name, String fallback, String meaning, Rule rule) {
    /** 100 GB/s. A larger number is a mistake. */
    private static final int MAX_BANDWIDTH_MBPS = 100_000;

    private static final int MEBIBYTE = 1 << 20;
    private static final int TEN_YEARS_S = 10 * 365 * 24 * 3600;

    static final String NODE_ID = "NODE_ID";
    static final String DATA_DIR = "DATA_DIR";
    static final String BIND_HOST = "BIND_HOST";
    static final String ADVERTISE_HOST = "ADVERTISE_HOST";
    static final String CLUSTER_SECRET = "CLUSTER_SECRET";
    static final String INSECURE_NETWORK = "INSECURE_NETWORK";
    static final String STOP_DELAY_S = "STOP_DELAY_S";
    static final String HTTP_PORT = "HTTP_PORT";
    static final String S3_PORT = "S3_PORT";
    static final String GOSSIP_PORT = "GOSSIP_PORT";
    static final String TRANSFER_PORT = "TRANSFER_PORT";

    /** Sets the option to one value. Throws an IllegalArgumentException that says what is allowed. */
    @FunctionalInterface
    interface Rule {
        void apply(String value, KeplerOptions.Builder options);
    }

    /** Returns every setting, in the order of the README. */
    static List<NodeVariable> all() {
        return List.of(
                new NodeVariable(
                        NODE_ID,
                        "required",
                        "Name of this node. Each node needs its own, and keeps it as long as its data directory",
                        (value, options) -> options.label(value)),
                new NodeVariable(
                        HTTP_PORT,
                        "3000",
                        "TCP port of the HTTP gateway. 0 takes any free port",
                        (value, options) -> options.httpPort(port(value))),
                new NodeVariable(
                        GOSSIP_PORT,
                        "4000",
                        "UDP and TCP port for gossip between nodes. 0 takes any free port",
                        (value, options) -> options.gossipPort(port(value))),
                new NodeVariable(
                        TRANSFER_PORT,
                        "5000",
                        "TCP port for all other messages between nodes. 0 takes any free port",
                        (value, options) -> options.transferPort(port(value))),
                new NodeVariable(
                        "SEEDS",
                        "empty",
                        "Gossip addresses of the first nodes, as comma-separated `host:gossip_port`. "
                                + "One name with the addresses of all nodes is enough. "
                                + "A node without seeds founds a cluster of its own",
                        NodeVariable::seeds),
                new NodeVariable(
                        "FOUND_AFTER_S",
                        "30",
                        "Seconds after which the seeds that have met found a cluster, if they are no majority",
                        (value, options) -> options.foundAfter(Duration.ofSeconds(number(value, 0, TEN_YEARS_S)))),
                new NodeVariable(
                        "EXPECTED_NODES",
                        "0",
                        "Number of nodes that must meet to found a cluster, up to 1000. 0 means a majority of the seeds. "
                                + "The same on every node",
                        (value, options) -> options.expectedNodes(number(value, 0, 1000))),
                new NodeVariable(
                        "REPLICATION_FACTOR",
                        "3",
                        "Number of copies of each file, 1 to 7. The first node of a cluster decides",
                        (value, options) -> options.replicationFactor(number(value, 1, 7))),
                new NodeVariable(
                        "CHUNK_SIZE_MB",
                        "4",
                        "Largest chunk in MiB, 1 to 64",
                        (value, options) -> options.chunkSizeBytes(number(value, 1, 64) * MEBIBYTE)),
                new NodeVariable(
                        "REBALANCE_BANDWIDTH_MBPS",
                        "50",
                        "Limit for repair and rebalancing on this node, in MB/s",
                        (value, options) ->
                                options.rebalanceBytesPerSecond(number(value, 1, MAX_BANDWIDTH_MBPS) * 1_000_000L)),
                new NodeVariable(
                        DATA_DIR,
                        "./data/$NODE_ID",
                        "Data directory. Created if it is missing",
                        (value, options) -> options.dataDirectory(Path.of(value))),
                new NodeVariable(
                        BIND_HOST, "127.0.0.1", "Address to listen on", (value, options) -> options.bindHost(value)),
                new NodeVariable(
                        ADVERTISE_HOST,
                        "bind host",
                        "Host name or address that other nodes and clients use. "
                                + "If the bind host is 0.0.0.0 or ::, the default is the address on the default route",
                        (value, options) -> options.advertiseHost(value)),
                new NodeVariable(
                        S3_PORT,
                        "0",
                        "TCP port of the S3 endpoint. 0 turns it off, and `any` takes any free port",
                        (value, options) -> options.s3(s3 -> s3.withPort(s3Port(value)))),
                new NodeVariable(
                        "S3_DOMAIN",
                        "empty",
                        "Domains below which the host of an S3 request names its bucket, such as `s3.example.com`, separated by commas",
                        (value, options) -> options.s3(s3 -> s3.withDomains(list(value)))),
                new NodeVariable(
                        "S3_WEB_DOMAIN",
                        "empty",
                        "Domains below which the S3 port serves buckets as websites, separated by commas",
                        (value, options) -> options.s3(s3 -> s3.withWebDomains(list(value)))),
                new NodeVariable(
                        "S3_REGION",
                        "us-east-1",
                        "Region that the S3 endpoint names as its own. Clients may sign with any",
                        (value, options) -> options.s3(s3 -> s3.withRegion(value))),
                new NodeVariable(
                        "S3_SIGV2",
                        "false",
                        "`true` also accepts the old Signature V2 of S3",
                        (value, options) -> options.s3(s3 -> s3.withSignatureV2(truth(value)))),
                new NodeVariable(
                        "S3_DAY_SECONDS",
                        "86400",
                        "Length of a day in lifecycle rules, which only tests shorten",
                        (value, options) ->
                                options.s3(s3 -> s3.withLifecycleDay(Duration.ofSeconds(number(value, 1, 86_400))))),
                new NodeVariable(
                        "S3_KEY_FILE",
                        "empty",
                        "File with the keys for server-side encryption over S3. The same on every node",
                        (value, options) -> options.s3(s3 -> s3.withKeyFile(Path.of(value)))),
                new NodeVariable(
                        "ZONE",
                        "empty",
                        "Failure zone, such as a rack or data centre. Copies are spread over zones first",
                        (value, options) -> options.zone(value)),
                new NodeVariable(
                        "WEIGHT",
                        "1",
                        "Share of data relative to other nodes, 1 to 100",
                        (value, options) -> options.weight(number(value, 1, 100))),
                new NodeVariable(
                        CLUSTER_SECRET,
                        "empty",
                        "Secret that authenticates nodes and encrypts their traffic, from `kepler keys new`, the same on "
                                + "every node. "
                                + "Without it, only loopback addresses are allowed. Of several, separated by "
                                + "commas, the first is used "
                                + "and all are accepted",
                        (value, options) -> options.clusterSecrets(Arrays.asList(value.split(",", -1)))),
                new NodeVariable(
                        INSECURE_NETWORK,
                        "false",
                        "`true` allows other addresses without a secret. Then every host that reaches this node can "
                                + "read and "
                                + "delete files and join the cluster",
                        (value, options) -> options.allowInsecureNetwork(truth(value))),
                file(
                        "HTTP_TLS_CERT",
                        "PEM file with the certificate chain of the gateway, which then speaks only TLS. Read again when it changes"),
                file("HTTP_TLS_KEY", "PEM file with the private key of that certificate"),
                file(
                        "NODE_TLS_CERT",
                        "PEM file with a certificate chain for `ADVERTISE_HOST`, shown to other nodes. Nodes with a secret speak TLS without it too"),
                file("NODE_TLS_KEY", "PEM file with the private key of that certificate"),
                file("NODE_TLS_CA", "PEM file with the authorities from which other nodes need a certificate"),
                new NodeVariable(
                        "HTTP_AUTH",
                        "keys with a secret, else open",
                        "`keys`: every HTTP caller needs an access key. `open`: only operators do, which needs loopback or `INSECURE_NETWORK`",
                        (value, options) -> options.httpAccess(access -> access.withAuth(
                                either("keys", "open", value) ? HttpAccess.Auth.KEYS : HttpAccess.Auth.OPEN))),
                new NodeVariable(
                        "HTTP_HOSTS",
                        "empty",
                        "Further host names that an open gateway answers to, separated by commas",
                        (value, options) -> options.httpAccess(access -> access.withHosts(list(value)))),
                new NodeVariable(
                        "HTTP_ORIGINS",
                        "empty",
                        "Web origins whose pages may call the gateway, such as `https://app.example.com`, separated by commas",
                        (value, options) -> options.httpAccess(access -> access.withOrigins(list(value)))),
                new NodeVariable(
                        "PUBLIC_METRICS",
                        "false",
                        "`true` serves `/metrics` without a key",
                        (value, options) -> options.httpAccess(access -> access.withPublicMetrics(truth(value)))),
                new NodeVariable(
                        "AUDIT",
                        "admin",
                        "The audit log gets refused callers and all changes but those of files (`admin`), or those too (`writes`)",
                        (value, options) ->
                                options.httpAccess(access -> access.withAuditWrites(either("writes", "admin", value)))),
                new NodeVariable(
                        "EVICT_AFTER_S",
                        "600",
                        "Seconds until a dead node is removed from the cluster, 5 or more, "
                                + "if enough nodes remain for all copies. The same on every node",
                        (value, options) -> options.evictAfter(Duration.ofSeconds(number(value, 5, TEN_YEARS_S)))),
                new NodeVariable(
                        "REPLACE_SAME_LABEL",
                        "true",
                        "Whether a new node takes the place of a dead or stopped one with the same `NODE_ID`. "
                                + "The same on every node",
                        (value, options) -> options.replaceSameLabel(truth(value))),
                new NodeVariable(
                        "MINIMUM_OWNERS",
                        "replication factor",
                        "Nodes that must keep data when others are drained or evicted, 1 to the replication factor. "
                                + "With fewer nodes than copies, each has one copy. The same on every node",
                        (value, options) -> options.minimumOwners(number(value, 1, 7))),
                new NodeVariable(
                        "COLLECT_AFTER_S",
                        "3600",
                        "Seconds until a chunk that no file needs is moved to the trash. The same on every node",
                        (value, options) -> options.collectAfter(Duration.ofSeconds(number(value, 1, TEN_YEARS_S)))),
                new NodeVariable(
                        "TRASH_RETENTION_S",
                        "86400",
                        "Seconds until a chunk in the trash is deleted",
                        (value, options) -> options.trashRetention(Duration.ofSeconds(number(value, 1, TEN_YEARS_S)))),
                new NodeVariable(
                        "NETWORK",
                        "lan",
                        "Distance between nodes, which sets the timeouts of failure detection: `local` (one "
                                + "machine), `lan` "
                                + "or `wan` (regions). The same on every node",
                        (value, options) -> options.network(network(value))),
                new NodeVariable(
                        STOP_DELAY_S,
                        "0",
                        "Seconds for which the node goes on serving after SIGTERM, up to 3600. `/health/ready` is 503 "
                                + "meanwhile, so that load balancers choose other nodes",
                        (value, ignored) -> number(value, 0, 3600)));
    }

    /** Returns the flag that overrides the variable, such as {@code --http-port} for {@code HTTP_PORT}. */
    String flag() {
        return "--" + name.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Reads the variable, or the file that {@code NAME_FILE} names. Settings of TLS name a file under either name. */
    String read(Map<String, String> environment) {
        String file = environment.getOrDefault(name + "_FILE", "");
        String value =
                name.contains("_TLS_") && environment.getOrDefault(name, "").isEmpty()
                        ? file
                        : Secrets.read(environment, name);
        if (name.contains("_TLS_") && value.contains("-----BEGIN")) {
            throw new IllegalArgumentException(name + " takes the path of a PEM file, not its content");
        }
        return value;
    }

    boolean isSecret() {
        return name.equals(CLUSTER_SECRET);
    }

    /** One of several files that {@link NodeSettings} sets together. */
    private static NodeVariable file(String name, String meaning) {
        return new NodeVariable(name, "empty", meaning, (value, options) -> {});
    }

    private static void seeds(String value, KeplerOptions.Builder options) {
        options.seeds(list(value));
    }

    private static List<String> list(String value) {
        return Arrays.stream(value.split(",", -1)).map(String::trim).toList();
    }

    private static int s3Port(String value) {
        return switch (value) {
            case "0" -> S3Options.OFF;
            case "any" -> 0;
            default -> port(value);
        };
    }

    private static Network network(String value) {
        return Arrays.stream(Network.values())
                .filter(network -> network.name().toLowerCase(Locale.ROOT).equals(value))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("local, lan or wan is needed"));
    }

    private static boolean truth(String value) {
        return either("true", "false", value);
    }

    /** Whether the value is the first of the two allowed words. */
    private static boolean either(String first, String second, String value) {
        if (!value.equals(first) && !value.equals(second)) {
            throw new IllegalArgumentException(first + " or " + second + " is needed");
        }
        return value.equals(first);
    }

    private static int port(String value) {
        return number(value, 0, 65535);
    }

    private static int number(String value, int low, int high) {
        if (!value.matches("[0-9]{1,9}") || Integer.parseInt(value) < low || Integer.parseInt(value) > high) {
            throw new IllegalArgumentException("a whole number from " + low + " to " + high + " is needed");
        }
        return Integer.parseInt(value);
    }
}
