package io.keplerfs.gateway.s3.permission;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Notes;
import io.keplerfs.access.Users;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.S3Notes;
import java.util.Optional;

/**
 * The settings of a bucket that say who may do what, parsed.
 *
 * @param owner id of a user. A bucket that was made through the native API belongs to root
 */
public record BucketAccess(String owner, Acl acl, ObjectOwnership ownership, PublicAccessBlock block, Policy policy) {
    static final String OWNER = S3Notes.OWNER;
    public static final String ACL = S3Notes.ACL;

    public static BucketAccess of(BucketInfo bucket) {
        return of(bucket.name(), bucket.settings());
    }

    public static BucketAccess of(String bucket, BucketSettings settings) {
        String owner = ownerOf(settings);
        BucketRules rules = BucketRules.of(settings);
        return new BucketAccess(
                owner,
                acl(Optional.ofNullable(settings.notes().get(ACL)), owner),
                rules.ownership(),
                rules.block(),
                rules.policy(bucket));
    }

    public static String ownerOf(BucketSettings settings) {
        return settings.notes().getOrDefault(OWNER, Users.ROOT.id());
    }

    private static Acl acl(Optional<String> note, String owner) {
        return note.map(Acl::fromNote).orElseGet(() -> Acl.privateTo(owner));
    }

    public boolean aclsCount() {
        return ownership.aclsCount();
    }

    /** The owner of an object or an upload. The owner of the bucket has those whose notes name none, such as native files. */
    public String ownerOf(Notes object) {
        return aclsCount() ? ObjectNote.OWNER.in(object).orElse(owner) : owner;
    }

    public Acl aclOf(Notes object) {
        return aclsCount() ? acl(ObjectNote.ACL.in(object), ownerOf(object)) : Acl.privateTo(owner);
    }

    /** Refuses an ACL that the settings do not let a request set. */
    public void checkNew(Acl wanted) {
        if (!aclsCount()) {
            throw S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED.because(
                    "the bucket has the ownership BucketOwnerEnforced, so it takes no ACLs");
        } else if (block.blocksAcls() && wanted.isPublic()) {
            throw S3Error.ACCESS_DENIED.because("the setting BlockPublicAcls of the bucket refuses a public ACL");
        }
    }
}
