package io.keplerfs.work;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatchesTest {
    private static final List<Integer> ITEMS = IntStream.range(0, 1000).boxed().toList();

    private final List<List<Integer>> batches = new ArrayList<>();

    private static String keyOf(int item) {
        return item % 3 == 0 ? "often" : "key " + item;
    }

    @Test
    void batchesAreBoundedAndKeepTheOrderOfEachKey() {
        CompletableFuture<List<Integer>> results = Batches.run(
                ITEMS,
                BatchesTest::keyOf,
                batch -> {
                    batches.add(batch);
                    return completedFuture(batch);
                },
                Runnable::run);

        assertThat(results).isCompletedWithValue(ITEMS);
        assertThat(batches.stream().flatMap(List::stream).filter(item -> item % 3 == 0))
                .isSorted();
        for (List<Integer> batch : batches) {
            assertThat(batch).hasSizeLessThanOrEqualTo(Batches.MOST_ITEMS);
            assertThat(batch).filteredOn(item -> item % 3 == 0).hasSizeLessThanOrEqualTo(Batches.MOST_OF_ONE_KEY);
        }
    }

    @Test
    void noBatchBeginsAfterACancellation() {
        CompletableFuture<List<Integer>> first = new CompletableFuture<>();
        Batches.run(
                        ITEMS,
                        BatchesTest::keyOf,
                        batch -> {
                            batches.add(batch);
                            return first;
                        },
                        Runnable::run)
                .cancel(false);

        first.complete(batches.get(0));

        assertThat(batches).hasSize(1);
    }
}
