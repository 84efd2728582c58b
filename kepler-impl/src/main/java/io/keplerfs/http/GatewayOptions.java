package io.keplerfs.http;

import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.MetadataBackup;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Options that a node starts its gateway with.
 *
 * @param bindHost host name or address to listen on
 * @param port TCP port, or 0 for any free port
 * @param tls returns the context for each new connection, or empty for plain HTTP
 * @param label name of this node, for errors and the index page
 * @param version version of the library, for the index page
 * @param threads makes all threads of the gateway
 * @param nanoClock monotonic clock in nanoseconds, for latencies and deadlines
 * @param wallClock wall clock, for the Date header
 * @param clusterMillis time of the cluster, from which clients make version ids
 * @param keys cluster secrets of the node, or empty if the gateway does not serve them
 * @param backups copies the metadata of the node to a file on its machine
 * @param access who may call
 * @param limits sizes, counts and timeouts
 */
public record GatewayOptions(
        String bindHost,
        int port,
        Optional<Supplier<SSLContext>> tls,
        String label,
        String version,
        ThreadFactory threads,
        LongSupplier nanoClock,
        InstantSource wallClock,
        LongSupplier clusterMillis,
        Optional<ClusterKeys> keys,
        Function<Path, CompletableFuture<MetadataBackup>> backups,
        GatewayAccess access,
        GatewayLimits limits) {
    public GatewayOptions {
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("HTTP_PORT is " + port + ", allowed are 0 to 65535");
        }
    }
}
