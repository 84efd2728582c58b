package io.keplerfs.gateway.web.message;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.keplerfs.text.AddressRange;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the sender of a request behind the proxies that the operator trusts.
 *
 * <p>Each proxy appends what it has seen to what it was told. So the headers are read from the right, up to the first address that is
 * not trusted. The client may have made up all that stands left of it, with any syntax.
 *
 * <p>Most proxies set {@code X-Forwarded-For} or {@code X-Forwarded-Proto}, and pass on a {@code Forwarded} (RFC 7239) of the client.
 * So that one counts only in a request with neither.
 */
public record TrustedProxies(List<AddressRange> ranges) {
    public static final TrustedProxies NONE = new TrustedProxies(List.of());

    /** Far more proxies than stand in a row anywhere. */
    private static final int MAX_HOPS = 32;

    private static final String FOR = "X-Forwarded-For";
    private static final String PROTO = "X-Forwarded-Proto";
    private static final String FORWARDED_HOST = "X-Forwarded-Host";
    private static final String FORWARDED_PORT = "X-Forwarded-Port";
    private static final List<String> HEADERS =
            List.of(FOR, PROTO, FORWARDED_HOST, FORWARDED_PORT, "Forwarded", "X-Real-IP");
    private static final Pattern WITH_PORT = Pattern.compile("\\[(.+)](?::[\\w.-]+)?|([^:]+):[\\w.-]+");
    private static final Pattern HOST = Pattern.compile("([\\w.-]{1,255}|\\[[0-9a-fA-F:.]{2,45}])(:[0-9]{1,5})?");
    private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");

    /** What one proxy says about the connection that it has accepted. What it does not say is empty. */
    private record Hop(String address, String protocol, String host, String port) {}

    public static TrustedProxies parse(List<String> ranges) {
        return new TrustedProxies(ranges.stream().map(AddressRange::parseHosts).toList());
    }

    /** Whether a range has all addresses of IPv4 or of IPv6. */
    public boolean trustsEverybody() {
        return ranges.stream().anyMatch(range -> range.fixedBits() == 0);
    }

    /** @param peer the other end of the connection */
    public Sender senderOf(Sender peer, HttpHeaders headers) {
        if (HEADERS.stream().noneMatch(headers::contains)) {
            return peer;
        } else if (!trusts(peer.address())) {
            return new Sender(peer.address(), peer.tls(), peer.host(), false, true);
        }
        IntFunction<Hop> hops = headers.contains(FOR) || headers.contains(PROTO) || !headers.contains("Forwarded")
                ? inSeparateHeaders(headers)
                : inForwarded(headers);
        Sender sender = peer;
        for (int i = 0; i < MAX_HOPS && trusts(sender.address()); i++) {
            Hop hop = hops.apply(i);
            if (i > 0 && hop.address.isEmpty()) {
                break; // the client itself has a trusted address
            }
            Optional<InetAddress> address = address(hop.address);
            sender = new Sender(
                    address.orElse(sender.address()), isTls(hop, sender), host(hop, sender), address.isEmpty(), false);
            if (address.isEmpty()) {
                break;
            }
        }
        return sender;
    }

    private boolean trusts(InetAddress address) {
        return !ranges.isEmpty() && ranges.stream().anyMatch(range -> range.contains(AddressRange.of(address)));
    }

    private static IntFunction<Hop> inSeparateHeaders(HttpHeaders headers) {
        List<String> addresses = fromTheRight(headers, FOR);
        List<String> protocols = fromTheRight(headers, PROTO);
        List<String> hosts = fromTheRight(headers, FORWARDED_HOST);
        List<String> ports = fromTheRight(headers, FORWARDED_PORT);
        return i -> new Hop(at(addresses, i), at(protocols, i), at(hosts, i), at(ports, i));
    }

    private static IntFunction<Hop> inForwarded(HttpHeaders headers) {
        List<String> elements = fromTheRight(headers, "Forwarded");
        return i -> {
            List<String> pairs = splitFromTheRight(at(elements, i), ';');
            return new Hop(value(pairs, "for="), value(pairs, "proto="), value(pairs, "host="), "");
        };
    }

    private static String at(List<String> values, int index) {
        return index < values.size() ? values.get(index) : "";
    }

    private static String value(List<String> pairs, String start) {
        return pairs.stream()
                .filter(pair -> pair.regionMatches(true, 0, start, 0, start.length()))
                .map(pair -> pair.substring(start.length()))
                .findFirst()
                .orElse("");
    }

    private static List<String> fromTheRight(HttpHeaders headers, String name) {
        return splitFromTheRight(String.join(",", headers.getAll(name)), ',');
    }

    /** A separator in quotes is none. A quote that the client has left open does not reach what a proxy has appended. */
    private static List<String> splitFromTheRight(String text, char separator) {
        List<String> pieces = new ArrayList<>();
        boolean quoted = false;
        int end = text.length();
        for (int at = end - 1; at >= -1 && pieces.size() < MAX_HOPS; at--) {
            if (at < 0 || (text.charAt(at) == separator && !quoted)) {
                pieces.add(text.substring(at + 1, end).strip());
                end = at;
            } else if (text.charAt(at) == '"' && !isEscaped(text, at)) {
                quoted = !quoted;
            }
        }
        return pieces;
    }

    private static boolean isEscaped(String text, int at) {
        int first = at;
        while (first > 0 && text.charAt(first - 1) == '\\') {
            first--;
        }
        return (at - first) % 2 == 1;
    }

    private static String unquoted(String value) {
        return CharMatcher.is('"').trimFrom(value);
    }

    /** Empty for {@code unknown} and for a name that hides the address. */
    private static Optional<InetAddress> address(String text) {
        String node = unquoted(text);
        Matcher parts = WITH_PORT.matcher(node);
        String address = parts.matches() ? parts.group(parts.group(1) != null ? 1 : 2) : node;
        int zone = address.indexOf('%');
        return AddressRange.literal(zone < 0 ? address : address.substring(0, zone));
    }

    private static boolean isTls(Hop hop, Sender nearer) {
        return hop.protocol.isEmpty() ? nearer.tls() : Ascii.equalsIgnoreCase(unquoted(hop.protocol), "https");
    }

    private static String host(Hop hop, Sender nearer) {
        String named = unquoted(hop.host);
        String host = HOST.matcher(named).matches() ? named : nearer.host();
        boolean hasPort = host.lastIndexOf(':') > host.lastIndexOf(']');
        boolean isUsual = hop.port.equals(isTls(hop, nearer) ? "443" : "80");
        return hasPort || isUsual || host.isEmpty() || !PORT.matcher(hop.port).matches() ? host : host + ":" + hop.port;
    }
}
