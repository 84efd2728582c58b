package io.keplerfs.node.host;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses the host that other nodes connect to. */
public final class AdvertisedHost {
    /** Addresses for documentation (RFC 5737, RFC 3849). They belong to no network, so only a default route leads there. */
    private static final List<String> ANYWHERE = List.of("203.0.113.1", "2001:db8::1");

    private static final int ANY_PORT = 9;

    private AdvertisedHost() {}

    /** Returns the host, or the address of this machine in its place if it stands for all addresses, like 0.0.0.0. */
    public static String of(String host) throws IOException {
        return isWildcard(host) ? choose(onDefaultRoute(), all()) : host;
    }

    private static boolean isWildcard(String host) {
        String literal = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        return InetAddresses.isInetAddress(literal)
                && InetAddresses.forString(literal).isAnyLocalAddress();
    }

    public static String choose(Optional<String> onDefaultRoute, List<String> all) throws IOException {
        if (onDefaultRoute.isEmpty() && all.size() != 1) {
            throw new IOException("this machine has no default route and "
                    + (all.isEmpty()
                            ? "no address that others can reach"
                            : "these addresses: " + String.join(", ", all))
                    + ". Set the host name or address that other nodes use (ADVERTISE_HOST, advertiseHost)");
        }
        return onDefaultRoute.orElseGet(() -> all.get(0));
    }

    private static Optional<String> onDefaultRoute() {
        return ANYWHERE.stream().flatMap(AdvertisedHost::sourceTo).findFirst();
    }

    /** Lets the system choose the address from which it would send. Connecting a datagram socket sends nothing. */
    private static Stream<String> sourceTo(String destination) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(InetAddresses.forString(destination), ANY_PORT);
            InetAddress source = socket.getLocalAddress();
            return isReachable(source) ? Stream.of(source.getHostAddress()) : Stream.empty();
        } catch (IOException | UncheckedIOException noRoute) {
            return Stream.empty();
        }
    }

    private static List<String> all() throws IOException {
        return NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(AdvertisedHost::isReachable)
                .map(InetAddress::getHostAddress)
                .toList();
    }

    private static boolean isReachable(InetAddress address) {
        return !address.isAnyLocalAddress() && !address.isLoopbackAddress() && !address.isLinkLocalAddress();
    }
}
