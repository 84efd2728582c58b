package io.keplerfs.cli.commands;

import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.OutputOptions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParentCommand;

/** A command with the common options of output, and the environment of {@code kepler} itself. */
public abstract class Subcommand {
    /** The command above, which picocli sets before it runs this one. */
    public interface Parent {
        CommandEnvironment environment();
    }

    @ParentCommand
    private @Nullable Parent parent;

    @Mixin
    private final OutputOptions outputOptions = new OutputOptions();

    public CommandEnvironment environment() {
        return Objects.requireNonNull(parent, "parent command").environment();
    }

    public Output output() {
        return outputOptions.on(environment());
    }

    /** Refuses a wrong use of the command. */
    public static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
