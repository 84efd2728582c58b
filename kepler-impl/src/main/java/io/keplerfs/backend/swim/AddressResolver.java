package io.keplerfs.backend.swim;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names of members and caches their addresses, because the thread that probes must never wait for a name server.
 * Thread-safe.
 */
final class AddressResolver {
    /** The JVM keeps an answer for 30 s. Asking it this often finds a host that has moved as soon as the JVM does. */
    private static final long RENEW_NANOS = Duration.ofSeconds(1).toNanos();

    /** An address serves this long while its name is asked for again. */
    private static final long FRESH_NANOS = Duration.ofSeconds(30).toNanos();

    /** Twice the largest cluster. Only an attacker causes more names, and a cleared cache costs one lookup per name. */
    private static final int MAX_NAMES = 2 * Roster.MAX_MEMBERS;

    private final LongSupplier nanoClock;
    private final NameServer nameServer;
    private final Map<String, Resolved> names = new ConcurrentHashMap<>();

    interface NameServer {
        InetAddress find(String name) throws UnknownHostException;
    }

    AddressResolver(LongSupplier nanoClock) {
        this(nanoClock, InetAddress::getByName);
    }

    AddressResolver(LongSupplier nanoClock, NameServer nameServer) {
        this.nanoClock = nanoClock;
        this.nameServer = nameServer;
    }

    /**
     * Never waits. Returns null if the name must be resolved first.
     *
     * @param renewals runs the task that asks for a cached name again. It may drop the task
     */
    @Nullable
    InetSocketAddress cached(GossipAddress address, Executor renewals) {
        if (InetAddresses.isInetAddress(address.host())) {
            return new InetSocketAddress(InetAddresses.forString(address.host()), address.port());
        }
        Resolved resolved = names.get(address.host());
        if (resolved == null || nanoClock.getAsLong() - resolved.sinceNanos >= FRESH_NANOS) {
            return null;
        }
        if (nanoClock.getAsLong() - resolved.sinceNanos >= RENEW_NANOS
                && resolved.renewing.compareAndSet(false, true)) {
            renewals.execute(() -> renew(address, resolved));
        }
        return new InetSocketAddress(resolved.address, address.port());
    }

    private void renew(GossipAddress address, Resolved old) {
        try {
            resolve(address);
        } catch (UnknownHostException unknown) {
            old.renewing.set(false); // the old address serves until it expires
        }
    }

    /** Asks the name server, which may take seconds. */
    InetSocketAddress resolve(GossipAddress address) throws UnknownHostException {
        InetAddress resolved = nameServer.find(address.host());
        if (names.size() >= MAX_NAMES) {
            names.clear();
        }
        names.put(address.host(), new Resolved(resolved, nanoClock.getAsLong(), new AtomicBoolean()));
        return new InetSocketAddress(resolved, address.port());
    }

    /**
     * Returns all addresses of the seeds, each once. An IP address stays as it is, and so does a name that cannot be resolved.
     * Asks the name server, which may take seconds.
     */
    static List<GossipAddress> resolveSeeds(List<GossipAddress> seeds) {
        return seeds.stream().flatMap(AddressResolver::addresses).distinct().toList();
    }

    /** Whether {@link #resolveSeeds} needs the name server for these seeds. */
    static boolean hasNames(List<GossipAddress> seeds) {
        return seeds.stream().anyMatch(seed -> !InetAddresses.isInetAddress(seed.host()));
    }

    private static Stream<GossipAddress> addresses(GossipAddress seed) {
        if (InetAddresses.isInetAddress(seed.host())) {
            return Stream.of(seed);
        }
        try {
            InetAddress[] all = InetAddress.getAllByName(seed.host());
            // A node can have an address of each kind, and would count twice.
            return Stream.of(all)
                    .filter(address -> address.getClass() == all[0].getClass())
                    .map(address -> new GossipAddress(address.getHostAddress(), seed.port()));
        } catch (UnknownHostException unknown) {
            return Stream.of(seed);
        }
    }

    private record Resolved(InetAddress address, long sinceNanos, AtomicBoolean renewing) {}
}
