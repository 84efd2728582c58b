package io.keplerfs.cli.console;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** Writes results to stdout as text or JSON, and notes and progress to stderr. */
public final class Output {
    /** Gson loads a hundred classes, which a command without --json does not need. */
    private static final class Json {
        static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();
    }

    private static final int BUFFER_BYTES = 256 * 1024;

    private final CommandEnvironment environment;
    private final boolean json;
    private final boolean quiet;
    private final Changes changes;

    private volatile boolean ended;

    Output(CommandEnvironment environment, boolean json, boolean quiet, Changes changes) {
        this.environment = environment;
        this.json = json;
        this.quiet = quiet;
        this.changes = changes;
    }

    /** A command records each change here at once, unless nothing that can fail follows. */
    public Changes changes() {
        return changes;
    }

    /** Prints nothing from now on. For a command that is stopped while its threads still run. */
    public void end() {
        ended = true;
    }

    public boolean json() {
        return json;
    }

    public boolean quiet() {
        return quiet;
    }

    /** Prints one result as text or JSON, and flushes it for readers of a pipe. */
    public void result(Supplier<String> text, Supplier<? extends JsonElement> object) {
        if (!ended) {
            environment.out().println(Visible.text(json ? Json.GSON.toJson(object.get()) : text.get()));
            environment.out().flush();
        }
    }

    /** Ends a command that only reads, because nobody wants the rest of its output. */
    public static final class ReaderGoneException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /**
     * Prints one of many results, for a command that changes nothing.
     *
     * @throws ReaderGoneException if the pipe is closed, as by {@code head}
     */
    public void item(Supplier<String> text, Supplier<? extends JsonElement> object) {
        result(text, object);
        requireReader();
    }

    /** Copies bytes to stdout as they are. It ends as {@link #item} does. */
    public void bytes(InputStream content) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
            environment.out().write(buffer, 0, count);
            requireReader();
        }
    }

    /** Prints a name for {@code xargs -0}. Returns false for a name with a NUL, which would pass for two others. */
    public boolean nameAndNul(String name) {
        if (name.indexOf('\0') >= 0) {
            warning("left out, because its name has a NUL. --json shows it: " + Visible.name(name));
            return false;
        }
        environment
                .out()
                .writeBytes(
                        ((environment.terminal() ? Visible.name(name) : name) + '\0').getBytes(StandardCharsets.UTF_8));
        requireReader();
        return true;
    }

    private void requireReader() {
        if (hasLostResults()) {
            StandardOutput.requireWritten(environment.out());
            throw new ReaderGoneException();
        }
    }

    /** Whether a result has not reached standard output, for whatever reason. */
    public boolean hasLostResults() {
        return environment.out().checkError();
    }

    /** Prints a note for people to stderr, unless --quiet or --json is set. */
    public void note(String line) {
        if (!quiet && !json && !ended) {
            environment.err().println(Visible.name(line));
        }
    }

    /** Prints a note for programs to stderr, if --json is set and --quiet is not. */
    public void jsonNote(JsonElement note) {
        if (json && !quiet && !ended) {
            environment.err().println(Visible.name(Json.GSON.toJson(note)));
        }
    }

    /** Prints what went wrong to stderr, also with --quiet. */
    public void warning(String line) {
        if (!ended) {
            environment.err().println(Visible.text(line));
        }
    }

    /** Prints a line for people to stdout, unless --json is set. */
    public void line(String line) {
        if (!json && !ended) {
            environment.out().println(Visible.text(line));
            environment.out().flush();
        }
    }

    /**
     * Shows the progress of a long call.
     *
     * @param task short description of the call
     * @param totalBytes total number of bytes, -1 if unknown
     */
    public Progress progress(String task, long totalBytes) {
        if (json || quiet) {
            return Progress.NONE;
        } else if (environment.terminal()) {
            return new BarProgress(Visible.name(task), totalBytes, environment.err(), environment.variables());
        }
        return new LineProgress(Visible.name(task), totalBytes, environment.err()::println, System::nanoTime);
    }
}
