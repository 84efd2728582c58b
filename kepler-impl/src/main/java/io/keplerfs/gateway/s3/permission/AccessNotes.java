package io.keplerfs.gateway.s3.permission;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Notes;
import io.keplerfs.access.Users;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.User;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.Requester;
import java.util.Optional;

/** Notes the owner and the ACL of a new bucket or object. What is the default gets no note. */
public final class AccessNotes {
    private AccessNotes() {}

    public static BucketSettings ofNewBucket(
            BucketSettings settings, S3Request request, Requester requester, Users users) {
        String owner = requester.user().orElseThrow().id();
        Optional<Acl> acl = new AclReader(owner, owner, users).fromHeaders(request);
        Optional<ObjectOwnership> ownership = request.header("x-amz-object-ownership")
                .map(word -> ObjectOwnership.named(word)
                        .orElseThrow(() -> S3Exception.invalidArgument(
                                "x-amz-object-ownership", word, ObjectOwnership.unknown(word))));
        BucketSettings noted = settings.withNote(BucketAccess.OWNER, owner);
        if (acl.isPresent()) {
            ownership.ifPresent(wanted -> acl.get().checkFits(wanted, owner));
            noted = noted.withNote(BucketAccess.ACL, acl.get().toNote());
        }
        return ownership.isEmpty()
                ? noted
                : BucketDocument.OWNERSHIP.set(noted, ownership.get().toXml().toString());
    }

    /** Whether a bucket that exists has the owner and the ACL that CreateBucket has asked for. */
    public static boolean isSame(BucketInfo existing, BucketSettings wanted) {
        return BucketAccess.ownerOf(existing.settings()).equals(BucketAccess.ownerOf(wanted))
                && BucketAccess.of(existing)
                        .acl()
                        .equals(BucketAccess.of(existing.name(), wanted).acl());
    }

    public static Notes ofNewObject(
            Notes notes, S3Request request, Requester requester, BucketInfo bucket, Users users) {
        BucketAccess access = BucketAccess.of(bucket);
        boolean handsOver = request.header(AclReader.CANNED)
                .filter(AclReader.FOR_BUCKET_OWNER::equals)
                .isPresent();
        boolean writerOwns = switch (access.ownership()) {
            case OBJECT_WRITER -> true;
            case BUCKET_OWNER_PREFERRED -> !handsOver;
            case BUCKET_OWNER_ENFORCED -> false;
        };
        String owner = writer(requester, bucket).filter(id -> writerOwns).orElse(access.owner());
        Notes owned = owner.equals(access.owner()) ? notes : ObjectNote.OWNER.set(notes, owner);
        Optional<Acl> acl = new AclReader(owner, access.owner(), users).fromHeaders(request);
        if (acl.isEmpty() || (handsOver && !access.aclsCount())) {
            return owned;
        }
        access.checkNew(acl.get());
        return withAcl(owned, acl.get(), owner);
    }

    /**
     * A key that writes by its own right does so for the owner of the bucket, as over the native API. If it owned the object, it could
     * read it without the right to read, and after it has lost all its rights.
     */
    private static Optional<String> writer(Requester requester, BucketInfo bucket) {
        return requester.rights().allows(Right.WRITE, bucket.name())
                ? Optional.empty()
                : requester.user().map(User::id);
    }

    public static Notes withAcl(Notes object, Acl acl, String owner) {
        return acl.equals(Acl.privateTo(owner))
                ? ObjectNote.ACL.remove(object)
                : ObjectNote.ACL.set(object, acl.toNote());
    }
}
