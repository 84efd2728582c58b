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
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.Demand;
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
        return async.read(Demand.of(Demand.Kind.OTHER, options.timeout()), () -> {
            NameRules.checkFile(bucket, key);
            NameRules.checkDescription(options);
            FileJoiner.refuseFast(options);
            return services.buckets
                    .registerOf(bucket, key, options.timeout())
                    .thenCompose(register -> services.chunkedPut
                            .checkConditionEarly(register, options)
                            .thenCompose(holds -> services.quotas.checkEarly(
                                    register, layout.map(PartLayout::sizeBytes).orElse(0L), options))
                            .thenCompose(fits -> services.uploads.nextId())
                            .thenCompose(id -> services.buckets
                                    .requireSpace(register.bucket(), options.timeout())
                                    .thenCompose(record -> services.encryption.forUpload(
                                            bucket,
                                            record,
                                            options,
                                            noted -> services.partUploads.create(
                                                    register.bucket(), key, id, layout, noted)))))
                    .thenApply(name -> get(key, name.id()));
        });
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
}
