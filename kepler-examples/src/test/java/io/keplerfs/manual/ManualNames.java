package io.keplerfs.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the names outside Java that a manual shows. {@link ProductNames} spells them in the same way. */
record ManualNames(Manual manual) {
    /** Tables of the database, the prefixes of families, and a metric that the manual names only as a replaced one. */
    private static final Set<String> NO_METRICS = Set.of(
            "kepler_outbox",
            "kepler_outbox_id",
            "kepler_seeds",
            "kepler_http",
            "kepler_s3",
            "kepler_http_refused_connections_total");

    private static final Pattern CALL =
            Pattern.compile("`(GET|PUT|POST|DELETE|PATCH)?( ?(?:/|\\{path})[^`? ]*)?(?:\\?([^` ]*))?`(, )?");

    /** Such as {@code kepler mirror}, {@code kepler mirror add} and {@code kepler mirror add --no-deletes}. */
    Stream<String> commandsAndFlags() {
        return manual.blocks().stream()
                .filter(block -> block.page().equals("docs/reference/cli.md"))
                .map(Manual.Block::code)
                .flatMap(help -> {
                    String command = groups("Usage: (kepler(?: [a-z][a-z-]*)+)", help)
                            .findFirst()
                            .orElseThrow();
                    Stream<String> flags = groups("(?m)^(?:  |      )(-[\\w\\[\\], -]*?)(?:=|\\[=|  |$)", help)
                            .flatMap(names -> Stream.of(names.split(", ")))
                            .flatMap(flag -> Stream.of(flag.replace("[no-]", ""), flag.replace("[no-]", "no-")));
                    Stream<String> actions = groups("(?ms)^Actions, [^\n]*\n(.*?)^$", help + "\n")
                            .flatMap(list -> groups("(?m)^  ([a-z][a-z-]*(?:, [a-z-]+)*)  ", list))
                            .flatMap(names -> Stream.of(names.split(", ")));
                    return Stream.concat(
                            Stream.of(command), Stream.concat(flags, actions).map(word -> command + " " + word));
                });
    }

    Stream<String> exitCodes() {
        return groups("(?m)^\\| (\\d+) \\| [^|]+ \\|$", manual.page("docs/start.md"))
                .map(code -> "exit code " + code);
    }

    Stream<String> nodeVariables() {
        return groups("(?m)^\\|`([A-Z0-9_]+)`\\|", configuration());
    }

    Stream<String> properties() {
        return Stream.of("(?m)^\\|(?:`[A-Z0-9_]+`)?\\|`([a-z0-9.-]+)`\\|", "(?m)^\\|`kepler\\.([a-z0-9.-]+)`\\|")
                .flatMap(row -> groups(row, configuration()))
                .map(name -> "kepler." + name);
    }

    /** Such as {@code GET /v1/buckets} and {@code GET /v1/buckets?limit}. The calls of our own clients are not for programs. */
    Stream<String> routes() {
        String page = manual.page("docs/reference/http.md").replaceFirst("(?s)## Calls of our own clients.*?\n## ", "");
        List<String> names = new ArrayList<>();
        List<String> methods = new ArrayList<>();
        String previous = "";
        int continuesAt = -1;
        for (Matcher call = CALL.matcher(page); call.find(); ) {
            // "`GET`, `PUT /a`" gives one path two methods, and "`POST /a/b`, `/c`" also names POST /a/c.
            if (call.start() != continuesAt) {
                methods.clear();
            }
            continuesAt = call.group(4) == null ? -1 : call.end();
            if (call.group(1) != null) {
                methods.add(call.group(1));
            }
            if (call.group(2) == null || methods.isEmpty()) {
                continue;
            }
            String path = call.group(2).strip().replaceFirst("^\\{path}", "/v1/uploads/{bucket}/{key}");
            previous = call.group(1) == null ? previous.substring(0, previous.lastIndexOf('/')) + path : path;
            for (String method : methods) {
                String route = method + " " + previous;
                names.add(route);
                groups("(?:^|&)([\\w-]+)", call.group(3) == null ? "" : call.group(3))
                        .forEach(parameter -> names.add(route + "?" + parameter));
            }
        }
        Pattern.compile("(?m)^\\| `(\\w+)` \\| ((?:put|get|delete|list)[a-z, ]*) \\|")
                .matcher(page)
                .results()
                .forEach(row -> Stream.of(row.group(2).split(", "))
                        .forEach(verb -> names.add(fileRoute(verb) + "?" + row.group(1))));
        return names.stream();
    }

    private static String fileRoute(String verb) {
        return verb.equals("list")
                ? "GET /v1/files/{bucket}"
                : verb.toUpperCase(Locale.ROOT) + " /v1/files/{bucket}/{key}";
    }

    /** Such as {@code kepler_members} and {@code kepler_members{state}}. */
    Stream<String> metrics() {
        Stream<MatchResult> found = Pattern.compile("\\b(kepler_[a-z0-9_]*[a-z0-9])\\b(?:\\{([a-z_,]+)})?")
                .matcher(manual.text())
                .results()
                .filter(metric -> !NO_METRICS.contains(metric.group(1)));
        Stream<String> sweeps = groups(
                        "(?s)gauge below `kepler.sweep.`(.*?)\n\n", manual.page("docs/reference/metrics.md"))
                .flatMap(table -> groups("`([a-z.]+)`", table))
                .map(name -> "kepler.sweep." + name);
        return Stream.concat(
                sweeps,
                found.flatMap(metric -> Stream.concat(
                        Stream.of(metric.group(1)),
                        groups("(\\w+)", metric.group(2) == null ? "" : metric.group(2))
                                .map(label -> metric.group(1) + "{" + label + "}"))));
    }

    /**
     * The names of which the product has no table: headers, variables of the commands, system properties, events and the fields
     * of targets. Some belong to other programs.
     */
    Stream<String> words() {
        return Stream.concat(
                groups(
                        "\\b(X-Kepler-[A-Za-z-]+|[A-Z]+(?:_[A-Z]+)+|kepler\\.[a-z]+\\.level|io\\.keplerfs\\.[A-Z]\\w+)",
                        manual.text()),
                groups("(?m)^\\| (`[^|]*)\\|", configuration()).flatMap(cell -> groups("`(\\w+)`", cell)));
    }

    private String configuration() {
        return manual.page("docs/reference/configuration.md");
    }

    static Stream<String> groups(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1));
    }
}
