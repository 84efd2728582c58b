package io.keplerfs.cli.commands;

import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderRisk;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Option;

/** Asks a person before a likely mistake, unless {@code --yes} is given. Without a terminal, nobody is asked. */
public final class ConfirmationFlag {
    @Option(
            names = {"-y", "--yes"},
            description = "Confirm the loss of files of the target without being asked.")
    private boolean yes;

    FolderOptions applyTo(FolderOptions options, CommandEnvironment environment, String source, String target) {
        return yes || environment.terminal()
                ? options.withConfirmation(risk -> yes || ask(question(risk, source, target), environment))
                : options;
    }

    private static String question(FolderRisk risk, String source, String target) {
        String files = risk.files() < 0 ? "any files of the same names" : Amounts.of(risk.files(), "file", "files");
        return switch (risk.kind()) {
            case EMPTY_SOURCE -> source + " has no file to sync. Delete " + files + " in " + target + "?";
            case OVERWRITE -> "Replace " + files + " in " + target + "?";
        };
    }

    public static boolean ask(String question, CommandEnvironment environment) {
        environment.err().print(Visible.name(question) + " [y/N] ");
        environment.err().flush();
        try {
            String answer =
                    new BufferedReader(new InputStreamReader(environment.in(), StandardCharsets.UTF_8)).readLine();
            if (answer == null) {
                environment.err().println(); // the terminal shows no line end for Ctrl-D
            }
            return answer != null && answer.strip().matches("(?i)y|yes");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
