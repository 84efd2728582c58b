package io.keplerfs.cli.bench;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Draws the charts of the HTML report. A chart without data is an empty string. */
final class Charts {
    /** As many as report.css defines. */
    private static final int COLOURS = 6;

    // The plot area of a line chart, in a picture of 480 by 140.
    private static final int LEFT = 50;
    private static final int WIDTH = 400;
    private static final int BOTTOM = 115;
    private static final int HEIGHT = 105;

    private static final List<Figure> PERCENTILES =
            List.of(Figure.P50_MS, Figure.P99_MS, Figure.P999_MS, Figure.MAX_MS);

    private Charts() {}

    static String colour(int target) {
        return "colour" + target % COLOURS;
    }

    static String bars(List<Series> series, Figure figure, String hint) {
        double max = known(series.stream().map(each -> each.runs(figure)).toList())
                .max()
                .orElse(0);
        if (max == 0) {
            return "";
        }
        StringBuilder html = new StringBuilder("<div class=bars>");
        for (int i = 0; i < series.size(); i++) {
            Series each = series.get(i);
            double value = each.value(figure);
            html.append("<span>" + HtmlReport.escape(each.target()) + "</span><div class=" + colour(i) + ">");
            if (Double.isFinite(value)) {
                html.append(
                        String.format(Locale.ROOT, "<div class=bar style='width:%.1f%%'></div>", 100 * value / max));
                for (double run : each.runs(figure)) {
                    html.append(String.format(Locale.ROOT, "<i style='left:%.1f%%'></i>", 100 * run / max));
                }
            }
            html.append("</div><b>" + Figure.format(value) + "</b>");
        }
        return figure(figure.label(), hint, html + "</div>");
    }

    static String latencies(List<Series> series) {
        List<double[]> lines = series.stream()
                .map(each -> PERCENTILES.stream()
                        .mapToDouble(each::value)
                        .map(Math::log10)
                        .toArray())
                .toList();
        int low = (int) Math.floor(known(lines).min().orElse(0));
        int high = (int) Math.floor(known(lines).max().orElse(0)) + 1;
        List<String> levels = IntStream.rangeClosed(low, high)
                .mapToObj(power -> BigDecimal.ONE.scaleByPowerOfTen(power).toPlainString())
                .toList();
        return figure(
                "latency, ms",
                "logarithmic, less is better",
                plot(axes(List.of("p50", "p99", "p99.9", "slowest"), levels), lines, low, high));
    }

    static String warmUp(List<Series> series) {
        List<double[]> lines = series.stream().map(Series::warmUpBySecond).toList();
        double max = known(lines).max().orElse(0);
        if (longest(lines) < 2 || max == 0) {
            return "";
        }
        double unit = Math.pow(10, Math.floor(Math.log10(max)));
        double top = Math.ceil(max / unit) * unit;
        String axes =
                axes(List.of("1 s", longest(lines) + " s"), List.of("0", Figure.format(top / 2), Figure.format(top)));
        return figure("warm-up", "files in each second", plot(axes, lines, 0, top));
    }

    private static String axes(List<String> columns, List<String> levels) {
        StringBuilder svg = new StringBuilder();
        for (int i = 0; i < levels.size(); i++) {
            int y = BOTTOM - HEIGHT * i / (levels.size() - 1);
            svg.append("<path d='M%s %sh%s'/><text x='%s' y='%s' text-anchor='end'>%s</text>"
                    .formatted(LEFT, y, WIDTH, LEFT - 8, y + 4, levels.get(i)));
        }
        for (int i = 0; i < columns.size(); i++) {
            int x = LEFT + WIDTH * i / (columns.size() - 1);
            svg.append("<text x='%s' y='%s' text-anchor='middle'>%s</text>".formatted(x, BOTTOM + 18, columns.get(i)));
        }
        return svg.toString();
    }

    private static String plot(String axes, List<double[]> lines, double low, double high) {
        StringBuilder svg = new StringBuilder("<svg viewBox='0 0 480 140'>" + axes);
        for (int target = 0; target < lines.size(); target++) {
            double[] values = lines.get(target);
            StringBuilder points = new StringBuilder();
            svg.append("<g class='" + colour(target) + "'>");
            for (int i = 0; i < values.length; i++) {
                if (Double.isFinite(values[i])) {
                    int x = LEFT + WIDTH * i / (longest(lines) - 1);
                    long y = BOTTOM - Math.round(HEIGHT * (values[i] - low) / (high - low));
                    points.append(x + "," + y + " ");
                    svg.append("<circle cx='%s' cy='%s' r='2.5'/>".formatted(x, y));
                }
            }
            svg.append("<polyline points='" + points + "'/></g>");
        }
        return svg + "</svg>";
    }

    private static String figure(String title, String hint, String html) {
        return "\n<figure><figcaption>" + title + " <small>" + hint + "</small></figcaption>" + html + "</figure>";
    }

    private static DoubleStream known(List<double[]> lines) {
        return lines.stream().flatMapToDouble(DoubleStream::of).filter(Double::isFinite);
    }

    private static int longest(List<double[]> lines) {
        return lines.stream().mapToInt(line -> line.length).max().orElse(0);
    }
}
