package io.keplerfs.backend.tcp;

import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.spi.Keyring;
import io.keplerfs.values.NodeId;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Shared by all parts of one started transport: its node id, keys, threads, clock and time limits.
 *
 * @param keys returns the present keys, which may change between two greetings
 * @param identity returns the present certificate, and is only asked if there is a secret
 */
record TransportContext(
        NodeId id,
        Supplier<Keyring> keys,
        Supplier<TlsIdentity> identity,
        Threads threads,
        LongSupplier nanoClock,
        SecureRandom random,
        TransportTimings timings) {
    Handshake newHandshake() {
        return new Handshake(id, keys, identity, random);
    }

    /** The TLS handshake gets as much time as the greeting inside it. */
    Duration greetingLimit() {
        return timings.greeting().multipliedBy(keys.get().isEmpty() ? 1 : 2);
    }

    long now() {
        return nanoClock.getAsLong();
    }

    /** Returns whether this time has passed since a moment of {@link #now}. */
    boolean passed(Duration duration, long sinceNanos) {
        return now() - sinceNanos >= duration.toNanos();
    }

    @Override
    public String toString() {
        return "transport of " + id;
    }
}
