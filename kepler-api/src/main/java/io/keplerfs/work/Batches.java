package io.keplerfs.work;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Cuts a list of changes into batches that a node can run at once, and runs one batch after the other. */
public final class Batches {
    /** Enough to fill the groups of the commit log. Every node admits so many calls at a time. */
    public static final int MOST_ITEMS = 128;

    /** The changes of one key take turns. More of them would make their batch outlast the timeout of a request. */
    public static final int MOST_OF_ONE_KEY = 16;

    private Batches() {}

    /**
     * Completes with the results in the order of the items. The items of one key keep their order. No batch begins after one has failed,
     * or after the future was cancelled.
     *
     * @param step completes with one result for each item of its batch
     * @param completion completes the future
     */
    public static <T, R> CompletableFuture<List<R>> run(
            List<T> items,
            Function<T, String> keyOf,
            Function<List<T>, CompletableFuture<List<R>>> step,
            Executor completion) {
        List<T> fixed = List.copyOf(items);
        Map<Integer, R> results = Collections.synchronizedMap(new TreeMap<>());
        CompletableFuture<List<R>> all = new CompletableFuture<>();
        CompletableFuture<?> before = completedFuture(true);
        for (List<Integer> batch : cut(fixed.stream().map(keyOf).toList())) {
            before = before.thenCompose(ended -> all.isDone()
                    ? all.thenAccept(cancelled -> {})
                    : step.apply(batch.stream().map(fixed::get).toList())
                            .thenAccept(some -> IntStream.range(0, batch.size())
                                    .forEach(at -> results.put(batch.get(at), some.get(at)))));
        }
        before.whenComplete((ended, failure) -> completion.execute(() -> {
            if (failure == null) {
                all.complete(List.copyOf(results.values()));
            } else {
                all.completeExceptionally(failure);
            }
        }));
        return all;
    }

    /** Sends all items of a batch at once, but those of one key one after the other. */
    public static <T, R> CompletableFuture<List<R>> sendEach(
            List<T> batch, Function<T, String> keyOf, Function<T, CompletableFuture<R>> send) {
        Map<String, CompletableFuture<R>> lastOfKey = new HashMap<>();
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (T item : batch) {
            results.add(lastOfKey.compute(
                    keyOf.apply(item),
                    (key, before) ->
                            before == null ? send.apply(item) : before.thenCompose(ended -> send.apply(item))));
        }
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        ended -> results.stream().map(CompletableFuture::join).toList());
    }

    /** The positions of the items of each batch. */
    private static List<List<Integer>> cut(List<String> keys) {
        List<List<Integer>> batches = new ArrayList<>();
        Map<String, Place> places = new HashMap<>();
        int firstOpen = 0;
        for (int position = 0; position < keys.size(); position++) {
            Place last = places.getOrDefault(keys.get(position), new Place(0, 0));
            int at = Math.max(firstOpen, last.ofItsKey == MOST_OF_ONE_KEY ? last.batch + 1 : last.batch);
            while (at < batches.size() && batches.get(at).size() == MOST_ITEMS) {
                firstOpen += at == firstOpen ? 1 : 0;
                at++;
            }
            if (at == batches.size()) {
                batches.add(new ArrayList<>());
            }
            batches.get(at).add(position);
            places.put(keys.get(position), new Place(at, at == last.batch ? last.ofItsKey + 1 : 1));
        }
        return batches;
    }

    private record Place(int batch, int ofItsKey) {}
}
