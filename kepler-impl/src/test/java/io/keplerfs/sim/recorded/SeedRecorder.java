package io.keplerfs.sim.recorded;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/** Starts a {@link RecordingWorker} for each core, and reports what they have found. {@code .ci/record-seeds} explains the arguments. */
public final class SeedRecorder {
    // The system properties of the workers.
    static final String LEDGERS = "seeds.ledgers";
    static final String SEARCH_LIMIT = "seeds.search.limit";
    static final String FROM = "seeds.search.from";
    static final String MOST = "seeds.most";
    static final String COUNTED = "seeds.counted";
    static final String CHOSEN = "bug";

    static final Path SOURCES = Path.of("src/test/java");
    static final String TAG = "@Tag(\"" + "recorded\")";

    private static final String DRAWN_PLANS = "io.keplerfs.sim.plans.PlantedWorldBugsTest";

    private final List<String> names = new ArrayList<>();
    private final List<String> properties = new ArrayList<>();
    private final List<Process> workers = new CopyOnWriteArrayList<>();
    private long workerCount = Runtime.getRuntime().availableProcessors();
    private boolean onlyGate;
    private boolean counts;

    /** @throws IllegalArgumentException if an argument is wrong */
    SeedRecorder(List<String> arguments) {
        for (String argument : arguments) {
            if (argument.equals("--gate")) {
                onlyGate = true;
            } else if (argument.equals("--count")) {
                counts = true;
            } else if (argument.matches("--workers=[1-9]\\d{0,2}")) {
                workerCount = numberOf(argument);
            } else if (argument.matches("--most=\\d{1,18}")) {
                properties.add("-D" + MOST + "=" + numberOf(argument));
            } else if (argument.matches("--from=\\d{1,18}")) {
                properties.add("-D" + FROM + "=" + numberOf(argument));
            } else if (argument.startsWith("-")) {
                throw new IllegalArgumentException("'" + argument + "' is no option, or lacks its number");
            } else {
                names.add(checked(argument));
            }
        }
        if (counts && (onlyGate || names.isEmpty())) {
            throw new IllegalArgumentException("--count needs the names of planted bugs, and excludes --gate");
        }
        if (counts) {
            properties.add("-D" + COUNTED + "=" + String.join(",", names));
        } else if (!names.isEmpty()) {
            properties.add("-D" + CHOSEN + "=" + String.join("|", names));
        }
    }

    private static long numberOf(String option) {
        return Long.parseLong(option.substring(option.indexOf('=') + 1));
    }

    private static String checked(String name) {
        try {
            return Pattern.compile(name).pattern();
        } catch (PatternSyntaxException malformed) {
            throw new IllegalArgumentException("'" + name + "' is no name and no regular expression", malformed);
        }
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        SeedRecorder recorder;
        try {
            recorder = new SeedRecorder(List.of(arguments));
        } catch (IllegalArgumentException wrong) {
            System.err.println(wrong.getMessage() + ". See .ci/record-seeds --help");
            System.exit(2);
            return;
        }
        System.exit(recorder.record() ? 0 : 1);
    }

    private boolean record() throws IOException, InterruptedException {
        Path folder = Path.of(counts ? "target/count-seeds" : "target/record-seeds");
        if (Files.exists(folder)) {
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
        Files.createDirectories(folder);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> workers.forEach(Process::destroyForcibly)));
        tell(workerCount + " workers write their logs to " + folder.toAbsolutePath());
        for (int number = 1; number <= workerCount; number++) {
            workers.add(start(folder, number));
        }
        List<String> problems = new ArrayList<>();
        for (Process worker : workers) {
            if (worker.waitFor() != 0) {
                problems.add("worker " + (workers.indexOf(worker) + 1) + " has failed. See its log");
            }
        }
        problems.addAll(problemsIn(folder, names));
        problems.forEach(problem -> tell("FAILED: " + problem));
        tell(problems.isEmpty() ? "all seeds do what their tests need" : problems.size() + " problems are left");
        return problems.isEmpty();
    }

    private Process start(Path folder, int number) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                // These are the options of Maven's profile "long".
                "-ea",
                "-XX:+UseSerialGC",
                "-XX:FreqInlineSize=50",
                "-XX:InlineSmallCode=500",
                "-XX:MaxInlineLevel=6",
                "-Duser.timezone=UTC",
                "-Dfile.encoding=UTF-8",
                "-Dtest.log=" + folder.resolve("nodes-" + number + ".log"),
                "-D" + LEDGERS + "=" + folder,
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(properties);
        command.add(RecordingWorker.class.getName());
        command.add(onlyGate ? "recorded & (!long | promise | gate)" : "recorded");
        command.addAll(counts ? List.of(DRAWN_PLANS) : testClasses());
        return new ProcessBuilder(command)
                .redirectOutput(folder.resolve("worker-" + number + ".log").toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Reads the sources, which is much faster than to load every test. */
    private static List<String> testClasses() throws IOException {
        return filesIn(SOURCES).stream()
                .filter(source -> read(source).contains(TAG))
                .map(source -> SOURCES.relativize(source).toString())
                .map(path -> path.replaceFirst("\\.java$", "").replace(File.separatorChar, '.'))
                .toList();
    }

    static List<String> problemsIn(Path folder, List<String> names) throws IOException {
        List<Path> ledgers = filesIn(folder).stream()
                .filter(file -> file.toString().endsWith(SeedLedger.SUFFIX))
                .toList();
        List<String> problems = new ArrayList<>();
        for (Path ledger : ledgers) {
            SeedLedger.locked(ledger, SeedRecorder::problemsOf)
                    .forEach(problem -> problems.add(titleOf(ledger) + ": " + problem));
        }
        names.stream()
                .filter(name -> ledgers.stream()
                        .flatMap(ledger -> Stream.of(titleOf(ledger).split(" ")))
                        .noneMatch(word -> word.matches(name)))
                .forEach(name -> problems.add("none of the chosen tests has seeds with the name " + name));
        return problems;
    }

    private static List<String> problemsOf(SeedLedger known) {
        List<String> problems = new ArrayList<>();
        known.failed.forEach((seed, violation) -> problems.add("seed " + seed + " has a violation: " + violation));
        SeedLedger.Outcome outcome = known.outcome.orElse(new SeedLedger.Outcome(false, "its test has not ended"));
        if (!outcome.isComplete()) {
            problems.add(outcome.text());
        }
        return problems;
    }

    /** The test class and the name. */
    static String titleOf(Path ledger) {
        return ledger.getFileName().toString().replace(SeedLedger.SUFFIX, "");
    }

    /** The standard output of a worker is its log, so progress goes to the standard error. */
    static void tell(String progress) {
        System.err.println("[" + LocalTime.now(ZoneId.systemDefault()).format(DateTimeFormatter.ofPattern("HH:mm:ss"))
                + "] " + progress);
    }

    static List<Path> filesIn(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
