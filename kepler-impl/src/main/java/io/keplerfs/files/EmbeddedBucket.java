package io.keplerfs.files;

import io.keplerfs.Bucket;
import io.keplerfs.Conflicts;
import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.ProgressListener;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.wire.PushedStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Serves a bucket from this node. Thread-safe. */
final class EmbeddedBucket implements Bucket, Waiting.Direct<Bucket> {
    private final String name;
    private final NodeContext node;
    private final FileServices services;
    private final ApplicationCalls calls;
    private final AsyncCalls async;

    EmbeddedBucket(String name, NodeContext node, FileServices services, AsyncCalls async) {
        this.name = name;
        this.node = node;
        this.services = services;
        this.calls = node.calls();
        this.async = async;
    }

    @Override
    public Bucket direct() {
        return new EmbeddedBucket(name, node, services, async.direct());
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public FileInfo put(String key, InputStream content, PutOptions options) throws IOException {
        check(key, options);
        UploadSource source = UploadSource.onCaller(name + "/" + key, content, options.progress(), calls);
        return calls.run(
                calls.writing(source.commit()),
                () -> source.waitFor(services.writer().put(name, key, source, options)));
    }

    @Override
    public FileInfo put(String key, byte[] content, PutOptions options) throws KeplerException {
        try {
            return put(key, new ByteArrayInputStream(content), withTotal(options, content.length));
        } catch (KeplerException outcome) {
            throw outcome;
        } catch (IOException impossible) {
            throw new UncheckedIOException("an array cannot fail to be read", impossible);
        }
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, InputStream content, PutOptions options) {
        if (content instanceof PushedStream pushed) {
            return putWithoutWaiting(key, pushed, options, pushed::whenReadable);
        }
        UploadSource source = onWorker(key, content, options, node.workers().blocking());
        return async.upload(source, () -> {
            check(key, options);
            if (!services.workerUploadPermits().tryAcquire()) {
                return CompletableFuture.failedFuture(
                        new UnavailableException(
                                "this node reads the streams of " + FileServices.MOST_WORKER_UPLOADS
                                        + " async puts already. Wait for one of them, or call put, which reads on your own thread"));
            }
            return services.writer()
                    .put(name, key, source, options)
                    .whenComplete(
                            (done, failure) -> services.workerUploadPermits().release());
        });
    }

    @Override
    public CompletableFuture<FileInfo> putAsync(String key, byte[] content, PutOptions options) {
        // A progress function may block, so it runs on a worker, as a stream does.
        if (options.progress() != ProgressListener.NONE) {
            return putAsync(key, new ByteArrayInputStream(content), withTotal(options, content.length));
        }
        if (content.length > node.limits().inlineLimitBytes()) {
            // Reading an array never blocks, so any number of these puts can wait for their turn.
            return putWithoutWaiting(
                    key,
                    new ByteArrayInputStream(content),
                    options,
                    node.workers().hashing());
        }
        return async.write(services.writer().version(options.version()), version -> {
            check(key, options);
            return services.writer().putInline(name, key, content, options, version);
        });
    }

    /** Puts content for which no thread has to wait. */
    private CompletableFuture<FileInfo> putWithoutWaiting(
            String key, InputStream content, PutOptions options, Executor reader) {
        UploadSource source = onWorker(key, content, options, reader);
        return async.upload(source, () -> {
            check(key, options);
            return services.writer().put(name, key, source, options);
        });
    }

    /** A stream does not tell its length, but the progress function should hear it. */
    private static PutOptions withTotal(PutOptions options, long totalBytes) {
        ProgressListener progress = options.progress();
        return progress == ProgressListener.NONE
                ? options
                : options.withProgress((done, unknown) -> progress.onProgress(done, totalBytes));
    }

    /** @param reader reads the content */
    private UploadSource onWorker(String key, InputStream content, PutOptions options, Executor reader) {
        return UploadSource.onWorker(name + "/" + key, content, options.progress(), calls, reader);
    }

    private void check(String key, PutOptions options) throws InvalidRequestException {
        NameRules.checkBucket(name);
        NameRules.checkKey(key);
        NameRules.checkMetadata(options.contentType(), options.metadata());
        refuseFastConditions(options.durability(), WriteCondition.of(options));
    }

    private static void refuseFastConditions(Durability durability, WriteCondition condition)
            throws InvalidRequestException {
        if (durability == Durability.FAST && !condition.isNone()) {
            throw new InvalidRequestException("a fast write asks no other node, so it cannot be conditional. "
                    + "Use durability quorum or all, or drop the condition");
        }
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, GetOptions options) {
        return async.read(() -> {
            NameRules.checkBucket(name);
            NameRules.checkKey(key);
            return find(key, options);
        });
    }

    private CompletableFuture<FileSnapshot> find(String key, GetOptions options) {
        CompletableFuture<BucketRecord> bucket = options.consistency() == Consistency.LOCAL
                ? services.buckets().requireLocal(name, options.timeout())
                : services.buckets().require(name, options.timeout());
        return bucket.thenCompose(record -> {
            RegisterKey register = record.registerOf(name, key);
            return services.versions()
                    .read(register, options.consistency(), options.timeout())
                    .thenCompose(value -> snapshot(register, value, options));
        });
    }

    private CompletableFuture<FileSnapshot> snapshot(RegisterKey register, RegisterValue value, GetOptions options) {
        if (value.absent()) {
            return CompletableFuture.failedFuture(new NotFoundException("there is no file '" + register.key()
                    + "' in bucket '" + name + "'"
                    + (options.consistency() == Consistency.LOCAL ? " as far as this node knows" : "")));
        }
        Manifest manifest = Manifest.of(value);
        return CompletableFuture.completedFuture(new EmbeddedFileSnapshot(
                node,
                manifest.info(register, value),
                manifest,
                options,
                async,
                () -> services.versions().requireCurrent(register, value.id(), options.timeout())));
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(String key, DeleteOptions options) {
        return async.write(services.writer().version(options.version()), version -> {
            NameRules.checkBucket(name);
            NameRules.checkKey(key);
            refuseFastConditions(options.durability(), WriteCondition.of(options));
            return services.writer().delete(name, key, options, version);
        });
    }

    @Override
    public Conflicts conflicts() {
        return new EmbeddedConflicts(this, node, services, async.ordinary());
    }

    @Override
    public CompletableFuture<ListPage> listPageAsync(ListOptions options) {
        return async.read(() -> {
            NameRules.checkBucket(name);
            NameRules.checkPrefix(options.prefix());
            return services.lister().list(name, options);
        });
    }
}
