package io.keplerfs.cli.commands;

import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.FolderOutput;
import io.keplerfs.cli.console.Output;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.text.PathText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of all commands that work on a whole folder. */
final class FolderFlags {
    @Mixin
    private final FilterFlags globs = new FilterFlags();

    @Option(names = "--dry-run", description = "List what would happen, and change nothing. Only for folders.")
    private boolean dryRun;

    @Option(
            names = "--parallel",
            paramLabel = "N",
            description = "Number of files to process in parallel. Default: " + FolderOptions.DEFAULT_PARALLELISM
                    + ", and 256 for a restore.")
    private Optional<Integer> parallel = Optional.empty();

    /** An empty name is mostly an unset variable of a script, and must not mean the current directory. */
    static Path directory(String name) {
        if (name.isEmpty() || name.equals("-")) {
            throw new IllegalArgumentException("'" + name + "' names no directory. The current one is '.'");
        }
        FilePath.refuseAsLocal(name);
        return PathText.argument(name);
    }

    boolean hasIncludes() {
        return globs.hasIncludes();
    }

    boolean dryRun() {
        return dryRun;
    }

    /** Refuses bad values, and these options without a folder. A dry run that is ignored would do harm. */
    void check(boolean recursive) {
        if (!recursive && (dryRun || parallel.isPresent() || !globs.isEmpty())) {
            throw new IllegalArgumentException(
                    "--include, --exclude, --dry-run and --parallel are for folders. Add -r");
        }
        options();
    }

    /** Refuses globs that repeat the name of this source or target. */
    void checkGlobsIn(FilePath folder) {
        globs.checkGlobsIn(folder);
    }

    void checkGlobsIn(Path directory) {
        globs.checkGlobsIn(directory);
    }

    /** Checks a folder that the command writes to. */
    void checkTarget(FilePath folder) {
        checkGlobsIn(folder);
        folder.downloadProblem().ifPresent(problem -> {
            throw new IllegalArgumentException(problem + ". Name the target without that part");
        });
    }

    /** Runs a call with these options, and shows what it does. */
    ExitCode run(Output output, FolderOutput.Verb verb, Object folder, FolderOutput.Call call) throws IOException {
        globs.noteOrder(output);
        new FolderOutput(output, verb, folder.toString(), dryRun).show(options(), call);
        return ExitCode.OK;
    }

    FolderOptions options() {
        FolderOptions filtered = FolderOptions.defaults().withFilter(globs.filter());
        FolderOptions options = parallel.map(filtered::withParallelism).orElse(filtered);
        return dryRun ? options.withDryRun() : options;
    }
}
