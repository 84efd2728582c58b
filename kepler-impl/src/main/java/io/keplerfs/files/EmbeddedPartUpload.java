package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.Throwables;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartChoice;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadInfo.State;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.CallerThread;
import io.keplerfs.files.context.PutContent;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.write.FileJoiner;
import io.keplerfs.files.write.PartCompletion;
import io.keplerfs.files.write.PartUploadRecord;
import io.keplerfs.files.write.PartUploadRecords;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Serves one upload in parts from this node. Thread-safe.
 *
 * @param name as the caller has given it, with the name of the bucket in place of its space
 */
record EmbeddedPartUpload(PartUploadName name, FileServices services, AsyncCalls async)
        implements PartUpload, Waiting.Direct<PartUpload> {
    private static final Duration TIMEOUT = PutOptions.DEFAULT_TIMEOUT;

    @Override
    public PartUpload direct() {
        return new EmbeddedPartUpload(name, services, async.direct());
    }

    @Override
    public String id() {
        return name.id();
    }

    @Override
    public CompletableFuture<PartUploadInfo> infoAsync() {
        return async.read(
                Demand.RECORD,
                call -> find(call)
                        .thenCompose(
                                upload -> read(upload).thenApply(record -> services.partUploads.info(upload, record))));
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return partsAfterAsync(0, MAX_PARTS);
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAfterAsync(int after, int limit) {
        return async.read(Demand.LISTING, call -> {
            if (after < 0 || limit < 1 || limit > MAX_PARTS) {
                throw new InvalidRequestException("parts after " + after + ", at most " + limit
                        + ": the number must be at least 0, and the limit 1 to " + MAX_PARTS);
            }
            return find(call)
                    .thenCompose(upload -> read(upload)
                            .thenCompose(record -> record.state() == State.DONE || after >= MAX_PARTS
                                    ? completedFuture(List.of())
                                    : services.parts.list(upload, after, limit, TIMEOUT)));
        });
    }

    /** Completes with the name of the upload in the space of its bucket. */
    private CompletableFuture<PartUploadName> find(CallContext call) throws InvalidRequestException {
        name.check();
        return services.buckets
                .spaceOf(name.bucket(), call.left())
                .thenApply(space -> new PartUploadName(space, name.key(), name.id()));
    }

    private CompletableFuture<PartUploadRecord> read(PartUploadName upload) {
        return services.partUploads
                .read(upload, TIMEOUT)
                .thenCompose(found -> PartUploadRecords.require(upload, found));
    }

    @Override
    public PartInfo put(int number, InputStream content, PutOptions options) throws IOException {
        CallerThread caller = new CallerThread();
        return caller.waitFor(put(async.direct(), number, new PutContent.Stream(content, caller), options));
    }

    @Override
    public CompletableFuture<PartInfo> putAsync(int number, InputStream content, PutOptions options) {
        return put(async, number, new PutContent.Stream(content, null), options);
    }

    private CompletableFuture<PartInfo> put(AsyncCalls calls, int number, PutContent content, PutOptions options) {
        Demand demand = Demand.of(Demand.Kind.STREAM, options)
                .named("", name.bucket(), name.key() + ", upload " + name.id())
                .saving(Demand.Saves.NOTHING);
        return calls.put(demand, Optional.empty(), content, call -> {
            check(options);
            UploadSource source =
                    new UploadSource(content, options, call, services.put.node().workers());
            return find(call)
                    .thenCompose(upload -> source.inTurn(() -> services.parts.put(upload, number, source, options)));
        });
    }

    @Override
    public CompletableFuture<PartInfo> joinAsync(int number, Piece piece, PutOptions options) {
        return async.write(Demand.of(Demand.Kind.JOIN, options), (unused, call) -> {
            check(options);
            NameRules.checkPieces(List.of(piece));
            return find(call).thenCompose(upload -> services.parts.join(upload, number, piece, options, call));
        });
    }

    @Override
    public CompletableFuture<FileInfo> completeAsync(PutOptions options) {
        return async.write(
                demandOfCompletion(options),
                options.version(),
                (version, call) -> complete(Optional.empty(), options, version, call));
    }

    @Override
    public CompletableFuture<FileInfo> completeAsync(List<PartChoice> parts, PutOptions options) {
        List<PartChoice> fixed = List.copyOf(parts);
        return async.write(
                demandOfCompletion(options),
                options.version(),
                (version, call) -> complete(Optional.of(PartCompletion.tagsOf(fixed)), options, version, call));
    }

    private Demand demandOfCompletion(PutOptions options) {
        return Demand.of(Demand.Kind.JOIN, options)
                .named("", name.bucket(), name.key())
                .ofFileWith(options);
    }

    private CompletableFuture<FileInfo> complete(
            Optional<SortedMap<Integer, String>> choice, PutOptions options, VersionId version, CallContext call)
            throws InvalidRequestException {
        check(options);
        return find(call)
                .thenCompose(upload -> new PartCompletion(
                                services.parts,
                                services.buckets,
                                services.uploads,
                                upload,
                                options.isRetry() ? options : options.withVersion(version),
                                call)
                        .run(choice));
    }

    @Override
    public CompletableFuture<Void> abortAsync() {
        return async.write(
                Demand.RECORD,
                (unused, call) -> find(call)
                        .thenCompose(upload -> remove(upload, call))
                        .exceptionallyCompose(Futures.fallback(NotFoundException.class, null)));
    }

    /** The second attempt learns what has become of a call that has won the race against the first. */
    CompletableFuture<Void> remove(PartUploadName upload, Patience patience) {
        return removeIfOpen(
                upload,
                patience,
                first -> removeIfOpen(upload, patience, CompletableFuture::failedFuture)
                        .exceptionallyCompose(second -> failedFuture(
                                inDoubt(second).or(() -> inDoubt(first)).orElse(second))));
    }

    /** A change of the record fails as unavailable, even if it may still happen. The caller of an abort must learn that it may. */
    private static Optional<Throwable> inDoubt(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .filter(IndeterminateException.class::isInstance)
                .findFirst();
    }

    private CompletableFuture<Void> removeIfOpen(
            PartUploadName upload, Patience patience, Function<Throwable, CompletableFuture<Void>> ifNotRemoved) {
        return services.partUploads.settled(upload, TIMEOUT).thenCompose(found -> {
            if (found.isEmpty()) {
                return completedFuture(null);
            } else if (found.get().state() == State.DONE) {
                return failedFuture(new PreconditionFailedException(name + " is complete. Delete the file instead"));
            }
            return services.partUploads
                    .removeIf(upload, current -> current.state() == State.OPEN, patience, TIMEOUT)
                    .thenRun(() -> services.parts.deleteSoon(upload))
                    .exceptionallyCompose(ifNotRemoved);
        });
    }

    private void check(PutOptions options) throws InvalidRequestException {
        name.check();
        FileJoiner.refuseFast(options);
        NameRules.checkNotes(options.notes());
    }

    @Override
    public String toString() {
        return name.toString();
    }
}
