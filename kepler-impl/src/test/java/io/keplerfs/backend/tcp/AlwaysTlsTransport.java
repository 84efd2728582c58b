package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Gives the transport a secret if its node has none. So a test changes nothing but the TLS between nodes. */
final class AlwaysTlsTransport implements Transport {
    private final Transport tcp = new TcpTransport(System::nanoTime, new SecureRandom(), Optional.empty());

    private static Keyring orDefault(Keyring keys) {
        return keys.isEmpty() ? Keyring.of(TcpNodes.SECRET) : keys;
    }

    @Override
    public int start(Local local, Handler handler) throws IOException {
        return tcp.start(
                new Local(local.id(), local.bindHost(), local.port(), orDefault(local.keys()), local.threads()),
                handler);
    }

    @Override
    public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
        return tcp.call(to, lane, request, timeout);
    }

    @Override
    public boolean reachable(Peer peer) {
        return tcp.reachable(peer);
    }

    @Override
    public void use(Keyring keys) {
        tcp.use(orDefault(keys));
    }

    @Override
    public void close() {
        tcp.close();
    }
}
