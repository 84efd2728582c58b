package io.keplerfs.gateway.http.call;

import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** Query parameters of a request, each at most once. Unknown parameters are refused, so that no typo is ignored. */
public record QueryParameters(Map<String, String> parameters) {
    /** @param raw encoded text after the question mark, may be empty */
    static QueryParameters parse(String raw) throws RefusedRequestException {
        Map<String, String> parameters = new LinkedHashMap<>();
        for (String pair : raw.split("&", -1)) {
            if (pair.isEmpty()) {
                continue;
            }
            int equals = pair.indexOf('=');
            String name = decode(equals < 0 ? pair : pair.substring(0, equals));
            String value = equals < 0 ? "" : decode(pair.substring(equals + 1));
            if (parameters.putIfAbsent(name, value) != null) {
                throw RefusedRequestException.invalid("query parameter '" + name + "' is given twice. Give it once");
            }
        }
        return new QueryParameters(parameters);
    }

    /** Decodes HTML form encoding, in which a plus is a space. */
    private static String decode(String encoded) throws RefusedRequestException {
        return RequestText.parse("query parameter", encoded.replace('+', ' '), PercentEncoding::decode);
    }

    /** Refuses all parameters with other names. */
    public void allowOnly(String... names) throws RefusedRequestException {
        if (parameters.isEmpty()) {
            return;
        }
        Set<String> unknown = new TreeSet<>(parameters.keySet());
        Arrays.asList(names).forEach(unknown::remove);
        if (!unknown.isEmpty()) {
            throw RefusedRequestException.invalid("unknown query parameter " + unknown + ". This call allows "
                    + (names.length == 0 ? "none" : String.join(", ", names)));
        }
    }

    public QueryParameters without(String name) {
        Map<String, String> others = new LinkedHashMap<>(parameters);
        others.remove(name);
        return new QueryParameters(others);
    }

    QueryParameters only(String name) {
        return new QueryParameters(text(name).map(value -> Map.of(name, value)).orElse(Map.of()));
    }

    public Optional<String> text(String name) {
        return Optional.ofNullable(parameters.get(name));
    }

    /**
     * Parses a parameter.
     *
     * @param absent value if the parameter is absent
     * @param parser throws IllegalArgumentException that says what is allowed
     */
    public <T> T value(String name, T absent, Function<String, T> parser) throws RefusedRequestException {
        String text = parameters.get(name);
        return text == null ? absent : RequestText.parse("query parameter " + name, text, parser);
    }
}
