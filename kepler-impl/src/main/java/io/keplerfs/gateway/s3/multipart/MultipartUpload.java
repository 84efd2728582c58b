package io.keplerfs.gateway.s3.multipart;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.EncryptionHeaders;
import io.keplerfs.gateway.s3.object.ObjectHeaders;
import io.keplerfs.gateway.s3.permission.AclXml;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.Xml;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** The multipart upload that a request names, as it was when the request began. */
record MultipartUpload(PartUpload handle, PartUploadInfo info) {
    private static final Pattern ID = Pattern.compile("[0-9a-f]{32}");
    private static final String UNKNOWN = "the upload does not exist. It may have been completed or aborted";

    /** Also finds an upload that was completed in the last two days. */
    static CompletableFuture<MultipartUpload> find(Call call) {
        String id = call.request().parameter("uploadId").orElseThrow();
        if (!ID.matcher(id).matches()) {
            throw S3Error.NO_SUCH_UPLOAD.because(UNKNOWN);
        }
        PartUpload handle = call.bucket().partUploads().get(call.request().key(), id);
        return handle.infoAsync()
                .exceptionallyCompose(Failures.as(NotFoundException.class, S3Error.NO_SUCH_UPLOAD, UNKNOWN))
                .thenApply(info -> new MultipartUpload(handle, info));
    }

    static CompletableFuture<MultipartUpload> findUnfinished(Call call) {
        return find(call)
                .thenCompose(upload -> upload.isDone()
                        ? failedFuture(S3Error.NO_SUCH_UPLOAD.because(UNKNOWN))
                        : completedFuture(upload));
    }

    boolean isDone() {
        return info.state() == PartUploadInfo.State.DONE;
    }

    /** Refuses a request that lacks the client's key for this upload. */
    Encryption encryption(Call call) {
        try {
            return call.context().encryptionKeys.open(info.notes(), EncryptionHeaders.ofCustomer(call.request()));
        } catch (S3Exception refused) {
            // AWS answers 403 for a wrong key only to readers.
            throw refused.error() == S3Error.ACCESS_DENIED
                    ? refused.restated(S3Error.INVALID_REQUEST, refused.getMessage())
                    : refused;
        }
    }

    /** Whether the upload is encrypted with a key of the client, and the request brings none. */
    boolean lacksKey(S3Request request) {
        return WrappedKey.in(info.notes()).filter(WrappedKey::isOfCustomer).isPresent()
                && EncryptionHeaders.ofCustomer(request).isEmpty();
    }

    Optional<ChecksumAlgorithm> algorithm() {
        return ObjectNote.CHECKSUM_ALGORITHM.in(info.notes()).map(ChecksumAlgorithm::parse);
    }

    Optional<Checksum.Type> checksumType() {
        return ObjectNote.CHECKSUM_TYPE.in(info.notes()).map(Checksum.Type::valueOf);
    }

    /** The notes that the object takes over. */
    Notes notesOfObject() {
        return ObjectNote.INITIATOR.remove(
                ObjectNote.CHECKSUM_ALGORITHM.remove(ObjectNote.CHECKSUM_TYPE.remove(info.notes())));
    }

    /** Adds the elements that both listings show of an upload. */
    static Xml describe(Call call, PartUploadInfo upload, Xml parent) {
        Notes notes = upload.notes();
        String owner = BucketAccess.of(call.bucketInfo()).ownerOf(notes);
        return parent.with("UploadId", upload.id())
                .with(AclXml.user(
                        "Initiator",
                        ObjectNote.INITIATOR.in(notes).orElse(owner),
                        call.context().users()))
                .with(AclXml.user("Owner", owner, call.context().users()))
                .with("StorageClass", ObjectHeaders.storageClass(notes))
                .with(
                        "ChecksumAlgorithm",
                        ObjectNote.CHECKSUM_ALGORITHM.in(notes).orElse(null))
                .with("ChecksumType", ObjectNote.CHECKSUM_TYPE.in(notes).orElse(null));
    }
}
