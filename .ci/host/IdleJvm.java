import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * The JVM that {@link Footprint} measures. It prints one line when its store has taken the first write. Then it idles, and prints
 * a second line: threads, bytes of heap, resident bytes, and nanoseconds of CPU per second.
 */
public final class IdleJvm {
    private IdleJvm() {}

    /** @param arguments the store, its directory, seconds to settle, and seconds to measure */
    public static void main(String[] arguments) throws Exception {
        try (AutoCloseable store = start(arguments[0], Path.of(arguments[1]))) {
            System.out.println("ready");
            TimeUnit.SECONDS.sleep(Long.parseLong(arguments[2]));
            long seconds = Long.parseLong(arguments[3]);
            long before = cpuNanos();
            TimeUnit.SECONDS.sleep(seconds);
            long cpu = (cpuNanos() - before) / Math.max(1, seconds);
            int threads = ManagementFactory.getThreadMXBean().getThreadCount();
            long resident = residentBytes();
            System.gc();
            long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
            System.out.println(threads + " " + heap + " " + resident + " " + cpu);
        }
    }

    private static AutoCloseable start(String store, Path directory) throws IOException {
        return switch (store) {
            case "kepler" -> KeplerHost.start(directory);
            case "hazelcast" -> HazelcastHost.start();
            default -> () -> {};
        };
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    private static long residentBytes() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> 1024 * Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }
}
