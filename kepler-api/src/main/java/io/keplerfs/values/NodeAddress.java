package io.keplerfs.values;

/**
 * The address of a node, as it tells other nodes.
 *
 * @param host host name or IP address. The name is resolved at each connect, so it can move to another address
 * @param httpPort port of the HTTP gateway, 0 if the node runs none
 * @param gossipPort port of the gossip, UDP and TCP. 0 if the node expects no other nodes
 * @param transferPort port for all other messages between nodes, TCP. 0 if the node expects no other nodes
 */
public record NodeAddress(String host, int httpPort, int gossipPort, int transferPort) {
    public NodeAddress {
        if (host.isBlank()) {
            throw new IllegalArgumentException("a node address needs a host");
        }
        checkPort("httpPort", httpPort);
        checkPort("gossipPort", gossipPort);
        checkPort("transferPort", transferPort);
    }

    private static void checkPort(String name, int port) {
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException(name + " is " + port + ", allowed are 0 to 65535");
        }
    }
}
