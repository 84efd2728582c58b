package io.keplerfs.backend.swim;

import io.keplerfs.values.NodeAddress;

/**
 * Host name and gossip port of a node. The name is resolved for each use, because a host may move.
 *
 * @param host name or IP literal, an IPv6 literal without brackets
 * @param port 1 to 65535
 */
record GossipAddress(String host, int port) {
    GossipAddress {
        if (host.isBlank() || port < 1 || port > 65535) {
            throw new IllegalArgumentException("'" + host + ":" + port + "' is not host:gossip_port");
        }
    }

    static GossipAddress of(NodeAddress address) {
        return new GossipAddress(address.host(), address.gossipPort());
    }

    /** Parses {@code host:port} or {@code [ipv6]:port}. Throws IllegalArgumentException with the text. */
    static GossipAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        try {
            String host = text.substring(0, Math.max(colon, 0));
            boolean bracketed = host.startsWith("[") && host.endsWith("]");
            return new GossipAddress(
                    bracketed ? host.substring(1, host.length() - 1) : host,
                    Integer.parseInt(text, colon + 1, text.length(), 10));
        } catch (NumberFormatException notAPort) {
            throw new IllegalArgumentException("seed '" + text + "' is not host:gossip_port", notAPort);
        }
    }

    @Override
    public String toString() {
        return host.contains(":") ? "[" + host + "]:" + port : host + ":" + port;
    }
}
