import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Runs the same work on several threads. */
final class Threads {
    private static final ExecutorService POOL = Executors.newCachedThreadPool();

    interface Work<T> {
        T run(int thread) throws Exception;
    }

    interface Task {
        void run(int thread) throws Exception;
    }

    private Threads() {}

    /** Waits for all threads, also if one fails. */
    static <T> List<T> collect(int threads, Work<T> work) throws Exception {
        List<Callable<T>> tasks = IntStream.range(0, threads)
                .<Callable<T>>mapToObj(thread -> () -> work.run(thread))
                .toList();
        List<T> results = new ArrayList<>();
        for (Future<T> result : POOL.invokeAll(tasks)) {
            results.add(result.get());
        }
        return results;
    }

    static void run(int threads, Task task) throws Exception {
        collect(threads, thread -> {
            task.run(thread);
            return true;
        });
    }
}
