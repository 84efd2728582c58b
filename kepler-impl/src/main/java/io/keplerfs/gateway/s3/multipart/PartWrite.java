package io.keplerfs.gateway.s3.multipart;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.PartTag;
import io.keplerfs.gateway.s3.object.CopySource;
import io.keplerfs.gateway.s3.object.PartNumber;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.signature.ContentHashes;
import io.keplerfs.gateway.s3.signature.VerifiedBody;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.ByteRange;
import io.keplerfs.text.Xml;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Serves one UploadPart or UploadPartCopy. */
public final class PartWrite {
    private static final long MAX_PART_BYTES = 5L << 30;
    private static final int ETAG_DIGITS = 32;

    private final Call call;
    private final MultipartUpload upload;
    private final int number;
    private final Encryption encryption;

    private PartWrite(Call call, MultipartUpload upload, int number) {
        this.call = call;
        this.upload = upload;
        this.number = number;
        this.encryption = upload.encryption(call);
    }

    public static void put(Call call) {
        int number = PartNumber.of(call.request());
        call.body().verified().limitSize(0, MAX_PART_BYTES);
        call.then(MultipartUpload.findUnfinished(call), upload -> new PartWrite(call, upload, number).put());
    }

    public static void copy(Call call) {
        int number = PartNumber.of(call.request());
        call.then(MultipartUpload.findUnfinished(call), upload -> {
            PartWrite write = new PartWrite(call, upload, number);
            call.then(CopySource.open(call), write::copy);
        });
    }

    private void put() {
        VerifiedBody body = call.body().verified();
        upload.algorithm().ifPresentOrElse(body::useAlgorithm, body::useDefaultAlgorithm);
        call.then(store(call.body().stream(), () -> ContentHashes.of(body)), part -> {
            Reply reply = Replies.ok();
            reply.headers().set("ETag", ETag.quoted(PartTag.of(part).etag()));
            body.checksum()
                    .ifPresent(
                            checksum -> reply.headers().set(checksum.algorithm().header(), checksum.value()));
            encryption.describe(reply.headers());
            call.answer(reply);
        });
    }

    private CompletableFuture<PartInfo> store(InputStream content, Supplier<ContentHashes> hashes) {
        String salt = call.context().encryptionKeys.newSalt(encryption);
        return upload.handle()
                .putAsync(
                        number,
                        encryption.encrypt(content, salt),
                        PutOptions.defaults().withStoredBytes().withNotesAtEnd(() -> {
                            ContentHashes hashed = hashes.get();
                            return new PartTag(
                                            encryption.etag(hashed.md5()),
                                            salt,
                                            hashed.checksum().map(checksum -> encryption.conceal(checksum, salt)))
                                    .toNotes();
                        }));
    }

    private void copy(CopySource source) {
        ByteRange range = source.range(call.request());
        if (range.length() > MAX_PART_BYTES) {
            throw S3Error.ENTITY_TOO_LARGE
                    .because("a part may have at most " + MAX_PART_BYTES + " bytes")
                    .withDetail("ProposedSize", range.length())
                    .withDetail("MaxSizeAllowed", MAX_PART_BYTES);
        }
        CompletableFuture<PartInfo> copied = call.exchange()
                .join(0, () -> copyRange(source, range))
                .exceptionallyCompose(Failures.on(NotFoundException.class, this::explain));
        call.exchange()
                .answerWhenDone(
                        encryption, call.onEventLoop(copied).thenApply(part -> source.describe(replyToCopy(part))));
    }

    private CompletableFuture<PartInfo> copyRange(CopySource source, ByteRange range) {
        boolean plain = encryption instanceof Encryption.None && source.encryption() instanceof Encryption.None;
        return plain && upload.algorithm().isEmpty()
                ? call.onEventLoop(join(Piece.of(source.info()).withRange(range.first(), range.length())))
                        .exceptionallyCompose(Failures.on(NotFoundException.class, replaced -> rewrite(source, range)))
                : rewrite(source, range);
    }

    private CompletableFuture<PartInfo> rewrite(CopySource source, ByteRange range) {
        return source.read(
                range,
                upload.algorithm().orElse(ChecksumAlgorithm.DEFAULT),
                content -> store(content, content::finish));
    }

    /** If the upload is still open, the source is what has gone. */
    private CompletableFuture<PartInfo> explain(NotFoundException gone) {
        return MultipartUpload.findUnfinished(call).thenCompose(open -> CopySource.replaced(gone));
    }

    /** Nobody reads these bytes, so their ETag is a hash of their version and range. */
    private CompletableFuture<PartInfo> join(Piece piece) {
        String etag =
                Hashing.sha256().hashString(piece.toString(), UTF_8).toString().substring(0, ETAG_DIGITS);
        Notes notes = new PartTag(etag, "", Optional.empty()).toNotes();
        return upload.handle()
                .joinAsync(
                        number, piece, PutOptions.defaults().withStoredBytes().withNotes(notes));
    }

    private Reply replyToCopy(PartInfo part) {
        PartTag tag = PartTag.of(part);
        Reply reply = Replies.xml(Xml.of("CopyPartResult")
                .with("LastModified", part.modifiedAt())
                .with("ETag", ETag.quoted(tag.etag()))
                .with(tag.checksum(encryption).map(Checksum::toXml).orElse(null)));
        encryption.describe(reply.headers());
        return reply;
    }
}
