package io.keplerfs.files;

import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.CallGate;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.write.FileJoiner;
import io.keplerfs.files.write.PartUploadRecords;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves the uploads in parts of one bucket from this node. Thread-safe. */
record EmbeddedPartUploads(String bucket, FileServices services, AsyncCalls async)
        implements PartUploads, Waiting.Direct<PartUploads> {
    @Override
    public PartUploads direct() {
        return new EmbeddedPartUploads(bucket, services, async.direct());
    }

    @Override
    public CompletableFuture<PartUpload> beginAsync(String key, Optional<PartLayout> layout, PutOptions options) {
        return async.read(Demand.of(Demand.Kind.RECORD, options.timeout()), call -> {
            NameRules.checkFile(bucket, key);
            NameRules.checkDescription(options);
            FileJoiner.refuseFast(options);
            return services.buckets
                    .registerOf(bucket, key, call.left())
                    .thenCompose(register -> begin(new PutTarget(register, options, call), layout))
                    .thenApply(name -> get(key, name.id()));
        });
    }

    /** All copies of a request name the same upload. Uploads are listed by the time in their ids, so the id must have one. */
    private CompletableFuture<PartUploadName> begin(PutTarget file, Optional<PartLayout> layout) {
        Optional<ClientRequest> request = file.call()
                .request()
                .filter(any -> services.committer.registers().hasLedgers());
        VersionId id = request.flatMap(ClientRequest::id)
                .filter(own -> own.notBeforeMillis().isPresent())
                .orElse(null);
        if (id == null) {
            return check(file, layout)
                    .thenCompose(allowed -> services.uploads.nextId())
                    .thenCompose(unique -> create(nameOf(file, unique), file, layout, Optional.empty()));
        }
        long nowMillis = async.loop().time().millis();
        if (WriteRequest.of(request.orElseThrow(), id, nowMillis).notBeforeMillis()
                < WriteRequest.recreatedMillis(file.register().bucket())) {
            return CompletableFuture.failedFuture(new IndeterminateException(
                    "this request may have begun an upload before the bucket " + bucket
                            + " was created again. Begin the upload with a new request",
                    id));
        }
        PartUploadName name = nameOf(file, id);
        return services.answers.orFirstAnswer(
                name.record(),
                id,
                file.call(),
                () -> check(file, layout).thenCompose(allowed -> create(name, file, layout, request)),
                done -> CompletableFuture.completedFuture(name));
    }

    private static PartUploadName nameOf(PutTarget file, VersionId unique) {
        return PartUploadRecords.nameOf(
                file.register().bucket(), file.register().key(), unique);
    }

    private CompletableFuture<?> check(PutTarget file, Optional<PartLayout> layout) {
        CallGate gate = async.gate();
        if (file.options().needsLastingParts() && gate != null && gate.reliesOnBackup(bucket)) {
            return CompletableFuture.failedFuture(new InvalidRequestException("the outbox needs lasting disks, because"
                    + " the backup has no unfinished upload. Put the file under a new key, and then commit its row"));
        }
        return services.put
                .chunked()
                .earlyRefusal(file)
                .thenCompose(Futures.ifPresent(CompletableFuture::failedFuture))
                .thenCompose(holds -> services.quotas.checkEarly(
                        file, layout.map(PartLayout::sizeBytes).orElse(0L)));
    }

    private CompletableFuture<PartUploadName> create(
            PartUploadName name, PutTarget file, Optional<PartLayout> layout, Optional<ClientRequest> request) {
        return services.buckets
                .requireSpace(name.bucket(), file.call().left())
                .thenCompose(record -> services.encryption.forUpload(
                        bucket,
                        record,
                        file.options().withTimeout(file.call().left()),
                        noted -> services.partUploads.create(name, layout, noted, request)));
    }

    @Override
    public EmbeddedPartUpload get(String key, String id) {
        return new EmbeddedPartUpload(new PartUploadName(bucket, key, id), services, async.ordinary());
    }

    @Override
    public CompletableFuture<PartUploadPage> listPageAsync(ListOptions options) {
        return async.read(Demand.LISTING, () -> {
            NameRules.checkBucket(bucket);
            NameRules.checkListing(options);
            return services.buckets
                    .spaceOf(bucket, PutOptions.DEFAULT_TIMEOUT)
                    .thenCompose(space -> page(space, options));
        });
    }

    private CompletableFuture<PartUploadPage> page(String space, ListOptions options) {
        return services.lister.inTurn(() -> services.partUploads.list(space, options));
    }

    /** Aborts the uploads of a deleted bucket. Never fails: an upload that is left expires. */
    CompletableFuture<Void> abortAll(String space, ListOptions from) {
        return page(space, from)
                .thenCompose(page -> services.loop
                        .forEach(
                                page.uploads(),
                                upload -> get(upload.key(), upload.id())
                                        .remove(new PartUploadName(space, upload.key(), upload.id()), Patience.ENDLESS))
                        .thenApply(aborted -> page.next()))
                .thenCompose(Futures.ifPresent(after -> abortAll(space, from.withAfter(after))))
                .exceptionally(leftToExpiry -> null);
    }

    @Override
    public String toString() {
        return "PartUploads[" + bucket + "]";
    }
}
