package io.keplerfs.gateway.s3.object;

import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.signature.ContentHashes;
import io.keplerfs.gateway.s3.signature.VerifiedBody;
import io.keplerfs.gateway.web.WebExchange.Step;
import io.keplerfs.gateway.web.message.Reply;

/** Serves PutObject. */
public final class ObjectPuts {
    private ObjectPuts() {}

    public static void put(Call call) {

        NewObject object = NewObject.of(call);
        PutOptions conditions = Writes.conditions(call.request());
        VerifiedBody body = call.body().verified();
        body.useDefaultAlgorithm();
        Step<FileInfo> answer = written -> call.answer(reply(call, written, object.encryption()));
        if (call.body().isSmall()) {
            call.body()
                    .bytes(content -> call.then(object.put(call, conditions, content, ContentHashes.of(body)), answer));
        } else {
            call.then(
                    Writes.checkEarly(call, conditions),
                    holds -> call.then(
                            object.put(call, conditions, call.body().stream(), () -> ContentHashes.of(body)), answer));
        }
    }

    public static Reply reply(Call call, FileInfo written, Encryption encryption) {
        Reply reply = Writes.describe(call, written, encryption, Replies.ok());
        reply.headers().set("ETag", ETag.quoted(written, call.bucketInfo()));
        Writes.encryptionOf(call, written, encryption)
                .checksumIn(written.notes())
                .ifPresent(checksum -> ObjectHeaders.describeChecksum(checksum, checksum.type(), reply.headers()));
        return reply;
    }
}
