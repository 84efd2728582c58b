package io.keplerfs.spring;

import io.keplerfs.KeplerOptions;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Network;
import io.keplerfs.values.S3Options;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Makes the options of a node from properties. Each has the name of its method of the builder, which also has the defaults. */
final class NodeProperties {
    private static final List<Option> OPTIONS = List.of(
            one("label", String.class, KeplerOptions.Builder::label),
            one("data-directory", String.class, (node, path) -> node.dataDirectory(Path.of(path))),
            many("seeds", KeplerOptions.Builder::seeds),
            one("found-after", Duration.class, KeplerOptions.Builder::foundAfter),
            one("expected-nodes", Integer.class, KeplerOptions.Builder::expectedNodes),
            one("bind-host", String.class, KeplerOptions.Builder::bindHost),
            one("advertise-host", String.class, KeplerOptions.Builder::advertiseHost),
            one("http-port", Integer.class, KeplerOptions.Builder::httpPort),
            one("gossip-port", Integer.class, KeplerOptions.Builder::gossipPort),
            one("transfer-port", Integer.class, KeplerOptions.Builder::transferPort),
            one("replication-factor", Integer.class, KeplerOptions.Builder::replicationFactor),
            one("chunk-size-bytes", DataSize.class, (node, size) -> node.chunkSizeBytes(bytes(size))),
            one("inline-limit-bytes", DataSize.class, (node, size) -> node.inlineLimitBytes(bytes(size))),
            one(
                    "rebalance-bytes-per-second",
                    DataSize.class,
                    (node, size) -> node.rebalanceBytesPerSecond(size.toBytes())),
            one("zone", String.class, KeplerOptions.Builder::zone),
            one("weight", Integer.class, KeplerOptions.Builder::weight),
            one("cluster-secret", String.class, KeplerOptions.Builder::clusterSecret),
            new Option("cluster-secrets", (from, node) -> node.clusterSecrets(from.clusterSecrets())),
            one("allow-insecure-network", Boolean.class, KeplerOptions.Builder::allowInsecureNetwork),
            one("evict-after", Duration.class, KeplerOptions.Builder::evictAfter),
            one("replace-same-label", Boolean.class, KeplerOptions.Builder::replaceSameLabel),
            one("minimum-owners", Integer.class, KeplerOptions.Builder::minimumOwners),
            one("conflict-retention", Duration.class, KeplerOptions.Builder::conflictRetention),
            one("collect-after", Duration.class, KeplerOptions.Builder::collectAfter),
            one("trash-retention", Duration.class, KeplerOptions.Builder::trashRetention),
            one("fsync", Boolean.class, KeplerOptions.Builder::fsync),
            one("network", Network.class, KeplerOptions.Builder::network),
            one("probe-interval", Duration.class, KeplerOptions.Builder::probeInterval),
            one("probe-timeout", Duration.class, KeplerOptions.Builder::probeTimeout),
            access("auth", HttpAccess.Auth.class, HttpAccess::withAuth),
            access("public-metrics", Boolean.class, HttpAccess::withPublicMetrics),
            access("audit-writes", Boolean.class, HttpAccess::withAuditWrites),
            many("http-access.hosts", (node, hosts) -> node.httpAccess(access -> access.withHosts(hosts))),
            many("http-access.origins", (node, origins) -> node.httpAccess(access -> access.withOrigins(origins))),
            s3("port", Integer.class, S3Options::withPort),
            s3("region", String.class, S3Options::withRegion),
            s3("signature-v2", Boolean.class, S3Options::withSignatureV2),
            s3("lifecycle-day", Duration.class, S3Options::withLifecycleDay),
            s3("key-file", String.class, (s3, path) -> s3.withKeyFile(Path.of(path))),
            many("s3.domains", (node, names) -> node.s3(s3 -> s3.withDomains(names))),
            many("s3.web-domains", (node, names) -> node.s3(s3 -> s3.withWebDomains(names))));

    private static final List<String> HTTP_TLS = List.of("http-tls.certificate", "http-tls.key");
    private static final List<String> NODE_TLS =
            List.of("node-tls.certificate", "node-tls.key", "node-tls.authorities");

    private static final int LONGEST_LABEL = 63;

    private record Option(String name, BiConsumer<KeplerProperties, KeplerOptions.Builder> apply) {}

    private NodeProperties() {}

    static Stream<String> names() {
        return Stream.of(OPTIONS.stream().map(Option::name).toList(), HTTP_TLS, NODE_TLS)
                .flatMap(List::stream);
    }

    /** Starts from the defaults for an application, which has a web server of its own. */
    static KeplerOptions.Builder builder(KeplerProperties properties, Environment environment) {
        KeplerOptions.Builder node = KeplerOptions.builder()
                .label(defaultLabel(environment))
                .dataDirectory(Path.of("data", "kepler"))
                .httpPort(KeplerOptions.NO_HTTP);
        for (Option option : OPTIONS) {
            try {
                option.apply().accept(properties, node);
            } catch (IllegalArgumentException refused) {
                throw properties.invalid(option.name(), PropertyNames.translate(refused));
            }
        }
        files(properties, HTTP_TLS).ifPresent(files -> node.httpTls(files.get(0), files.get(1)));
        files(properties, NODE_TLS).ifPresent(files -> node.nodeTls(files.get(0), files.get(1), files.get(2)));
        return node;
    }

    /** Refuses the name of the application as the label of a node that has others beside it. They would all have that label. */
    static KeplerOptions checkLabel(KeplerOptions options, Environment environment) {
        boolean isChosen =
                new KeplerProperties(environment).get("label", String.class).isPresent()
                        || StringUtils.hasText(environment.getProperty("HOSTNAME"))
                        || !options.label().equals(defaultLabel(environment));
        if (!isChosen && (!options.seeds().isEmpty() || options.seedProvider().isPresent())) {
            throw new SetupException(
                    "The node has seeds, but neither kepler.label nor HOSTNAME is set, so every instance would be called "
                            + options.label(),
                    "Set kepler.label to a name that only this instance has, and keeps");
        }
        return options;
    }

    private static String defaultLabel(Environment environment) {
        String name = Stream.of("HOSTNAME", "spring.application.name")
                .map(property -> environment.getProperty(property, ""))
                .filter(StringUtils::hasText)
                .findFirst()
                .orElse("node")
                .replaceAll("[^A-Za-z0-9._-]", "-");
        return name.substring(0, Math.min(name.length(), LONGEST_LABEL));
    }

    private static Optional<List<Path>> files(KeplerProperties properties, List<String> names) {
        List<Path> files = names.stream()
                .flatMap(name -> properties.get(name, String.class).stream())
                .map(Path::of)
                .toList();
        if (!files.isEmpty() && files.size() < names.size()) {
            throw new SetupException(
                    "Only some of kepler." + String.join(", kepler.", names) + " are set", "Set all of them, or none");
        }
        return files.isEmpty() ? Optional.empty() : Optional.of(files);
    }

    private static int bytes(DataSize size) {
        if (size.toBytes() != (int) size.toBytes()) {
            throw new IllegalArgumentException(size.toBytes() + " bytes are out of range");
        }
        return (int) size.toBytes();
    }

    private static <T> Option one(String name, Class<T> type, BiConsumer<KeplerOptions.Builder, T> setter) {
        return new Option(name, (from, node) -> from.get(name, type).ifPresent(value -> setter.accept(node, value)));
    }

    private static Option many(String name, BiConsumer<KeplerOptions.Builder, List<String>> setter) {
        return new Option(name, (from, node) -> setter.accept(node, from.list(name)));
    }

    private static <T> Option access(String name, Class<T> type, BiFunction<HttpAccess, T, HttpAccess> change) {
        return one(
                "http-access." + name, type, (node, value) -> node.httpAccess(access -> change.apply(access, value)));
    }

    private static <T> Option s3(String name, Class<T> type, BiFunction<S3Options, T, S3Options> change) {
        return one("s3." + name, type, (node, value) -> node.s3(s3 -> change.apply(s3, value)));
    }
}
