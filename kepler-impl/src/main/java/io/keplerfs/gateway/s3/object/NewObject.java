package io.keplerfs.gateway.s3.object;

import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.Invocation;
import io.keplerfs.gateway.s3.call.RepeatedWrite;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.permission.AccessNotes;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.protocol.Tags;
import io.keplerfs.gateway.s3.signature.ContentHashes;
import io.keplerfs.values.VersionId;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What a request says about the object that it writes. Puts, forms, copies and multipart uploads all begin here.
 *
 * @param notes all but those that depend on the content
 */
public record NewObject(String contentType, Map<String, String> metadata, Notes notes, Encryption encryption) {
    static final String PUT = "put";

    public static NewObject of(Call call) {
        S3Request request = call.request();
        Notes notes = AccessNotes.ofNewObject(
                Notes.NONE,
                request,
                call.requester(),
                call.bucketInfo(),
                call.context().users());
        notes = ObjectHeaders.addTo(notes, request);
        notes = Tags.of(request).replaceIn(notes);
        notes = ObjectLock.addTo(notes, call);
        call.permissions().checkNew(notes);
        return new NewObject(
                ObjectHeaders.contentType(request),
                ObjectHeaders.metadata(request),
                notes,
                call.context().encryptionKeys.forNewObject(request, call.bucketInfo()));
    }

    public NewObject withNotes(Notes value) {
        return new NewObject(contentType, metadata, value, encryption);
    }

    NewObject withEncryption(Encryption value) {
        return new NewObject(contentType, metadata, notes, value);
    }

    /** Describes the object to the store, for a write that does not read its content. */
    public PutOptions addTo(PutOptions options) {
        Notes all = encryption.addTo(notes);
        return BucketRules.forBytesOf(all, options)
                .withContentType(contentType)
                .withMetadata(metadata)
                .withNotes(all);
    }

    /** Stores content that has arrived as a whole. */
    CompletableFuture<FileInfo> put(Call call, PutOptions conditions, byte[] content, ContentHashes hashes) {
        byte[] stored = encryption.encrypt(content, Encryption.WHOLE);
        Invocation invocation = Invocation.of(call, PUT);
        return RepeatedWrite.put(
                        invocation,
                        invocation.named(addTo(conditions).withNotes(notesWith(hashes))),
                        options -> Invocation.bucketFor(call, options.version())
                                .putAsync(call.request().key(), stored, options))
                .exceptionallyCompose(explain(call));
    }

    /** @param hashes asked after the last byte */
    public CompletableFuture<FileInfo> put(
            Call call, PutOptions conditions, InputStream content, Supplier<ContentHashes> hashes) {
        Invocation invocation = Invocation.of(call, PUT);
        AtomicReference<Notes> known = new AtomicReference<>(notes);
        return invocation
                .namedOrRetried(addTo(conditions).withNotesAtEnd(() -> {
                    known.set(notesWith(hashes.get()));
                    return known.get();
                }))
                .thenCompose(options -> Invocation.bucketFor(call, options.version())
                        .putAsync(call.request().key(), encryption.encrypt(content, Encryption.WHOLE), options))
                .exceptionallyCompose(Failures.on(
                        IndeterminateException.class,
                        doubt -> invocation.asEarlier(
                                doubt.version(),
                                doubt,
                                first -> outcomeOf(call, first, Objects.requireNonNull(known.get()))
                                        .thenCompose(file -> file.notes().tag().isEmpty()
                                                ? CompletableFuture.failedFuture(doubt)
                                                : CompletableFuture.completedFuture(file)))))
                .exceptionallyCompose(explain(call));
    }

    /**
     * Gets the outcome of another attempt for a put whose stream is used up, such as the copy that a proxy has sent. The retry has no
     * content, so it has a condition that no object meets. The result has no tag if the version is gone and the stream was not hashed.
     */
    private CompletableFuture<FileInfo> outcomeOf(Call call, VersionId attempt, Notes known) {
        PutOptions never = PutOptions.defaults().withIfTag("not " + attempt);
        return Invocation.bucketFor(call, Optional.of(attempt))
                .putAsync(
                        call.request().key(),
                        new byte[0],
                        addTo(never).withNotes(encryption.addTo(known)).retryOf(attempt));
    }

    /** A put misses either its bucket, or the key that its condition names. */
    private static Function<Throwable, CompletableFuture<FileInfo>> explain(Call call) {
        return Failures.<FileInfo, NotFoundException>on(
                        NotFoundException.class,
                        missing ->
                                call.requireSameBucket().thenCompose(same -> CompletableFuture.failedFuture(missing)))
                .andThen(failed -> failed.exceptionallyCompose(Writes.explainCondition(call)));
    }

    private Notes notesWith(ContentHashes hashes) {
        return encryption
                .addChecksumTo(encryption.addTo(notes), hashes.checksum())
                .withTag(encryption.etag(hashes.md5()));
    }
}
