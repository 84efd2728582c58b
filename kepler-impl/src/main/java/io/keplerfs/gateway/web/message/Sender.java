package io.keplerfs.gateway.web.message;

import java.net.InetAddress;
import java.util.Optional;

/**
 * Where a request comes from, as the connection or a trusted proxy tells.
 *
 * @param address that of the client, or of the last proxy if the client is hidden
 * @param tls whether the client speaks TLS
 * @param host the name that the client has called, perhaps with a port. Empty if it has named none
 * @param hidden whether a trusted proxy has passed the request on without the address of the client
 * @param isDoubtful whether a peer that is not trusted has sent the headers of a proxy. The address may then be that of the client or of a proxy
 */
public record Sender(InetAddress address, boolean tls, String host, boolean hidden, boolean isDoubtful) {
    public Sender(InetAddress address, boolean tls, String host) {
        this(address, tls, host, false, false);
    }

    /** Empty if the client is hidden. Whatever grants something to an address asks here, so that nobody passes for the proxy. */
    public Optional<InetAddress> client() {
        return hidden ? Optional.empty() : Optional.of(address);
    }

    /** Whether a condition on the address must count against the client. */
    public boolean hasUnknownAddress() {
        return hidden || isDoubtful;
    }

    /** Whether the client is known to have a loopback address. */
    public boolean isLoopback() {
        return !hidden && address.isLoopbackAddress();
    }

    /** Such as {@code https://files.example.com}. */
    public String origin() {
        return (tls ? "https://" : "http://") + host;
    }
}
