package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileVersion;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.RepeatedWrite;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Serves DeleteObject and DeleteObjects. */
public final class ObjectDeletes {
    private static final int MAX_KEYS = 1000;
    private static final int MAX_VERSION_ID_LENGTH = 100;

    /** What a key and its result hold in memory, at least. */
    private static final int BYTES_PER_KEY = 256;

    /** Deletes of one request that run at a time. They share the fsyncs of their owners. */
    private static final int PARALLEL = 16;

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
        call.then(delete(call, target), marker -> {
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
     * Each delete begins when the one {@link #PARALLEL} places before it has ended. They go in the order of their version ids, which
     * begin with their time, so that each page of a history is opened once. The results keep the order of the request.
     */
    private static CompletableFuture<List<Xml>> deleteAll(Call call, List<Target> targets) {
        List<Integer> oldestFirst = IntStream.range(0, targets.size())
                .boxed()
                .sorted(Comparator.comparing(at -> targets.get(at).versionId.orElse("")))
                .toList();
        List<CompletableFuture<Xml>> begun = new ArrayList<>();
        SortedMap<Integer, CompletableFuture<Xml>> results = new TreeMap<>();
        for (int at : oldestFirst) {
            Target target = targets.get(at);
            CompletableFuture<?> turn =
                    begun.size() < PARALLEL ? completedFuture(target) : begun.get(begun.size() - PARALLEL);
            CompletableFuture<Xml> result = turn.thenCompose(ended -> deleteListed(call, target))
                    .exceptionally(failure -> error(target, call.exchange().explain(failure)));
            begun.add(result);
            results.put(at, result);
        }
        return CompletableFuture.allOf(begun.toArray(CompletableFuture<?>[]::new))
                .thenApply(done ->
                        results.values().stream().map(CompletableFuture::join).toList());
    }

    private static CompletableFuture<Xml> deleteListed(Call call, Target target) {
        call.permissions().checkDelete(target.key, target.versionId);
        call.permissions().checkMayCompare(target.key, target.etag);
        // The answer keeps the client waiting, so each delete that succeeds gives the next ones more time.
        return call.onEventLoop(delete(call, target))
                .thenApply(marker -> {
                    call.exchange().patience().countFromNextCommit();
                    return marker;
                })
                .thenApply(marker -> target.toXml("Deleted")
                        .with("DeleteMarker", marker.isPresent() ? "true" : null)
                        .with("DeleteMarkerVersionId", marker.orElse(null)));
    }

    private static Xml error(Target target, S3Exception error) {
        return target.toXml("Error").with("Code", error.error().code()).with("Message", error.getMessage());
    }

    /** Completes with the id of the delete marker that was added or removed, if any. */
    private static CompletableFuture<Optional<String>> delete(Call call, Target target) {
        if (target.comparesMore || (target.etag.isPresent() && target.versionId.isPresent())) {
            throw S3Error.NOT_IMPLEMENTED.because("a delete can only compare the ETag of the current version");
        }
        CompletableFuture<Optional<String>> deleted = target.versionId.isPresent()
                ? deleteVersion(call, target.key, BucketVersioning.parseId(target.versionId.get()))
                : deleteCurrent(call, target)
                        .exceptionallyCompose(
                                Writes.explainCondition(call, target.key, target.etag.isPresent() ? "If-Match" : ""));
        return deleted.exceptionallyCompose(Failures.as(
                NotFoundException.class,
                target.etag.isPresent() ? S3Error.NO_SUCH_KEY : S3Error.NO_SUCH_BUCKET,
                "there is nothing to delete"));
    }

    private static CompletableFuture<Optional<String>> deleteCurrent(Call call, Target target) {
        DeleteOptions any = DeleteOptions.defaults();
        DeleteOptions options = target.etag
                .map(ETag::toTag)
                .map(tag -> tag.equals("*") ? any.withIfPresent() : any.withIfTag(tag))
                .orElse(any);
        return switch (call.bucketInfo().settings().versioning()) {
            case OFF -> deleteCurrent(call, target.key, options, Optional.empty());
            case SUSPENDED -> deleteCurrent(call, target.key, options, Optional.of(BucketVersioning.NULL_ID));
            case ON -> {
                VersionId id = call.context().newVersionId();
                yield deleteCurrent(call, target.key, options.withVersion(id), Optional.of(id.toString()));
            }
        };
    }

    private static CompletableFuture<Optional<String>> deleteCurrent(
            Call call, String key, DeleteOptions options, Optional<String> marker) {
        return RepeatedWrite.delete(call, options, attempt -> call.bucket().deleteAsync(key, attempt))
                .thenApply(existed -> marker);
    }

    private static CompletableFuture<Optional<String>> deleteVersion(Call call, String key, VersionId version) {
        DeleteOptions plain = DeleteOptions.defaults();
        DeleteOptions options = call.permissions().bypassesGovernance(key) ? plain.withHoldOverridden() : plain;
        return RepeatedWrite.delete(
                        call, options, attempt -> call.bucket().versions().deleteAsync(key, version, attempt))
                .thenApply(removed ->
                        removed.filter(FileVersion::marker).map(marker -> BucketVersioning.idOf(marker.file())));
    }
}
