package io.keplerfs.micrometer.observed;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.PartChoice;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link PartUpload}. */
final class ObservedPartUpload extends ObservedHandle<PartUpload> implements PartUpload {
    ObservedPartUpload(PartUpload delegate, Observer observer) {
        super(delegate, observer, ObservedPartUpload::new);
    }

    @Override
    public String id() {
        return delegate.id();
    }

    @Override
    public PartUploadInfo info() throws KeplerException {
        return observer.call("partUpload.info", delegate::info);
    }

    @Override
    public CompletableFuture<PartUploadInfo> infoAsync() {
        return observer.async("partUpload.info", delegate::infoAsync);
    }

    @Override
    public PartInfo put(int number, byte[] content) throws IOException {
        return observer.call("partUpload.put", () -> delegate.put(number, content));
    }

    @Override
    public PartInfo put(int number, InputStream content, PutOptions options) throws IOException {
        return observer.call("partUpload.put", () -> delegate.put(number, content, options));
    }

    @Override
    public CompletableFuture<PartInfo> putAsync(int number, InputStream content, PutOptions options) {
        return observer.async("partUpload.put", () -> delegate.putAsync(number, content, options));
    }

    @Override
    public PartInfo join(int number, Piece piece, PutOptions options) throws KeplerException {
        return observer.call("partUpload.join", () -> delegate.join(number, piece, options));
    }

    @Override
    public CompletableFuture<PartInfo> joinAsync(int number, Piece piece, PutOptions options) {
        return observer.async("partUpload.join", () -> delegate.joinAsync(number, piece, options));
    }

    @Override
    public List<PartInfo> parts() throws KeplerException {
        return observer.call("partUpload.parts", delegate::parts);
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return observer.async("partUpload.parts", delegate::partsAsync);
    }

    @Override
    public List<PartInfo> partsAfter(int after, int limit) throws KeplerException {
        return observer.call("partUpload.partsAfter", () -> delegate.partsAfter(after, limit));
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAfterAsync(int after, int limit) {
        return observer.async("partUpload.partsAfter", () -> delegate.partsAfterAsync(after, limit));
    }

    @Override
    public FileInfo complete(PutOptions options) throws KeplerException {
        return observer.call("partUpload.complete", () -> delegate.complete(options));
    }

    @Override
    public CompletableFuture<FileInfo> completeAsync(PutOptions options) {
        return observer.async("partUpload.complete", () -> delegate.completeAsync(options));
    }

    @Override
    public FileInfo complete(List<PartChoice> parts, PutOptions options) throws KeplerException {
        return observer.call("partUpload.complete", () -> delegate.complete(parts, options));
    }

    @Override
    public CompletableFuture<FileInfo> completeAsync(List<PartChoice> parts, PutOptions options) {
        return observer.async("partUpload.complete", () -> delegate.completeAsync(parts, options));
    }

    @Override
    public void abort() throws KeplerException {
        observer.run("partUpload.abort", delegate::abort);
    }

    @Override
    public CompletableFuture<Void> abortAsync() {
        return observer.async("partUpload.abort", delegate::abortAsync);
    }

    @Override
    public FileInfo completeFrom(Path source, PutOptions options) throws IOException {
        return observer.call("partUpload.completeFrom", () -> delegate.completeFrom(source, options));
    }
}
