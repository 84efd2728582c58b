package io.keplerfs.gateway.s3.permission;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Notes;
import io.keplerfs.access.Users;
import io.keplerfs.gateway.s3.policy.Policy;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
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

    /** An entry lives as long as the node keeps this very record of the bucket, and has memory to spare. */
    private static final Cache<BucketSettings, BucketAccess> PARSED =
            CacheBuilder.newBuilder().weakKeys().softValues().build();

    public static BucketAccess of(BucketInfo bucket) {
        return of(bucket.name(), bucket.settings());
    }

    public static BucketAccess of(String bucket, BucketSettings settings) {
        return PARSED.asMap().computeIfAbsent(settings, unknown -> parse(bucket, settings));
    }

    public static String ownerOf(BucketSettings settings) {
        return settings.notes().getOrDefault(OWNER, Users.ROOT.id());
    }

    private static BucketAccess parse(String bucket, BucketSettings settings) {
        String owner = ownerOf(settings);
        return new BucketAccess(
                owner,
                acl(Optional.ofNullable(settings.notes().get(ACL)), owner),
                BucketDocument.OWNERSHIP
                        .xml(settings)
                        .map(ObjectOwnership::parse)
                        .orElse(ObjectOwnership.OBJECT_WRITER),
                BucketDocument.PUBLIC_ACCESS_BLOCK
                        .xml(settings)
                        .map(PublicAccessBlock::parse)
                        .orElse(PublicAccessBlock.NONE),
                BucketDocument.POLICY
                        .text(settings)
                        .map(text -> Policy.stored(bucket, text))
                        .orElse(Policy.NONE));
    }

    private static Acl acl(Optional<String> note, String owner) {
        return note.map(Acl::fromNote).orElseGet(() -> Acl.privateTo(owner));
    }

    public boolean aclsCount() {
        return ownership != ObjectOwnership.BUCKET_OWNER_ENFORCED;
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
