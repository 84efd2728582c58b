package io.keplerfs.cli.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Writes a report as one page that has no script and loads nothing. */
final class HtmlReport {
    private static final String PAGE = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>KeplerFS benchmark</title>
            <style>%s</style>
            <main>
            <h1>KeplerFS benchmark</h1>
            %s
            </main>
            </html>
            """;

    private HtmlReport() {}

    static String of(Report report) throws IOException {
        List<String> parts = new ArrayList<>();
        parts.add("<p>" + report.startedAt() + " &middot; " + escape(report.machine()) + "</p>");
        parts.add(legend(report));
        report.errors().forEach(error -> parts.add("<p class=error>" + escape(error) + "</p>"));
        parts.add(section("Speed", table(overview(report))));
        report.comparisons().forEach(comparison -> parts.add(step(comparison)));
        parts.add(section("Start, and memory of the largest process", table(report.targetRows())));
        parts.add(section(
                "How this was measured",
                "<pre>" + escape(report.command()) + "</pre><p>" + escape(String.join(" ", report.notes()))
                        + " Each dot on a bar is one run.</p>"));
        try (InputStream style = Objects.requireNonNull(HtmlReport.class.getResourceAsStream("report.css"))) {
            return PAGE.formatted(new String(style.readAllBytes(), UTF_8), String.join("\n", parts));
        }
    }

    private static String legend(Report report) {
        return IntStream.range(0, report.targets().size())
                .mapToObj(i -> "<li class=" + Charts.colour(i) + ">"
                        + escape(report.targets().get(i).name()) + "</li>")
                .collect(Collectors.joining("", "<ul class=legend>", "</ul>"));
    }

    private static List<List<String>> overview(Report report) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(report.comparisons().get(0).rows().get(0));
        for (Comparison comparison : report.comparisons()) {
            List<String> row = new ArrayList<>(
                    comparison.rows().get(1 + comparison.figures().indexOf(comparison.speed())));
            row.set(0, comparison.title() + ": " + row.get(0));
            rows.add(row);
        }
        return rows;
    }

    private static String step(Comparison comparison) {
        List<Series> series = comparison.series();
        String charts = Charts.bars(series, comparison.speed(), "more is better")
                + Charts.bars(series, comparison.cpu(), "less is better")
                + (comparison.operation().writes()
                        ? Charts.bars(series, Figure.WRITTEN_KB_PER_OPERATION, "less is better")
                        : "");
        return section(
                comparison.title(),
                "<div class=charts>" + charts + "</div><div class=charts>"
                        + Charts.latencies(series) + Charts.warmUp(series)
                        + "</div><details><summary>All figures</summary>"
                        + table(comparison.rows()) + "</details>");
    }

    private static String section(String title, String html) {
        return "<section><h2>" + escape(title) + "</h2>" + html + "</section>";
    }

    private static String table(List<List<String>> rows) {
        StringBuilder html = new StringBuilder("<table>");
        for (int i = 0; i < rows.size(); i++) {
            String tag = i == 0 ? "<th>" : "<td>";
            html.append("\n<tr>");
            rows.get(i).forEach(cell -> html.append(tag).append(escape(cell)));
        }
        return html.append("</table>").toString();
    }

    /** Escapes text between tags. No foreign text goes into an attribute. */
    static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
