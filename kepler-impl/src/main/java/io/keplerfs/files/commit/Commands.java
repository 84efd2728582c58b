package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.ids.FirstOutcomes.InOutage;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lets the command of an operator run once. A command changes views, nodes or several registers, so no commit of its own can keep its
 * outcome. Two registers without a value lend it their ledgers: one has the commands that have begun, and the other their answers.
 * Thread-safe. See docs/internals/protocol.md#at-most-once.
 */
public record Commands(FirstAnswers answers) {
    private static final RegisterKey BEGUN = new RegisterKey("$commands", 0, "begun");
    private static final RegisterKey ANSWERED = new RegisterKey("$commands", 0, "answered");

    /** A command that ends an outage must not wait long for the ledgers. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Any other command fails without the ledgers, so it gives busy owners more time. */
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(8);

    /**
     * An older request does not run, because the ledgers may have missed its first attempt. A client waits for 40 s before it turns to the
     * next node.
     */
    private static final Duration LATEST = Duration.ofMinutes(1);

    private enum Turn {
        OWN,
        /** Another attempt has begun, or may have. */
        TAKEN,
        /** The owners keep no ledgers yet. */
        UNCHECKED,
        /** The owners cannot be asked. */
        UNANSWERED
    }

    /** @param state gives the answer if an earlier attempt has succeeded */
    public <T> CompletableFuture<T> runOnce(
            ClientRequest request,
            InOutage inOutage,
            Supplier<CompletableFuture<T>> command,
            Supplier<CompletableFuture<T>> state) {
        VersionId id = request.id().orElseThrow();
        Duration timeout = inOutage == InOutage.RUNS ? TIMEOUT : LONG_TIMEOUT;
        Terms terms = Terms.quorum(Patience.ENDLESS.withRequest(Optional.of(request)), timeout);
        CompletableFuture<Turn> taken =
                isLate(request, id) ? completedFuture(Turn.TAKEN) : takeTurn(id, terms, timeout);
        return taken.thenCompose(turn -> switch (turn) {
            case OWN -> runAndKeep(id, terms, command);
            case TAKEN -> firstAnswer(id).thenCompose(done -> state.get());
            case UNCHECKED -> command.get();
            case UNANSWERED ->
                inOutage == InOutage.RUNS
                        ? command.get()
                        : failedFuture(new UnavailableException(
                                "too few nodes answer to make sure that this command runs only once. "
                                        + "Look at 'kepler status', and give it again when the outage has ended"));
        });
    }

    /** The read tells an outage from a request that the owners have forgotten. Both would make a commit indeterminate. */
    private CompletableFuture<Turn> takeTurn(VersionId id, Terms terms, Duration timeout) {
        return !committer().registers().hasLedgers()
                ? completedFuture(Turn.UNCHECKED)
                : read(BEGUN, timeout)
                        .thenCompose(read -> committer().newId())
                        .thenCompose(attempt ->
                                begin(id, new WireWriter().version(attempt).toBytes(), terms))
                        .exceptionally(unread -> Turn.UNANSWERED);
    }

    /** @param mark tells this attempt from the others */
    private CompletableFuture<Turn> begin(VersionId id, byte[] mark, Terms terms) {
        return committer().change(BEGUN, id, keeping(mark), terms).thenApply(result -> {
            if (result instanceof ChangeResult.Done done) {
                return done.outcomeOf(id)
                                .filter(first -> Arrays.equals(first, mark))
                                .isPresent()
                        ? Turn.OWN
                        : Turn.TAKEN;
            }
            return result.isUnavailable() ? Turn.UNANSWERED : Turn.TAKEN;
        });
    }

    private static ChangeFunction keeping(byte[] outcome) {
        return new ChangeFunction() {
            @Override
            public Decision apply(RegisterValue current) {
                return new Keep();
            }

            @Override
            public Optional<byte[]> outcomeOf(Decision decision) {
                return Optional.of(outcome);
            }
        };
    }

    /** The caller gets its answer even if the owners cannot keep it. */
    private <T> CompletableFuture<T> runAndKeep(VersionId id, Terms terms, Supplier<CompletableFuture<T>> command) {
        CompletableFuture<T> result = command.get();
        return result.thenCompose(value -> committer().commit(ANSWERED, id, keeping(new byte[0]), terms))
                .exceptionallyCompose(Futures.recover(
                        KeplerException.class,
                        failure -> result.isCompletedExceptionally()
                                ? answers.refuse(ANSWERED, id, terms, failure)
                                : failedFuture(failure)))
                .handle((kept, unkept) -> id)
                .thenCompose(tried -> result);
    }

    private CompletableFuture<?> firstAnswer(VersionId id) {
        return read(ANSWERED, TIMEOUT)
                .exceptionally(unread -> RegisterValue.NONE)
                .thenCompose(value -> {
                    Ledger.Entry first = value.ledger().find(id).orElse(null);
                    if (first == null) {
                        return failedFuture(unknown(id));
                    } else if (first.kind() == Ledger.Verdict.DONE) {
                        return completedFuture(value);
                    }
                    ChangeResult refused =
                            FileOutcome.refusedBefore(ANSWERED, first.outcome()).resultOn(value);
                    return failedFuture(ManifestCommitter.exceptionOf(ANSWERED, id, refused));
                });
    }

    /** After a merge, the reader of files refuses a register without a value, because its file may still arrive. */
    private CompletableFuture<RegisterValue> read(RegisterKey key, Duration timeout) {
        return committer()
                .views()
                .awaitOwnership(timeout)
                .thenCompose(ready -> committer().registers().read(key, timeout))
                .thenApply(found -> found.value());
    }

    private boolean isLate(ClientRequest request, VersionId id) {
        long nowMillis = answers.history().loop.time().millis();
        return nowMillis - request.timeOf(id).orElse(nowMillis) > LATEST.toMillis();
    }

    private static IndeterminateException unknown(VersionId id) {
        return new IndeterminateException(
                "an earlier attempt may have run this command. Look at the present state before you give it again with a new id",
                id);
    }

    private ManifestCommitter committer() {
        return answers.history().committer;
    }
}
