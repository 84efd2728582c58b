package io.keplerfs;

import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Network;
import io.keplerfs.values.S3Options;
import io.keplerfs.values.Secrets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Configures one node. Immutable: start from a preset such as {@link #local}, change it with the {@link Builder}, and
 * build it. Each method of the builder documents its unit and default, and refuses values that can never work.
 */
public final class KeplerOptions {
    /** A {@link Builder#httpPort} that turns the HTTP gateway off. */
    public static final int NO_HTTP = -1;

    private static final int MEBIBYTE = 1 << 20;

    private final Builder values;

    private KeplerOptions(Builder values) {
        this.values = values;
    }

    /** Starts from the defaults: {@link Network#LAN}, and ports 3000, 4000 and 5000 on 127.0.0.1. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Starts from a node on free ports that only this machine can reach, with {@link Network#LOCAL}. For tests, and for
     * several nodes on one machine.
     */
    public static Builder local(String label, Path dataDirectory) {
        Objects.requireNonNull(dataDirectory, "dataDirectory");
        return builder()
                .network(Network.LOCAL)
                .label(label)
                .dataDirectory(dataDirectory)
                .httpPort(0)
                .gossipPort(0)
                .transferPort(0);
    }

    /**
     * Starts from the defaults, for nodes in one data centre. Set {@link Builder#bindHost} to an address that the other nodes
     * can reach.
     */
    public static Builder lan() {
        return builder();
    }

    /** Starts from {@link Network#WAN}, for nodes in different regions. */
    public static Builder wan() {
        return builder().network(Network.WAN);
    }

    /** Starts from a node without sockets and files. Nodes with the same network form a cluster. */
    public static Builder inMemory(String label, InMemoryNetwork network) {
        return builder()
                .label(label)
                .httpPort(NO_HTTP)
                .transport(network::newTransport)
                .membership(network::newMembership)
                .store(network::newStore);
    }

    /** Starts from these options. */
    public Builder toBuilder() {
        return values.copy();
    }

    /** See {@link Builder#label}. */
    public String label() {
        return values.label;
    }

    /** See {@link Builder#dataDirectory}. */
    public Path dataDirectory() {
        return values.dataDirectory == null ? Path.of("data", values.label) : values.dataDirectory;
    }

    /** See {@link Builder#seeds}. */
    public List<String> seeds() {
        return values.seeds;
    }

    /** See {@link Builder#seedProvider}. */
    public Optional<SeedProvider> seedProvider() {
        return Optional.ofNullable(values.seedProvider);
    }

    /** See {@link Builder#foundAfter}. */
    public Duration foundAfter() {
        return values.foundAfter;
    }

    /** See {@link Builder#expectedNodes}. */
    public int expectedNodes() {
        return values.expectedNodes;
    }

    /** See {@link Builder#bindHost}. */
    public String bindHost() {
        return values.bindHost;
    }

    /** See {@link Builder#advertiseHost}. */
    public String advertiseHost() {
        return values.advertiseHost == null ? values.bindHost : values.advertiseHost;
    }

    /** See {@link Builder#httpPort}. */
    public int httpPort() {
        return values.httpPort;
    }

    /** See {@link Builder#httpTls}. Empty if the gateway speaks plain HTTP. */
    public Optional<TlsFiles> httpTls() {
        return values.httpTls;
    }

    /** See {@link Builder#nodeTls}. Empty if the node needs no certificate files. */
    public Optional<TlsFiles> nodeTls() {
        return values.nodeTls;
    }

    /** See {@link Builder#gossipPort}. */
    public int gossipPort() {
        return values.gossipPort;
    }

    /** See {@link Builder#transferPort}. */
    public int transferPort() {
        return values.transferPort;
    }

    /** See {@link Builder#replicationFactor}. */
    public int replicationFactor() {
        return values.replicationFactor;
    }

    /** See {@link Builder#chunkSizeBytes}. */
    public int chunkSizeBytes() {
        return values.chunkSizeBytes;
    }

    /** See {@link Builder#inlineLimitBytes}. */
    public int inlineLimitBytes() {
        return values.inlineLimitBytes;
    }

    /** See {@link Builder#rebalanceBytesPerSecond}. */
    public long rebalanceBytesPerSecond() {
        return values.rebalanceBytesPerSecond;
    }

    /** See {@link Builder#zone}. */
    public String zone() {
        return values.zone;
    }

    /** See {@link Builder#weight}. */
    public int weight() {
        return values.weight;
    }

    /** The secret that the node uses. See {@link Builder#clusterSecret}. */
    public Optional<String> clusterSecret() {
        return values.clusterSecrets.stream().findFirst();
    }

    /** The secret that the node uses, and then others that it accepts. See {@link Builder#clusterSecrets}. */
    public List<String> clusterSecrets() {
        return values.clusterSecrets;
    }

    /** See {@link Builder#allowInsecureNetwork}. */
    public boolean allowInsecureNetwork() {
        return values.allowInsecureNetwork;
    }

    /** See {@link Builder#httpAccess}. */
    public HttpAccess httpAccess() {
        return values.httpAccess;
    }

    /** See {@link Builder#s3}. */
    public S3Options s3() {
        return values.s3;
    }

    /** See {@link Builder#evictAfter}. */
    public Duration evictAfter() {
        return values.evictAfter;
    }

    /** See {@link Builder#replaceSameLabel}. */
    public boolean replaceSameLabel() {
        return values.replaceSameLabel;
    }

    /** See {@link Builder#minimumOwners}. Empty if there must be as many as copies. */
    public OptionalInt minimumOwners() {
        return values.minimumOwners;
    }

    /** See {@link Builder#conflictRetention}. */
    public Duration conflictRetention() {
        return values.conflictRetention;
    }

    /** See {@link Builder#collectAfter}. */
    public Duration collectAfter() {
        return values.collectAfter;
    }

    /** See {@link Builder#trashRetention}. */
    public Duration trashRetention() {
        return values.trashRetention;
    }

    /** See {@link Builder#fsync}. */
    public boolean fsync() {
        return values.fsync;
    }

    /** See {@link Builder#network}. */
    public Network network() {
        return values.network;
    }

    /** See {@link Builder#probeInterval}. */
    public Duration probeInterval() {
        return values.probeInterval == null ? values.network.probeInterval() : values.probeInterval;
    }

    /** See {@link Builder#probeTimeout}. */
    public Duration probeTimeout() {
        return values.probeTimeout == null ? values.network.probeTimeout() : values.probeTimeout;
    }

    /** See {@link Builder#transport(Supplier)}. */
    public Optional<Supplier<? extends Transport>> transport() {
        return Optional.ofNullable(values.transport);
    }

    /** See {@link Builder#membership(Supplier)}. */
    public Optional<Supplier<? extends Membership>> membership() {
        return Optional.ofNullable(values.membership);
    }

    /** See {@link Builder#store(Supplier)}. */
    public Optional<Supplier<? extends Store>> store() {
        return Optional.ofNullable(values.store);
    }

    /** See {@link Builder#callbackExecutor}. */
    public Optional<Executor> callbackExecutor() {
        return Optional.ofNullable(values.callbackExecutor);
    }

    /** True if only this machine can reach the node. */
    public boolean isLoopbackOnly() {
        return Builder.isLoopback(bindHost());
    }

    /** Prints one option per line, as {@code name=value}, without the secret. */
    @Override
    public String toString() {
        return String.join(
                "\n",
                "label=" + label(),
                "dataDirectory=" + dataDirectory(),
                "seeds=" + String.join(",", seeds()),
                "foundAfter=" + foundAfter(),
                "expectedNodes=" + expectedNodes(),
                "bindHost=" + bindHost(),
                "advertiseHost=" + advertiseHost(),
                "httpPort=" + httpPort(),
                "httpTls=" + httpTls().map(TlsFiles::toString).orElse("(none)"),
                "nodeTls=" + nodeTls().map(TlsFiles::toString).orElse("(none)"),
                "gossipPort=" + gossipPort(),
                "transferPort=" + transferPort(),
                "replicationFactor=" + replicationFactor(),
                "chunkSizeBytes=" + chunkSizeBytes(),
                "inlineLimitBytes=" + inlineLimitBytes(),
                "rebalanceBytesPerSecond=" + rebalanceBytesPerSecond(),
                "zone=" + zone(),
                "weight=" + weight(),
                "clusterSecret=" + (clusterSecret().isPresent() ? "(set)" : "(none)"),
                "allowInsecureNetwork=" + allowInsecureNetwork(),
                "httpAccess=" + httpAccess(),
                "s3=" + s3(),
                "evictAfter=" + evictAfter(),
                "replaceSameLabel=" + replaceSameLabel(),
                "minimumOwners="
                        + (minimumOwners().isPresent() ? minimumOwners().getAsInt() : "(as many as copies)"),
                "conflictRetention=" + conflictRetention(),
                "collectAfter=" + collectAfter(),
                "trashRetention=" + trashRetention(),
                "fsync=" + fsync(),
                "network=" + network(),
                "probeInterval=" + probeInterval(),
                "probeTimeout=" + probeTimeout());
    }

    /** Collects options. Each method throws an IllegalArgumentException for a value that can never work. */
    public static final class Builder {
        private String label = "node";
        private @Nullable Path dataDirectory;
        private List<String> seeds = List.of();
        private @Nullable SeedProvider seedProvider;
        private Duration foundAfter = Duration.ofSeconds(30);
        private int expectedNodes;
        private String bindHost = "127.0.0.1";
        private @Nullable String advertiseHost;
        private int httpPort = 3000;
        private Optional<TlsFiles> httpTls = Optional.empty();
        private Optional<TlsFiles> nodeTls = Optional.empty();
        private int gossipPort = 4000;
        private int transferPort = 5000;
        private int replicationFactor = 3;
        private int chunkSizeBytes = 4 * MEBIBYTE;
        private int inlineLimitBytes = 16 * 1024;
        private long rebalanceBytesPerSecond = 50L * 1_000_000;
        private String zone = "";
        private int weight = 1;
        private List<String> clusterSecrets = List.of();
        private boolean allowInsecureNetwork;
        private HttpAccess httpAccess = HttpAccess.DEFAULT;
        private S3Options s3 = S3Options.DEFAULT;
        private Duration evictAfter = Duration.ofMinutes(10);
        private boolean replaceSameLabel = true;
        private OptionalInt minimumOwners = OptionalInt.empty();
        private Duration conflictRetention = Duration.ofDays(7);
        private Duration collectAfter = Duration.ofHours(1);
        private Duration trashRetention = Duration.ofDays(1);
        private boolean fsync = true;
        private Network network = Network.LAN;
        private @Nullable Duration probeInterval;
        private @Nullable Duration probeTimeout;
        private @Nullable Supplier<? extends Transport> transport;
        private @Nullable Supplier<? extends Membership> membership;
        private @Nullable Supplier<? extends Store> store;
        private @Nullable Executor callbackExecutor;

        private Builder() {}

        /**
         * Sets the name of the node in logs and commands, 1 to 63 letters, digits, {@code .}, {@code _} or {@code -}. A
         * data directory opens only with the label of its first start.
         */
        public Builder label(String value) {
            if (!value.matches("[A-Za-z0-9._-]{1,63}")) {
                throw new IllegalArgumentException(
                        "label '" + value + "' is not allowed: 1 to 63 letters, digits, '.', '_' or '-'");
            }
            label = value;
            return this;
        }

        /** Sets the directory for all data of the node. It is created if missing. Default {@code data/<label>}. */
        public Builder dataDirectory(Path value) {
            dataDirectory = value;
            return this;
        }

        /**
         * Sets the gossip addresses of the first nodes, as {@code host:port}. Give all nodes the same list. One name with
         * the addresses of all nodes is enough. If there is no cluster yet, one of the seeds founds it as soon as a majority
         * of them has met. A node without seeds founds a cluster of its own.
         */
        public Builder seeds(String... values) {
            return seeds(List.of(values));
        }

        /** Sets the seeds from a list. See {@link #seeds(String...)}. */
        public Builder seeds(List<String> values) {
            for (String seed : values) {
                if (!seed.matches("[^,;/\\s]+:[0-9]{1,5}")) {
                    throw new IllegalArgumentException("seed '" + seed + "' is not host:gossip_port");
                }
                requireRange(
                        "port of seed " + seed, Integer.parseInt(seed.substring(seed.lastIndexOf(':') + 1)), 1, 65535);
            }
            seeds = List.copyOf(values);
            return this;
        }

        /** Has the node ask this provider for its seeds, instead of having fixed {@link #seeds}. */
        public Builder seedProvider(SeedProvider value) {
            seedProvider = value;
            return this;
        }

        /**
         * Sets when the seeds that have met found a cluster without the others, if they are no majority. Default 30 s. That
         * includes a node that is alone and has lost its disk, unless {@link #expectedNodes} prevents it. It never happens
         * while a seed refuses the secret of this node.
         */
        public Builder foundAfter(Duration value) {
            if (value.isNegative()) {
                throw new IllegalArgumentException("foundAfter is " + value + ", it must not be negative");
            }
            foundAfter = value;
            return this;
        }

        /**
         * Sets how many nodes must have met before they found a cluster, up to 1000. Then {@link #foundAfter} has no effect.
         * Default 0, which means a majority of the {@link #seeds}. Use the same on every node. It has no effect once the
         * cluster exists, so it can stay when the cluster grows or shrinks.
         */
        public Builder expectedNodes(int value) {
            expectedNodes = requireRange("expectedNodes", value, 0, 1000);
            return this;
        }

        /**
         * Sets the address to listen on. Default 127.0.0.1. Any address that other machines reach needs a
         * {@link #clusterSecret} or {@link #allowInsecureNetwork}.
         */
        public Builder bindHost(String value) {
            bindHost = value;
            return this;
        }

        /**
         * Sets the host name or address that other nodes and clients use. Default is the {@link #bindHost}. If that is
         * 0.0.0.0 or ::, the node advertises the address of this machine on the default route.
         */
        public Builder advertiseHost(String value) {
            advertiseHost = value;
            return this;
        }

        /**
         * Sets the port of the HTTP gateway. Default 3000. 0 takes any free port, and {@link #NO_HTTP} turns the
         * gateway off. The gateway needs the dependency {@code io.netty:netty-codec-http}. Without it, the node logs a
         * warning and starts without a gateway.
         */
        public Builder httpPort(int value) {
            httpPort = requireRange("httpPort", value, NO_HTTP, 65535);
            return this;
        }

        /**
         * Makes the HTTP gateway speak only TLS, version 1.2 or 1.3. {@link TlsFiles} describes the files. Default plain HTTP.
         */
        public Builder httpTls(Path certificate, Path key) {
            httpTls = Optional.of(new TlsFiles(certificate, key, Optional.empty()));
            return this;
        }

        /**
         * Makes other nodes need a certificate from these authorities, besides the {@link #clusterSecret}. The certificate of a node
         * names its {@link #advertiseHost}, and serves it as server and as client. By default, nodes with a secret speak TLS with
         * certificates that they make themselves.
         */
        public Builder nodeTls(Path certificate, Path key, Path authorities) {
            nodeTls = Optional.of(new TlsFiles(certificate, key, Optional.of(authorities)));
            return this;
        }

        /** Sets the port for gossip between nodes, UDP and TCP. Default 4000. 0 takes any free port. */
        public Builder gossipPort(int value) {
            gossipPort = requireRange("gossipPort", value, 0, 65535);
            return this;
        }

        /** Sets the TCP port for all other messages between nodes. Default 5000. 0 takes any free port. */
        public Builder transferPort(int value) {
            transferPort = requireRange("transferPort", value, 0, 65535);
            return this;
        }

        /**
         * Sets how long the losing version of a conflict is kept, see {@link Bucket#conflicts()}. Default 7 days, which
         * is a long weekend and time to look. Use the same value on every node, because the shortest one counts.
         */
        public Builder conflictRetention(Duration value) {
            if (value.isNegative() || value.isZero()) {
                throw new IllegalArgumentException("conflictRetention is " + value + ", it must be positive");
            }
            conflictRetention = value;
            return this;
        }

        /**
         * Sets when a chunk that no file needs is moved to the trash, 1 s or more. The same holds for copies on nodes
         * that no longer own them. Default 1 h, so that the same bytes can be uploaded again without sending them. Use
         * the same value on every node.
         */
        public Builder collectAfter(Duration value) {
            collectAfter = requireSecond("collectAfter", value);
            return this;
        }

        /**
         * Sets when a chunk in the trash is deleted, 1 s or more. Default 1 day, so that readers can finish an
         * overwritten version. When the disk is nearly full, chunks are deleted after 10 minutes.
         */
        public Builder trashRetention(Duration value) {
            trashRetention = requireSecond("trashRetention", value);
            return this;
        }

        /**
         * Sets the number of copies of each file, 1 to 7. Default 3. The first node of a cluster decides, and nodes
         * that join take its value.
         */
        public Builder replicationFactor(int value) {
            replicationFactor = requireRange("replicationFactor", value, 1, 7);
            return this;
        }

        /**
         * Sets the largest size of a chunk, 64 KiB to 64 MiB. Default 4 MiB, which is large enough to stream and small
         * enough to keep several in memory.
         */
        public Builder chunkSizeBytes(int value) {
            chunkSizeBytes = requireRange("chunkSizeBytes", value, 64 * 1024, 64 * MEBIBYTE);
            return this;
        }

        /**
         * Sets the largest file that is stored inside its manifest, 0 to 64 KiB. Default 16 KiB. Such a file needs one
         * fsync instead of three.
         */
        public Builder inlineLimitBytes(int value) {
            inlineLimitBytes = requireRange("inlineLimitBytes", value, 0, 64 * 1024);
            return this;
        }

        /**
         * Limits the bandwidth of repair and rebalancing on this node, in bytes per second. Default 50 MB/s, which
         * leaves room for calls. Allowed are 1 MB/s to 100 GB/s.
         */
        public Builder rebalanceBytesPerSecond(long value) {
            if (value < 1_000_000 || value > 100_000_000_000L) {
                throw new IllegalArgumentException("rebalanceBytesPerSecond is " + value
                        + ", allowed are 1000000 (1 MB/s) to 100000000000 (100 GB/s)");
            }
            rebalanceBytesPerSecond = value;
            return this;
        }

        /**
         * Sets the failure zone of the node, such as a rack or data centre, up to 63 characters. Copies are spread over
         * zones first. Default none.
         */
        public Builder zone(String value) {
            if (value.length() > 63) {
                throw new IllegalArgumentException(
                        "zone has " + value.length() + " characters, at most 63 are allowed");
            }
            zone = value;
            return this;
        }

        /** Sets the share of data that the node gets relative to others, 1 to 100. Default 1. */
        public Builder weight(int value) {
            weight = requireRange("weight", value, 1, 100);
            return this;
        }

        /**
         * Sets the secret that authenticates nodes to each other and encrypts their traffic. Callers of the HTTP gateway then
         * need a key, see {@link Credentials#root}. Use the same on every node, and a random one ({@link Secrets#random}). A new
         * cluster needs 20 characters or more. White space at its ends does not count. Default none.
         */
        public Builder clusterSecret(String value) {
            return clusterSecrets(List.of(Objects.requireNonNull(value, "clusterSecret")));
        }

        /**
         * Sets the secret that the node uses, followed by others that it accepts. This allows changing the secret by
         * restarting one node after another. {@link io.keplerfs.admin.ClusterKeys} changes it without restarts.
         */
        public Builder clusterSecrets(List<String> values) {
            List<String> secrets = values.stream().map(String::strip).toList();
            for (String value : secrets) {
                if (value.length() < Keyring.MIN_SECRET_CHARACTERS) {
                    throw new IllegalArgumentException("the cluster secret is weak: "
                            + Secrets.weakness(value).orElseThrow() + ". 'kepler keys new' prints a strong one");
                }
            }
            clusterSecrets = new Keyring(secrets).secrets();
            return this;
        }

        /**
         * Allows other machines to reach a node that has no secret. Any machine that reaches its ports can then read
         * and delete all files, and add nodes. Default false.
         */
        public Builder allowInsecureNetwork(boolean value) {
            allowInsecureNetwork = value;
            return this;
        }

        /** Changes who may call the HTTP gateway, as in {@code httpAccess(access -> access.withPublicMetrics(true))}. */
        public Builder httpAccess(UnaryOperator<HttpAccess> change) {
            httpAccess = change.apply(httpAccess);
            return this;
        }

        /** Changes the S3 endpoint, as in {@code s3(s3 -> s3.withPort(9000))}. Default off. It needs Netty, as the HTTP gateway does. */
        public Builder s3(UnaryOperator<S3Options> change) {
            s3 = change.apply(s3);
            return this;
        }

        /**
         * Sets when a dead node loses its place in the cluster, 5 s or more. Other nodes then take over its data. It keeps
         * its place if too few nodes remain for all copies, such as two for three copies. Default 10 min, which is longer
         * than a reboot, so that a restart never moves data. Use the same on every node, because the shortest time counts.
         */
        public Builder evictAfter(Duration value) {
            if (value.compareTo(Duration.ofSeconds(5)) < 0) {
                throw new IllegalArgumentException("evictAfter is " + value + ", at least 5 s are needed");
            }
            evictAfter = value;
            return this;
        }

        /**
         * Lets a new node take the place of a dead or stopped member with the same {@link #label}, for example after the
         * loss of its disk. Default true. While that member answers, the new node stays out of the cluster. With false,
         * labels do not matter: the new node joins beside the dead one, which stays until {@link #evictAfter}. Use the
         * same on every node.
         */
        public Builder replaceSameLabel(boolean value) {
            replaceSameLabel = value;
            return this;
        }

        /**
         * Sets how many nodes must keep data when others are drained or evicted, 1 to the {@link #replicationFactor}.
         * Default as many as copies, so that no file ever has fewer copies. With fewer nodes than copies, each node has
         * one copy. The missing copies return with the next nodes that join. Use the same on every node.
         */
        public Builder minimumOwners(int value) {
            minimumOwners = OptionalInt.of(requireRange("minimumOwners", value, 1, 7));
            return this;
        }

        /**
         * Turns fsync off if false. A power failure can then destroy files that were acknowledged. For benchmarks and
         * temporary data. Default true.
         */
        public Builder fsync(boolean value) {
            fsync = value;
            return this;
        }

        /**
         * Sets the distance between the nodes, which decides how long probes wait. Default {@link Network#LAN}. Use the
         * same on every node.
         */
        public Builder network(Network value) {
            network = value;
            return this;
        }

        /**
         * Sets the time between two probes of the failure detector. It must exceed the {@link #probeTimeout}. Default
         * as in {@link #network}.
         */
        public Builder probeInterval(Duration value) {
            probeInterval = value;
            return this;
        }

        /**
         * Sets how long a direct probe waits for its answer before other nodes are asked to probe, too. Default as in
         * {@link #network}.
         */
        public Builder probeTimeout(Duration value) {
            probeTimeout = value;
            return this;
        }

        /** Replaces TCP between nodes. Each start of a node makes one transport, and closes it at the end. */
        public Builder transport(Supplier<? extends Transport> value) {
            transport = value;
            return this;
        }

        /** @deprecated Use {@link #transport(Supplier)}. An instance serves only one start of a node. */
        @Deprecated
        public Builder transport(Transport value) {
            return transport(() -> value);
        }

        /** Replaces the gossip between nodes. Each start of a node makes one membership, and closes it at the end. */
        public Builder membership(Supplier<? extends Membership> value) {
            membership = value;
            return this;
        }

        /** @deprecated Use {@link #membership(Supplier)}. An instance serves only one start of a node. */
        @Deprecated
        public Builder membership(Membership value) {
            return membership(() -> value);
        }

        /** Replaces the disk. Each start of a node makes one store, and closes it at the end. */
        public Builder store(Supplier<? extends Store> value) {
            store = value;
            return this;
        }

        /** @deprecated Use {@link #store(Supplier)}. An instance serves only one start of a node. */
        @Deprecated
        public Builder store(Store value) {
            return store(() -> value);
        }

        /**
         * Sets the executor that completes the futures of async calls, and so runs their callbacks. Default are threads
         * of the node named {@code kepler-<label>-callback-<n>}, where callbacks may block. Blocking calls do not use
         * the executor. The node does not shut it down. If the executor refuses a callback, it runs on one of the
         * default threads.
         */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = value;
            return this;
        }

        /**
         * Builds the options.
         *
         * @throws IllegalArgumentException if two options contradict each other
         */
        public KeplerOptions build() {
            checkAccess();
            if (seedProvider != null && !seeds.isEmpty()) {
                throw new IllegalArgumentException("seeds and seedProvider are both set. Set one of them");
            }
            if (nodeTls.isPresent() && clusterSecrets.isEmpty()) {
                throw new IllegalArgumentException(
                        "NODE_TLS_CERT (nodeTls) is set, but nodes encrypt only with a cluster secret. "
                                + "Set one (CLUSTER_SECRET, clusterSecret)");
            }
            KeplerOptions options = new KeplerOptions(copy());
            Duration wait = options.probeTimeout();
            if (wait.isNegative() || wait.isZero() || wait.compareTo(options.probeInterval()) >= 0) {
                throw new IllegalArgumentException(
                        "probeTimeout is " + wait + ", it must be above zero and below probeInterval "
                                + options.probeInterval() + ", so that other nodes can probe in time");
            }
            if (minimumOwners.orElse(1) > replicationFactor) {
                throw new IllegalArgumentException("minimumOwners is " + minimumOwners.getAsInt()
                        + ", it must not exceed the replicationFactor " + replicationFactor);
            }
            return options;
        }

        private void checkAccess() {
            boolean mustBeClosed = !isLoopback(bindHost) && !allowInsecureNetwork;
            if (mustBeClosed && clusterSecrets.isEmpty()) {
                throw new IllegalArgumentException("bindHost '" + bindHost
                        + "' is not loopback and there is no cluster secret, so anyone in the network could read and delete "
                        + "files. Set a secret (CLUSTER_SECRET, clusterSecret) or allow it (INSECURE_NETWORK=true, "
                        + "allowInsecureNetwork)");
            } else if (mustBeClosed && httpAccess.auth().equals(Optional.of(HttpAccess.Auth.OPEN))) {
                throw new IllegalArgumentException("bindHost '" + bindHost
                        + "' is not loopback and HTTP_AUTH is open, so anyone in the network could read and delete "
                        + "files. Set HTTP_AUTH=keys or allow it (INSECURE_NETWORK=true, allowInsecureNetwork)");
            } else if (clusterSecrets.isEmpty() && httpAccess.auth().equals(Optional.of(HttpAccess.Auth.KEYS))) {
                throw new IllegalArgumentException(
                        "HTTP_AUTH is keys, but there is no cluster secret, from which the first key is derived. "
                                + "Set one (CLUSTER_SECRET, clusterSecret)");
            }
        }

        private static boolean isLoopback(String host) {
            return host.equals("localhost")
                    || host.equals("::1")
                    || host.equals("[::1]")
                    || host.matches("127\\.[0-9.]+");
        }

        private static Duration requireSecond(String name, Duration value) {
            if (value.compareTo(Duration.ofSeconds(1)) < 0) {
                throw new IllegalArgumentException(name + " is " + value + ", at least 1 s is needed");
            }
            return value;
        }

        private static int requireRange(String name, int value, int low, int high) {
            if (value < low || value > high) {
                throw new IllegalArgumentException(name + " is " + value + ", allowed are " + low + " to " + high);
            }
            return value;
        }

        private Builder copy() {
            Builder copy = new Builder();
            copy.label = label;
            copy.dataDirectory = dataDirectory;
            copy.seeds = seeds;
            copy.seedProvider = seedProvider;
            copy.foundAfter = foundAfter;
            copy.expectedNodes = expectedNodes;
            copy.bindHost = bindHost;
            copy.advertiseHost = advertiseHost;
            copy.httpPort = httpPort;
            copy.httpTls = httpTls;
            copy.nodeTls = nodeTls;
            copy.gossipPort = gossipPort;
            copy.transferPort = transferPort;
            copy.replicationFactor = replicationFactor;
            copy.chunkSizeBytes = chunkSizeBytes;
            copy.inlineLimitBytes = inlineLimitBytes;
            copy.rebalanceBytesPerSecond = rebalanceBytesPerSecond;
            copy.zone = zone;
            copy.weight = weight;
            copy.clusterSecrets = clusterSecrets;
            copy.allowInsecureNetwork = allowInsecureNetwork;
            copy.httpAccess = httpAccess;
            copy.s3 = s3;
            copy.evictAfter = evictAfter;
            copy.replaceSameLabel = replaceSameLabel;
            copy.minimumOwners = minimumOwners;
            copy.conflictRetention = conflictRetention;
            copy.collectAfter = collectAfter;
            copy.trashRetention = trashRetention;
            copy.fsync = fsync;
            copy.network = network;
            copy.probeInterval = probeInterval;
            copy.probeTimeout = probeTimeout;
            copy.transport = transport;
            copy.membership = membership;
            copy.store = store;
            copy.callbackExecutor = callbackExecutor;
            return copy;
        }
    }
}
