package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.TrashBucket;
import io.keplerfs.inner.UploadPath;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * Lets one instance at a time sweep a path, by conditional writes of its {@link SweepState}. A claim rests on wall clocks, which suffices
 * because two sweeps at once do no harm. Thread-safe.
 */
final class SweepTurns {
    private static final Duration RENEW_EVERY = SweepState.MINUTE.dividedBy(4);
    private static final int ATTEMPTS = 3;

    /** The state as it was read or written, with the condition for the next write. */
    record Seen(SweepState state, PutOptions condition) {}

    private final SweepSettings settings;
    private final UploadPath path;
    private final SweepClock clock;
    private final Bucket trash;

    SweepTurns(SweepSettings settings, SweepClock clock) {
        this.settings = settings;
        this.path = settings.path();
        this.clock = clock;
        this.trash = settings.cluster().bucket(path.trash());
    }

    Seen read() throws KeplerException {
        return trash.find(path.stateKey())
                .map(file -> new Seen(SweepState.of(file.notes()), PutOptions.ifMatch(file.etag())))
                .orElse(new Seen(SweepState.FIRST, PutOptions.ifAbsent()));
    }

    /** Claims the path, runs the work, and stores its outcome. Empty if another instance was faster. */
    Optional<SweepReport> run(Seen seen, Sweep.Kind kind) throws KeplerException, InterruptedException {
        TrashBucket.prepare(settings.cluster(), path);
        Turn turn = new Turn(seen, kind);
        FileInfo claim;
        try {
            SweepState claimed = seen.state().claimed(clock.now());
            claim = turn.write(
                    kind == Sweep.Kind.READING ? claimed.with(claimed.reading().opened(clock.now())) : claimed);
        } catch (PreconditionFailedException taken) {
            return Optional.empty();
        }
        SweepTime now = SweepTime.of(claim, clock.now());
        UnaryOperator<SweepState> outcome = stillDue -> stillDue.claimed(SweepState.NEVER);
        try {
            SweepReport report = sweep(kind, turn, now);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            outcome = state -> state.after(kind, report);
            return Optional.of(report);
        } finally {
            turn.end(outcome);
        }
    }

    /** Changes nothing, and so needs no claim. */
    SweepReport dryRun() throws KeplerException, InterruptedException {
        return sweep(
                Sweep.Kind.DRY_RUN,
                Sweep.Claim.NONE,
                new SweepTime(clock.now(), OptionalLong.empty(), Optional.empty()));
    }

    private SweepReport sweep(Sweep.Kind kind, Sweep.Claim claim, SweepTime own)
            throws KeplerException, InterruptedException {
        OtherPaths others =
                kind == Sweep.Kind.READING ? OtherPaths.none(settings) : OtherPaths.load(settings, own.date());
        Optional<String> obstacle = others.describeOverlap();
        Optional<InnerBucket> files = InnerBucket.of(settings.cluster().bucket(path.bucket()));
        SweepTime now = own;
        if (kind.looksAtFiles() && files.isPresent()) {
            try {
                now = own.agreeingWith(Waiting.forResult(files.get().agreedDateAsync()));
            } catch (KeplerException unknown) {
                obstacle = obstacle.or(() -> Optional.of(
                        "the date of the cluster is unknown, so the sweep removes nothing: " + unknown.getMessage()));
            }
        }
        return new Sweep(settings, clock, kind, claim, now, others).run(obstacle);
    }

    /** One claim of this instance. Confined to the thread of its sweep. */
    private final class Turn implements Sweep.Claim {
        private final Sweep.Kind kind;
        private Seen seen;
        private boolean hasMoved;
        private UnaryOperator<LastReading> reading = UnaryOperator.identity();
        private boolean hasAnswered;

        Turn(Seen seen, Sweep.Kind kind) {
            this.seen = seen;
            this.kind = kind;
        }

        /** The state says that files move before the first one does. So they get their second look after a crash too. */
        @Override
        public void keep(boolean isMoving) throws KeplerException {
            Instant now = clock.now();
            boolean isFirstMove = isMoving && !hasMoved;
            hasMoved |= isMoving;
            if (isFirstMove || !SweepState.isRecent(seen.state().claimedAt(), RENEW_EVERY, now)) {
                update(state -> state.claimed(now));
            }
        }

        @Override
        public void hasRead(Instant began, Duration took, boolean isInLedger) {
            reading = before -> before.ended(began, took, isInLedger);
        }

        @Override
        public void hasAnswered() {
            hasAnswered = true;
        }

        /** A reading brings no file back, so it ends no doubt. */
        private LastReading after(LastReading before) {
            return reading.apply(before).withDoubt(!hasAnswered || (kind == Sweep.Kind.READING && before.isInDoubt()));
        }

        /**
         * Goes on if another instance has taken over. A query that outlasts the claim would otherwise let the instances take the sweep
         * from each other for ever.
         */
        private void update(UnaryOperator<SweepState> change) throws KeplerException {
            for (int attempt = 1; ; attempt++) {
                try {
                    var unused = write(change.apply(hasMoved ? seen.state().moving(clock.now()) : seen.state()));
                    return;
                } catch (PreconditionFailedException changed) {
                    if (attempt == ATTEMPTS) {
                        throw changed;
                    }
                    seen = read();
                }
            }
        }

        FileInfo write(SweepState next) throws KeplerException {
            Notes notes = next.toNotes()
                    .with("prefix", path.prefix())
                    .with("after", Long.toString(settings.after().toMillis()));
            FileInfo file =
                    trash.put(path.stateKey(), new byte[0], seen.condition().withNotes(notes));
            seen = new Seen(next, PutOptions.ifMatch(file.etag()));
            return file;
        }

        /** Works on an interrupted thread too, so that a deploy does not keep the other instances waiting. */
        void end(UnaryOperator<SweepState> outcome) {
            boolean isInterrupted = Thread.interrupted();
            try {
                update(state -> outcome.apply(state.with(after(state.reading()))));
            } catch (KeplerException endsByItself) {
                // The claim expires, and the work is still due then.
            } finally {
                if (isInterrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }
}
