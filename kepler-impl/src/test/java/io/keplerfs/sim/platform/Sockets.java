package io.keplerfs.sim.platform;

import io.keplerfs.base.async.Times;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Adds to the network of the world what TCP does when instances come and go. A node with another id refuses a call, an address without a
 * machine swallows it, and the end of a process resets its connections.
 */
final class Sockets implements Transport {

    /** The transport gives up a connection attempt after this time. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    private final Platform platform;
    private final SimProcess life;
    private final Transport network;
    /** How to fail each call that this process has yet to answer. */
    private final Set<Runnable> resets = new LinkedHashSet<>();

    Sockets(Platform platform, SimProcess life, Transport network) {
        this.platform = platform;
        this.life = life;
        this.network = network;
    }

    private Optional<Instance> find(Peer peer) {
        return platform.at(peer.host()).filter(there -> there.id().equals(peer.id()) && network.reachable(peer));
    }

    @Override
    public boolean reachable(Peer peer) {
        return find(peer).isPresent();
    }

    @Override
    public CompletableFuture<Message> call(Peer peer, Lane lane, Message request, Duration timeout) {
        Instance callee = find(peer).orElse(null);
        if (callee == null) {
            CompletableFuture<Message> refusal = new CompletableFuture<>();
            life.schedule(
                    platform.swallows(peer.host()) ? Times.min(timeout, CONNECT_TIMEOUT) : Duration.ofMillis(1),
                    () -> refusal.completeExceptionally(TransportException.notDelivered("no connection", null)));
            return refusal;
        }
        CompletableFuture<Message> answer = network.call(peer, lane, request, timeout);
        // An answer that was sent before the end of its process arrives first.
        Runnable reset = () -> life.schedule(
                Duration.ofMillis(platform.plan.latencyMillis + 1L),
                () -> answer.completeExceptionally(TransportException.maybeDelivered("reset", null)));
        callee.sockets().resets.add(reset);
        var unused =
                answer.whenComplete((result, failure) -> callee.sockets().resets.remove(reset));
        return answer;
    }

    @Override
    public int start(Local local, Handler requests) throws IOException {
        return network.start(local, requests);
    }

    @Override
    public void use(Keyring keys) {}

    @Override
    public void close() {
        resets.forEach(Runnable::run);
    }
}
