package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.folder.FolderOptions;
import picocli.CommandLine.Option;

/** The option {@code --no-clobber}. Unlike {@code --if-absent}, it also succeeds for a single file that it skips. */
final class NoClobberFlag {
    @Option(names = "--no-clobber", description = "Skip each file whose target exists. That is no failure.")
    private boolean given;

    boolean isGiven() {
        return given;
    }

    FolderOptions applyTo(FolderOptions options) {
        return given ? options.withNoClobber() : options;
    }

    static void printSkipped(Output output, String target) {
        JsonObject object = new JsonObject();
        object.addProperty("name", target);
        object.addProperty("action", "skipped");
        object.addProperty("reason", "the target exists");
        output.result(() -> "skipped " + Visible.name(target) + ": the target exists", () -> object);
    }
}
