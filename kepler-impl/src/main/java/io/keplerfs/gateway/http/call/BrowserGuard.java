package io.keplerfs.gateway.http.call;

import com.google.common.net.InetAddresses;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.values.NodeAddress;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps foreign web pages out, and gives allowed ones their CORS headers. Thread-safe.
 *
 * <p>A browser sends requests for any page, from inside the network and with the passwords that it remembers. But it names the
 * page in headers that no page can change. Other clients send none of these headers.
 *
 * <p>The web console goes on through other members when its node fails, and may outlive their memory of that node. So it gets a
 * pass for its origin, and shows it in {@code X-Kepler-Page}.
 */
public final class BrowserGuard {
    private static final String RESOURCE_POLICY = "Cross-Origin-Resource-Policy";

    private static final String PASS = "X-Kepler-Page";

    /** Enough to find a living member. */
    private static final int MAX_FALLBACKS = 8;

    /** The longest time for which Chromium keeps the answer to a preflight. */
    private static final int PREFLIGHT_SECONDS = 7200;

    private final GatewayAccess access;

    BrowserGuard(GatewayAccess access) {
        this.access = access;
    }

    public void check(HttpHeaders request) throws RefusedRequestException {
        String host = request.get(HttpHeaderNames.HOST);
        if (access.authenticator().isOpen() && host != null && !isKnownHost(host)) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.MISDIRECTED_REQUEST,
                    "unknown-host",
                    "Unknown host",
                    "this node asks for no key, so it answers only to its own names, and not to '"
                            + RequestText.printable(host) + "'. If that name is yours, add it to HTTP_HOSTS"));
        }
        String origin = request.get(HttpHeaderNames.ORIGIN);
        String site = request.get("Sec-Fetch-Site", "none");
        // Behind a proxy with TLS, only the browser knows that the node's own page is calling.
        boolean allowed = site.equals("same-origin")
                || (origin == null
                        ? site.equals("none")
                        : isSame(origin, access.scheme() + "://" + host) || isAllowed(origin, request));
        if (!allowed) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.FORBIDDEN,
                    "foreign-page",
                    "Foreign page",
                    origin == null
                            ? "this request comes from another web page. Such a page needs a signed link to show a file"
                            : "this request comes from a web page of '" + RequestText.printable(origin)
                                    + "'. If that page is yours, add it to HTTP_ORIGINS"));
        }
    }

    /** The owner of any other name can point it at this node, and the page then has the node's origin (DNS rebinding). */
    private boolean isKnownHost(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        String host = (colon > hostAndPort.lastIndexOf(']') ? hostAndPort.substring(0, colon) : hostAndPort)
                .toLowerCase(Locale.ROOT);
        return host.equalsIgnoreCase(access.advertisedHost())
                || host.equals("localhost")
                || host.endsWith(".localhost")
                || access.settings().hosts().contains(host)
                || InetAddresses.isUriInetAddress(host);
    }

    /** A preflight only names the headers of the request, and no page can send that list itself. The pass is checked afterwards. */
    private boolean isAllowed(String origin, HttpHeaders request) {
        return access.settings().origins().stream().anyMatch(listed -> isSame(origin, listed))
                || request.containsValue(HttpHeaderNames.ACCESS_CONTROL_REQUEST_HEADERS, PASS, true)
                || isConsole(origin, request);
    }

    private boolean isConsole(String origin, HttpHeaders request) {
        return access.members().get().flatMap(this::origins).anyMatch(member -> isSame(origin, member))
                || (isFromConsole(request) && access.authenticator().isPagePass(request.get(PASS), origin));
    }

    /** Whether a request asks for what only the web console needs. Anybody can say so. */
    public static boolean isFromConsole(HttpHeaders request) {
        return request.contains(PASS);
    }

    private String pageOf(HttpHeaders request) {
        return request.get(HttpHeaderNames.ORIGIN, access.scheme() + "://" + request.get(HttpHeaderNames.HOST, ""));
    }

    /**
     * The source of a Content-Security-Policy that covers all members, also those that join later. It is empty unless the page is
     * loaded from the address of a member. Otherwise a proxy is in between, and the addresses of the members may mean other
     * machines to the browser.
     */
    public String sourceOfMembers(HttpHeaders request) {
        return isConsole(pageOf(request), request) ? access.scheme() + ":" : "";
    }

    /** The {@code pass} and the {@code fallbacks} of the web console, if a member has served it without a proxy. */
    public Optional<JsonObject> describePage(HttpHeaders request) {
        String page = pageOf(request);
        if (!isFromConsole(request) || !isConsole(page, request)) {
            return Optional.empty();
        }
        JsonArray fallbacks = new JsonArray();
        access.fallbacks()
                .get()
                .filter(member -> member.httpPort() != 0 && origins(member).noneMatch(own -> isSame(page, own)))
                .flatMap(member -> origins(member).limit(1))
                .distinct()
                .limit(MAX_FALLBACKS)
                .forEach(fallbacks::add);
        return access.authenticator().pagePasses(page).findFirst().map(pass -> {
            JsonObject json = new JsonObject();
            json.addProperty("pass", pass);
            json.add("fallbacks", fallbacks);
            return json;
        });
    }

    private Stream<String> origins(NodeAddress member) {
        String host = InetAddresses.isInetAddress(member.host())
                ? InetAddresses.toUriString(InetAddresses.forString(member.host()))
                : member.host();
        return (host.equals("127.0.0.1") ? Stream.of(host, "localhost") : Stream.of(host))
                .map(name -> access.scheme() + "://" + name + ":" + member.httpPort());
    }

    /** Browsers leave out the usual port of a scheme. */
    private static boolean isSame(String origin, String other) {
        return origin.equalsIgnoreCase(other)
                || (origin + (origin.startsWith("https:") ? ":443" : ":80")).equalsIgnoreCase(other);
    }

    /** Whether a browser asks if a page may send a request. It shows no key yet. */
    public static boolean isPreflight(HttpRequest request) {
        return request.method().equals(HttpMethod.OPTIONS)
                && request.headers().contains(HttpHeaderNames.ORIGIN)
                && request.headers().contains(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD);
    }

    /** Answers a preflight that has passed the {@link #check}. The star covers all headers but Authorization. */
    public static Reply preflight(String methods) {
        Reply reply = Reply.empty(HttpResponseStatus.NO_CONTENT);
        reply.headers()
                .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, methods)
                .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "Authorization, *")
                .set(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, PREFLIGHT_SECONDS);
        return reply;
    }

    /** Tells the browser which pages may see a response. */
    void addHeaders(Exchange exchange, HttpHeaders response) {
        response.set(RESOURCE_POLICY, exchange.link == null ? "same-origin" : "cross-origin");
        response.add(HttpHeaderNames.VARY, "Origin");
        if (response.contains(HttpHeaderNames.WWW_AUTHENTICATE)
                && exchange.headers().contains("X-Requested-With")) {
            // A script is calling. An offer of basic authentication would open the browser's own password dialog.
            response.set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer");
        }
        LinkVisit.addCharset(exchange, response);
        String origin = exchange.headers().get(HttpHeaderNames.ORIGIN);
        boolean anyPage = origin != null && exchange.isForLink();
        if (origin != null && (anyPage || isAllowed(origin, exchange.headers()))) {
            response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, anyPage ? "*" : origin)
                    .set(HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS, "*");
        }
    }
}
