package io.keplerfs.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.swim.SwimMembership;
import io.keplerfs.backend.tcp.TcpTransport;
import io.keplerfs.base.net.SeedHistory;
import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.node.discovery.Discovery;
import io.keplerfs.node.host.CloseStack;
import io.keplerfs.node.host.NodeThreads;
import io.keplerfs.node.salvage.RestoreDrill;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.text.HostText;
import io.keplerfs.values.NodeAddress;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the store, the transport and the membership of a node: built in or of the application, and wrapped. For one start. */
final class Backends {
    /** Time for the store to finish its queued work. */
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(20);
    /** Chunk writes overlap. Eight writers reach three times the throughput of one (measured). */
    private static final int DISK_WORKERS = 8;

    /** Time that {@link SeedProvider#nodeCloses} promises. */
    private static final Duration DEREGISTER_TIMEOUT = Duration.ofSeconds(2);

    private static final Logger log = LoggerFactory.getLogger(Backends.class);

    private final KeplerOptions options;
    private final NodeThreads threads;
    private final SecureRandom random;
    private final CloseStack closeStack;
    private final Optional<SeedHistory> seedProvider;

    /** The built-in membership, which asks the seed provider. A restore drill and a node without ports have none. */
    private Optional<SwimMembership> swim = Optional.empty();

    /** @param backups copies the metadata of the store inside the wrappers */
    record Storage(Store store, Backups backups) {}

    /** The ways to other nodes. Neither is started yet. */
    record Links(Transport transport, Membership membership) {}

    Backends(KeplerOptions options, NodeThreads threads, SecureRandom random, CloseStack closeStack) {
        this.options = options;
        this.threads = threads;
        this.random = random;
        this.closeStack = closeStack;
        this.seedProvider =
                options.seedProvider().or(() -> registeredSeedProvider(options)).map(SeedHistory::new);
        if (!options.ownsData()
                && options.seeds().isEmpty()
                && seedProvider.isEmpty()
                && options.membership().isEmpty()) {
            throw new IllegalArgumentException("a node without data never bootstraps a cluster. Set SEEDS (seeds)");
        } else if (seedProvider.isPresent() && options.membership().isPresent()) {
            throw new IllegalArgumentException("seedProvider has no effect with another membership. Set seeds instead");
        }
    }

    private static Optional<SeedProvider> registeredSeedProvider(KeplerOptions options) {
        boolean needsSeeds = options.seeds().isEmpty()
                && !options.isLoopbackOnly()
                && options.membership().isEmpty();
        return needsSeeds ? ServiceLoader.load(SeedProvider.class).findFirst() : Optional.empty();
    }

    boolean hasSeedProvider() {
        return seedProvider.isPresent();
    }

    Storage openStore(LongSupplier clusterMillis) throws IOException {
        Store.Local local = new Store.Local(
                options.label(), options.dataDirectory(), options.fsync(), threads.of("disk"), clusterMillis);
        Store inner = options.storeFactory().orElse(this::openDisk).open(local);
        return new Storage(wrap(Store.class, inner, options.storeWrappers(), this::close), new Backups(inner));
    }

    private Store openDisk(Store.Local local) throws IOException {
        return DiskStore.openWith(
                diskOptions(local, random), options.chunkStorage().orElse(null));
    }

    static DiskOptions diskOptions(Store.Local local, SecureRandom random) {
        return new DiskOptions(
                local.directory(),
                local.label(),
                local.fsync(),
                local.threads(),
                DISK_WORKERS,
                () -> new UUID(random.nextLong(), random.nextLong()),
                local.clusterMillis());
    }

    /** A disk that hangs must not hold up the end of the application. The directory stays locked until the disk answers. */
    private void close(Store store) {
        Thread closer = threads.of("disk").newThread(store::close);
        closer.start();
        Uninterruptibles.joinUninterruptibly(closer, STORE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        if (closer.isAlive()) {
            log.warn("the disk of node {} does not answer, so its store closes later", options.label());
        }
    }

    Links openLinks(Store store, Optional<Supplier<TlsIdentity>> certificates) {
        Optional<InMemoryNetwork> drill = networkOfDrill(store);
        if (drill.isPresent()) {
            // A wrapper could announce the node in a registry.
            return new Links(
                    closeStack.add(drill.get().newTransport()),
                    closeStack.add(drill.get().newMembership()));
        }
        Optional<InMemoryNetwork> alone = networkOfSingleNode(store);
        Transport inner = options.transport()
                .<Transport>map(Supplier::get)
                .or(() -> alone.map(InMemoryNetwork::newTransport))
                .orElseGet(() -> new TcpTransport(System::nanoTime, random, certificates));
        Transport transport = wrap(Transport.class, inner, options.transportWrappers(), Transport::close);
        PlugInGaps.ofOptions(options, transport).forEach(log::warn);
        Membership membership = options.membership()
                .<Membership>map(Supplier::get)
                .or(() -> alone.map(InMemoryNetwork::newMembership))
                .orElseGet(this::openSwim);
        return new Links(
                transport, wrap(Membership.class, membership, options.membershipWrappers(), Membership::close));
    }

    private SwimMembership openSwim() {
        swim = Optional.of(new SwimMembership(System::nanoTime, random, seedProvider));
        return swim.get();
    }

    /** Empty also if the membership does not use it. */
    Optional<SeedProvider> seedProvider() {
        return swim.flatMap(used -> seedProvider).map(SeedHistory::provider);
    }

    /** Empty unless the membership uses a seed provider that registers nodes. */
    Optional<Discovery.Registry> registry() {
        return swim.flatMap(used -> seedProvider
                .filter(history -> history.provider().registersNodes())
                .map(history -> new Discovery.Registry(
                        history, used::registryProblem, PlugInGaps.canChooseFounder(history.provider()))));
    }

    /** Tells the seed provider where this node listens. Call it before the node starts. */
    void register(NodeAddress address, Discovery discovery) {
        if (swim.isEmpty() || seedProvider.isEmpty()) {
            return;
        }
        SeedHistory history = seedProvider.get();
        SeedProvider provider = history.provider();
        provider.nodeStarts(options, HostText.bracketed(address.host()) + ":" + address.gossipPort());
        closeStack.add(() -> deregister(history));
        if (provider.registersNodes()) {
            closeStack.add(discovery::lookForFirstFile);
        }
    }

    private void deregister(SeedHistory history) {
        Thread call = threads.forApplication("seeds").newThread(() -> {
            try {
                history.close();
            } catch (IOException | RuntimeException failed) {
                log.warn(
                        "node {} closes, but its seed provider may still list it: {}",
                        options.label(),
                        failed.toString());
            }
        });
        call.start();
        Uninterruptibles.joinUninterruptibly(call, DEREGISTER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        call.interrupt();
    }

    /** The node of a drill is alone on a network in memory, so it can neither call nor be called. Empty for other nodes. */
    private static Optional<InMemoryNetwork> networkOfDrill(Store store) {
        if (!store.read(RestoreDrill::isMarked).join()) {
            return Optional.empty();
        }
        log.warn(
                "this node is a restore drill. It calls no other node, and no other cluster gets what is written here");
        return Optional.of(new NodeProvider().inMemoryNetwork());
    }

    /**
     * Without a secret, every program of the machine could join through the ports for other nodes, and read all files. So a node
     * that neither expects nor knows other nodes opens none. Empty for other nodes.
     */
    private Optional<InMemoryNetwork> networkOfSingleNode(Store store) {
        boolean needsPorts = options.expectsOtherNodes()
                || store.read(tables -> tables.peers().stream()
                                .anyMatch(peer -> !peer.id().equals(store.nodeId())))
                        .join();
        return needsPorts ? Optional.empty() : Optional.of(new NodeProvider().inMemoryNetwork());
    }

    /** Whatever is outermost gets closed with the node, also if the next wrapper fails. */
    private <T> T wrap(Class<T> spi, T inner, List<UnaryOperator<T>> wrappers, Consumer<T> close) {
        T outer = Objects.requireNonNull(inner, () -> "the factory of the " + spi.getSimpleName() + " returned null");
        try {
            for (UnaryOperator<T> wrapper : wrappers) {
                outer = Objects.requireNonNull(
                        wrapper.apply(outer), () -> "the function of wrap" + spi.getSimpleName() + " returned null");
            }
            return outer;
        } finally {
            T opened = outer;
            closeStack.add(() -> close.accept(opened));
        }
    }
}
