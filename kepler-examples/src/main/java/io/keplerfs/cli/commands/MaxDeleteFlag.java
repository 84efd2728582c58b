package io.keplerfs.cli.commands;

import io.keplerfs.folder.FolderOptions;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The option {@code --max-delete}. */
final class MaxDeleteFlag {
    @Option(
            names = "--max-delete",
            paramLabel = "N",
            description = "Change nothing, and exit with 4, if more than N files would be deleted.")
    private Optional<Long> limit = Optional.empty();

    Optional<Long> limit() {
        return limit;
    }

    void check() {
        applyTo(FolderOptions.defaults());
    }

    FolderOptions applyTo(FolderOptions options) {
        return limit.map(options::withMaxDelete).orElse(options);
    }
}
