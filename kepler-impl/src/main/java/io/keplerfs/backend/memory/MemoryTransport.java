package io.keplerfs.backend.memory;

import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Calls nodes of a {@link MemoryNetwork}. It finds them by their id alone and ignores host and port. */
final class MemoryTransport implements Transport {
    private final MemoryNetwork network;
    private volatile @Nullable StartedTransport started;

    MemoryTransport(MemoryNetwork network) {
        this.network = network;
    }

    @Override
    public int start(Local local, Handler handler) throws IOException {
        StartedTransport starting = new StartedTransport(network, local, handler);
        network.add(starting);
        started = starting;
        return 0;
    }

    @Override
    public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
        StartedTransport from = started;
        if (from == null) {
            throw new IllegalStateException("call to node " + to.id() + " before the transport was started");
        }
        int head = request.head().remaining();
        int body = request.body().remaining();
        if (!MessageLimits.allow(lane, head, body)) {
            throw new IllegalArgumentException("a message with a head of " + head + " and a body of " + body
                    + " bytes is too large for the lane " + lane);
        }
        return from.call(to, lane, request, timeout);
    }

    @Override
    public boolean reachable(Peer peer) {
        StartedTransport from = started;
        return from == null || from.reachable(peer.id());
    }

    /** No call leaves the process. */
    @Override
    public boolean encrypts() {
        return true;
    }

    @Override
    public void use(Keyring keys) {
        StartedTransport running = started;
        if (running == null) {
            throw new IllegalStateException("keys " + keys + " before the transport was started");
        }
        running.use(keys);
    }

    @Override
    public void close() {
        StartedTransport running = started;
        if (running != null) {
            running.close();
        }
    }
}
