package io.keplerfs.spi;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Passes every call to another transport. Extend it, override what you want to watch or change, and give it to {@link
 * io.keplerfs.KeplerOptions.Builder#wrapTransport}. An override keeps the rules of {@link Transport} on threads and blocking.
 *
 * <p>Default methods are passed on too, also those that later releases add.
 */
public abstract class ForwardingTransport implements Transport {
    private final Transport delegate;

    protected ForwardingTransport(Transport delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
    }

    /** The transport that gets the calls. */
    protected final Transport delegate() {
        return delegate;
    }

    @Override
    public int start(Local local, Handler handler) throws IOException {
        return delegate.start(local, handler);
    }

    @Override
    public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
        return delegate.call(to, lane, request, timeout);
    }

    @Override
    public boolean reachable(Peer peer) {
        return delegate.reachable(peer);
    }

    @Override
    public Optional<Duration> silence(Peer peer, Lane lane) {
        return delegate.silence(peer, lane);
    }

    @Override
    public void use(Keyring keys) {
        delegate.use(keys);
    }

    @Override
    public boolean encrypts() {
        return delegate.encrypts();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
