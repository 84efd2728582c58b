package io.keplerfs.spring;

import io.keplerfs.KeplerOptions;
import io.keplerfs.KeplerOptions.Builder;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Network;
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
            one("label", String.class, Builder::label),
            one("data-directory", String.class, (node, path) -> node.dataDirectory(Path.of(path))),
            many("seeds", Builder::seeds),
            one("found-after", Duration.class, Builder::foundAfter),
            one("expected-nodes", Integer.class, Builder::expectedNodes),
            one("bind-host", String.class, Builder::bindHost),
            one("advertise-host", String.class, Builder::advertiseHost),
            one("http-port", Integer.class, Builder::httpPort),
            one("gossip-port", Integer.class, Builder::gossipPort),
            one("transfer-port", Integer.class, Builder::transferPort),
            one("replication-factor", Integer.class, Builder::replicationFactor),
            one("chunk-size-bytes", DataSize.class, (node, size) -> node.chunkSizeBytes(bytes(size))),
            one("inline-limit-bytes", DataSize.class, (node, size) -> node.inlineLimitBytes(bytes(size))),
            one(
                    "rebalance-bytes-per-second",
                    DataSize.class,
                    (node, size) -> node.rebalanceBytesPerSecond(size.toBytes())),
            one("zone", String.class, Builder::zone),
            one("weight", Integer.class, Builder::weight),
            one("cluster-secret", String.class, Builder::clusterSecret),
            new Option("cluster-secrets", (from, node) -> node.clusterSecrets(from.clusterSecrets())),
            one("allow-insecure-network", Boolean.class, Builder::allowInsecureNetwork),
            one("evict-after", Duration.class, Builder::evictAfter),
            one("replace-same-label", Boolean.class, Builder::replaceSameLabel),
            one("minimum-owners", Integer.class, Builder::minimumOwners),
            one("conflict-retention", Duration.class, Builder::conflictRetention),
            one("collect-after", Duration.class, Builder::collectAfter),
            one("trash-retention", Duration.class, Builder::trashRetention),
            one("fsync", Boolean.class, Builder::fsync),
            one("network", Network.class, Builder::network),
            one("probe-interval", Duration.class, Builder::probeInterval),
            one("probe-timeout", Duration.class, Builder::probeTimeout),
            access("auth", HttpAccess.Auth.class, HttpAccess::withAuth),
            access("public-metrics", Boolean.class, HttpAccess::withPublicMetrics),
            access("audit-writes", Boolean.class, HttpAccess::withAuditWrites),
            many("http-access.hosts", (node, hosts) -> node.httpAccess(access -> access.withHosts(hosts))),
            many("http-access.origins", (node, origins) -> node.httpAccess(access -> access.withOrigins(origins))));

    private static final List<String> HTTP_TLS = List.of("http-tls.certificate", "http-tls.key");
    private static final List<String> NODE_TLS =
            List.of("node-tls.certificate", "node-tls.key", "node-tls.authorities");

    private static final int LONGEST_LABEL = 63;

    private record Option(String name, BiConsumer<KeplerProperties, Builder> apply) {}

    private NodeProperties() {}

    static Stream<String> names() {
        return Stream.of(OPTIONS.stream().map(Option::name).toList(), HTTP_TLS, NODE_TLS)
                .flatMap(List::stream);
    }

    /** Starts from the defaults for an application, which has a web server of its own. */
    static Builder builder(KeplerProperties properties, Environment environment) {
        Builder node = KeplerOptions.builder()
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

    private static <T> Option one(String name, Class<T> type, BiConsumer<Builder, T> setter) {
        return new Option(name, (from, node) -> from.get(name, type).ifPresent(value -> setter.accept(node, value)));
    }

    private static Option many(String name, BiConsumer<Builder, List<String>> setter) {
        return new Option(name, (from, node) -> setter.accept(node, from.list(name)));
    }

    private static <T> Option access(String name, Class<T> type, BiFunction<HttpAccess, T, HttpAccess> change) {
        return one(
                "http-access." + name, type, (node, value) -> node.httpAccess(access -> change.apply(access, value)));
    }
}
