package io.keplerfs.files.content;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Commits the chunks of one upload to a register, and decides what becomes of their references. */
public final class UploadCommit {
    private final NodeContext node;
    private final RunningUploads uploads;
    private final RegisterKey register;
    private final Upload upload;

    /**
     * Whether a committed version has the upload already. Its references then end with the last version that has it, whatever becomes of
     * this commit. The new ones stay intents for a day, because a confirmation would rewrite all of them.
     */
    private final boolean isExtended;

    private volatile boolean mayAppear;

    UploadCommit(NodeContext node, RunningUploads uploads, RegisterKey register, Upload upload, boolean isExtended) {
        this.isExtended = isExtended;
        this.node = node;
        this.uploads = uploads;
        this.register = register;
        this.upload = upload;
    }

    public Upload upload() {
        return upload;
    }

    /**
     * The point of no return: from here on the chunks may be needed, even if this node crashes. The hints become durable meanwhile.
     * Called on the loop, where it also completes.
     *
     * @param commit writes the register, under one of these ballots
     */
    public <T> CompletableFuture<T> run(
            VersionId version,
            Manifest manifest,
            Function<BallotWindow, CompletableFuture<T>> commit,
            Function<T, ChangeResult.Done> doneOf) {
        mayAppear = true;
        upload.hintLacking();
        // An extended upload needs no time limit. The condition of its commit proves that it was not released.
        return commit.apply(
                        isExtended
                                ? BallotWindow.ANY
                                : UploadIdGenerator.commitBallots(
                                        manifest.upload(), node.limits().longestUpload()))
                .exceptionallyCompose(
                        failure -> failedFuture(outcome(version, manifest, CompletionFailures.unwrap(failure))))
                .thenCompose(done ->
                        followOwners(version, manifest, doneOf.apply(done)).thenApply(stored -> done))
                .thenCompose(done -> upload.awaitHints(manifest)
                        .exceptionallyCompose(failure -> failedFuture(new IndeterminateException(
                                ManifestCommitter.notRecorded(version, failure),
                                version,
                                CompletionFailures.unwrap(failure))))
                        .thenApplyAsync(hinted -> done, node.loop()::execute))
                .whenComplete((committed, failure) -> {
                    if (isExtended) {
                        return;
                    }
                    ChangeResult.Done done = committed == null ? null : doneOf.apply(committed);
                    if (done != null && Manifest.isOf(done.value(), manifest.upload())) {
                        node.chunkHandoff().references().confirm(manifest.upload(), upload.owners());
                    } else if (done != null && done.superseded()) {
                        // No attempt can surface any more. No owner has seen this version if it shared its accept.
                        node.chunkHandoff().references().confirm(manifest.upload(), upload.owners());
                        node.queue()
                                .add(List.of(ReleaseTask.replaced(node.queue(), register, version, manifest)
                                        .delayedBy(ReleaseTask.CONFIRMATION_TIME)));
                    } else if (mayAppear) {
                        // The outcome is unknown, or an earlier try was committed with chunks of its own.
                        node.queue()
                                .add(List.of(ReleaseTask.ended(
                                        node.queue(), register, version, manifest, node.nowMillis())));
                    }
                });
    }

    /** The commit may have been the first to tell this node of a later stage. */
    private CompletableFuture<Void> followOwners(VersionId version, Manifest manifest, ChangeResult.Done done) {
        if (!Manifest.isOf(done.value(), manifest.upload())) {
            return CompletableFuture.completedFuture(null);
        }
        return upload.followOwnersAfterCommit(manifest).exceptionallyCompose(failure -> {
            Throwable cause = CompletionFailures.unwrap(failure);
            String message = "version " + version + " is committed, but the owners of its chunks have changed, and"
                    + " too few of the new ones have them yet (" + cause + "). Repeating it is safe";
            return failedFuture(outcome(version, manifest, new IndeterminateException(message, version, cause)));
        });
    }

    /** Only a refusal proves that the chunks are not needed. */
    private Throwable outcome(VersionId version, Manifest manifest, @Nullable Throwable failure) {
        if (failure instanceof KeplerException && !(failure instanceof IndeterminateException)) {
            mayAppear = false;
            return failure;
        }
        // Nobody waits for these hints, but the file needs them if it appears.
        upload.awaitHints(manifest);
        String unknown = "the outcome of the commit of version " + version + " is unknown (" + failure + ")";
        return failure instanceof IndeterminateException
                ? failure
                : new IndeterminateException(unknown + ". It may still appear. Repeating it is safe", version, failure);
    }

    /** For a fast write. One in doubt may still be delivered at any time, so only the age of its references ends it. */
    public void keepReferences() {
        mayAppear = true;
    }

    /** Called after each attempt, whether the upload was committed or not. */
    public void end() {
        if (isExtended) {
            return;
        }
        uploads.end(upload);
        if (!mayAppear) {
            upload.abandon();
        }
    }
}
