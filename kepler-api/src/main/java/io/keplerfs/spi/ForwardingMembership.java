package io.keplerfs.spi;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Passes every call to another membership. Extend it, override what you want to watch or change, and give it to {@link
 * io.keplerfs.KeplerOptions.Builder#wrapMembership}. An override keeps the rules of {@link Membership} on threads and blocking.
 *
 * <p>Default methods are passed on too, also those that later releases add.
 */
public abstract class ForwardingMembership implements Membership {
    private final Membership delegate;

    protected ForwardingMembership(Membership delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
    }

    /** The membership that gets the calls. */
    protected final Membership delegate() {
        return delegate;
    }

    @Override
    public int bind(String host, int port) throws IOException {
        return delegate.bind(host, port);
    }

    @Override
    public void start(Local local, Host host) {
        delegate.start(local, host);
    }

    @Override
    public List<MemberInfo> members() {
        return delegate.members();
    }

    @Override
    public List<Seed> seeds() {
        return delegate.seeds();
    }

    @Override
    public Report report() {
        return delegate.report();
    }

    @Override
    public Optional<Duration> longestSuspicion() {
        return delegate.longestSuspicion();
    }

    @Override
    public void cardChanged() {
        delegate.cardChanged();
    }

    @Override
    public void use(Keyring keys) {
        delegate.use(keys);
    }

    @Override
    public void leave(Duration timeout) {
        delegate.leave(timeout);
    }

    @Override
    public void close() {
        delegate.close();
    }
}
