package io.keplerfs.text;

import java.net.URI;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and the port of a URL. {@link URI#getHost} and {@link URI#getPort} know only the names of RFC 2396, and so find neither in
 * {@code http://app_kepler_1:3000}. RFC 3986 allows such names, and Docker Compose and Swarm make them.
 *
 * @param name as the URL spells it, so an IPv6 address has its brackets
 * @param port -1 if the URL has none
 */
public record UrlHost(String name, int port) {
    private static final Pattern AUTHORITY =
            Pattern.compile("(?:[^@]*@)?((?:[\\w-]+\\.)*[\\w-]+\\.?)(?::([0-9]{1,5})?)?");
    private static final int MAX_PORT = 65_535;

    /** Empty if the URL has no host, or a port above 65535. */
    public static Optional<UrlHost> of(URI url) {
        return find(url).filter(host -> host.port <= MAX_PORT);
    }

    private static Optional<UrlHost> find(URI url) {
        if (url.getHost() != null) {
            return Optional.of(new UrlHost(url.getHost(), url.getPort()));
        }
        Matcher parts = AUTHORITY.matcher(url.getRawAuthority() == null ? "" : url.getRawAuthority());
        // Digits and dots that URI refuses are a mistyped address.
        if (!parts.matches() || parts.group(1).matches("[0-9.]+")) {
            return Optional.empty();
        }
        return Optional.of(new UrlHost(parts.group(1), parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2))));
    }

    /** Whether a user or a password stands before the host. {@link URI#getUserInfo} misses them wherever it misses the host. */
    public static boolean hasLogin(URI url) {
        return url.getRawAuthority() != null && url.getRawAuthority().contains("@");
    }

    /** The port, or the usual one of the scheme, which is http or https. */
    public int portFor(String scheme) {
        int usual = scheme.equalsIgnoreCase("https") ? 443 : 80;
        return port < 0 ? usual : port;
    }
}
