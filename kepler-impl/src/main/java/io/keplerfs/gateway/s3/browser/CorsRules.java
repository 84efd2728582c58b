package io.keplerfs.gateway.s3.browser;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.primitives.Ints;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The CORS configuration of a bucket. It tells browsers which foreign pages may see answers, and gives nobody a permission. */
public record CorsRules(List<Rule> rules) {
    public static final String ORIGIN = "Origin";
    static final String REQUEST_METHOD = "Access-Control-Request-Method";
    private static final String REQUEST_HEADERS = "Access-Control-Request-Headers";

    private static final int MAX_RULES = 100;

    /** A preflight of a stranger is matched against all of them. */
    private static final int MAX_ENTRIES_OF_RULE = 1000;

    /** A browser asks for a handful. The limit bounds the work that a stranger can cause. */
    private static final int MAX_REQUESTED_HEADERS = 200;

    private static final List<String> METHODS = List.of("GET", "HEAD", "PUT", "POST", "DELETE");
    private static final CharMatcher VISIBLE = CharMatcher.inRange('!', '~');

    /** @param headers in lower case */
    record Rule(
            List<String> origins,
            List<String> methods,
            List<String> headers,
            List<String> exposed,
            Optional<Integer> maxAgeSeconds) {
        private boolean allows(String origin, String method, List<String> requested) {
            return methods.contains(method)
                    && matchesAny(origins, origin)
                    && requested.stream().allMatch(header -> matchesAny(headers, header));
        }

        private Map<String, String> answer(String origin, List<String> requested) {
            Map<String, String> answer = new LinkedHashMap<>();
            boolean named = origins.stream().anyMatch(pattern -> !pattern.equals("*") && matches(pattern, origin));
            answer.put("Access-Control-Allow-Origin", named ? origin : "*");
            answer.put("Access-Control-Allow-Methods", String.join(", ", methods));
            answer.put("Access-Control-Allow-Credentials", named ? "true" : "");
            answer.put("Access-Control-Allow-Headers", String.join(", ", requested));
            answer.put("Access-Control-Expose-Headers", String.join(", ", exposed));
            answer.put(
                    "Access-Control-Max-Age", maxAgeSeconds.map(String::valueOf).orElse(""));
            answer.values().removeIf(String::isEmpty);
            return answer;
        }
    }

    static CorsRules parse(Xml configuration) {
        List<Xml> rules = configuration.children("CORSRule");
        if (rules.isEmpty()) {
            throw S3Error.MALFORMED_XML.because("CORSConfiguration needs a CORSRule");
        } else if (rules.size() > MAX_RULES) {
            throw S3Error.INVALID_REQUEST.because(rules.size() + " CORS rules are too many. Allowed are " + MAX_RULES);
        }
        return new CorsRules(rules.stream().map(CorsRules::rule).toList());
    }

    /** Checks the document of a client. A stored one may have longer rules. */
    static Xml checked(Xml configuration) {
        for (Xml rule : configuration.children()) {
            if (rule.children().size() > MAX_ENTRIES_OF_RULE) {
                throw S3Error.INVALID_REQUEST.because(
                        "a CORSRule has " + rule.children().size() + " elements. Allowed are " + MAX_ENTRIES_OF_RULE);
            }
        }
        parse(configuration);
        return configuration;
    }

    private static Rule rule(Xml xml) {
        Rule rule = new Rule(
                texts(xml, "AllowedOrigin", 1),
                texts(xml, "AllowedMethod", 0),
                texts(xml, "AllowedHeader", 1).stream().map(Ascii::toLowerCase).toList(),
                texts(xml, "ExposeHeader", 0),
                xml.text("MaxAgeSeconds").map(CorsRules::seconds));
        if (rule.origins.isEmpty() || rule.methods.isEmpty()) {
            throw S3Error.MALFORMED_XML.because("a CORSRule needs an AllowedOrigin and an AllowedMethod");
        } else if (!METHODS.containsAll(rule.methods)) {
            throw S3Error.INVALID_REQUEST.because("the methods " + rule.methods + " are not all among " + METHODS);
        }
        return rule;
    }

    private static List<String> texts(Xml rule, String name, int maxStars) {
        List<String> texts =
                rule.children(name).stream().map(child -> child.text().strip()).toList();
        for (String text : texts) {
            if (!VISIBLE.matchesAllOf(text) || CharMatcher.is('*').countIn(text) > maxStars) {
                throw S3Error.INVALID_REQUEST.because(name + " '" + text + "' may have only visible ASCII, and "
                        + (maxStars == 0 ? "no star" : "at most one star"));
            }
        }
        return texts;
    }

    private static int seconds(String text) {
        Integer seconds = Ints.tryParse(text.strip());
        if (seconds == null || seconds < 0) {
            throw S3Error.MALFORMED_XML.because("MaxAgeSeconds must be a number from 0, not '" + text + "'");
        }
        return seconds;
    }

    /** The headers of the first rule that allows the request, or the request that a preflight announces. Empty if none does. */
    Map<String, String> headersFor(S3Request request) {
        String origin = request.header(ORIGIN).orElse("");
        String method = request.header(REQUEST_METHOD).orElse(request.method());
        List<String> requested = requestedHeaders(request);
        if (origin.isEmpty() || requested.size() > MAX_REQUESTED_HEADERS) {
            return Map.of();
        }
        return rules.stream()
                .filter(rule -> rule.allows(origin, method, requested))
                .findFirst()
                .map(rule -> rule.answer(origin, requested))
                .orElse(Map.of());
    }

    /** Says why {@link #headersFor} is empty. */
    static String refusalOf(S3Request request) {
        return requestedHeaders(request).size() > MAX_REQUESTED_HEADERS
                ? "a preflight may ask for " + MAX_REQUESTED_HEADERS + " headers"
                : "no CORS rule of the bucket allows this origin, this method and these headers";
    }

    private static List<String> requestedHeaders(S3Request request) {
        return Splitter.on(',')
                .trimResults()
                .omitEmptyStrings()
                .splitToList(Ascii.toLowerCase(request.header(REQUEST_HEADERS).orElse("")));
    }

    private static boolean matchesAny(List<String> patterns, String text) {
        return patterns.stream().anyMatch(pattern -> matches(pattern, text));
    }

    private static boolean matches(String pattern, String text) {
        int star = pattern.indexOf('*');
        return star < 0
                ? pattern.equals(text)
                : text.length() >= pattern.length() - 1
                        && text.startsWith(pattern.substring(0, star))
                        && text.endsWith(pattern.substring(star + 1));
    }
}
