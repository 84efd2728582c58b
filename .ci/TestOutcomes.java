import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs test classes, and writes a line for each test: {@code passed}, {@code failed} or {@code skipped}, and {@code CLASS#METHOD} below
 * {@code io.keplerfs}. The file appears only after the last test. A part of {@code .ci/released-tests}.
 *
 * <p>Arguments: that file, the methods and cases to leave out in a list with colons, and the classes.
 */
public final class TestOutcomes implements TestExecutionListener {
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();

    /** Some tests replace {@link System#out}. */
    private final PrintStream out = System.out;

    public static void main(String[] arguments) throws IOException {
        List<String> leftOut = List.of(arguments[1].split(":"));
        PostDiscoveryFilter filter =
                test -> FilterResult.includedIf(!leftOut.contains(name(test.getSource(), test.getDisplayName())));
        TestOutcomes outcomes = new TestOutcomes();
        Launcher launcher = LauncherFactory.create();
        // In one request, a class with concurrent tests would run beside the others, and write to the logs that they
        // check.
        for (String name : Arrays.copyOfRange(arguments, 2, arguments.length)) {
            launcher.execute(
                    LauncherDiscoveryRequestBuilder.request()
                            .selectors(DiscoverySelectors.selectClass(name))
                            .filters(filter)
                            .build(),
                    outcomes);
        }
        // A single case does not exist until it runs, so only its outcome can be left out.
        outcomes.lines.removeIf(line -> leftOut.contains(line.substring(line.indexOf(' ') + 1)));
        Files.write(Path.of(arguments[0]), outcomes.lines, StandardOpenOption.CREATE_NEW);
        System.exit(0); // a failed test may have left threads
    }

    private static String name(Optional<TestSource> source, String otherwise) {
        String name = otherwise;
        if (source.orElse(null) instanceof MethodSource method) {
            name = method.getClassName() + "#" + method.getMethodName();
        } else if (source.orElse(null) instanceof ClassSource type) {
            name = type.getClassName();
        }
        return name.replace("io.keplerfs.", "").replace(' ', '_');
    }

    /** Adds the number of a case of a parameterized or dynamic test, such as {@code [2]}. */
    private static String nameWithCase(TestIdentifier test) {
        return name(test.getSource(), test.getDisplayName())
                + test.getUniqueIdObject().getSegments().stream()
                        .map(UniqueId.Segment::getValue)
                        .filter(value -> value.startsWith("#"))
                        .map(number -> "[" + number.substring(1) + "]")
                        .collect(Collectors.joining());
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        lines.add("skipped " + nameWithCase(test));
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        String name = nameWithCase(test);
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            lines.add("failed " + name);
            synchronized (out) {
                out.println("FAILED " + name + " " + test.getDisplayName());
                result.getThrowable().ifPresent(failure -> failure.printStackTrace(out));
            }
        } else if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            lines.add("skipped " + name);
        } else if (test.isTest()) {
            lines.add("passed " + name);
        }
    }
}
