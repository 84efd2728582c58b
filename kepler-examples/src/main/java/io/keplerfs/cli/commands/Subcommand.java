package io.keplerfs.cli.commands;

import io.keplerfs.cli.console.CommandEnvironment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ParentCommand;

/** A command that takes its environment from {@code kepler} itself. */
public abstract class Subcommand {
    /** The command above, which picocli sets before it runs this one. */
    public interface Parent {
        CommandEnvironment environment();
    }

    @ParentCommand
    private @Nullable Parent parent;

    public CommandEnvironment environment() {
        return Objects.requireNonNull(parent, "parent command").environment();
    }
}
