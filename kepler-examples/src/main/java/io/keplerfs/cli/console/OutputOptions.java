package io.keplerfs.cli.console;

import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that every command has. */
public final class OutputOptions {
    @Option(
            names = "--json",
            scope = ScopeType.INHERIT,
            description =
                    "Print JSON: one object per line for results on stdout, and one object for an error on stderr.")
    private boolean json;

    @Option(
            names = {"-q", "--quiet"},
            scope = ScopeType.INHERIT,
            description = "Print only results and errors.")
    private boolean quiet;

    @SuppressWarnings("UnusedVariable") // Kepler and ErrorReport read this option by its name
    @Option(
            names = {"-v", "--verbose"},
            scope = ScopeType.INHERIT,
            description = "Print the log of the library and stack traces to stderr.")
    private boolean verbose;

    private final Changes changes = new Changes();

    Changes changes() {
        return changes;
    }

    /** Creates the output of a command that has these options. */
    public Output on(CommandEnvironment environment) {
        return new Output(environment, json, quiet, changes);
    }
}
