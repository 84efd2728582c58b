package io.keplerfs.gateway.s3.object;

import io.keplerfs.Notes;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.permission.AccessNotes;
import io.keplerfs.gateway.s3.permission.Acl;
import io.keplerfs.gateway.s3.permission.AclReader;
import io.keplerfs.gateway.s3.permission.AclXml;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.Xml;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Serves the ACLs of buckets and objects. */
public final class Acls {
    private Acls() {}

    public static void getOfBucket(Call call) {
        BucketAccess access = BucketAccess.of(call.bucketInfo());
        Acl acl = access.aclsCount() ? access.acl() : Acl.privateTo(access.owner());
        call.answer(AclXml.of(access.owner(), acl, call.context().users()));
    }

    public static void putOfBucket(Call call) {
        String owner = BucketAccess.ownerOf(call.bucketInfo().settings());
        withDocument(call, document -> {
            Acl acl = new AclReader(owner, owner, call.context().users()).fromHeadersOr(document, call.request());
            call.permissions().checkMayPublish(acl.isPublic());
            SettingsUpdate.apply(
                    call,
                    settings -> {
                        BucketAccess.of(call.request().bucket(), settings).checkNew(acl);
                        return settings.withNote(BucketAccess.ACL, acl.toNote());
                    },
                    Replies.ok());
        });
    }

    public static void getOfObject(Call call) {
        BucketAccess access = BucketAccess.of(call.bucketInfo());
        ObjectName name = ObjectName.of(call);
        call.then(name.head(call.permissions()), object -> {
            Notes notes = object.notes();
            Xml acl = AclXml.of(
                    access.ownerOf(notes), access.aclOf(notes), call.context().users());
            call.answer(name.identify(object, Replies.xml(acl)));
        });
    }

    /** Reads the object before the body, because a canned ACL names its owner. */
    public static void putOfObject(Call call) {
        BucketAccess access = BucketAccess.of(call.bucketInfo());
        call.then(
                ObjectName.of(call).headForChange(call.permissions()),
                object -> withDocument(call, document -> {
                    String owner = access.ownerOf(object.notes());
                    Acl acl = new AclReader(
                                    owner, access.owner(), call.context().users())
                            .fromHeadersOr(document, call.request());
                    access.checkNew(acl);
                    call.permissions().checkMayPublish(acl.isPublic());
                    replaceOfObject(call, owner, acl);
                }));
    }

    private static void withDocument(Call call, Consumer<byte[]> next) {
        call.body().bytes(document -> call.withGrantees(document, () -> next.accept(document)));
    }

    private static void replaceOfObject(Call call, String owner, Acl acl) {
        BucketAccess access = BucketAccess.of(call.bucketInfo());
        ObjectName name = ObjectName.of(call);
        UnaryOperator<Notes> change = notes -> {
            if (!access.ownerOf(notes).equals(owner)) {
                throw S3Error.OPERATION_ABORTED.because("another user has replaced the object meanwhile. Try again");
            }
            return AccessNotes.withAcl(notes, acl, owner);
        };
        call.then(
                name.annotate(call.permissions(), change), object -> call.answer(name.identify(object, Replies.ok())));
    }
}
