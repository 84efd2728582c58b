package io.keplerfs.gateway.http.call;

import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.Reply;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.regex.Pattern;

/** Makes the responses to a signed link readable for a person who opens it in a browser. Programs get them unchanged. */
final class LinkVisit {
    /** HTML and XML name their encoding themselves. */
    private static final Pattern TEXT_WITHOUT_CHARSET = Pattern.compile("(?i)text/(?!html$|xml$)[\\w.+-]+");

    private static final String PAGE = """
            <!doctype html>
            <html lang="en">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light dark">
            <title>%1$s</title>
            <h1>%1$s</h1>
            <p>%2$s</p>
            """;

    private LinkVisit() {}

    /** Browsers accept XHTML only when they open an address. HTML would tell less, because HttpURLConnection accepts it too. */
    static boolean isVisit(Exchange exchange) {
        return exchange.headers().get(HttpHeaderNames.ACCEPT, "").contains("application/xhtml+xml")
                && exchange.isForLink()
                && !exchange.isForUploadLink();
    }

    /** A browser would take such a text for a legacy encoding of its language. */
    static void addCharset(Exchange exchange, HttpHeaders response) {
        if (exchange.link != null && isVisit(exchange)) {
            String type = response.get(HttpHeaderNames.CONTENT_TYPE, "");
            if (TEXT_WITHOUT_CHARSET.matcher(type).matches()) {
                response.set(HttpHeaderNames.CONTENT_TYPE, type + "; charset=utf-8");
            }
        }
    }

    /** The page has no text of the request, so nothing in it needs escaping. */
    static Reply pageOf(Problem problem) {
        String page = switch (problem.status().code()) {
            case 404 ->
                PAGE.formatted(
                        "This file is no longer here",
                        "It was renamed, replaced or deleted after it was shared. Ask the sender for a new link.");
            case 400, 403 ->
                PAGE.formatted(
                        "This link does not work",
                        "It has expired, was withdrawn, or is incomplete. Ask the sender for a new one.");
            default ->
                PAGE.formatted(
                        "This file cannot be read now", "Try again later. If that does not help, tell the sender.");
        };
        Reply reply = Reply.text(problem.status(), "text/html; charset=utf-8", page);
        problem.headers().forEach(reply.headers()::set);
        reply.headers().set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        return reply;
    }
}
