package io.keplerfs.cli;

import io.keplerfs.cli.admin.AccessCommand;
import io.keplerfs.cli.admin.BackupCommand;
import io.keplerfs.cli.admin.CompressionCommand;
import io.keplerfs.cli.admin.ConfigCommand;
import io.keplerfs.cli.admin.DrainCommand;
import io.keplerfs.cli.admin.EvictCommand;
import io.keplerfs.cli.admin.ForceViewCommand;
import io.keplerfs.cli.admin.GcCommand;
import io.keplerfs.cli.admin.ImportCommand;
import io.keplerfs.cli.admin.KeysCommand;
import io.keplerfs.cli.admin.MergeCommand;
import io.keplerfs.cli.admin.MirrorCommand;
import io.keplerfs.cli.admin.OwnersCommand;
import io.keplerfs.cli.admin.RebuildCommand;
import io.keplerfs.cli.admin.RepairCommand;
import io.keplerfs.cli.admin.RewrapCommand;
import io.keplerfs.cli.admin.ScrubCommand;
import io.keplerfs.cli.admin.ShrinkCommand;
import io.keplerfs.cli.admin.StatusCommand;
import io.keplerfs.cli.admin.UpgradeCommand;
import io.keplerfs.cli.admin.WebhookCommand;
import io.keplerfs.cli.bench.BenchCommand;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.CatCommand;
import io.keplerfs.cli.commands.CompletionCommand;
import io.keplerfs.cli.commands.ConflictsCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.commands.CpCommand;
import io.keplerfs.cli.commands.DuCommand;
import io.keplerfs.cli.commands.FindCommand;
import io.keplerfs.cli.commands.GetCommand;
import io.keplerfs.cli.commands.LinkCommand;
import io.keplerfs.cli.commands.LockCommand;
import io.keplerfs.cli.commands.LsCommand;
import io.keplerfs.cli.commands.MbCommand;
import io.keplerfs.cli.commands.MvCommand;
import io.keplerfs.cli.commands.ProfileCommand;
import io.keplerfs.cli.commands.PutCommand;
import io.keplerfs.cli.commands.RbCommand;
import io.keplerfs.cli.commands.RestoreCommand;
import io.keplerfs.cli.commands.RmCommand;
import io.keplerfs.cli.commands.StatCommand;
import io.keplerfs.cli.commands.Subcommand;
import io.keplerfs.cli.commands.SyncCommand;
import io.keplerfs.cli.commands.TreeCommand;
import io.keplerfs.cli.commands.UploadsCommand;
import io.keplerfs.cli.commands.VersionsCommand;
import io.keplerfs.cli.commands.WatchCommand;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.ReleaseNames;
import io.keplerfs.cli.console.StandardOutput;
import io.keplerfs.cli.daemon.NodeCommand;
import io.keplerfs.cli.daemon.OutOfMemoryExit;
import io.keplerfs.cli.daemon.PrepareCommand;
import io.keplerfs.cli.demo.DemoCommand;
import io.keplerfs.text.ReleaseName;
import io.keplerfs.text.SystemText;
import java.io.File;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** Runs the command line {@code kepler <command>}. */
@Command(
        name = "kepler",
        description = "KeplerFS: a leaderless, replicated, content-addressed file store.",
        exitCodeListHeading = "%nExit codes:%n",
        footer = {
            "",
            "First steps:",
            "  kepler demo --small          watch a cluster store files, lose a node and recover",
            "  kepler node --help           start a node",
            "'kepler COMMAND --help' shows the options and examples of a command."
        })
public final class Kepler implements Runnable, Subcommand.Parent {

    /** Wide enough for the examples. */
    private static final int HELP_WIDTH = 110;

    private static final int IMPORT_BUFFER_BYTES = 128 << 10;

    private static final List<String> NAMES = List.of(
            "demo",
            "node",
            "put",
            "get",
            "sync",
            "ls",
            "cat",
            "du",
            "find",
            "tree",
            "watch",
            "cp",
            "mv",
            "rm",
            "uploads",
            "stat",
            "versions",
            "restore",
            "conflicts",
            "lock",
            "gc",
            "status",
            "repair",
            "scrub",
            "compression",
            "owners",
            "drain",
            "shrink",
            "evict",
            "merge",
            "force-view",
            "upgrade",
            "mb",
            "rb",
            "buckets",
            "access",
            "profile",
            "link",
            "keys",
            "import",
            "rewrap",
            "mirror",
            "webhook",
            "config",
            "backup",
            "rebuild",
            "bench",
            "prepare",
            "completion");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final CommandEnvironment environment;

    private Kepler(CommandEnvironment environment) {
        this.environment = environment;
    }

    @Override
    public CommandEnvironment environment() {
        return environment;
    }

    public static void main(String[] given) {
        // Without a locale, these streams would print question marks in names.
        System.setOut(new PrintStream(System.out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(System.err, true, StandardCharsets.UTF_8));
        String[] arguments;
        CommandEnvironment environment;
        try {
            arguments = ArgumentOrder.commandFirst(SystemText.arguments(List.of(given)))
                    .toArray(String[]::new);
            chooseLogLevel(arguments);
            environment = CommandEnvironment.system(SystemText.variables(Kepler::reads));
        } catch (IllegalArgumentException undecodable) {
            System.err.println("kepler: " + undecodable.getMessage());
            System.exit(ExitCode.USAGE.code());
            return;
        }
        String name = arguments.length > 0 ? arguments[0] : "";
        if (name.equals("node")) {
            OutOfMemoryExit.install();
        } else if (name.equals("import")) {
            // The HTTP client of the JDK passes each buffer between threads. Only this property sets their size.
            System.getProperties().putIfAbsent("jdk.httpclient.bufsize", Integer.toString(IMPORT_BUFFER_BYTES));
        }
        System.exit(commandsFor(name, environment).execute(arguments));
    }

    private static boolean reads(String variable) {
        return variable.matches("(KEPLER|AWS)_.*") || NodeCommand.reads(variable);
    }

    /** A command starts alone, unless it lists the others. Reading the annotations of all takes half of a start. */
    static CommandLine commandsFor(String name, CommandEnvironment environment) {
        return NAMES.contains(name) && !name.equals("completion")
                ? commands(environment, Stream.of(command(name, environment)))
                : commands(environment);
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "no command given. Try 'kepler demo' first");
    }

    /** Builds the command line with all commands. */
    static CommandLine commands(CommandEnvironment environment) {
        return commands(environment, NAMES.stream().map(name -> command(name, environment)));
    }

    private static Object command(String name, CommandEnvironment environment) {
        return switch (name) {
            case "demo" -> new DemoCommand();
            case "node" -> NodeCommand.spec(environment);
            case "put" -> new PutCommand();
            case "get" -> new GetCommand();
            case "sync" -> new SyncCommand();
            case "ls" -> new LsCommand();
            case "cat" -> new CatCommand();
            case "du" -> new DuCommand();
            case "find" -> new FindCommand();
            case "tree" -> new TreeCommand();
            case "watch" -> new WatchCommand();
            case "cp" -> new CpCommand();
            case "mv" -> new MvCommand();
            case "rm" -> new RmCommand();
            case "uploads" -> new UploadsCommand();
            case "stat" -> new StatCommand();
            case "versions" -> new VersionsCommand();
            case "restore" -> new RestoreCommand();
            case "conflicts" -> new ConflictsCommand();
            case "lock" -> new LockCommand();
            case "gc" -> new GcCommand();
            case "status" -> new StatusCommand();
            case "repair" -> new RepairCommand();
            case "scrub" -> new ScrubCommand();
            case "compression" -> new CompressionCommand();
            case "owners" -> new OwnersCommand();
            case "drain" -> new DrainCommand();
            case "shrink" -> new ShrinkCommand();
            case "evict" -> new EvictCommand();
            case "merge" -> new MergeCommand();
            case "force-view" -> new ForceViewCommand();
            case "upgrade" -> new UpgradeCommand();
            case "mb" -> new MbCommand();
            case "rb" -> new RbCommand();
            case "buckets" -> new BucketsCommand();
            case "access" -> new AccessCommand();
            case "profile" -> new ProfileCommand();
            case "link" -> new LinkCommand();
            case "keys" -> new KeysCommand();
            case "import" -> new ImportCommand();
            case "rewrap" -> new RewrapCommand();
            case "mirror" -> new MirrorCommand();
            case "webhook" -> new WebhookCommand();
            case "config" -> new ConfigCommand();
            case "backup" -> new BackupCommand();
            case "rebuild" -> new RebuildCommand();
            case "bench" -> new BenchCommand();
            case "prepare" -> new PrepareCommand(environment, Kepler::commands);
            case "completion" -> new CompletionCommand(environment);
            default -> throw new IllegalArgumentException("no command " + name);
        };
    }

    private static CommandLine commands(CommandEnvironment environment, Stream<?> subcommands) {
        CommandLine kepler = new CommandLine(new Kepler(environment));
        subcommands.forEach(kepler::addSubcommand);
        kepler.getCommandSpec().preprocessor(new ArgumentOrder());
        kepler.getCommandSpec().versionProvider(new Version(environment.terminal()));
        addStandardHelp(kepler);
        // It has its own option --help.
        kepler.addSubcommand(new HelpCommand());
        Conversions.register(kepler);
        if (File.separatorChar == '\\' && !environment.terminal()) {
            // In Git Bash, picocli takes even a pipe for a terminal.
            kepler.setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
        }
        ErrorReport errors = new ErrorReport(environment);
        return kepler.setOut(new PrintWriter(environment.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(environment.err(), true, StandardCharsets.UTF_8))
                .setExpandAtFiles(false) // a name may begin with @
                .setExecutionStrategy(parsed -> runAndCheckOutput(parsed, environment))
                .setExecutionExceptionHandler((failure, called, parsed) ->
                        errors.handleExecutionException(failure, commandOf(called), parsed))
                .setParameterExceptionHandler((failure, words) -> reportUsage(errors, failure, words))
                .setUsageHelpWidth(HELP_WIDTH)
                .setUsageHelpLongOptionsMaxWidth(34);
    }

    /** An action reports through its command, which has the common options and knows what has changed. */
    private static CommandLine commandOf(CommandLine called) {
        return called.getCommand() instanceof Method ? called.getParent() : called;
    }

    /** Scripts get the wrong use of an action as JSON, if they ask for that. */
    private static int reportUsage(ErrorReport errors, ParameterException failure, String[] words) {
        CommandLine command = commandOf(failure.getCommandLine());
        OptionSpec json = command.getCommandSpec().findOption("--json");
        if (json == null
                || command.getSubcommands().isEmpty()
                || !List.of(words).contains("--json")) {
            return errors.handleParseException(failure, words);
        }
        json.setValue(true);
        return errors.handleExecutionException(
                new IllegalArgumentException(failure.getMessage(), failure), command, command.getParseResult());
    }

    /** No command succeeds with output that is lost, and neither does its help. */
    private static int runAndCheckOutput(ParseResult parsed, CommandEnvironment environment) {
        int code = new CommandLine.RunLast().execute(parsed);
        List<CommandLine> called = parsed.asCommandLineList();
        CommandLine command = commandOf(called.get(called.size() - 1));
        command.getOut().flush();
        try {
            StandardOutput.requireWritten(environment.out());
        } catch (UncheckedIOException lost) {
            int failed = new ErrorReport(environment).handleExecutionException(lost, command, parsed);
            return code == ExitCode.OK.code() ? failed : code;
        }
        return code;
    }

    private static void addStandardHelp(CommandLine kepler) {
        Map<String, String> exitCodes = new LinkedHashMap<>();
        for (ExitCode code : ExitCode.values()) {
            exitCodes.put(Integer.toString(code.code()), code.meaning());
        }
        kepler.getCommandSpec().usageMessage().exitCodeList(exitCodes);
        kepler.getCommandSpec().mixinStandardHelpOptions(true);
        kepler.getCommandSpec().usageMessage().commandListHeading("");
        kepler.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandGroups());
        kepler.getSubcommands().values().forEach(command -> addHelp(command.getCommandSpec()));
    }

    /** Only kepler itself has the standard --version. For a command, that is the version of a file. */
    private static void addHelp(CommandSpec command) {
        command.addOption(OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("Show this help message and exit.")
                .build());
        command.usageMessage().parameterListHeading("%nArguments:%n").optionListHeading("%nOptions:%n");
        if (!command.subcommands().isEmpty()) {
            command.preprocessor(new ActionFirst());
            String usual = ActionFirst.defaultOf(command);
            command.usageMessage()
                    .synopsisSubcommandLabel("[ACTION]")
                    .commandListHeading("%nActions, each with its own --help"
                            + (command.subcommands().containsKey(usual) ? " (default: " + usual + ")" : "") + ":%n");
            command.subcommands().values().stream().distinct().forEach(action -> addHelp(action.getCommandSpec()));
        }
    }

    /**
     * Sets the log level before the first logger exists. Only a node logs at INFO, unless it is to be quiet. Demo and benchmark log only errors, because
     * the demo causes warnings on purpose.
     */
    private static void chooseLogLevel(String[] arguments) {
        List<String> words =
                Stream.of(arguments).takeWhile(word -> !word.equals("--")).toList();
        if (!words.isEmpty() && !words.get(0).equals("node")) {
            System.setProperty(LogSetup.AUDIT_LEVEL, "OFF"); // the nodes of demo and benchmark
        }
        if (words.contains("--verbose") || words.contains("-v") || System.getProperty(LogSetup.LEVEL) != null) {
            return;
        }
        boolean quiet = words.contains("--quiet") || words.contains("-q");
        if (!words.isEmpty() && (quiet || !words.get(0).equals("node"))) {
            System.setProperty(
                    LogSetup.LEVEL, words.get(0).equals("demo") || words.get(0).equals("bench") ? "ERROR" : "WARN");
        }
    }

    /** Prints the version and the commit. Scripts parse that line, so only a terminal also gets the name of the release. */
    private record Version(boolean isTerminal) implements IVersionProvider {
        @Override
        public String[] getVersion() {
            String build = ReleaseName.read();
            return new String[] {"kepler " + (isTerminal ? ReleaseNames.describe(build) : build)};
        }
    }
}
