package io.keplerfs.gateway.s3.multipart;

import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.bucket.BucketLifecycle;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.object.NewObject;
import io.keplerfs.gateway.s3.object.PartPage;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves CreateMultipartUpload, AbortMultipartUpload and ListParts. */
public final class MultipartUploads {
    private static final String ALGORITHM = "x-amz-checksum-algorithm";
    private static final String TYPE = "x-amz-checksum-type";

    private MultipartUploads() {}

    public static void create(Call call) {
        S3Request request = call.request();
        NewObject object = NewObject.of(call);
        Notes notes = withChecksum(withInitiator(ObjectNote.MULTIPART.set(object.notes(), ""), call), request);
        PutOptions options = object.withNotes(notes).addTo(PutOptions.defaults().withoutExpiry());
        call.then(call.bucket().beginPartsAsync(request.key(), options), upload -> {
            Reply reply = Replies.xml(Xml.of("InitiateMultipartUploadResult")
                    .with("Bucket", request.bucket())
                    .with("Key", request.key())
                    .with("UploadId", upload.id()));
            object.encryption().describe(reply.headers());
            BucketLifecycle.describeUpload(call, call.now(), reply);
            ObjectNote.CHECKSUM_ALGORITHM
                    .in(notes)
                    .ifPresent(name -> reply.headers().set(ALGORITHM, name));
            ObjectNote.CHECKSUM_TYPE.in(notes).ifPresent(name -> reply.headers().set(TYPE, name));
            call.answer(reply);
        });
    }

    private static Notes withInitiator(Notes notes, Call call) {
        return call.requester()
                .user()
                .map(user -> ObjectNote.INITIATOR.set(notes, user.id()))
                .orElse(notes);
    }

    private static Notes withChecksum(Notes notes, S3Request request) {
        Optional<ChecksumAlgorithm> algorithm = request.header(ALGORITHM).map(ChecksumAlgorithm::parse);
        if (algorithm.isEmpty() && request.hasHeader(TYPE)) {
            throw S3Error.INVALID_REQUEST.because(TYPE + " needs " + ALGORITHM);
        }
        return algorithm
                .map(one -> ObjectNote.CHECKSUM_TYPE.set(
                        ObjectNote.CHECKSUM_ALGORITHM.set(notes, one.name()),
                        one.multipartType(request.header(TYPE)).name()))
                .orElse(notes);
    }

    public static void abort(Call call) {
        CompletableFuture<Reply> aborted = call.onEventLoop(MultipartUpload.findUnfinished(call))
                .thenCompose(upload -> {
                    call.permissions().checkUpload(upload.info().notes());
                    return upload.handle().abortAsync();
                })
                .exceptionallyCompose(Failures.as(
                        PreconditionFailedException.class, S3Error.NO_SUCH_UPLOAD, "the upload was completed"))
                .thenApply(done -> Replies.noContent());
        call.then(aborted, call::answer);
    }

    public static void listParts(Call call) {
        S3Request request = call.request();
        call.then(MultipartUpload.findUnfinished(call), upload -> {
            call.permissions().checkUpload(upload.info().notes());
            // Clients list the parts without their key. They then get no checksums.
            Optional<Encryption> encryption =
                    upload.lacksKey(request) ? Optional.empty() : Optional.of(upload.encryption(call));
            Xml head =
                    Xml.of("ListPartsResult").with("Bucket", request.bucket()).with("Key", request.key());
            call.then(
                    PartPage.read(
                            upload.handle(), request.parameter("part-number-marker"), request.parameter("max-parts")),
                    parts -> call.answer(BucketLifecycle.describeUpload(
                            call,
                            upload.info().begunAt(),
                            Replies.xml(PartPage.of(
                                            parts,
                                            PartInfo::number,
                                            request.parameter("part-number-marker"),
                                            request.parameter("max-parts"))
                                    .addTo(
                                            MultipartUpload.describe(call, upload.info(), head),
                                            part -> toXml(part, encryption))))));
        });
    }

    private static Xml toXml(PartInfo part, Optional<Encryption> encryption) {
        PartTag tag = PartTag.of(part);
        return Xml.of("Part")
                .with("PartNumber", part.number())
                .with("LastModified", part.modifiedAt())
                .with("ETag", ETag.quoted(tag.etag()))
                .with("Size", part.sizeBytes())
                .with(encryption.flatMap(tag::checksum).map(Checksum::toXml).orElse(null));
    }
}
