package io.keplerfs.base.async;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Works through rows page by page. */
public final class Pages {
    private Pages() {}

    /**
     * Reads a page and works on it on the loop, until a page is not full or a step fails.
     *
     * @param read gets the cursor of the last row before its page, null at first
     */
    public static <T, C> CompletableFuture<Void> forEach(
            Loop loop,
            int size,
            Function<T, C> cursorOf,
            Function<@Nullable C, CompletableFuture<List<T>>> read,
            Function<List<T>, CompletableFuture<?>> work) {
        CompletableFuture<Void> all = new CompletableFuture<>();
        class Walk {
            void after(@Nullable C cursor) {
                loop.when(read.apply(cursor).thenComposeAsync(this::workOn, loop::execute), (page, failure) -> {
                    if (page == null) {
                        all.completeExceptionally(failure);
                    } else if (page.size() < size) {
                        all.complete(null);
                    } else {
                        after(cursorOf.apply(page.get(page.size() - 1)));
                    }
                });
            }

            CompletableFuture<List<T>> workOn(List<T> page) {
                return page.isEmpty()
                        ? CompletableFuture.completedFuture(page)
                        : work.apply(page).thenApply(done -> page);
            }
        }
        new Walk().after(null);
        return all;
    }
}
