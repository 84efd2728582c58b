package io.keplerfs.backend.memory;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the nodes of one JVM without sockets. Thread-safe.
 *
 * <p>It copies messages and overwrites a request's body after the answer, so that code that works here does not share buffers
 * by mistake. It has no latency, and it loses messages only through {@link #isolate} and {@link #split}.
 */
public final class MemoryNetwork implements InMemoryNetwork {
    private static final Logger log = LoggerFactory.getLogger(MemoryNetwork.class);

    private final RandomGenerator random;
    private final Function<NodeId, Store> stores;
    private final Map<NodeId, StartedTransport> transports = new ConcurrentHashMap<>();
    private final Map<NodeId, StartedMembership> memberships = new ConcurrentHashMap<>();
    private final Set<NodeId> isolated = ConcurrentHashMap.newKeySet();
    /** Nodes on one side of the split. Empty while the network is not split. */
    private volatile Set<NodeId> side = Set.of();

    /**
     * @param random random source for the ids of new stores, used by one thread at a time
     * @param stores creates an empty store for a node id
     */
    public MemoryNetwork(RandomGenerator random, Function<NodeId, Store> stores) {
        this.random = random;
        this.stores = stores;
    }

    @Override
    public Transport newTransport() {
        return new MemoryTransport(this);
    }

    @Override
    public Membership newMembership() {
        return new MemoryMembership(this);
    }

    @Override
    public Store newStore() {
        NodeId id;
        synchronized (random) {
            id = new NodeId(new UUID(random.nextLong(), random.nextLong()));
        }
        return stores.apply(id);
    }

    @Override
    public Supplier<Store> newDisk() {
        if (newStore() instanceof MemoryStore disk) {
            return disk::reopen;
        }
        throw new UnsupportedOperationException("only the data of a MemoryStore outlives its node");
    }

    @Override
    public void isolate(NodeId node) {
        if (isolated.add(node)) {
            log.info("node {} is cut off from the in-memory network", node);
            String reason = "node " + node + " was cut off";
            transports.values().forEach(transport -> transport.abortCallsTo(node, reason));
            StartedTransport cut = transports.get(node);
            if (cut != null) {
                cut.abortCalls(reason);
            }
            refreshAll();
        }
    }

    @Override
    public void heal(NodeId node) {
        if (isolated.remove(node)) {
            log.info("node {} is back on the in-memory network", node);
            refreshAll();
        }
    }

    @Override
    public void split(Set<NodeId> newSide) {
        log.info("the in-memory network splits: {} and the rest", newSide);
        side = Set.copyOf(newSide);
        for (StartedTransport transport : transports.values()) {
            transports.keySet().stream()
                    .filter(other -> isCut(transport.id(), other))
                    .forEach(other -> transport.abortCallsTo(other, "the network was split"));
        }
        refreshAll();
    }

    @Override
    public void unite() {
        log.info("the in-memory network is no longer split");
        side = Set.of();
        refreshAll();
    }

    /** Whether no message passes between the two. */
    boolean isCut(NodeId one, NodeId other) {
        return isolated.contains(one) || isolated.contains(other) || side.contains(one) != side.contains(other);
    }

    void add(StartedTransport transport) throws IOException {
        if (transports.putIfAbsent(transport.id(), transport) != null) {
            throw new IOException("node " + transport.id() + " is already on this network; close its transport first");
        }
    }

    /** The transport of a node, null if calls from the other one cannot reach it. */
    @Nullable
    StartedTransport target(StartedTransport from, NodeId to) {
        StartedTransport target = transports.get(to);
        boolean answers =
                target != null && !target.isSilent() && target.keys().accepts(from.keys()) && !isCut(from.id(), to);
        return answers ? target : null;
    }

    void remove(StartedTransport transport) {
        if (transports.remove(transport.id(), transport)) {
            transports
                    .values()
                    .forEach(other -> other.abortCallsTo(transport.id(), "node " + transport.id() + " was closed"));
        }
    }

    void add(StartedMembership membership) {
        if (memberships.putIfAbsent(membership.id(), membership) != null) {
            throw new IllegalStateException(
                    "node " + membership.id() + " is already on this network; close its membership first");
        }
        membership.start();
        cardChanged();
    }

    /** Lets every node compare clusters again after a card or the set of nodes has changed. */
    void cardChanged() {
        memberships.values().forEach(StartedMembership::hello);
    }

    /** Whether the membership sees that the other node is alive. */
    boolean linked(StartedMembership from, NodeId to) {
        StartedMembership other = memberships.get(to);
        return other != null
                && from.keys().accepts(other.keys())
                && other.keys().accepts(from.keys())
                && !isCut(from.id(), to);
    }

    Stream<StartedMembership> memberships() {
        return memberships.values().stream();
    }

    List<StartedMembership> linkedTo(StartedMembership membership) {
        return memberships()
                .filter(other -> other != membership && linked(membership, other.id()))
                .toList();
    }

    /** Removes a node from the network. Waits until another node has noticed, at most for the timeout. Idempotent. */
    void leave(StartedMembership leaver, Duration timeout) {
        leaver.leave();
        if (!memberships.remove(leaver.id(), leaver)) {
            return;
        }
        List<CompletableFuture<Void>> refreshes = refreshAll();
        if (!refreshes.isEmpty() && !timeout.isZero()) {
            awaitAny(refreshes, timeout);
        }
    }

    private static void awaitAny(List<CompletableFuture<Void>> refreshes, Duration timeout) {
        try {
            CompletableFuture.anyOf(refreshes.toArray(CompletableFuture[]::new))
                    .get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            log.info("no node noticed within {} ms that another one left; they will notice soon", timeout.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException impossible) {
            throw new AssertionError("a refresh never fails", impossible);
        }
    }

    private List<CompletableFuture<Void>> refreshAll() {
        return memberships.values().stream().map(StartedMembership::refreshSoon).toList();
    }

    @Override
    public String toString() {
        return "InMemoryNetwork[nodes=" + transports.size() + "]";
    }
}
