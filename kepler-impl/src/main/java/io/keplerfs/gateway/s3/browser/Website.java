package io.keplerfs.gateway.s3.browser;

import com.google.common.base.CharMatcher;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.protocol.Elements;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.util.List;
import java.util.Optional;

/**
 * The website configuration of a bucket.
 *
 * @param index name of the page that a folder shows. Empty if the bucket redirects all requests
 * @param errorPage key of the page that is shown with an error
 */
record Website(String index, Optional<String> errorPage, List<Rule> rules) {
    private static final int MAX_RULES = 50;
    private static final CharMatcher IN_HOST = CharMatcher.inRange('!', '~');

    /**
     * Redirects the keys with a prefix.
     *
     * @param errorStatus the error after which the rule applies. Empty if it applies before the object is read
     * @param newKey replaces the whole key
     * @param newPrefix replaces the prefix
     */
    record Rule(
            String prefix,
            Optional<Integer> errorStatus,
            int status,
            Optional<String> protocol,
            Optional<String> host,
            Optional<String> newKey,
            Optional<String> newPrefix) {

        /**
         * Always has a host, because a bare path that begins with two slashes would let the author of a link choose one. Without a
         * protocol the browser keeps its own, which a node behind a proxy does not know.
         */
        String location(S3Request request) {
            String key = newKey.orElseGet(
                    () -> newPrefix.orElse(prefix) + request.key().substring(prefix.length()));
            return protocol.map(scheme -> scheme + "://").orElse("//")
                    + host.orElse(request.sender().host()) + "/" + PercentEncoding.PATH.encode(key);
        }
    }

    static Website parse(Xml configuration) {
        Optional<Xml> all = configuration.child("RedirectAllRequestsTo");
        if (all.isPresent()) {
            check(configuration.children().size() == 1, "RedirectAllRequestsTo allows no other element beside it");
            check(all.get().child("HostName").isPresent(), "RedirectAllRequestsTo needs a HostName");
            return new Website("", Optional.empty(), List.of(rule(Xml.of("Condition"), all.get())));
        }
        String index = configuration
                .child("IndexDocument")
                .flatMap(page -> page.text("Suffix"))
                .orElse("");
        check(
                !index.isEmpty() && !index.contains("/"),
                "IndexDocument needs a Suffix without a slash, such as index.html");
        Optional<String> errorPage = configuration
                .child("ErrorDocument")
                .map(page -> page.required("Key").text());
        check(!errorPage.equals(Optional.of("")), "the Key of ErrorDocument is empty");
        List<Xml> rules = configuration
                .child("RoutingRules")
                .map(list -> list.children("RoutingRule"))
                .orElse(List.of());
        check(rules.size() <= MAX_RULES, rules.size() + " routing rules are too many. Allowed are " + MAX_RULES);
        return new Website(
                index,
                errorPage,
                rules.stream()
                        .map(rule ->
                                rule(rule.child("Condition").orElse(Xml.of("Condition")), rule.required("Redirect")))
                        .toList());
    }

    private static Rule rule(Xml condition, Xml redirect) {
        Rule rule = new Rule(
                condition.text("KeyPrefixEquals").orElse(""),
                status(condition, "HttpErrorCodeReturnedEquals", 400, 599),
                status(redirect, "HttpRedirectCode", 301, 308).orElse(301),
                redirect.text("Protocol"),
                redirect.text("HostName"),
                redirect.text("ReplaceKeyWith"),
                redirect.text("ReplaceKeyPrefixWith"));
        check(!redirect.children().isEmpty(), "a Redirect must say where it leads");
        check(
                rule.newKey.isEmpty() || rule.newPrefix.isEmpty(),
                "a Redirect may have ReplaceKeyWith or ReplaceKeyPrefixWith, but not both");
        check(List.of("http", "https").contains(rule.protocol.orElse("http")), "Protocol must be http or https");
        check(
                rule.host
                        .map(host -> !host.isEmpty() && IN_HOST.matchesAllOf(host))
                        .orElse(true),
                "HostName must be a name such as example.com");
        return rule;
    }

    private static Optional<Integer> status(Xml parent, String name, int least, int most) {
        return parent.child(name).map(code -> (int) Elements.number(code, least, most, S3Error.INVALID_ARGUMENT));
    }

    private static void check(boolean valid, String otherwise) {
        if (!valid) {
            throw S3Error.INVALID_ARGUMENT.because(otherwise);
        }
    }

    /** @param errorStatus empty before the object is read */
    Optional<Rule> ruleFor(String key, Optional<Integer> errorStatus) {
        return rules.stream()
                .filter(rule -> key.startsWith(rule.prefix) && rule.errorStatus.equals(errorStatus))
                .findFirst();
    }
}
