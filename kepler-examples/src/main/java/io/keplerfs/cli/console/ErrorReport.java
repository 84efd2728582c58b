package io.keplerfs.cli.console;

import com.google.gson.JsonObject;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.folder.FolderException;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.KeyNames;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Prints what went wrong and what to do in one or two lines, and selects the exit code. */
public final class ErrorReport
        implements CommandLine.IExecutionExceptionHandler, CommandLine.IParameterExceptionHandler {
    /** A failure that lists problems or quotes a log, and has escaped the names in it. In any other, a line break is part of a name. */
    public interface WithLines {}

    /** A command that talks to more than a node, so that the usual advice may be wrong. */
    public interface WithAdvice {
        /** Empty for the usual advice. An empty text means none. */
        Optional<String> advice(Throwable failure);
    }

    /** A new, empty bucket is of no use to these commands. */
    private static final Set<String> NEED_EXISTING_FILES =
            Set.of("rm", "rb", "get", "cat", "ls", "stat", "du", "find", "tree", "versions", "uploads");

    private final PrintStream err;

    public ErrorReport(CommandEnvironment environment) {
        this.err = environment.err();
    }

    @Override
    public int handleExecutionException(Exception failure, CommandLine command, ParseResult ignored) {
        Throwable cause = failure.getCause();
        Throwable outcome = failure instanceof UncheckedIOException && cause != null ? cause : failure;
        Changes changes = changesOf(command);
        report(command, outcome, changes);
        return changes.exitCode(outcome).code();
    }

    private static Changes changesOf(CommandLine command) {
        return command.getMixins().values().stream()
                .filter(OutputOptions.class::isInstance)
                .map(options -> ((OutputOptions) options).changes())
                .findAny()
                .orElseGet(Changes::new);
    }

    @Override
    public int handleParseException(ParameterException failure, String[] arguments) {
        CommandLine command = failure.getCommandLine();
        err.println(command.getCommandSpec().qualifiedName() + ": "
                + Visible.name(KeyNames.withoutKeys(String.valueOf(failure.getMessage()))));
        List<String> suggestions =
                failure instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        err.println((suggestions.isEmpty() ? "" : "Did you mean " + String.join(" or ", suggestions) + "? ") + "See '"
                + command.getCommandSpec().qualifiedName() + " --help'.");
        return ExitCode.USAGE.code();
    }

    private void report(CommandLine command, Throwable failure, Changes changes) {
        if (isSet(command, "--json")) {
            JsonObject object = new JsonObject();
            object.addProperty("error", changes.exitCode(failure).name().toLowerCase(Locale.ROOT));
            object.addProperty("exitCode", changes.exitCode(failure).code());
            object.addProperty("message", whatHappened(command, failure));
            changes.summary().ifPresent(done -> object.addProperty("changed", done));
            err.println(Visible.text(object.toString()));
        } else {
            String message = whatHappened(command, failure);
            boolean hasLines = failure instanceof WithLines;
            err.println(command.getCommandSpec().qualifiedName() + ": "
                    + (hasLines ? Visible.text(message) : Visible.name(message)));
            Object called = command.getCommand();
            Optional<String> own = called instanceof WithAdvice advisor ? advisor.advice(failure) : Optional.empty();
            String advice = (state(failure, changes, own.isPresent()) + " "
                            + own.orElseGet(() -> advice(command, failure)))
                    .strip();
            if (!advice.isEmpty()) {
                err.println(Visible.name(advice));
            }
        }
        if (isSet(command, "--verbose")) {
            StringWriter trace = new StringWriter();
            failure.printStackTrace(new PrintWriter(trace));
            err.print(Visible.stackTrace(trace.toString()).replace("\t", "    "));
        }
    }

    private static boolean isSet(CommandLine command, String option) {
        CommandLine.Model.OptionSpec flag = command.getCommandSpec().findOption(option);
        return flag != null && Boolean.TRUE.equals(flag.getValue());
    }

    private static String whatHappened(CommandLine command, Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (changesOf(command).summary().isPresent()) {
            // The node speaks of its one call, and a reader would take it for the command.
            message = message.replace("Nothing was changed", "This step had no effect");
        }
        if (failure instanceof NotFoundException && NEED_EXISTING_FILES.contains(command.getCommandName())) {
            return message.replaceFirst(Pattern.quote(BucketAndKey.ADVICE_TO_CREATE) + ".*", "");
        } else if (failure instanceof NoSuchFileException missing) {
            return missing.getFile() + ": " + (missing.getReason() == null ? "no such file" : missing.getReason());
        } else if (failure instanceof AccessDeniedException denied) {
            return denied.getFile() + ": permission denied";
        } else if (failure instanceof IOException
                || failure instanceof IllegalArgumentException
                || failure instanceof IllegalStateException) {
            return message;
        }
        return "internal error. Please report it with the output of --verbose:  " + failure;
    }

    /** Each exception of the API may have another one as its cause. */
    public static boolean isCausedBy(Throwable failure, Class<? extends Exception> kind) {
        Throwable cause = failure;
        while (cause instanceof KeplerException) {
            cause = cause.getCause();
        }
        return kind.isInstance(cause);
    }

    /** The one place that says whether anything has changed. A command with its own advice talks to more than the cluster. */
    private static String state(Throwable failure, Changes changes, boolean hasOwnAdvice) {
        if (failure instanceof FolderException) {
            return changes.summary().map(done -> done + " ").orElse("")
                    + "What was done stays, and the command can be repeated.";
        } else if (changes.leavesOrderOpen(failure)) {
            return changes.summary().orElse("The order may still take effect.");
        }
        boolean refused = ExitCode.of(failure).meansNoChange() && !hasOwnAdvice;
        return changes.summary().orElse(refused ? "Nothing changed." : "");
    }

    private static String advice(CommandLine command, Throwable failure) {
        if (failure instanceof FolderException) {
            return List.of("put", "get", "cp").contains(command.getCommandName())
                    ? "'kepler sync' sends only what is missing."
                    : "";
        } else if (failure instanceof ForbiddenException forbidden && forbidden.isQuotaExceeded()) {
            return "'kepler buckets' shows the usage and the quota of each bucket.";
        } else if (failure instanceof ForbiddenException) {
            return "If an access key is the cause: this command calls with the key of its profile, else with KEPLER_KEY, else with the root key of CLUSTER_SECRET. "
                    + "KEPLER_KEY_FILE and CLUSTER_SECRET_FILE name files with them.";
        } else if (command.getCommandName().equals("access")
                && (failure instanceof NotFoundException || failure instanceof IndeterminateException)) {
            return "'kepler access list' shows the keys and their ids.";
        } else if (failure instanceof NotFoundException && NEED_EXISTING_FILES.contains(command.getCommandName())) {
            return "'kepler ls' lists buckets and files.";
        } else if (failure instanceof NotFoundException) {
            return "'kepler ls' lists buckets and files, 'kepler status' lists nodes, 'kepler mb' creates a bucket.";
        } else if (failure instanceof PreconditionFailedException
                && command.getCommandName().equals("watch")) {
            return "The cursor has expired. 'kepler watch --all' begins with every file that exists.";
        } else if (failure instanceof PreconditionFailedException) {
            ParseResult parsed = command.getParseResult();
            boolean etag = parsed != null && parsed.hasMatchedOption("--if-match");
            return etag ? "'kepler stat' shows the current etag of a file." : "";
        } else if (failure instanceof UnavailableException
                && isCausedBy(failure, UnsupportedOperationException.class)) {
            return "--url selects the node that is called.";
        } else if (failure instanceof UnavailableException && isCausedBy(failure, IOException.class)) {
            return "--url, KEPLER_URL or the url of the profile must be the address of a running node, with its HTTP port.";
        } else if (failure instanceof UnavailableException unavailable) {
            return "Try again in "
                    + Math.max(1, unavailable.retryAfter().toSeconds())
                    + " s. 'kepler status' shows which nodes are alive.";
        } else if (failure instanceof IndeterminateException maybe) {
            return "The write may still appear. Check with 'kepler stat', or repeat a put or rm safely with --retry-of "
                    + maybe.version();
        }
        return "";
    }
}
