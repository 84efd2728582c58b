package io.keplerfs.s3;

import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.web.Reply;
import io.keplerfs.web.WebExchange.Step;

/** Serves PutObject. */
final class ObjectPuts {
    private ObjectPuts() {}

    static void put(Call call) {
        if (call.request().hasHeader("x-amz-write-offset-bytes")) {
            throw S3Error.NOT_IMPLEMENTED.because("KeplerFS does not append to objects");
        }
        NewObject object = NewObject.of(call);
        PutOptions conditions = Writes.conditions(call.request());
        VerifiedBody body = call.body().verified();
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

    static Reply reply(Call call, FileInfo written, Encryption encryption) {
        Reply reply = Writes.describe(call, written, encryption, Replies.ok());
        reply.headers().set("ETag", ETag.quoted(written));
        encryption
                .checksumIn(written.notes())
                .ifPresent(checksum -> ObjectHeaders.describeChecksum(checksum, checksum.type(), reply.headers()));
        return reply;
    }
}
