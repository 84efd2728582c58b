package io.keplerfs.gateway.http.call;

import io.keplerfs.access.Authenticator;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.NodeAddress;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a gateway needs to know to admit callers.
 *
 * @param settings choices of the operator
 * @param authenticator checks keys and links
 * @param scheme {@code http} or {@code https}
 * @param advertisedHost host under which the node is known
 * @param members addresses of all members, read on an event loop
 * @param fallbacks the same, in the order in which the browser page tries them when this node fails
 */
public record GatewayAccess(
        HttpAccess settings,
        Authenticator authenticator,
        String scheme,
        String advertisedHost,
        Supplier<Stream<NodeAddress>> members,
        Supplier<Stream<NodeAddress>> fallbacks) {}
