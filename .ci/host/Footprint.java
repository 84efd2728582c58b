import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Prints a table of what each store adds to a bare JVM: the median of fresh JVMs, less the median of bare ones.
 *
 * <p>The JVMs whose start is timed run in turns, one at a time. Those that idle run side by side, one of each kind.
 */
public final class Footprint {
    private enum Figure {
        JARS("jars", "%.0f", 1),
        JAR_BYTES("size of the jars", "%.1f MB", 1e6),
        START_NANOS("start until the first write returns", "%.1f s", 1e9),
        THREADS("idle threads", "%.0f", 1),
        HEAP_BYTES("heap after GC", "%.1f MB", 1e6),
        RESIDENT_BYTES("resident memory", "%.0f MB", 1e6),
        CPU_NANOS("idle CPU, of one core", "%.1f %%", 1e7);

        final String title;
        final String format;
        final double unit;

        Figure(String title, String format, double unit) {
            this.title = title;
            this.format = format;
            this.unit = unit;
        }
    }

    /** One column of the table. */
    private record Subject(String title, String store, String classPath, Map<Figure, List<Long>> samples) {
        Subject(String title, String store, String classPath) {
            this(title, store, classPath, new EnumMap<>(Figure.class));
            List<File> jars = Arrays.stream(classPath.split(":"))
                    .map(File::new)
                    .filter(File::isFile)
                    .toList();
            add(Figure.JARS, jars.size());
            add(Figure.JAR_BYTES, jars.stream().mapToLong(File::length).sum());
        }

        void add(Figure figure, long sample) {
            samples.computeIfAbsent(figure, first -> new ArrayList<>()).add(sample);
        }

        double median(Figure figure) {
            List<Long> sorted = samples.get(figure).stream().sorted().toList();
            return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2.0;
        }
    }

    private final Path work;
    private final List<Subject> subjects;

    private Footprint(Path work, List<Subject> subjects) {
        this.work = work;
        this.subjects = subjects;
    }

    /** @param arguments a folder, rounds, seconds to settle, seconds to measure, and three class paths */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        String own = System.getProperty("java.class.path");
        Footprint footprint = new Footprint(
                Path.of(arguments[0]),
                List.of(
                        new Subject("bare JVM", "none", own),
                        new Subject("KeplerFS", "kepler", own + ":" + arguments[4]),
                        new Subject("KeplerFS with gateway", "kepler", own + ":" + arguments[5]),
                        new Subject("Hazelcast", "hazelcast", own + ":" + arguments[6])));
        int rounds = Integer.parseInt(arguments[1]);
        for (int round = 1; round <= rounds; round++) {
            System.err.println("round " + round + " of " + rounds);
            footprint.measureStarts();
            footprint.measureIdling(arguments[2], arguments[3]);
        }
        footprint.print();
    }

    private void measureStarts() throws IOException, InterruptedException {
        for (Subject subject : subjects) {
            long begin = System.nanoTime();
            Process jvm = start(subject, "0", "0");
            subject.add(Figure.START_NANOS, System.nanoTime() - begin);
            jvm.waitFor();
        }
    }

    private void measureIdling(String settleSeconds, String measureSeconds) throws IOException, InterruptedException {
        List<Process> jvms = new ArrayList<>();
        for (Subject subject : subjects) {
            jvms.add(start(subject, settleSeconds, measureSeconds));
        }
        for (Subject subject : subjects) {
            Process jvm = jvms.remove(0);
            String[] figures = nextLine(jvm).split(" ");
            subject.add(Figure.THREADS, Long.parseLong(figures[0]));
            subject.add(Figure.HEAP_BYTES, Long.parseLong(figures[1]));
            subject.add(Figure.RESIDENT_BYTES, Long.parseLong(figures[2]));
            subject.add(Figure.CPU_NANOS, Long.parseLong(figures[3]));
            jvm.waitFor();
        }
    }

    /** Returns when the store has taken its first write. */
    private Process start(Subject subject, String settleSeconds, String measureSeconds) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String directory = Files.createTempDirectory(work, "data").toString();
        Process jvm = new ProcessBuilder(
                        java,
                        "-cp",
                        subject.classPath(),
                        "IdleJvm",
                        subject.store(),
                        directory,
                        settleSeconds,
                        measureSeconds)
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        work.resolve("jvms.log").toFile()))
                .start();
        nextLine(jvm);
        return jvm;
    }

    private String nextLine(Process jvm) throws IOException {
        String line = jvm.inputReader().readLine();
        if (line == null) {
            throw new IOException("a JVM has ended early:\n" + Files.readString(work.resolve("jvms.log")));
        }
        return line;
    }

    private void print() {
        Subject bare = subjects.get(0);
        List<Subject> stores = subjects.subList(1, subjects.size());
        System.out.printf(
                "Java %s, %d cores%n%n", Runtime.version(), Runtime.getRuntime().availableProcessors());
        System.out.println(stores.stream()
                .map(Subject::title)
                .collect(Collectors.joining(" | ", "| added to a bare JVM | ", " |")));
        System.out.println("|---".repeat(subjects.size()) + "|");
        for (Figure figure : Figure.values()) {
            System.out.println(stores.stream()
                    .map(store -> (store.median(figure) - bare.median(figure)) / figure.unit)
                    .map(added -> String.format(Locale.ROOT, figure.format, added))
                    .collect(Collectors.joining(" | ", "| " + figure.title + " | ", " |")));
        }
    }
}
