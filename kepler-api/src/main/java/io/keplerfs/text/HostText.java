package io.keplerfs.text;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads hosts, the addresses of seeds, and the URLs of gateways. */
public final class HostText {
    private static final Pattern NAME = Pattern.compile("[^\\s\\p{C}:/\\\\,;@#?*$%\"'<>\\[\\]]+");
    private static final Pattern IPV6 = Pattern.compile("(?=.*::|(.*:){6})[0-9a-f:.]+(%[\\w.-]+)?");
    private static final Pattern WITH_PORT = Pattern.compile("(.+):([0-9]{1,5})");

    private HostText() {}

    /** Returns a name or an IP address in lower case, and without brackets. */
    public static String host(String text) {
        String host = spelled(Words.bare(text));
        if (!isHost(host)) {
            boolean hasPort = !host.contains("/") && WITH_PORT.matcher(host).matches();
            throw new IllegalArgumentException("'" + text + "' is not one host name or IP address"
                    + (hasPort ? ". The port has a setting of its own" : ", such as node-a.example.com or 10.0.0.1"));
        }
        return host;
    }

    /** The name of a network interface after {@code %} keeps its case. */
    private static String spelled(String host) {
        String inner = host.matches("\\[.*:.*]") ? host.substring(1, host.length() - 1) : host;
        int end = inner.contains("%") ? inner.indexOf('%') : inner.length();
        return inner.substring(0, end).toLowerCase(Locale.ROOT) + inner.substring(end);
    }

    private static boolean isHost(String host) {
        return NAME.matcher(host).matches() || IPV6.matcher(host).matches();
    }

    /** Whether only this machine can reach a host that {@link #host} has read. */
    public static boolean isLoopback(String host) {
        return host.matches("localhost|::1|127\\.[0-9.]+");
    }

    /** Whether this {@code host:port} stands for one machine. A DNS name may have many addresses. */
    public static boolean isAddress(String seed) {
        return seed.matches("(localhost|[0-9.]+|\\[.+]):[0-9]+");
    }

    /** Returns the host as it stands before a port. */
    public static String bracketed(String host) {
        return host.contains(":") ? "[" + host + "]" : host;
    }

    /** Returns {@code host:port}, or only the host if the text has no port. An IPv6 address gets brackets. */
    public static String seed(String text) {
        String word = Words.bare(text);
        Matcher parts = WITH_PORT.matcher(word);
        if (parts.matches() && isHost(spelled(parts.group(1)))) {
            int port = Integer.parseInt(parts.group(2));
            if (port < 1 || port > 65535) {
                throw new IllegalArgumentException("port of seed " + word + " is " + port + ", allowed are 1 to 65535");
            }
            return bracketed(spelled(parts.group(1))) + ":" + port;
        } else if (!isHost(spelled(word)) || word.matches("[0-9]+")) {
            throw new IllegalArgumentException("seed '" + text + "' is not host:gossip_port");
        }
        return bracketed(spelled(word));
    }

    /** Whether an address that {@link #seed} has read has a port. */
    public static boolean hasPort(String seed) {
        return WITH_PORT.matcher(seed).matches();
    }

    /** Reads the addresses of one or more gateways. One without a scheme means http, or https on port 443. */
    public static List<URI> urls(String text) {
        if (text.contains("@")) {
            throw new IllegalArgumentException(
                    "the address of a gateway takes no user and no password. Pass the key in KEPLER_KEY (Credentials)");
        }
        List<String> words = Words.list(text);
        words.forEach(word -> Words.named("the address of a gateway", () -> Placeholders.requireNone(word)));
        return (words.isEmpty() ? List.of("") : words)
                .stream().map(HostText::url).toList();
    }

    private static URI url(String word) {
        String url = word.toLowerCase(Locale.ROOT);
        boolean lacksScheme = url.matches("(\\[[^/]+]|[^:/]+)(:[0-9]+)?/?");
        try {
            return new URI(lacksScheme ? (url.matches(".*:443/?") ? "https://" : "http://") + url : url);
        } catch (URISyntaxException malformed) {
            throw new IllegalArgumentException(
                    "'" + word + "' is not the address of a gateway. An example is http://127.0.0.1:3000", malformed);
        }
    }

    /** Whether what is sent to this address stays on this machine. */
    public static boolean isThisMachine(InetAddress address) throws SocketException {
        return address.isLoopbackAddress()
                || address.isAnyLocalAddress()
                || NetworkInterface.getByInetAddress(address) != null;
    }
}
