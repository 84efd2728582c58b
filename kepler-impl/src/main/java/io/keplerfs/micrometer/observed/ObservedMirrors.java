package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link Mirrors}. */
final class ObservedMirrors extends ObservedHandle<Mirrors> implements Mirrors {
    ObservedMirrors(Mirrors delegate, Observer observer) {
        super(delegate, observer, ObservedMirrors::new);
    }

    @Override
    public FollowerStatus importRule(String bucket, String target, Rule rule) throws KeplerException {
        return observer.in(bucket).call("mirrors.importRule", () -> delegate.importRule(bucket, target, rule));
    }

    @Override
    public CompletableFuture<FollowerStatus> importRuleAsync(String bucket, String target, Rule rule) {
        return observer.in(bucket).async("mirrors.importRule", () -> delegate.importRuleAsync(bucket, target, rule));
    }

    @Override
    public List<FollowerStatus> list() throws KeplerException {
        return observer.call("mirrors.list", delegate::list);
    }

    @Override
    public CompletableFuture<List<FollowerStatus>> listAsync() {
        return observer.async("mirrors.list", delegate::listAsync);
    }

    @Override
    public FollowerStatus add(String bucket, String target, MirrorOptions options) throws KeplerException {
        return observer.in(bucket).call("mirrors.add", () -> delegate.add(bucket, target, options));
    }

    @Override
    public CompletableFuture<FollowerStatus> addAsync(String bucket, String target, MirrorOptions options) {
        return observer.in(bucket).async("mirrors.add", () -> delegate.addAsync(bucket, target, options));
    }

    @Override
    public Optional<String> keyWarning(String bucket, String target) throws KeplerException {
        return observer.in(bucket).call("mirrors.keyWarning", () -> delegate.keyWarning(bucket, target));
    }

    @Override
    public CompletableFuture<Optional<String>> keyWarningAsync(String bucket, String target) {
        return observer.in(bucket).async("mirrors.keyWarning", () -> delegate.keyWarningAsync(bucket, target));
    }

    @Override
    public FollowerStatus addWebhook(String bucket, String target, List<EventFilter> filters) throws KeplerException {
        return observer.in(bucket).call("mirrors.addWebhook", () -> delegate.addWebhook(bucket, target, filters));
    }

    @Override
    public CompletableFuture<FollowerStatus> addWebhookAsync(String bucket, String target, List<EventFilter> filters) {
        return observer.in(bucket).async("mirrors.addWebhook", () -> delegate.addWebhookAsync(bucket, target, filters));
    }

    @Override
    public FollowerStatus pause(String bucket, String target) throws KeplerException {
        return observer.in(bucket).call("mirrors.pause", () -> delegate.pause(bucket, target));
    }

    @Override
    public CompletableFuture<FollowerStatus> pauseAsync(String bucket, String target) {
        return observer.in(bucket).async("mirrors.pause", () -> delegate.pauseAsync(bucket, target));
    }

    @Override
    public FollowerStatus resume(String bucket, String target) throws KeplerException {
        return observer.in(bucket).call("mirrors.resume", () -> delegate.resume(bucket, target));
    }

    @Override
    public CompletableFuture<FollowerStatus> resumeAsync(String bucket, String target) {
        return observer.in(bucket).async("mirrors.resume", () -> delegate.resumeAsync(bucket, target));
    }

    @Override
    public FollowerStatus restart(String bucket, String target, Start from) throws KeplerException {
        return observer.in(bucket).call("mirrors.restart", () -> delegate.restart(bucket, target, from));
    }

    @Override
    public CompletableFuture<FollowerStatus> restartAsync(String bucket, String target, Start from) {
        return observer.in(bucket).async("mirrors.restart", () -> delegate.restartAsync(bucket, target, from));
    }

    @Override
    public List<FollowerStatus.FailedKey> failedKeys(String bucket, String target) throws KeplerException {
        return observer.in(bucket).call("mirrors.failedKeys", () -> delegate.failedKeys(bucket, target));
    }

    @Override
    public CompletableFuture<List<FollowerStatus.FailedKey>> failedKeysAsync(String bucket, String target) {
        return observer.in(bucket).async("mirrors.failedKeys", () -> delegate.failedKeysAsync(bucket, target));
    }

    @Override
    public boolean remove(String bucket, String target) throws KeplerException {
        return observer.in(bucket).call("mirrors.remove", () -> delegate.remove(bucket, target));
    }

    @Override
    public CompletableFuture<Boolean> removeAsync(String bucket, String target) {
        return observer.in(bucket).async("mirrors.remove", () -> delegate.removeAsync(bucket, target));
    }
}
