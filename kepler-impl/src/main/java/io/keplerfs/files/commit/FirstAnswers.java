package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteFateResult.Fate;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Gives a request the answer of its first attempt where no commit does that: if it fails before its commit, or if its version is gone.
 * Thread-safe. See docs/internals/protocol.md#at-most-once.
 */
public record FirstAnswers(HistoryWriter history, CurrentVersionReader versions) {
    /** Whether a value that was just read has the answer to this request. */
    public boolean isAnsweredIn(RegisterKey key, RegisterValue current, VersionId write, Terms terms) {
        Ledger.Verdict verdict = versions.registers().judge(key, current, write, terms);
        return verdict == Ledger.Verdict.DONE || verdict == Ledger.Verdict.REFUSED;
    }

    /**
     * Passes a failure before the commit through the ledger. It completes if another attempt has happened, because that attempt may be the
     * reason for the failure. Otherwise the failure becomes the outcome of the request, or gives way to the one that it has already.
     */
    public CompletableFuture<ChangeResult.Done> refuse(
            RegisterKey key, VersionId write, Terms terms, KeplerException failure) {
        Optional<byte[]> refusal = FileOutcome.refusal(failure);
        if (refusal.isEmpty()) {
            return failedFuture(failure);
        } else if (terms.requestOf(write, history.loop.time().millis()).isRepeatable()) {
            return ask(key, write, terms, failure, refusal.get());
        }
        // No copy of this call can arrive. Only a program that uses an id twice has an earlier attempt.
        return versions.summary(key, Consistency.QUORUM, terms.timeout())
                .exceptionally(unread -> RegisterValue.NONE)
                .thenCompose(current -> isAnsweredIn(key, current, write, terms)
                        ? ask(key, write, terms, failure, refusal.get())
                        : failedFuture(failure));
    }

    /**
     * Passes the refusal of a client's request through the ledger, for a change whose commit does not keep it. Any other call gets the
     * result of its attempt.
     *
     * @param first gives the answer if an earlier attempt has happened
     */
    public <T> CompletableFuture<T> orFirstAnswer(
            RegisterKey key,
            VersionId write,
            Patience caller,
            Futures.Checked<T> attempt,
            Function<ChangeResult.Done, CompletableFuture<T>> first) {
        Terms terms = Terms.quorum(caller, PutOptions.DEFAULT_TIMEOUT);
        return Futures.start(attempt)
                .exceptionallyCompose(Futures.recover(
                        KeplerException.class,
                        failure -> isKept(write, terms)
                                ? refuse(key, write, terms, failure).thenCompose(first)
                                : failedFuture(failure)));
    }

    /** Whether a ledger keeps the refusal of this write. */
    private boolean isKept(VersionId write, Terms terms) {
        return history.committer.registers().hasLedgers()
                && terms.clientOf(write).filter(request -> !request.isStep()).isPresent();
    }

    /** Completes with what the ledger says about a client's request now. Any other call is new. */
    public CompletableFuture<Ledger.Verdict> lookUp(RegisterKey key, VersionId write, Patience caller) {
        Terms terms = Terms.quorum(caller, PutOptions.DEFAULT_TIMEOUT);
        return !isKept(write, terms)
                ? completedFuture(Ledger.Verdict.NEW)
                : versions.summary(key, Consistency.QUORUM, terms.timeout())
                        .thenApply(current -> versions.registers().judge(key, current, write, terms));
    }

    private CompletableFuture<ChangeResult.Done> ask(
            RegisterKey key, VersionId write, Terms terms, KeplerException failure, byte[] refusal) {
        ChangeFunction change = new ChangeFunction() {
            @Override
            public Decision apply(RegisterValue current) {
                return new FileOutcome.Rejection(failure);
            }

            @Override
            public Optional<byte[]> outcomeOf(Decision decision) {
                return Optional.of(refusal);
            }

            /** The message of this attempt has more details. */
            @Override
            public Decision refusedBefore(byte[] outcome) {
                return Arrays.equals(outcome, refusal)
                        ? new FileOutcome.Rejection(failure)
                        : FileOutcome.refusedBefore(key, outcome);
            }
        };
        return history.committer.commit(key, write, change, terms);
    }

    /**
     * Describes the version that another attempt has written.
     *
     * @param asked what this attempt knows about that version, for the case that it is gone
     */
    public CompletableFuture<FileInfo> describe(
            RegisterKey key, ChangeResult.Done done, FileInfo asked, CallContext call) {
        VersionId write = asked.version();
        Optional<FileOutcome> outcome = FileOutcome.in(done, write);
        return stored(key, write, call)
                .thenCompose(found -> found.or(() -> outcome.map(first -> first.describe(asked)))
                        .or(() ->
                                Optional.of(asked).filter(guess -> !done.value().hasLedger()))
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() -> failedFuture(withoutDetails(key, write))));
    }

    /** Describes a version as it is stored. Empty if it is gone, or cannot be read. The answer to a forwarded write has no versions. */
    public CompletableFuture<Optional<FileInfo>> stored(RegisterKey key, VersionId version, CallContext call) {
        call.answersFromStore();
        return versions.newest(key, call.left())
                .thenCompose(current -> versions.find(key, current, Optional.of(version)))
                .exceptionally(unread -> Optional.empty())
                .thenApply(found -> found.map(one -> one.info(key)));
    }

    /** Describes the version to which another attempt has given these notes. */
    public CompletableFuture<FileInfo> describeNotes(
            RegisterKey key, VersionId write, ChangeResult.Done done, Notes notes, CallContext call) {
        FileOutcome first = FileOutcome.in(done, write).orElse(FileOutcome.NOTHING);
        VersionId version = first.annotated().orElse(null);
        if (version == null) {
            return failedFuture(new IndeterminateException(
                    "an earlier attempt has changed the notes of " + ManifestCommitter.name(key)
                            + ". Read the file to see what it holds",
                    write));
        }
        return stored(key, version, call)
                .thenApply(found -> found.orElseGet(() -> first.describe(key, version)))
                .thenApply(file -> file.withNotes(CurrentNotes.withKeyOf(file, notes)));
    }

    /** As {@link #describe}, for a request that has no manifest of its own. The present version then stands in for it. */
    public CompletableFuture<FileInfo> describe(
            RegisterKey key, VersionId write, ChangeResult.Done done, CallContext call) {
        Manifest present = StoredVersion.current(done.value())
                .map(StoredVersion::manifest)
                .orElseGet(() -> Manifest.marker(write, Manifest.writtenOf(done.value())));
        return describe(key, done, present.info(key, write, false), call);
    }

    /** The value names the write, but that is over a day old, or from before format level 7. */
    static IndeterminateException withoutDetails(RegisterKey key, VersionId write) {
        return IndeterminateException.forgotten(
                "an earlier attempt has written version " + write + " of " + ManifestCommitter.name(key)
                        + ", but the owners no longer know its result. Read the file to see what it holds",
                write);
    }

    /** Makes the fate of all attempts so far final, which costs a write. Fails as indeterminate if the owners cannot tell it. */
    public CompletableFuture<Boolean> hasHappened(RegisterKey key, VersionId write, Duration timeout) {
        String unknown = "an earlier attempt may have written version " + write + " of " + ManifestCommitter.name(key)
                + ". Read the file to see what it holds";
        return versions.registers()
                .resolve(key, write, BallotWindow.ANY, timeout)
                .exceptionallyCompose(Futures.translate(
                        UnavailableException.class, tooFew -> new IndeterminateException(unknown, write, tooFew)))
                .thenCompose(resolved -> versions.find(key, resolved.current(), Optional.of(write))
                        .thenCompose(found -> found.isEmpty() && resolved.fate() == Fate.PERHAPS
                                ? failedFuture(IndeterminateException.forgotten(unknown, write))
                                : completedFuture(found.isPresent() || resolved.fate() != Fate.NEVER)));
    }
}
