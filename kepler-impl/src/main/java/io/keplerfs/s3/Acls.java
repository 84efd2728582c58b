package io.keplerfs.s3;


/** Serves the ACLs of buckets and objects. */
final class Acls {
    private Acls() {}

    static void getOfBucket(Call call) {
        BucketAccess access = BucketAccess.of(call.bucketInfo());
        Acl acl = access.aclsCount() ? access.acl() : Acl.privateTo(access.owner());
        call.answer(AclXml.of(access.owner(), acl, call.context().users()));
    }

    static void putOfBucket(Call call) {
        String owner = BucketAccess.ownerOf(call.bucketInfo().settings());
        call.bytes(document -> {
            Acl acl = new AclReader(owner, owner, call.context().users()).fromHeadersOr(document, call.request());
            call.changeBucket(
                    settings -> {
                        BucketAccess.of(call.request().bucket(), settings).checkNew(acl);
                        return settings.withNote(BucketAccess.ACL, acl.toNote());
                    },
                    Replies.ok());
        });
    }
}
