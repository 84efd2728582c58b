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
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates between typed requests and the texts in which releases up to format level 5 hide them. A node reads those texts for old
 * clients, and a client writes them for old nodes. No other class knows them, and none of them may ever change.
 */
public final class OldReleases {
    private static final String WAIT = "wait.";
    private static final String ONLY = "only.";

    private static final Pattern MAC_QUESTION = Pattern.compile("kepler\\.mac:([0-9a-f]{64}):([0-9a-f]{16})");
    private static final String MAC_VALID = "kepler.mac:valid";
    private static final String MAC_INVALID = "kepler.mac:invalid";

    private OldReleases() {}

    /** Whether a remote call has failed because its node is older than the route. The node has then done nothing. */
    public static boolean lacksRoute(Throwable failure) {
        // A blocking call throws a new exception, whose cause is that of the async call.
        return unwrap(failure) instanceof UnavailableException outage
                && outage.getCause() != null
                && (outage.getCause() instanceof UnsupportedOperationException || lacksRoute(outage.getCause()));
    }

    /** Whether a remote call has failed because its node is older than a query parameter. Such a node sends no type for that. */
    public static boolean lacksParameter(Throwable failure) {
        return unwrap(failure) instanceof InvalidRequestException refused
                && String.valueOf(refused.getMessage()).contains("unknown query parameter");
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

    /** Writes the question about a MAC as the tag of a trial upload. */
    public static String asTag(KeyCheck.Seal seal) {
        return "kepler.mac:" + seal.digest() + ":" + seal.mac();
    }

    /** Writes the answer as the tag of a part of that upload. */
    public static String asTag(KeyCheck.Mac mac) {
        return mac == KeyCheck.Mac.VALID ? MAC_VALID : MAC_INVALID;
    }

    /** Empty if the tag is no question. */
    public static Optional<KeyCheck.Seal> sealIn(String tagOfUpload) {
        return Optional.of(MAC_QUESTION.matcher(tagOfUpload))
                .filter(Matcher::matches)
                .map(asked -> new KeyCheck.Seal(asked.group(1), asked.group(2)));
    }

    /** A node that is older than MACs ignores the question. */
    public static KeyCheck.Mac macIn(String tagOfPart) {
        return switch (tagOfPart) {
            case MAC_VALID -> KeyCheck.Mac.VALID;
            case MAC_INVALID -> KeyCheck.Mac.INVALID;
            default -> KeyCheck.Mac.UNCHECKED;
        };
    }

    /** Reads the sentence in which an old node tells its work. The advice about files that are set aside differs between releases. */
    public static NodeWork workIn(String sentence) {
        return switch (sentence) {
            case "" -> NodeWork.NONE;
            case "has a full disk" -> NodeWork.FULL_DISK;
            case "cannot store its view" -> NodeWork.VIEW_NOT_STORED;
            case "repairs damaged metadata" -> NodeWork.DAMAGED_METADATA;
            case "has an outage of its chunk storage" -> NodeWork.STORAGE_OUTAGE;
            case "waits until the files that one node alone had are copied" -> NodeWork.AWAITS_HOLDER;
            default -> sentence.startsWith("has set aside files") ? NodeWork.FILES_SET_ASIDE : NodeWork.BUSY;
        };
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
