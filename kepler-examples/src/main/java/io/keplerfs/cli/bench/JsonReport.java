package io.keplerfs.cli.bench;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.cli.console.JsonShapes;
import java.util.Locale;
import java.util.stream.DoubleStream;

/** Writes a report as JSON. Figures that were not measured are left out. */
final class JsonReport {
    private JsonReport() {}

    static JsonObject of(Report report) {
        JsonObject json = new JsonObject();
        json.addProperty("command", report.command());
        json.addProperty("startedAt", report.startedAt().toString());
        json.addProperty("machine", report.machine());
        json.addProperty("runs", report.runs());
        JsonObject targets = new JsonObject();
        report.targets().forEach(target -> targets.add(target.name(), target(target)));
        json.add("targets", targets);
        json.add("steps", JsonShapes.array(report.comparisons(), JsonReport::step));
        return json;
    }

    private static JsonObject target(Report.TargetSummary target) {
        JsonObject json = new JsonObject();
        json.addProperty("description", target.description());
        addIfKnown(json, "startSeconds", target.startSeconds());
        addIfKnown(json, "idleMegabytes", target.idleMegabytes());
        addIfKnown(json, "peakMegabytes", target.peakMegabytes());
        return json;
    }

    private static JsonObject step(Comparison comparison) {
        Workload workload = comparison.workload();
        JsonObject json = new JsonObject();
        json.addProperty("workload", workload.description().toString());
        json.addProperty("operation", comparison.operation().word());
        json.addProperty("sizeBytes", workload.sizeBytes());
        json.addProperty("clients", workload.clientsOf(comparison.operation()));
        json.addProperty("closedLoop", workload.rate() == 0);
        JsonObject targets = new JsonObject();
        comparison.series().forEach(series -> targets.add(series.target(), series(comparison, series)));
        json.add("targets", targets);
        return json;
    }

    private static JsonObject series(Comparison comparison, Series series) {
        JsonObject json = new JsonObject();
        json.addProperty("errors", series.errors());
        series.firstError().ifPresent(message -> json.addProperty("firstError", message));
        addIfKnown(json, "firstSpeedShare", series.firstSpeedShare());
        json.add("warmUpBySecond", numbers(series.warmUpBySecond()));
        JsonObject figures = new JsonObject();
        for (Figure figure : comparison.figures()) {
            if (Double.isFinite(series.value(figure))) {
                JsonObject entry = new JsonObject();
                entry.addProperty("value", series.value(figure));
                entry.add("runs", numbers(series.runs(figure)));
                addIfKnown(entry, "ratio", comparison.series().get(0).ratioTo(series, figure));
                figures.add(figure.name().toLowerCase(Locale.ROOT), entry);
            }
        }
        json.add("figures", figures);
        return json;
    }

    private static JsonArray numbers(double[] values) {
        JsonArray array = new JsonArray();
        DoubleStream.of(values).forEach(array::add);
        return array;
    }

    private static void addIfKnown(JsonObject json, String name, double value) {
        if (Double.isFinite(value)) {
            json.addProperty(name, value);
        }
    }
}
