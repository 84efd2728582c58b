package io.keplerfs.micrometer.observed;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflicts;
import io.keplerfs.ContentWriter;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileStream;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.Versions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.UnaryOperator;

/** Observes the calls of {@link Bucket}. */
class ObservedBucket extends ObservedHandle<Bucket> implements Bucket {
    ObservedBucket(Bucket delegate, Observer observer) {
        super(delegate, observer, ObservedBucket::of);
    }

    /** Passes the inner calls on if the bucket is one of KeplerFS. */
    static Bucket of(Bucket bucket, Observer observer) {
        return InnerBucket.of(bucket)
                .<Bucket>map(own -> new ObservedInnerBucket(own, observer))
                .orElseGet(() -> new ObservedBucket(bucket, observer));
    }

    @Override
    public String name() {
        return delegate.name();
    }

    @Override
    public FileInfo put(String key, byte[] content) throws KeplerException {
        return observer.at(key).call("put", () -> delegate.put(key, content));
    }

    @Override
    public FileInfo put(String key, byte[] content, PutOptions options) throws KeplerException {
        return observer.at(key).call("put", () -> delegate.put(key, content, options));
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, byte[] content) {
        return observer.at(key).async("put", () -> delegate.putAsync(key, content));
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, byte[] content, PutOptions options) {
        return observer.at(key).async("put", () -> delegate.putAsync(key, content, options));
    }

    @Override
    public FileInfo put(String key, Path source) throws IOException {
        return observer.at(key).call("put", () -> delegate.put(key, source));
    }

    @Override
    public FileInfo put(String key, Path source, PutOptions options) throws IOException {
        return observer.at(key).call("put", () -> delegate.put(key, source, options));
    }

    @Override
    public FileInfo put(String key, InputStream content) throws IOException {
        return observer.at(key).call("put", () -> delegate.put(key, content));
    }

    @Override
    public FileInfo put(String key, InputStream content, PutOptions options) throws IOException {
        return observer.at(key).call("put", () -> delegate.put(key, content, options));
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, InputStream content, PutOptions options) {
        return observer.at(key).async("put", () -> delegate.putAsync(key, content, options));
    }

    @Override
    public FileInfo write(String key, ContentWriter writer) throws IOException {
        return observer.at(key).call("write", () -> delegate.write(key, writer));
    }

    @Override
    public FileInfo write(String key, PutOptions options, ContentWriter writer) throws IOException {
        return observer.at(key).call("write", () -> delegate.write(key, options, writer));
    }

    @Override
    public FileInfo append(String key, InputStream content, PutOptions options) throws IOException {
        return observer.at(key).call("append", () -> delegate.append(key, content, options));
    }

    @Override
    public FileInfo append(String key, byte[] content) throws KeplerException {
        return observer.at(key).call("append", () -> delegate.append(key, content));
    }

    @Override
    public FileInfo append(String key, byte[] content, PutOptions options) throws KeplerException {
        return observer.at(key).call("append", () -> delegate.append(key, content, options));
    }

    @Override
    public FileInfo copy(String from, String to, PutOptions options) throws KeplerException {
        return observer.at(to).call("copy", () -> delegate.copy(from, to, options));
    }

    @Override
    public CompletableFuture<FileInfo> copyAsync(String from, String to, PutOptions options) {
        return observer.at(to).async("copy", () -> delegate.copyAsync(from, to, options));
    }

    @Override
    public List<CopyResult> copyBatch(List<Copy> copies) throws KeplerException {
        return observer.call("copyBatch", () -> delegate.copyBatch(copies));
    }

    @Override
    public CompletableFuture<List<CopyResult>> copyBatchAsync(List<Copy> copies) {
        return observer.async("copyBatch", () -> delegate.copyBatchAsync(copies));
    }

    @Override
    public FileInfo move(String from, String to) throws KeplerException {
        return observer.at(to).call("move", () -> delegate.move(from, to));
    }

    @Override
    public FileInfo move(String from, String to, PutOptions options) throws KeplerException {
        return observer.at(to).call("move", () -> delegate.move(from, to, options));
    }

    @Override
    public FileInfo join(String key, List<Piece> pieces, PutOptions options) throws KeplerException {
        return observer.at(key).call("join", () -> delegate.join(key, pieces, options));
    }

    @Override
    public CompletableFuture<FileInfo> joinAsync(String key, List<Piece> pieces, PutOptions options) {
        return observer.at(key).async("join", () -> delegate.joinAsync(key, pieces, options));
    }

    @Override
    public PartUpload beginParts(String key, PutOptions options) throws KeplerException {
        return observer.at(key).call("beginParts", () -> delegate.beginParts(key, options), ObservedPartUpload::new);
    }

    @Override
    public CompletableFuture<PartUpload> beginPartsAsync(String key, PutOptions options) {
        return observer.at(key)
                .async("beginParts", () -> delegate.beginPartsAsync(key, options), ObservedPartUpload::new);
    }

    @Override
    public PartUploads partUploads() {
        return new ObservedPartUploads(delegate.partUploads(), observer);
    }

    @Override
    public byte[] get(String key) throws KeplerException {
        return observer.at(key).call("get", () -> delegate.get(key));
    }

    @Override
    public CompletableFuture<byte[]> getAsync(String key) {
        return observer.at(key).async("get", () -> delegate.getAsync(key));
    }

    @Override
    public FileInfo get(String key, Path target) throws IOException {
        return observer.at(key).call("get", () -> delegate.get(key, target));
    }

    @Override
    public FileStream open(String key) throws KeplerException {
        return observer.at(key).call("open", () -> delegate.open(key), ObservedStream::ofFile);
    }

    @Override
    public FileStream open(String key, GetOptions options) throws KeplerException {
        return observer.at(key).call("open", () -> delegate.open(key, options), ObservedStream::ofFile);
    }

    @Override
    public FileSnapshot snapshot(String key, GetOptions options) throws KeplerException {
        return observer.at(key).call("snapshot", () -> delegate.snapshot(key, options), ObservedFileSnapshot::of);
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, GetOptions options) {
        return observer.at(key).async("snapshot", () -> delegate.snapshotAsync(key, options), ObservedFileSnapshot::of);
    }

    @Override
    public boolean exists(String key) throws KeplerException {
        return observer.at(key).call("exists", () -> delegate.exists(key));
    }

    @Override
    public Optional<FileInfo> find(String key) throws KeplerException {
        return observer.at(key).call("find", () -> delegate.find(key));
    }

    @Override
    public CompletableFuture<Optional<FileInfo>> findAsync(String key) {
        return observer.at(key).async("find", () -> delegate.findAsync(key));
    }

    @Override
    public FileInfo head(String key, GetOptions options) throws KeplerException {
        return observer.at(key).call("head", () -> delegate.head(key, options));
    }

    @Override
    public CompletableFuture<FileInfo> headAsync(String key, GetOptions options) {
        return observer.at(key).async("head", () -> delegate.headAsync(key, options));
    }

    @Override
    public boolean delete(String key) throws KeplerException {
        return observer.at(key).call("delete", () -> delegate.delete(key));
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(String key) {
        return observer.at(key).async("delete", () -> delegate.deleteAsync(key));
    }

    @Override
    public boolean delete(String key, DeleteOptions options) throws KeplerException {
        return observer.at(key).call("delete", () -> delegate.delete(key, options));
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(String key, DeleteOptions options) {
        return observer.at(key).async("delete", () -> delegate.deleteAsync(key, options));
    }

    @Override
    public int deleteAll(Collection<String> keys) throws KeplerException {
        return observer.call("deleteAll", () -> delegate.deleteAll(keys));
    }

    @Override
    public List<DeleteResult> deleteBatch(List<Deletion> deletions) throws KeplerException {
        return observer.call("deleteBatch", () -> delegate.deleteBatch(deletions));
    }

    @Override
    public CompletableFuture<List<DeleteResult>> deleteBatchAsync(List<Deletion> deletions) {
        return observer.async("deleteBatch", () -> delegate.deleteBatchAsync(deletions));
    }

    @Override
    public long countExpired(ExpiryRule rule, Instant time) throws KeplerException {
        return observer.call("countExpired", () -> delegate.countExpired(rule, time));
    }

    @Override
    public CompletableFuture<ExpiryPage> dryRunExpiryAsync(ExpiryRule rule, Instant time, Optional<String> after) {
        return observer.async("dryRunExpiry", () -> delegate.dryRunExpiryAsync(rule, time, after));
    }

    @Override
    public ListPage listPage(ListOptions options) throws KeplerException {
        return observer.call("listPage", () -> delegate.listPage(options));
    }

    @Override
    public CompletableFuture<ListPage> listPageAsync(ListOptions options) {
        return observer.async("listPage", () -> delegate.listPageAsync(options));
    }

    @Override
    public Flow.Publisher<Change> changes(Optional<String> cursor) {
        return delegate.changes(cursor);
    }

    @Override
    public ChangePage changePage(Optional<String> cursor) throws KeplerException {
        return observer.call("changePage", () -> delegate.changePage(cursor));
    }

    @Override
    public CompletableFuture<ChangePage> changePageAsync(Optional<String> cursor) {
        return observer.async("changePage", () -> delegate.changePageAsync(cursor));
    }

    @Override
    public Conflicts conflicts() {
        return new ObservedConflicts(delegate.conflicts(), observer);
    }

    @Override
    public Versions versions() {
        return new ObservedVersions(delegate.versions(), observer);
    }

    @Override
    public FileInfo annotate(String key, Optional<VersionId> version, UnaryOperator<Notes> change)
            throws KeplerException {
        return observer.at(key).call("annotate", () -> delegate.annotate(key, version, change));
    }

    @Override
    public CompletableFuture<FileInfo> annotateAsync(
            String key, Optional<VersionId> version, UnaryOperator<Notes> change) {
        return observer.at(key).async("annotate", () -> delegate.annotateAsync(key, version, change));
    }
}
