package io.keplerfs.gateway.s3.permission;

import com.google.common.base.Splitter;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The access control list of a bucket or an object. A note keeps it as text, such as {@code READ:*all,FULL_CONTROL:ann}. No id of a
 * user has a star, a colon or a comma.
 */
public record Acl(List<Grant> grants) {
    /** The grantee that stands for every caller, also an anonymous one. */
    static final String ALL_USERS = "*all";

    /** The grantee that stands for every caller with a valid key. */
    static final String AUTHENTICATED_USERS = "*authenticated";

    enum Permission {
        READ,
        WRITE,
        READ_ACP,
        WRITE_ACP,
        FULL_CONTROL
    }

    /** @param grantee the id of a user, or one of the two groups */
    record Grant(Permission permission, String grantee) {
        boolean isPublic() {
            return grantee.equals(ALL_USERS) || grantee.equals(AUTHENTICATED_USERS);
        }

        private boolean includes(Optional<String> user) {
            return grantee.equals(ALL_USERS)
                    || (user.isPresent() && (grantee.equals(AUTHENTICATED_USERS) || grantee.equals(user.get())));
        }
    }

    public Acl {
        grants = grants.stream().distinct().toList();
    }

    /** The list of a bucket or an object for which nobody has set one. */
    public static Acl privateTo(String owner) {
        return new Acl(List.of(new Grant(Permission.FULL_CONTROL, owner)));
    }

    static Acl fromNote(String note) {
        return new Acl(Splitter.on(',').omitEmptyStrings().splitToList(note).stream()
                .map(Splitter.on(':')::splitToList)
                .map(parts -> new Grant(Permission.valueOf(parts.get(0)), parts.get(1)))
                .toList());
    }

    /** Refuses to switch off this ACL of a bucket while others depend on it. */
    public void checkFits(ObjectOwnership ownership, String owner) {
        if (!ownership.aclsCount() && !namesOnly(owner)) {
            throw S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP.because(
                    "BucketOwnerEnforced needs a bucket whose ACL names only its owner");
        }
    }

    public String toNote() {
        return grants.stream()
                .map(grant -> grant.permission + ":" + grant.grantee)
                .collect(Collectors.joining(","));
    }

    /**
     * @param user empty for an anonymous caller
     * @param groupsCount false if the bucket ignores public grants
     */
    boolean allows(Permission wanted, Optional<String> user, boolean groupsCount) {
        return grants.stream()
                .filter(grant -> grant.permission == wanted || grant.permission == Permission.FULL_CONTROL)
                .anyMatch(grant -> grant.includes(user) && (groupsCount || !grant.isPublic()));
    }

    public boolean isPublic() {
        return grants.stream().anyMatch(Grant::isPublic);
    }

    Acl onlyPublic() {
        return new Acl(grants.stream().filter(Grant::isPublic).toList());
    }

    boolean givesControlOnlyTo(String one, String other) {
        return grants.stream()
                .allMatch(grant -> grant.permission == Permission.FULL_CONTROL
                        && (grant.grantee.equals(one) || grant.grantee.equals(other)));
    }

    boolean namesOnly(String user) {
        return grants.stream().allMatch(grant -> grant.grantee.equals(user));
    }
}
