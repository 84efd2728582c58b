package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;

import io.keplerfs.Waiting;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.json.MirrorJson;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Shows and changes mirrors over HTTP. Thread-safe. */
record RemoteMirrors(RequestFactory requests, GatewayClient client) implements Mirrors, Waiting.Direct<Mirrors> {
    @Override
    public Mirrors direct() {
        return new RemoteMirrors(requests, client.direct());
    }

    @Override
    public CompletableFuture<List<FollowerStatus>> listAsync() {
        return client.fetch(
                () -> requests.read("list the mirrors", ApiUrls.path("v1/mirrors")), as(MirrorJson.FOLLOWERS));
    }

    @Override
    public CompletableFuture<FollowerStatus> addAsync(String bucket, String target, MirrorOptions options) {
        return client.write(
                () -> requests.change(
                        "add a mirror of " + bucket,
                        requests.call("PUT", ApiUrls.mirror(bucket, target, ""), MirrorJson.OPTIONS.tree(options))),
                as(MirrorJson.FOLLOWER));
    }

    @Override
    public CompletableFuture<FollowerStatus> addWebhookAsync(String bucket, String target, List<EventFilter> filters) {
        return client.write(
                () -> requests.change(
                        "add a webhook of " + bucket,
                        requests.call(
                                "PUT", ApiUrls.mirror(bucket, target, "/webhook"), MirrorJson.FILTERS.tree(filters))),
                as(MirrorJson.FOLLOWER));
    }

    @Override
    public CompletableFuture<FollowerStatus> importRuleAsync(String bucket, String target, Rule rule) {
        return client.write(
                () -> requests.change(
                        "add a " + rule.kind().word() + " of " + bucket,
                        requests.call("PUT", ApiUrls.mirror(bucket, target, "/rule"), MirrorJson.RULE.tree(rule))),
                as(MirrorJson.FOLLOWER));
    }

    @Override
    public CompletableFuture<FollowerStatus> pauseAsync(String bucket, String target) {
        return client.write(() -> requests.changeMirror(bucket, target, "pause"), as(MirrorJson.FOLLOWER));
    }

    @Override
    public CompletableFuture<FollowerStatus> resumeAsync(String bucket, String target) {
        return client.write(() -> requests.changeMirror(bucket, target, "resume"), as(MirrorJson.FOLLOWER));
    }

    @Override
    public CompletableFuture<FollowerStatus> restartAsync(String bucket, String target, Start from) {
        return client.write(() -> requests.restartMirror(bucket, target, from), as(MirrorJson.FOLLOWER));
    }

    @Override
    public CompletableFuture<List<FollowerStatus.FailedKey>> failedKeysAsync(String bucket, String target) {
        return client.fetch(
                () -> requests.read("list the failed keys of " + bucket, ApiUrls.mirror(bucket, target, "/failed")),
                as(MirrorJson.FAILED_KEYS));
    }

    @Override
    public CompletableFuture<Optional<String>> keyWarningAsync(String bucket, String target) {
        return client.fetch(
                () -> requests.read(
                        "check the key of target " + target, ApiUrls.mirror(bucket, target, "/key-warning")),
                as(MirrorJson.KEY_WARNING));
    }

    @Override
    public CompletableFuture<Boolean> removeAsync(String bucket, String target) {
        return client.write(
                () -> requests.change(
                        "remove the mirror of " + bucket, requests.call("DELETE", ApiUrls.mirror(bucket, target, ""))),
                as(MirrorJson.REMOVED));
    }

    @Override
    public String toString() {
        return "Mirrors[" + client + "]";
    }
}
