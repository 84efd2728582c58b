package io.keplerfs.backend.swim;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves host names of members and caches their addresses, because the thread that probes must never wait for a name server.
 * Thread-safe.
 */
final class AddressResolver {
    /** A member whose host has moved is found again within this time. */
    private static final long FRESH_NANOS = Duration.ofSeconds(30).toNanos();

    /** Twice the largest cluster. Only an attacker causes more names, and a cleared cache costs one lookup per name. */
    private static final int MAX_NAMES = 2 * Roster.MAX_MEMBERS;

    private final LongSupplier nanoClock;
    private final Map<String, Resolved> names = new ConcurrentHashMap<>();

    AddressResolver(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Never waits. Returns null if the name must be resolved first. */
    @Nullable
    InetSocketAddress cached(GossipAddress address) {
        if (InetAddresses.isInetAddress(address.host())) {
            return new InetSocketAddress(InetAddresses.forString(address.host()), address.port());
        }
        Resolved resolved = names.get(address.host());
        if (resolved == null || nanoClock.getAsLong() - resolved.sinceNanos >= FRESH_NANOS) {
            return null;
        }
        return new InetSocketAddress(resolved.address, address.port());
    }

    /** Asks the name server, which may take seconds. */
    InetSocketAddress resolve(GossipAddress address) throws UnknownHostException {
        InetAddress resolved = InetAddress.getByName(address.host());
        if (names.size() >= MAX_NAMES) {
            names.clear();
        }
        names.put(address.host(), new Resolved(resolved, nanoClock.getAsLong()));
        return new InetSocketAddress(resolved, address.port());
    }

    /**
     * Returns all addresses of the seeds, each once. An IP address stays as it is, and so does a name that cannot be resolved.
     * Asks the name server, which may take seconds.
     */
    static List<GossipAddress> resolveSeeds(List<GossipAddress> seeds) {
        return seeds.stream().flatMap(AddressResolver::addresses).distinct().toList();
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

    private record Resolved(InetAddress address, long sinceNanos) {}
}
