package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.Invocation;
import io.keplerfs.gateway.s3.permission.Permissions;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.text.HttpDate;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Names an object, or one version of it, and finds it for a caller.
 *
 * @param versionId as the client has sent it. Empty for the current version
 */
public record ObjectName(Call call, BucketInfo bucket, String key, Optional<String> versionId) {
    static final String DELETE_MARKER = "x-amz-delete-marker";

    /** Each lost attempt means that another writer has succeeded. So this many writers at once all succeed. */
    private static final int MAX_ATTEMPTS = 100;

    /** The request may bring a key that the node does not have. */
    private static final GetOptions STORED = GetOptions.defaults().withStoredBytes();

    /** The object of a request. */
    static ObjectName of(Call call) {
        return new ObjectName(
                call, call.bucketInfo(), call.request().key(), call.request().parameter("versionId"));
    }

    /** Reads the register once, and checks that the caller may have the object. Only a missing one costs a second read. */
    public CompletableFuture<FileSnapshot> open(Permissions permissions) {
        Optional<VersionId> version = versionId.map(BucketVersioning::parseId);
        CompletableFuture<FileSnapshot> read = version.map(
                        id -> files().versions().snapshotAsync(key, id, STORED))
                .orElseGet(() -> files().snapshotAsync(key, STORED));
        return permitted(read, FileSnapshot::info, permissions);
    }

    /** As {@link #open}, for a caller that needs no content. */
    CompletableFuture<FileInfo> head(Permissions permissions) {
        return versionId.isPresent()
                ? open(permissions).thenApply(FileSnapshot::info)
                : permitted(files().headAsync(key, GetOptions.defaults()), file -> file, permissions);
    }

    private <T> CompletableFuture<T> permitted(
            CompletableFuture<T> read, Function<T, FileInfo> info, Permissions permissions) {
        return call.onEventLoop(read)
                .exceptionallyCompose(Failures.on(NotFoundException.class, missing -> {
                    permissions.checkMayKnowMissing();
                    return marker(versionId.map(BucketVersioning::parseId))
                            .thenCompose(marker ->
                                    failedFuture(marker.map(this::deleted).orElseGet(this::missing)));
                }))
                .thenApply(object -> {
                    permissions.checkObject(info.apply(object).notes());
                    return object;
                });
    }

    /** Changes the notes of the object. If another writer comes in between, the permission is checked again. */
    CompletableFuture<FileInfo> annotate(Permissions permissions, UnaryOperator<Notes> change) {
        return annotate(permissions, false, change);
    }

    CompletableFuture<FileInfo> annotate(Permissions permissions, boolean overridesHold, UnaryOperator<Notes> change) {
        Supplier<CompletableFuture<FileInfo>> attempt = () -> head(permissions).thenCompose(seen -> {
            Notes notes = change.apply(seen.notes());
            return invocation()
                    .onceInSteps(cluster -> replaceNotes(cluster.bucket(bucket.name()), seen, notes, overridesHold));
        });
        return keepRefusal(repeat(1, attempt), permissions);
    }

    /** As {@link #head}, for a call that goes on to {@link #annotate}. */
    CompletableFuture<FileInfo> headForChange(Permissions permissions) {
        return keepRefusal(head(permissions), permissions);
    }

    private Invocation invocation() {
        return new Invocation(call, key, "");
    }

    /** No step of a change stores its refusal, so a copy of the request would change the next object of this name. */
    private CompletableFuture<FileInfo> keepRefusal(CompletableFuture<FileInfo> change, Permissions permissions) {
        return call.onEventLoop(change).exceptionallyCompose(failure -> {
            Throwable cause = CompletionFailures.unwrap(failure);
            Optional<S3Exception> refusal = cause instanceof NotFoundException
                    ? Optional.of(missing())
                    : Failures.explain(failure).filter(error -> cause instanceof ForbiddenException || isFinal(error));
            return refusal.isPresent() && mayWrite(permissions)
                    ? invocation().fail(refusal.get())
                    : failedFuture(failure);
        });
    }

    /** A denial is checked again with newer rights, and a client repeats a conflict or a failure of the node. */
    private static boolean isFinal(S3Exception refusal) {
        return List.of(400, 404, 405).contains(refusal.error().status());
    }

    /** A caller that may only list must not fill the ledger of a file. */
    private static boolean mayWrite(Permissions permissions) {
        return permissions.allowsObject(Notes.NONE)
                || permissions.as(Operation.PUT_OBJECT).allowsObject(Notes.NONE);
    }

    private CompletableFuture<FileInfo> replaceNotes(Bucket files, FileInfo seen, Notes notes, boolean overridesHold) {
        return versionId.isPresent()
                ? files.versions().replaceNotesAsync(seen, notes, overridesHold)
                : CurrentNotes.OF_ANY_VERSION
                        .replaceAsync(InnerBucket.require(files), seen, notes, overridesHold)
                        .exceptionallyCompose(Failures.on(NotFoundException.class, deleted -> failedFuture(missing())));
    }

    private static CompletableFuture<FileInfo> repeat(int number, Supplier<CompletableFuture<FileInfo>> attempt) {
        return attempt.get()
                .exceptionallyCompose(Failures.on(
                        PreconditionFailedException.class,
                        lost -> number < MAX_ATTEMPTS
                                ? repeat(number + 1, attempt)
                                : failedFuture(new S3Exception(
                                        S3Error.SLOW_DOWN, "too many others change this object now", lost))));
    }

    private CompletableFuture<Optional<FileInfo>> marker(Optional<VersionId> version) {
        return !hasVersions()
                ? completedFuture(Optional.empty())
                : files().versions()
                        .findAsync(key, version)
                        .thenApply(found -> found.filter(FileVersion::marker).map(FileVersion::file));
    }

    private S3Exception missing() {
        return versionId.isPresent()
                ? S3Error.NO_SUCH_VERSION
                        .because("the object has no version " + versionId.get())
                        .withDetail("Key", key)
                        .withDetail("VersionId", versionId.get())
                : S3Error.NO_SUCH_KEY
                        .because("The specified key does not exist.")
                        .withDetail("Key", key)
                        .withHeader(DELETE_MARKER, "false");
    }

    private S3Exception deleted(FileInfo marker) {
        S3Exception error = versionId.isPresent()
                ? S3Error.METHOD_NOT_ALLOWED
                        .because("this version is a delete marker")
                        .withDetail("ResourceType", "DeleteMarker")
                        .withHeader("Allow", "DELETE")
                        .withHeader("Last-Modified", HttpDate.format(marker.modifiedAt()))
                : missing();
        return error.withHeader(DELETE_MARKER, "true")
                .withHeader(BucketVersioning.ID_HEADER, BucketVersioning.idOf(marker));
    }

    /** The id of a version as a read answers it. Empty in a bucket that has never kept versions. */
    Optional<String> idOf(FileInfo version) {
        return hasVersions() ? Optional.of(BucketVersioning.idOf(version)) : Optional.empty();
    }

    /** Adds that id to an answer. */
    Reply identify(FileInfo version, Reply reply) {
        idOf(version).ifPresent(id -> reply.headers().set(BucketVersioning.ID_HEADER, id));
        return reply;
    }

    private Bucket files() {
        return call.cluster().bucket(bucket.name());
    }

    private boolean hasVersions() {
        return bucket.settings().versioning() != BucketSettings.Versioning.OFF;
    }
}
