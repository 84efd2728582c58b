package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.BucketImport.Outcome;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Progress;
import io.keplerfs.cli.console.Visible;
import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Shows one import: its progress, the keys that need a look, and a summary. A dry run and --json list each key that is not unchanged.
 * The library calls the listeners one at a time.
 */
final class ImportOutput {
    private static final Set<Outcome> CHANGES =
            Set.of(Outcome.COPIED, Outcome.UNVERIFIED, Outcome.RETAGGED, Outcome.DELETED);

    private final Output output;
    private final String bucket;
    private final boolean dryRun;
    private long keys;

    ImportOutput(Output output, String bucket, boolean dryRun) {
        this.output = output;
        this.bucket = bucket;
        this.dryRun = dryRun;
    }

    BucketImport.Report show(BucketImport options, KeplerCluster cluster) throws IOException {
        BucketImport.Report report;
        try (Progress progress = dryRun ? Progress.NONE : output.progress("import", -1)) {
            report = options.withProgress(progress.ofPut())
                    .withResults(result -> print(result, progress))
                    .into(cluster, bucket);
        }
        output.result(() -> bucket + "  " + asText(report, options.prefix()), () -> asJson(report));
        if (report.count(Outcome.UNVERIFIED) > 0) {
            output.note("Unverified objects were copied, but only their length was checked against the source");
        }
        if (report.count(Outcome.KEPT) > 0 && !options.overwrites()) {
            output.note("--overwrite lets the source win over changes in this cluster");
        }
        if (report.count(Outcome.EXTRA) > 0) {
            output.note("--delete deletes the extra files");
        }
        return report;
    }

    private void print(BucketImport.Result result, Progress progress) {
        progress.remark(Amounts.of(++keys, "object", "objects"));
        progress.moved(0); // unchanged objects are progress too
        boolean isChange = CHANGES.contains(result.outcome());
        String word = JsonShapes.word(result.outcome());
        if (isChange && !dryRun) {
            output.changes()
                    .add((result.outcome() == Outcome.UNVERIFIED ? "copied" : word) + " " + Visible.name(result.key()));
        }
        if (result.outcome() != Outcome.UNCHANGED && (output.json() || dryRun || !isChange)) {
            progress.clearLine();
            output.result(
                    () -> isChange
                            ? "would be " + word + ": " + Visible.name(result.key())
                            : word + " " + Visible.name(result.key() + ": " + result.detail()),
                    () -> asJson(result));
        }
    }

    private static JsonObject asJson(BucketImport.Result result) {
        JsonObject json = new JsonObject();
        json.addProperty("key", result.key());
        json.addProperty("outcome", JsonShapes.word(result.outcome()));
        json.addProperty("sizeBytes", result.sizeBytes());
        json.addProperty("detail", result.detail());
        return json;
    }

    private String asText(BucketImport.Report report, String prefix) {
        String counts = Stream.of(Outcome.values())
                .filter(outcome -> report.count(outcome) > 0)
                .map(outcome -> report.count(outcome) + " " + JsonShapes.word(outcome))
                .collect(Collectors.joining(", "));
        return (dryRun ? "dry run: " : "")
                + (counts.isEmpty()
                        ? "the source has no objects"
                                + (prefix.isEmpty() ? "" : " whose keys begin with " + Visible.name(prefix))
                        : counts + " (" + Amounts.bytes(report.copiedBytes()) + " copied); " + report.listed()
                                + " listed");
    }

    private JsonObject asJson(BucketImport.Report report) {
        JsonObject json = new JsonObject();
        json.addProperty("bucket", bucket);
        json.addProperty("dryRun", dryRun);
        json.addProperty("listed", report.listed());
        for (Outcome outcome : Outcome.values()) {
            json.addProperty(JsonShapes.word(outcome), report.count(outcome));
        }
        json.addProperty("copiedBytes", report.copiedBytes());
        return json;
    }
}
