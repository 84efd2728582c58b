package io.keplerfs.base.async;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FuturesTest {
    private final CompletableFuture<Boolean> first = new CompletableFuture<>();
    private final CompletableFuture<Boolean> second = new CompletableFuture<>();
    private final CompletableFuture<Boolean> any = Futures.anyTrue(List.of(first, second), work -> work);

    @Test
    void aYesDoesNotWaitForTheOthers() {
        second.complete(true);

        assertThat(any).isCompletedWithValue(true);
    }

    @Test
    void aNoWaitsForTheOthers() {
        first.complete(false);
        assertThat(any).isNotDone();

        second.complete(false);
        assertThat(any).isCompletedWithValue(false);
    }

    @Test
    void aYesCountsAlsoAfterAFailure() {
        first.completeExceptionally(new IOException("no room"));
        second.complete(true);

        assertThat(any).isCompletedWithValue(true);
    }

    @Test
    void aFailureIsNotTakenForANo() {
        first.completeExceptionally(new IOException("no room"));
        second.complete(false);

        assertThat(any).isCompletedExceptionally();
    }
}
