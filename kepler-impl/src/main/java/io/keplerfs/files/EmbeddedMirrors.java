package io.keplerfs.files;

import io.keplerfs.Waiting;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.AsyncCalls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Serves the mirrors to the application of this node. Running calls end when the node closes. Thread-safe.
 *
 * @param mirrors gives those that write with the patience of the caller
 */
record EmbeddedMirrors(Function<Patience, Mirrors> mirrors, AsyncCalls calls)
        implements Mirrors, Waiting.Direct<Mirrors> {
    @Override
    public Mirrors direct() {
        return new EmbeddedMirrors(mirrors, calls.direct());
    }

    @Override
    public CompletableFuture<List<FollowerStatus>> listAsync() {
        return calls.read(Demand.EXEMPT, () -> mirrors.apply(calls.patience()).listAsync());
    }

    @Override
    public CompletableFuture<FollowerStatus> addAsync(String bucket, String target, MirrorOptions options) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).addAsync(bucket, target, options));
    }

    @Override
    public CompletableFuture<FollowerStatus> addWebhookAsync(String bucket, String target, List<EventFilter> filters) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).addWebhookAsync(bucket, target, filters));
    }

    @Override
    public CompletableFuture<FollowerStatus> importRuleAsync(String bucket, String target, Rule rule) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).importRuleAsync(bucket, target, rule));
    }

    @Override
    public CompletableFuture<FollowerStatus> pauseAsync(String bucket, String target) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).pauseAsync(bucket, target));
    }

    @Override
    public CompletableFuture<FollowerStatus> resumeAsync(String bucket, String target) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).resumeAsync(bucket, target));
    }

    @Override
    public CompletableFuture<FollowerStatus> restartAsync(String bucket, String target, Start from) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).restartAsync(bucket, target, from));
    }

    @Override
    public CompletableFuture<List<FollowerStatus.FailedKey>> failedKeysAsync(String bucket, String target) {
        return calls.read(Demand.EXEMPT, () -> mirrors.apply(calls.patience()).failedKeysAsync(bucket, target));
    }

    @Override
    public CompletableFuture<Optional<String>> keyWarningAsync(String bucket, String target) {
        return calls.read(Demand.EXEMPT, () -> mirrors.apply(calls.patience()).keyWarningAsync(bucket, target));
    }

    @Override
    public CompletableFuture<Boolean> removeAsync(String bucket, String target) {
        return calls.write(
                Demand.EXEMPT, (version, patience) -> mirrors.apply(patience).removeAsync(bucket, target));
    }

    @Override
    public String toString() {
        return "Mirrors[embedded]";
    }
}
