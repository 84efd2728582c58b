package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.commit.FileEdits;
import io.keplerfs.files.commit.RightOfWay;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveProtocol;
import io.keplerfs.inner.PathChange;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Admits the changes that file systems leave to this node, and ends the moves that appends meet. {@link PathCall} runs one change. Thread-safe. */
public record PathChanges(
        NodeContext node,
        FileCommitter files,
        FileJoiner joiner,
        FileEdits edits,
        Lister lister,
        RightOfWay rightOfWay,
        SpentIds spent)
        implements FileAppender.Moves {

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
        }
        int requestHash = Objects.hash(bucket, key, change);
        if (spent.isDone(id, requestHash)) {
            return completedFuture(id);
        }
        return stepsIn(bucket, "", call)
                .thenCompose(steps -> new PathCall(steps, key, change, options, id).run())
                .thenApply(done -> {
                    if (options.version().isPresent()) {
                        spent.noteDone(id, requestHash);
                    }
                    return id;
                })
                .exceptionallyCompose(failure -> options.version().isPresent() && isFinal(failure)
                        ? spent.spend(id).thenCompose(told -> CompletableFuture.failedFuture(failure))
                        : CompletableFuture.failedFuture(failure));
    }

    /** After the other failures, the caller may send the same id again. */
    private static boolean isFinal(Throwable failure) {
        Throwable outcome = CompletionFailures.unwrap(failure);
        return !(outcome instanceof IndeterminateException || outcome instanceof UnavailableException);
    }

    /** A claim names its keys as its file system sees them. This node can follow a wrapper that adds a prefix, and no other. */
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
                        .thenCompose(Futures.ifPresent(now -> MoveClaim.on(now).isPresent()
                                ? new MoveProtocol(steps)
                                        .settle(now, claim -> false)
                                        .thenAccept(left -> {})
                                : new MoveProtocol(steps).deleteSourceOf(now).thenAccept(deleted -> {}))));
    }

    private CompletableFuture<NodeMoveSteps> stepsIn(String bucket, String prefix, CallContext call) {
        return files.buckets()
                .require(bucket, call.left())
                .thenApply(record -> new NodeMoveSteps(this, bucket, record, prefix, Optional.empty(), call));
    }
}
