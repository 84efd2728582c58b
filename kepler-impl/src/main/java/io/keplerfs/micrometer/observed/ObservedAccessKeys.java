package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeyPage;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.values.VersionId;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link AccessKeys}. */
final class ObservedAccessKeys extends ObservedHandle<AccessKeys> implements AccessKeys {
    ObservedAccessKeys(AccessKeys delegate, Observer observer) {
        super(delegate, observer, ObservedAccessKeys::new);
    }

    @Override
    public Created create(AccessKeyOptions options) throws KeplerException {
        return observer.call("accessKeys.create", () -> delegate.create(options));
    }

    @Override
    public CompletableFuture<Created> createAsync(AccessKeyOptions options) {
        return observer.async("accessKeys.create", () -> delegate.createAsync(options));
    }

    @Override
    public AccessKey importKey(String id, String secret, AccessKeyOptions options) throws KeplerException {
        return observer.call("accessKeys.importKey", () -> delegate.importKey(id, secret, options));
    }

    @Override
    public CompletableFuture<AccessKey> importKeyAsync(String id, String secret, AccessKeyOptions options) {
        return observer.async("accessKeys.importKey", () -> delegate.importKeyAsync(id, secret, options));
    }

    @Override
    public List<Created> export() throws KeplerException {
        return observer.call("accessKeys.export", delegate::export);
    }

    @Override
    public CompletableFuture<List<Created>> exportAsync() {
        return observer.async("accessKeys.export", delegate::exportAsync);
    }

    @Override
    public List<AccessKey> list() throws KeplerException {
        return observer.call("accessKeys.list", delegate::list);
    }

    @Override
    public CompletableFuture<List<AccessKey>> listAsync() {
        return observer.async("accessKeys.list", delegate::listAsync);
    }

    @Override
    public AccessKeyPage listPage(ListOptions options) throws KeplerException {
        return observer.call("accessKeys.listPage", () -> delegate.listPage(options));
    }

    @Override
    public CompletableFuture<AccessKeyPage> listPageAsync(ListOptions options) {
        return observer.async("accessKeys.listPage", () -> delegate.listPageAsync(options));
    }

    @Override
    public AccessKey get(String id) throws KeplerException {
        return observer.call("accessKeys.get", () -> delegate.get(id));
    }

    @Override
    public CompletableFuture<AccessKey> getAsync(String id) {
        return observer.async("accessKeys.get", () -> delegate.getAsync(id));
    }

    @Override
    public AccessKey change(String id, AccessKeyOptions changes) throws KeplerException {
        return observer.call("accessKeys.change", () -> delegate.change(id, changes));
    }

    @Override
    public CompletableFuture<AccessKey> changeAsync(String id, AccessKeyOptions changes) {
        return observer.async("accessKeys.change", () -> delegate.changeAsync(id, changes));
    }

    @Override
    public void remove(String id) throws KeplerException {
        observer.run("accessKeys.remove", () -> delegate.remove(id));
    }

    @Override
    public CompletableFuture<Void> removeAsync(String id) {
        return observer.async("accessKeys.remove", () -> delegate.removeAsync(id));
    }

    @Override
    public URI signLink(String bucket, String key, Optional<VersionId> version, Duration lifetime)
            throws KeplerException {
        return observer.in(bucket)
                .at(key)
                .call("accessKeys.signLink", () -> delegate.signLink(bucket, key, version, lifetime));
    }

    @Override
    public CompletableFuture<URI> signLinkAsync(
            String bucket, String key, Optional<VersionId> version, Duration lifetime) {
        return observer.in(bucket)
                .at(key)
                .async("accessKeys.signLink", () -> delegate.signLinkAsync(bucket, key, version, lifetime));
    }

    @Override
    public URI signUpload(String bucket, String key, long maxBytes, Duration lifetime) throws KeplerException {
        return observer.in(bucket)
                .at(key)
                .call("accessKeys.signUpload", () -> delegate.signUpload(bucket, key, maxBytes, lifetime));
    }

    @Override
    public CompletableFuture<URI> signUploadAsync(String bucket, String key, long maxBytes, Duration lifetime) {
        return observer.in(bucket)
                .at(key)
                .async("accessKeys.signUpload", () -> delegate.signUploadAsync(bucket, key, maxBytes, lifetime));
    }
}
