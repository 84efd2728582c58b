package io.keplerfs.inner;

import io.keplerfs.ChangePage;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.FeedQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Translates between typed requests and the texts in which releases up to format level 5 hide them. A node reads those texts for old
 * clients, and a client writes them for old nodes. No other class knows them, and none of them may ever change.
 */
public final class OldReleases {
    private static final String WAIT = "wait.";
    private static final String ONLY = "only.";

    private OldReleases() {}

    /** Whether a remote call has failed because its node is older than the route. The node has then done nothing. */
    public static boolean lacksRoute(Throwable failure) {
        return unwrap(failure) instanceof UnavailableException outage
                && outage.getCause() instanceof UnsupportedOperationException;
    }

    /**
     * Returns the outcome of a call, or that of a fallback if an old node has refused the call. Unlike {@code exceptionallyCompose}, it
     * passes a failure on as it is, and passes a cancellation on to the call that is running.
     */
    public static <T> CompletableFuture<T> orElse(
            CompletableFuture<T> call, Predicate<Throwable> isOfOldNode, Supplier<CompletableFuture<T>> fallback) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        cancelWith(outcome, call)
                .exceptionallyCompose(
                        failure -> isOfOldNode.test(unwrap(failure)) ? cancelWith(outcome, fallback.get()) : call)
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        outcome.complete(result);
                    } else {
                        outcome.completeExceptionally(unwrap(failure));
                    }
                });
        return outcome;
    }

    private static <T> CompletableFuture<T> cancelWith(CompletableFuture<T> outcome, CompletableFuture<T> call) {
        outcome.whenComplete((result, failure) -> call.cancel(false));
        return call;
    }

    private static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /**
     * Writes a query of the feed as a cursor.
     *
     * <pre>
     * [ "wait." ] { "only." prefix in UTF-8 and Base64 for URLs "." } [ cursor ]
     * </pre>
     */
    public static Optional<String> asCursor(FeedQuery query) {
        // An empty text is a wrong cursor, and must not become "no cursor".
        if (query.isPlain() || query.cursor().filter(String::isEmpty).isPresent()) {
            return query.cursor();
        }
        StringBuilder text = new StringBuilder(query.waits() ? WAIT : "");
        query.encodedPrefixes()
                .forEach(prefix -> text.append(ONLY).append(prefix).append('.'));
        return Optional.of(text.append(query.cursor().orElse("")).toString());
    }

    /**
     * Reads what {@link #asCursor} wrote. It does not check the cursor itself.
     *
     * @throws InvalidRequestException if the prefixes are malformed or too many
     */
    public static FeedQuery queryIn(Optional<String> given) throws InvalidRequestException {
        String text = given.orElse("");
        boolean waits = text.startsWith(WAIT);
        int at = waits ? WAIT.length() : 0;
        List<String> prefixes = new ArrayList<>();
        while (text.startsWith(ONLY, at) && text.indexOf('.', at + ONLY.length()) >= 0) {
            int end = text.indexOf('.', at + ONLY.length());
            prefixes.add(text.substring(at + ONLY.length(), end));
            at = end + 1;
        }
        Optional<String> cursor =
                at == 0 ? given : Optional.of(text.substring(at)).filter(rest -> !rest.isEmpty());
        try {
            return FeedQuery.decode(cursor, prefixes, waits);
        } catch (IllegalArgumentException malformed) {
            throw new InvalidRequestException(
                    "the prefixes before the cursor are invalid: " + malformed.getMessage(), malformed);
        }
    }

    /** Sends each query of the feed in the newest form that the nodes of a remote bucket understand. Thread-safe. */
    public static final class FeedFallback {
        /** After so many pages in an older form, the newest is tried again, because the nodes may have been updated. */
        private static final int PAGES_IN_OLDER_FORM = 120;

        private enum Form {
            TYPED,
            IN_CURSOR,
            CURSOR_ALONE
        }

        // Guarded by this.
        private Form understood = Form.TYPED;
        private int pagesLeft;

        public CompletableFuture<ChangePage> ask(
                FeedQuery query, Function<FeedQuery, CompletableFuture<ChangePage>> node) {
            return query.isPlain() ? node.apply(query) : ask(query, node, firstForm());
        }

        private CompletableFuture<ChangePage> ask(
                FeedQuery query, Function<FeedQuery, CompletableFuture<ChangePage>> node, Form form) {
            CompletableFuture<ChangePage> page = node.apply(
                    switch (form) {
                        case TYPED -> query;
                        case IN_CURSOR -> FeedQuery.plain(asCursor(query));
                        case CURSOR_ALONE -> FeedQuery.plain(query.cursor());
                    });
            // A wrong cursor is refused in every form, so only a page tells what the node understands.
            page.thenRun(() -> remember(form));
            return orElse(
                    page,
                    failure -> failure instanceof InvalidRequestException && form != Form.CURSOR_ALONE,
                    () -> ask(query, node, form == Form.TYPED ? Form.IN_CURSOR : Form.CURSOR_ALONE));
        }

        private synchronized Form firstForm() {
            if (pagesLeft == 0) {
                understood = Form.TYPED;
            } else {
                pagesLeft--;
            }
            return understood;
        }

        private synchronized void remember(Form form) {
            if (form != understood) {
                understood = form;
                pagesLeft = PAGES_IN_OLDER_FORM;
            }
        }
    }
}
