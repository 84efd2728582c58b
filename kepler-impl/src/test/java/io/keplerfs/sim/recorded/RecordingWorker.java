package io.keplerfs.sim.recorded;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the tests with recorded seeds once for each round of a {@link Recording}. It needs a process, because a planted bug infects a whole JVM. */
public final class RecordingWorker implements TestExecutionListener {
    private static final List<Long> SEARCH_LIMITS = List.of(0L, 30L, 150L, 600L, 2_000L, Long.MAX_VALUE);

    private final Set<String> failed = ConcurrentHashMap.newKeySet();

    private RecordingWorker() {}

    /** The arguments are an expression of tags, and the test classes. It exits with 1 if a test fails for another reason than a seed. */
    public static void main(String[] arguments) {
        RecordingWorker worker = new RecordingWorker();
        for (long limit : SEARCH_LIMITS) {
            System.setProperty(SeedRecorder.SEARCH_LIMIT, Long.toString(limit));
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(Stream.of(arguments)
                                            .skip(1)
                                            .map(test -> selectClass(test))
                                            .toList())
                                    .filters(TagFilter.includeTags(arguments[0]))
                                    .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
                                    .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
                                    .build(),
                            worker);
        }
        System.exit(worker.failed.isEmpty() ? 0 : 1);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.FAILED && failed.add(test.getUniqueId())) {
            result.getThrowable().ifPresent(failure -> failure.printStackTrace(System.out));
            SeedRecorder.tell(test.getUniqueId() + " FAILS: "
                    + result.getThrowable().map(Throwable::toString).orElse(""));
        }
    }
}
