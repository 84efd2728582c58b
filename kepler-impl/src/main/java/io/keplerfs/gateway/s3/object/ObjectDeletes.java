package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileVersion;
import io.keplerfs.NotFoundException;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.Invocation;
import io.keplerfs.gateway.s3.call.RepeatedWrite;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Batches;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Serves DeleteObject and DeleteObjects. */
public final class ObjectDeletes {
    private static final int MAX_KEYS = 1000;
    private static final int MAX_VERSION_ID_LENGTH = 100;

    /** What a key and its result hold in memory, at least. */
    private static final int BYTES_PER_KEY = 256;

    /**
     * One key of a request.
     *
     * @param etag that the current version must have, or {@code *}
     * @param comparesMore whether the request also wants the size or the time compared, as only directory buckets of AWS do
     */
    private record Target(String key, Optional<String> versionId, Optional<String> etag, boolean comparesMore) {
        static Target of(S3Request request) {
            return new Target(request.key(), request.parameter("versionId"), request.header("If-Match"), false);
        }

        /** The answer repeats key and version, so one that is too long refuses the whole request. */
        static Target of(Xml object) {
            String key = object.required("Key").text();
            S3Request.checkKey(key);
            Optional<String> versionId = object.text("VersionId");
            if (versionId.orElse("").length() > MAX_VERSION_ID_LENGTH) {
                throw S3Error.INVALID_ARGUMENT.because("a VersionId may have " + MAX_VERSION_ID_LENGTH + " characters");
            }
            return new Target(
                    key,
                    versionId,
                    object.text("ETag"),
                    object.child("Size").isPresent()
                            || object.child("LastModifiedTime").isPresent());
        }

        Invocation in(Call call) {
            return new Invocation(call, key, versionId.orElse("") + " " + etag.orElse(""));
        }

        int weight() {
            return Math.max(BYTES_PER_KEY, key.length() + etag.orElse("").length());
        }

        Xml toXml(String name) {
            return Xml.of(name).with("Key", key).with("VersionId", versionId.orElse(null));
        }
    }

    private ObjectDeletes() {}

    public static void deleteOne(Call call) {
        Target target = Target.of(call.request());
        Deletion deletion = deletionOf(call, target);
        call.then(
                finish(
                        call,
                        target,
                        deletion,
                        deletion.sendTo(
                                Invocation.bucketFor(call, deletion.options().version()))),
                marker -> {
                    Reply reply = Replies.noContent();
                    marker.ifPresent(id -> reply.headers().set(ObjectName.DELETE_MARKER, "true"));
                    marker.or(target::versionId).ifPresent(id -> reply.headers().set(BucketVersioning.ID_HEADER, id));
                    call.answer(reply);
                });
    }

    public static void deleteMany(Call call) {
        call.permissions().checkMayDeleteAny();
        call.body().xml("Delete", document -> {
            List<Target> targets =
                    document.children("Object").stream().map(Target::of).toList();
            if (targets.isEmpty() || targets.size() > MAX_KEYS) {
                throw S3Error.MALFORMED_XML.because(
                        "Delete needs 1 to " + MAX_KEYS + " objects, not " + targets.size());
            }
            boolean quiet = document.text("Quiet").orElse("").strip().equalsIgnoreCase("true");
            CompletableFuture<List<Xml>> results = call.exchange()
                    .join(targets.stream().mapToInt(Target::weight).sum(), () -> deleteAll(call, targets));
            call.exchange().answerWhenDone(new Encryption.None(), results.thenApply(all -> reply(all, quiet)));
        });
    }

    private static Reply reply(List<Xml> results, boolean quiet) {
        return Replies.xml(Xml.of(
                "DeleteResult",
                results.stream()
                        .filter(result -> !quiet || result.name().equals("Error"))
                        .toList()));
    }

    /**
     * The deletes go in the order of their version ids, which begin with their time, so that each page of a history is opened once. The
     * results keep the order of the request.
     */
    private static CompletableFuture<List<Xml>> deleteAll(Call call, List<Target> targets) {
        List<Integer> oldestFirst = IntStream.range(0, targets.size())
                .boxed()
                .sorted(Comparator.comparing(at -> targets.get(at).versionId.orElse("")))
                .toList();
        List<Target> sorted = oldestFirst.stream().map(targets::get).toList();
        return Batches.run(sorted, Target::key, batch -> deleteBatch(call, batch), Runnable::run)
                .thenApply(results -> IntStream.range(0, results.size())
                        .boxed()
                        .sorted(Comparator.comparing(oldestFirst::get))
                        .map(results::get)
                        .toList());
    }

    /** The ids of markers are made only now, because a write with an old id needs a second round. */
    private static CompletableFuture<List<Xml>> deleteBatch(Call call, List<Target> batch) {
        CompletableFuture<List<DeleteResult>> sent = new CompletableFuture<>();
        List<Deletion> allowed = new ArrayList<>();
        List<CompletableFuture<Xml>> results = new ArrayList<>();
        for (Target target : batch) {
            results.add(completedFuture(target)
                    .thenCompose(listed -> {
                        call.permissions().checkDelete(target.key, target.versionId);
                        call.permissions().checkMayCompare(target.key, target.etag);
                        Deletion deletion = deletionOf(call, target);
                        int at = allowed.size();
                        allowed.add(deletion);
                        return call.onEventLoop(finish(call, target, deletion, sent.thenApply(all -> all.get(at))));
                    })
                    .handle((marker, failure) -> result(call, target, marker, failure)));
        }
        call.onEventLoop(Invocation.bucketFor(call, Optional.empty()).deleteBatchAsync(allowed))
                .thenApply(sent::complete)
                .exceptionally(sent::completeExceptionally);
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
    }

    private static Xml result(Call call, Target target, Optional<String> marker, @Nullable Throwable failure) {
        if (failure != null) {
            S3Exception error = call.exchange().explain(failure);
            return target.toXml("Error").with("Code", error.error().code()).with("Message", error.getMessage());
        }
        // The answer keeps the client waiting, so each delete that succeeds gives the next ones more time.
        call.exchange().patience().countFromNextCommit();
        return target.toXml("Deleted")
                .with("DeleteMarker", marker.isPresent() ? "true" : null)
                .with("DeleteMarkerVersionId", marker.orElse(null));
    }

    private static Deletion deletionOf(Call call, Target target) {
        if (target.comparesMore || (target.etag.isPresent() && target.versionId.isPresent())) {
            throw S3Error.NOT_IMPLEMENTED.because("a delete can only compare the ETag of the current version");
        }
        DeleteOptions any = target.in(call)
                .newId()
                .map(DeleteOptions.defaults()::withVersion)
                .orElse(DeleteOptions.defaults());
        if (target.versionId.isPresent()) {
            return Deletion.ofVersion(target.key, BucketVersioning.parseId(target.versionId.get()))
                    .withOptions(call.permissions().bypassesGovernance(target.key) ? any.withHoldOverridden() : any);
        }
        DeleteOptions options = target.etag
                .map(ETag::toTag)
                .map(tag -> tag.equals("*") ? any.withIfPresent() : any.withIfTag(tag))
                .orElse(any);
        boolean needsId =
                any.version().isEmpty() && call.bucketInfo().settings().versioning() == BucketSettings.Versioning.ON;
        return Deletion.of(target.key)
                .withOptions(needsId ? options.withVersion(call.context().newVersionId()) : options);
    }

    /** Repeats a first attempt that stays in doubt. Completes with the id of the delete marker that was added or removed, if any. */
    private static CompletableFuture<Optional<String>> finish(
            Call call, Target target, Deletion deletion, CompletableFuture<DeleteResult> first) {
        return RepeatedWrite.delete(
                        target.in(call),
                        deletion.options(),
                        attempt -> (attempt.isRetry()
                                        ? deletion.withOptions(attempt)
                                                .sendTo(Invocation.bucketFor(call, attempt.version()))
                                        : first)
                                .thenCompose(result -> result.failure()
                                        .map(CompletableFuture::<DeleteResult>failedFuture)
                                        .orElseGet(() -> completedFuture(result))))
                .thenApply(result -> markerOf(call, result))
                .exceptionallyCompose(
                        Writes.explainCondition(call, target.key, target.etag.isPresent() ? "If-Match" : ""))
                .exceptionallyCompose(Failures.as(
                        NotFoundException.class,
                        target.etag.isPresent() ? S3Error.NO_SUCH_KEY : S3Error.NO_SUCH_BUCKET,
                        "there is nothing to delete"));
    }

    private static Optional<String> markerOf(Call call, DeleteResult result) {
        if (result.deletion().version().isPresent()) {
            return result.removed().filter(FileVersion::marker).map(marker -> BucketVersioning.idOf(marker.file()));
        }
        return switch (call.bucketInfo().settings().versioning()) {
            case OFF -> Optional.empty();
            case SUSPENDED -> Optional.of(BucketVersioning.NULL_ID);
            case ON -> result.deletion().options().version().map(VersionId::toString);
        };
    }
}
