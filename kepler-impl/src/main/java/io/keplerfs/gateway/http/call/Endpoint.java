package io.keplerfs.gateway.http.call;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One path of the HTTP API with its routes. Metrics count requests by endpoints. */
public final class Endpoint {
    /** Every path outside the API. They share one name, so that a port scanner cannot fill the metrics. */
    public static final Endpoint NONE = new Endpoint("none", List.of());

    private final String template;
    private final ImmutableMap<String, Route> methods;

    /** The template up to its first placeholder, and after its last one. */
    private final String before;

    private final String after;
    private final boolean hasBucket;
    private final boolean hasName;
    private final boolean nameHasSlashes;

    /** The encoded values of the placeholders: of {@code {bucket}}, and of any other. Empty if there is no such placeholder. */
    public record Names(String bucket, String name) {}

    private Endpoint(String template, List<Route> routes) {
        this.template = template;
        this.methods = Maps.uniqueIndex(routes, Route::method);
        int first = template.indexOf('{');
        this.before = first < 0 ? template : template.substring(0, first);
        this.after = first < 0 ? "" : template.substring(template.lastIndexOf('}') + 1);
        this.hasBucket = template.contains("{bucket}");
        this.hasName = template.replace("{bucket}", "").contains("{");
        this.nameHasSlashes = template.endsWith("{key}") || template.endsWith("{path}");
    }

    /** Groups routes by their paths, and keeps their order. */
    public static List<Endpoint> group(List<Route> routes) {
        return routes.stream()
                .collect(Collectors.groupingBy(Route::path, LinkedHashMap::new, Collectors.toUnmodifiableList()))
                .entrySet()
                .stream()
                .map(path -> new Endpoint(path.getKey(), path.getValue()))
                .toList();
    }

    /** Empty if the path is not one of this endpoint. */
    public Optional<Names> match(String path) {
        int end = path.length() - after.length();
        if (end < before.length() || !path.startsWith(before) || !path.endsWith(after)) {
            return Optional.empty();
        }
        String values = path.substring(before.length(), end);
        int slash = values.indexOf('/');
        if (hasBucket && hasName) {
            return slash < 0
                    ? Optional.empty()
                    : Optional.of(new Names(values.substring(0, slash), values.substring(slash + 1)));
        }
        boolean fits = (hasBucket || hasName) ? slash < 0 || nameHasSlashes : values.isEmpty();
        return fits ? Optional.of(hasBucket ? new Names(values, "") : new Names("", values)) : Optional.empty();
    }

    public String template() {
        return template;
    }

    /** Whether the path supports the method. HEAD works where GET does. */
    boolean supports(String method) {
        return route(method).isPresent();
    }

    /** Empty if the path does not support the method. */
    public Optional<Route> route(String method) {
        return Optional.ofNullable(methods.get(method.equals("HEAD") ? "GET" : method));
    }

    /** Value of the Allow header. */
    public String allowed() {
        return Stream.of("HEAD", "GET", "PUT", "POST", "PATCH", "DELETE")
                .filter(this::supports)
                .collect(Collectors.joining(", "));
    }
}
