package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Times;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.commit.FileEdits;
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
        implements FileAppender.Moves {
    /** A living mover needs a few round trips. */
    private static final Duration SLOWEST_MOVE = Duration.ofSeconds(4);

    static final Duration BETWEEN_LOOKS = Duration.ofMillis(50);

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
        // Nobody can repeat a request whose id this node has made.
        CompletableFuture<?> changed = options.version().isPresent()
                ? spent.once(id, Objects.hash(bucket, key, change), attempt)
                : attempt.get();
        return changed.thenApply(done -> id);
    }

    /** How long a change waits for a move that this node cannot end. */
    static Deadline patience(NodeContext node, CallContext call) {
        return Deadline.after(node.loop(), Times.min(SLOWEST_MOVE, call.left().dividedBy(2)));
    }

    /** Ends the move of a version. Completes with false if the claim stays, because it must not block its file for good. */
    public CompletableFuture<Boolean> awaitMove(RegisterKey register, VersionId source, CallContext call) {
        return awaitMove(register, source, patience(node, call), call);
    }

    private CompletableFuture<Boolean> awaitMove(
            RegisterKey register, VersionId source, Deadline patience, CallContext call) {
        return files.versions().newest(register, call.left()).thenCompose(value -> {
            Optional<FileInfo> claimed = StoredVersion.current(value)
                    .map(version -> version.info(register))
                    .filter(file -> file.version().equals(source)
                            && MoveNote.claims(file.etag(), file.notes().pairs()));
            if (claimed.isEmpty() || patience.isOver() || call.isOver()) {
                return completedFuture(claimed.isEmpty());
            }
            return settle(register, claimed.get(), call)
                    .thenApply(settled -> true)
                    .exceptionallyCompose(Futures.fallback(InvalidRequestException.class, false))
                    .exceptionallyCompose(Futures.fallback(ForbiddenException.class, false))
                    .thenComposeAsync(tried -> node.loop().elapsed(BETWEEN_LOOKS), node.loop()::execute)
                    .thenCompose(later -> awaitMove(register, source, patience, call));
        });
    }

    /** A claim names its keys as its file system sees them. A wrapper of the bucket may have changed them. */
    @Override
    public CompletableFuture<?> settle(RegisterKey register, FileInfo file, CallContext call) {
        Optional<String> named = MoveClaim.in(file.notes())
                .map(claim -> claim.source().equals(file.version()) ? claim.sourceKey() : claim.targetKey())
                .filter(file.key()::endsWith);
        if (named.isEmpty()) {
            return completedFuture(false);
        }
        String prefix =
                file.key().substring(0, file.key().length() - named.get().length());
        return stepsIn(file.bucket(), prefix, call.beside(Demand.of(Demand.Kind.JOIN, call.left())))
                .thenCompose(steps -> steps.find(named.get())
                        .thenCompose(Futures.ifPresent(now -> settle(steps, now).thenAccept(ended -> {}))));
    }

    /** A wrapper may give the target another prefix than the source. So this node only looks for the copy there, and never makes it. */
    private static CompletableFuture<?> settle(NodeMoveSteps steps, FileInfo file) {
        MoveProtocol moves = new MoveProtocol(steps);
        Optional<MoveClaim> claim = MoveClaim.on(file);
        if (claim.isEmpty()) {
            return moves.deleteSourceOf(file);
        } else if (steps.prefix().isEmpty()) {
            return moves.settle(file, any -> false);
        }
        return steps.find(claim.get().targetKey())
                .thenCompose(target -> target.map(moves::deleteSourceOf).orElseGet(() -> completedFuture(false)));
    }

    private CompletableFuture<NodeMoveSteps> stepsIn(String bucket, String prefix, CallContext call) {
        return files.buckets()
                .require(bucket, call.left())
                .thenApply(record -> new NodeMoveSteps(this, bucket, record, prefix, Optional.empty(), call));
    }
}
