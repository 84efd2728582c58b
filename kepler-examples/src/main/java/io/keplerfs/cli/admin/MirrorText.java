package io.keplerfs.cli.admin;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import io.keplerfs.cli.console.Visible;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** Shows mirrors and webhooks, for {@code kepler mirror} and {@code kepler status}. */
final class MirrorText {
    /** The total of each pass can take a second. A target works on eight buckets at once. */
    private static final int MOST_PASSES = 8;

    private MirrorText() {}

    /** A table, and below it a line for each warning. */
    static String table(List<FollowerStatus> followers) {
        Table table = new Table("BUCKET", "TARGET", "KIND", "STATE", "LAG", "FAILED", "CHANGES", "SENT", "NODE");
        followers.forEach(one -> table.row(
                one.bucket(),
                one.target(),
                one.kind().word() + one.options().map(MirrorText::flags).orElse(""),
                one.state().word(),
                one.lag().map(MirrorText::lag).orElse("-"),
                Amounts.count(one.failedKeys()),
                Amounts.count(one.changes()),
                Amounts.bytes(one.bytes()),
                one.node().isEmpty() ? "-" : one.node()));
        return table
                + followers.stream()
                        .flatMap(one -> one.warning().stream())
                        .map(warning -> "\nwarning: " + Visible.name(warning))
                        .collect(Collectors.joining());
    }

    /** Prints a note for each mirror that has not ended its first pass. */
    static void noteFirstPasses(ClusterAdmin admin, List<FollowerStatus> followers, Output output) {
        if (!output.json() && !output.quiet()) {
            followers.stream()
                    .filter(one -> one.state() == FollowerStatus.State.STARTING
                            || one.state() == FollowerStatus.State.RETRYING)
                    .filter(one -> one.options().isPresent() && one.lag().isEmpty())
                    .limit(MOST_PASSES)
                    .forEach(one -> BackupProgress.ofFirstPass(admin, one)
                            .ifPresent(pass -> output.note(pass.task() + " to " + one.target() + ": " + pass.files()
                                    + ", " + Amounts.bytes(pass.movedBytes()))));
        }
    }

    private static String flags(MirrorOptions options) {
        return (options.deletes() ? "" : ", no deletes") + (options.history() ? "" : ", no history");
    }

    private static String lag(Duration time) {
        if (time.toMinutes() < 2) {
            return time.toSeconds() + " s";
        }
        return time.toHours() < 2 ? time.toMinutes() + " min" : time.toHours() + " h";
    }

    static JsonArray json(List<FollowerStatus> followers) {
        return JsonShapes.array(followers, MirrorText::json);
    }

    /** Has the fields of {@code GET /v1/mirrors}. */
    static JsonObject json(FollowerStatus one) {
        JsonObject json = new JsonObject();
        json.addProperty("bucket", one.bucket());
        json.addProperty("target", one.target());
        json.addProperty("kind", one.kind().word());
        json.addProperty("state", one.state().word());
        one.lag().ifPresent(lag -> json.addProperty("lagSeconds", lag.toMillis() / 1e3));
        json.addProperty("failedKeys", one.failedKeys());
        json.addProperty("changes", one.changes());
        json.addProperty("bytes", one.bytes());
        json.addProperty("node", one.node());
        if (!one.problem().isEmpty()) {
            json.addProperty("problem", one.problem());
        }
        one.options().ifPresent(options -> {
            JsonObject flags = new JsonObject();
            flags.addProperty("deletes", options.deletes());
            flags.addProperty("history", options.history());
            json.add("options", flags);
        });
        addFilters(json, "filters", one.filters());
        addFilters(json, "replacedFilters", one.replacedFilters());
        one.warning().ifPresent(warning -> json.addProperty("warning", warning));
        return json;
    }

    private static void addFilters(JsonObject json, String name, List<EventFilter> filters) {
        if (!filters.isEmpty()) {
            json.add(name, JsonShapes.array(filters, MirrorText::json));
        }
    }

    private static JsonObject json(EventFilter filter) {
        JsonObject json = new JsonObject();
        JsonArray events = new JsonArray();
        filter.events().forEach(events::add);
        addUnlessEmpty(json, "id", filter.id());
        json.add("events", events);
        addUnlessEmpty(json, "prefix", filter.prefix());
        addUnlessEmpty(json, "suffix", filter.suffix());
        return json;
    }

    private static void addUnlessEmpty(JsonObject json, String name, String text) {
        if (!text.isEmpty()) {
            json.addProperty(name, text);
        }
    }
}
