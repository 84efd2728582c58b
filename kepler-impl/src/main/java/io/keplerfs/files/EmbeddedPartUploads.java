package io.keplerfs.files;

import io.keplerfs.ListOptions;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.write.FileJoiner;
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

    private CompletableFuture<PartUploadName> begin(PutTarget file, Optional<PartLayout> layout) {
        String space = file.register().bucket();
        return services.put
                .chunked()
                .earlyRefusal(file)
                .thenCompose(Futures.ifPresent(CompletableFuture::failedFuture))
                .thenCompose(holds -> services.quotas.checkEarly(
                        file, layout.map(PartLayout::sizeBytes).orElse(0L)))
                .thenCompose(fits -> services.uploads.nextId())
                .thenCompose(id -> services.buckets
                        .requireSpace(space, file.call().left())
                        .thenCompose(record -> services.encryption.forUpload(
                                bucket,
                                record,
                                file.options().withTimeout(file.call().left()),
                                noted -> services.partUploads.create(
                                        space, file.register().key(), id, layout, noted))));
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
