package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Times;
import io.keplerfs.cluster.register.level6.SpentIds;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.commit.FileEdits;
import io.keplerfs.files.commit.FileRules;
import io.keplerfs.files.commit.RightOfWay;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveProtocol;
import io.keplerfs.inner.PathChange;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Admits the changes that file systems leave to this node, and ends the moves that other changes meet. {@link PathCall} runs one change. Thread-safe. */
public record PathChanges(
        NodeContext node,
        FileCommitter files,
        FileJoiner joiner,
        FileEdits edits,
        Lister lister,
        RightOfWay rightOfWay,
        SpentIds spent)
        implements Moves {
    /** A living mover needs a few round trips. */
    private static final Duration SLOWEST_MOVE = Duration.ofSeconds(4);

    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(50);

    public static Demand demandOf(String bucket, String key, PathChange change, PutOptions options) {
        Demand demand = change instanceof PathChange.Move move
                ? Demand.of(Demand.Kind.JOIN, options).named("join", bucket, move.targetKey())
                : Demand.of(Demand.Kind.WRITE, options)
                        .named(change instanceof PathChange.Delete ? "delete" : "", bucket, key);
        return demand.asOffer();
    }

    /** See {@link io.keplerfs.inner.InnerBucket#changePath}. */
    public CompletableFuture<VersionId> run(
            String bucket, String key, PathChange change, PutOptions options, VersionId id, CallContext call)
            throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        if (change instanceof PathChange.Move move) {
            NameRules.checkFile(bucket, move.targetKey());
            call.alsoChanges(bucket, key);
        }
        Supplier<CompletableFuture<?>> attempt = () ->
                stepsIn(bucket, "", call).thenCompose(steps -> new PathCall(steps, key, change, options, id).run());
        CompletableFuture<?> changed =
                SpentIds.areNeededFor(options, node.registers().hasLedgers())
                        ? spent.once(id, Objects.hash(bucket, key, change), attempt)
                        : attempt.get();
        return changed.thenApply(done -> id);
    }

    @Override
    public CompletableFuture<?> awaitEnd(RegisterKey register, CallContext call) {
        return awaitEnd(
                register,
                Deadline.after(node.loop(), Times.min(SLOWEST_MOVE, call.left().dividedBy(2))),
                call);
    }

    private CompletableFuture<Boolean> awaitEnd(RegisterKey register, Deadline patience, CallContext call) {
        return findInMove(register, call)
                .thenCompose(found -> found.isEmpty()
                        ? completedFuture(true)
                        : tryToEnd(register, found.get(), call).thenCompose(hasEnded -> {
                            if (hasEnded) {
                                return completedFuture(true);
                            } else if (patience.isOver() || call.isOver()) {
                                return failedFuture(new UnavailableException(FileRules.unfinishedMove(found.get())));
                            }
                            return completedFuture(BETWEEN_LOOKS)
                                    .thenComposeAsync(node.loop()::elapsed, node.loop()::execute)
                                    .thenCompose(later -> awaitEnd(register, patience, call));
                        }));
    }

    private CompletableFuture<Optional<FileInfo>> findInMove(RegisterKey register, CallContext call) {
        return files.versions()
                .newest(register, call.left())
                .thenApply(value -> StoredVersion.current(value)
                        .map(version -> version.info(register))
                        .filter(file ->
                                isClaimed(file) || MoveClaim.behind(file).isPresent()));
    }

    private static boolean isClaimed(FileInfo file) {
        return MoveNote.claims(file.etag(), file.notes().pairs());
    }

    /** A step with an unknown outcome says nothing about the change that waits, which has not been sent. */
    private CompletableFuture<Boolean> tryToEnd(RegisterKey register, FileInfo file, CallContext call) {
        CompletableFuture<Boolean> isAnswered = settle(file, call)
                .thenApply(settled -> true)
                .exceptionallyCompose(Futures.recover(
                        KeplerException.class,
                        failure -> completedFuture(!(failure instanceof UnavailableException
                                || failure instanceof IndeterminateException))));
        return isClaimed(file)
                ? isAnswered
                        .thenCompose(any -> findInMove(register, call))
                        .thenApply(now -> now.filter(PathChanges::isClaimed).isEmpty())
                : isAnswered;
    }

    /** A claim names its keys as its file system sees them. A wrapper of the bucket may have changed them. */
    private CompletableFuture<?> settle(FileInfo file, CallContext call) {
        MoveClaim claim = MoveClaim.in(file.notes()).orElseThrow();
        String named = isClaimed(file) ? claim.sourceKey() : claim.targetKey();
        CallContext beside = call.beside(Demand.of(Demand.Kind.JOIN, call.left()));
        if (!file.key().endsWith(named)) {
            return isClaimed(file)
                    ? stepsIn(file.bucket(), "", beside)
                            .thenCompose(steps -> new MoveProtocol(steps).releaseIfStuck(claim, file))
                    : completedFuture(false);
        }
        String prefix = file.key().substring(0, file.key().length() - named.length());
        return stepsIn(file.bucket(), prefix, beside)
                .thenCompose(steps -> steps.find(named)
                        .thenCompose(Futures.ifPresent(now -> settle(steps, now).thenAccept(ended -> {}))));
    }

    /** A wrapper may give the target another prefix than the source. So this node only looks for the copy there, and never makes it. */
    private static CompletableFuture<?> settle(NodeMoveSteps steps, FileInfo file) {
        MoveProtocol moves = new MoveProtocol(steps);
        Optional<MoveClaim> claim = MoveClaim.on(file);
        if (claim.isEmpty()) {
            return moves.deleteSourceOf(file);
        }
        return steps.prefix().isEmpty() ? moves.settle(file, any -> false) : moves.settleWithoutCopy(claim.get(), file);
    }

    private CompletableFuture<NodeMoveSteps> stepsIn(String bucket, String prefix, CallContext call) {
        return files.buckets()
                .require(bucket, call.left())
                .thenApply(record -> new NodeMoveSteps(this, bucket, record, prefix, Optional.empty(), call));
    }
}
