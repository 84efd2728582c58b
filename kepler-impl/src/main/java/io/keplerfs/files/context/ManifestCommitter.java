package io.keplerfs.files.context;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.ManifestCatchUp.EarlyHints;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Makes a value the newest of its register, and turns the result into the outcome that callers are promised. Thread-safe. */
public record ManifestCommitter(
        Views views, Registers registers, Rpc rpc, LocalDisk disk, ManifestCatchUp manifestCatchUp) {

    public CompletableFuture<VersionId> newId() {
        return registers.newVersion();
    }

    /** Tells from now on whether this node has moved to another cluster. Its owners cannot tell what became of an earlier attempt. */
    public BooleanSupplier watchCluster() {
        Optional<UUID> before = views.clusterId();
        return () -> before.isPresent() && !views.clusterId().equals(before);
    }

    /** Commits a change of a record under a new id, which the caller need not know. */
    public CompletableFuture<ChangeResult.Done> commit(RegisterKey key, ChangeFunction change, Duration timeout) {
        return registers
                .chosenOrNewVersion(Optional.empty())
                .thenCompose(id ->
                        commit(key, id, change, timeout).whenComplete((done, failure) -> registers.ended(id, failure)));
    }

    /** Commits the first attempt to change a record of a reserved bucket, on a majority. */
    public CompletableFuture<ChangeResult.Done> commit(
            RegisterKey key, VersionId version, ChangeFunction change, Duration timeout) {
        return commit(key, version, change, Terms.quorum(BallotWindow.ANY, timeout));
    }

    /** Commits a change. Fails with the public exception type of the outcome. */
    public CompletableFuture<ChangeResult.Done> commit(
            RegisterKey key, VersionId version, ChangeFunction change, Terms terms) {
        return change(key, version, change, terms).thenCompose(result -> require(key, version, result));
    }

    /** Commits a change, and leaves it to the caller what a result other than Done means. */
    public CompletableFuture<ChangeResult> change(
            RegisterKey key, VersionId version, ChangeFunction change, Terms terms) {
        return views.awaitOwnership(terms.timeout())
                .thenCompose(ready -> hinted(key, version, registers.change(key, version, change, terms)));
    }

    /** The change that removes a record if there is one, and tells whether there was. */
    public static ChangeFunction removal(AtomicBoolean existed) {
        return current -> {
            existed.set(!current.absent());
            return current.absent() ? new ChangeFunction.Keep() : new ChangeFunction.Write(new byte[0], true);
        };
    }

    /** Commits a write that any number of nodes may have committed before, however long ago. The change must recognise that. */
    public CompletableFuture<ChangeResult.Done> repeat(
            RegisterKey key, VersionId version, ChangeFunction change, Duration timeout) {
        return repeat(key, version, change, Terms.quorum(BallotWindow.ANY, timeout))
                .thenCompose(result -> require(key, version, result));
    }

    public CompletableFuture<ChangeResult> repeat(
            RegisterKey key, VersionId version, ChangeFunction change, Terms terms) {
        return hinted(key, version, registers.repeat(key, version, change, terms));
    }

    private CompletableFuture<ChangeResult> hinted(
            RegisterKey key, VersionId version, CompletableFuture<ChangeResult> change) {
        EarlyHints early = manifestCatchUp.hintEarly(key);
        return change.thenCompose(result -> result instanceof ChangeResult.Done done
                ? hintMissing(key, done, early)
                        .handle((hinted, failure) -> failure == null
                                ? result
                                : new ChangeResult.Indeterminate(notRecorded(version, failure)))
                : CompletableFuture.completedFuture(result));
    }

    /** Fails with the public exception type of the result, unless that is Done. */
    public static CompletableFuture<ChangeResult.Done> require(
            RegisterKey key, VersionId version, ChangeResult result) {
        return result instanceof ChangeResult.Done done
                ? CompletableFuture.completedFuture(done)
                : failedFuture(exceptionOf(key, version, result));
    }

    /** The one place where a result other than Done becomes a public exception. */
    public static KeplerException exceptionOf(RegisterKey key, VersionId version, ChangeResult result) {
        if (result instanceof ChangeResult.Rejected rejected) {
            return rejected.error();
        } else if (result instanceof ChangeResult.Refused refused) {
            return refusal(key, refused.reason(), refused.current());
        } else if (result instanceof ChangeResult.Indeterminate unknown && unknown.isForgotten()) {
            return IndeterminateException.forgotten(result.reason(), version);
        }
        return result instanceof ChangeResult.Unavailable
                ? new UnavailableException(result.reason())
                : new IndeterminateException(result.reason(), version);
    }

    /** Owners that are down get a hint before the caller is told, slow ones only if they never answer. */
    private CompletableFuture<Void> hintMissing(RegisterKey key, ChangeResult.Done done, EarlyHints early) {
        List<NodeId> down = new ArrayList<>(done.unacked());
        down.removeIf(rpc::reachable);
        done.missing().thenAccept(missing -> {
            List<NodeId> slow = new ArrayList<>(missing);
            slow.removeAll(down);
            manifestCatchUp.hint(key, slow, "no ack at commit");
        });
        List<NodeId> late = down.stream().filter(owner -> !early.covers(owner)).toList();
        CompletableFuture<Void> hinted = manifestCatchUp.hint(key, late, ManifestCatchUp.DOWN);
        return disk.durableUnlessDiskHangs(
                late.size() == down.size() ? hinted : CompletableFuture.allOf(early.durable(), hinted));
    }

    /** The write is committed, but on fewer owners than promised. The caller must take it neither for done nor for undone. */
    public static String notRecorded(VersionId version, Throwable thrown) {
        Throwable failure = Objects.requireNonNullElse(CompletionFailures.unwrap(thrown), thrown);
        return "version " + version + " is stored on a majority, but this node could not record which owners"
                + " still lack it: " + failure.getMessage() + ". Repeating it is safe";
    }

    /** Tells the stored fencing token too. Registers of reserved buckets have none. */
    public static PreconditionFailedException refusal(RegisterKey key, String reason, RegisterValue current) {
        OptionalLong token = key.bucket().startsWith("$") ? OptionalLong.empty() : Manifest.tokenOf(current);
        return new PreconditionFailedException(name(key) + ": " + reason, token, null);
    }

    public static String name(RegisterKey key) {
        return BucketNames.bucketOf(key.bucket()) + "/" + Escapes.visible(key.key());
    }
}
