import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/**
 * One of the three JVMs of the benchmark. It reads a {@link Setup} and then {@link Step}s, each as a line of JSON, and answers each
 * with a line. A failed call ends it, and so does the end of its input.
 */
final class Instance {
    private record Setup(int instance, int connections, Map<String, String> addresses) {}

    private enum Action {
        PUT,
        GET,
        CLOSE,
        OPEN
    }

    /** A thread ends a step early once it has made {@code mostPuts} puts. */
    private record Step(
            String store,
            Action action,
            int sizeBytes,
            int threads,
            double seconds,
            long mostPuts,
            long[] filesToGet) {}

    private record Result(double seconds, long[] newFiles, long[] latencyNanos) {}

    private record Call(long file, long nanos) {}

    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    public static void main(String[] arguments) {
        // An unconfigured Logback on the class path would log every byte that the AWS SDK sends.
        System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        System.setProperty("slf4j.internal.verbosity", "WARN");
        try {
            serve();
            System.exit(0);
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }

    private static void serve() throws Exception {
        Gson json = new Gson();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        Setup setup = json.fromJson(input.readLine(), Setup.class);
        Map<String, Storage> stores = new HashMap<>();
        for (String store : setup.addresses().keySet()) {
            stores.put(store, open(store, setup));
        }
        System.out.println("{}");
        for (String line; (line = input.readLine()) != null; ) {
            Step step = json.fromJson(line, Step.class);
            Object answer = Map.of();
            switch (step.action()) {
                case PUT, GET -> answer = run(step, stores.get(step.store()));
                case CLOSE -> stores.remove(step.store()).close();
                case OPEN -> stores.put(step.store(), open(step.store(), setup));
            }
            System.out.println(json.toJson(answer));
        }
    }

    private static Storage open(String store, Setup setup) throws Exception {
        String address = setup.addresses().get(store);
        return switch (store) {
            case "KeplerFS", "Baseline" -> KeplerStorage.start(setup.instance(), Integer.parseInt(address));
            case "MinIO" -> S3Storage.connect(address, setup.connections(), setup.instance() == 0);
            case "PostgreSQL" -> ByteaStorage.connect(address, setup.connections());
            default -> throw new IllegalArgumentException("unknown store " + store);
        };
    }

    private static Result run(Step step, Storage storage) throws Exception {
        List<Callable<List<Call>>> loops = new ArrayList<>();
        for (int thread = 0; thread < step.threads(); thread++) {
            Caller caller = new Caller(storage, step.sizeBytes());
            loops.add(() -> loop(step, caller));
        }
        long begun = System.nanoTime();
        List<Future<List<Call>>> ended = THREADS.invokeAll(loops);
        double seconds = (System.nanoTime() - begun) / 1e9;
        List<Call> calls = new ArrayList<>();
        for (Future<List<Call>> loop : ended) {
            calls.addAll(loop.get());
        }
        return new Result(
                seconds,
                step.action() == Action.PUT
                        ? calls.stream().mapToLong(Call::file).toArray()
                        : new long[0],
                calls.stream().mapToLong(Call::nanos).toArray());
    }

    private static List<Call> loop(Step step, Caller caller) throws Exception {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        long[] files = step.filesToGet();
        List<Call> calls = new ArrayList<>();
        boolean puts = step.action() == Action.PUT;
        long deadline = System.nanoTime() + (long) (step.seconds() * 1e9);
        do {
            long file = puts ? random.nextLong() : files[random.nextInt(files.length)];
            long begun = System.nanoTime();
            if (puts) {
                caller.put(file);
            } else {
                caller.get(file);
            }
            calls.add(new Call(file, System.nanoTime() - begun));
        } while (System.nanoTime() - deadline < 0 && !(puts && calls.size() >= step.mostPuts()));
        return calls;
    }
}
