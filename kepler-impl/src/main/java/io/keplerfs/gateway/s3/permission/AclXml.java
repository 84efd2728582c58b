package io.keplerfs.gateway.s3.permission;

import com.google.common.collect.ImmutableBiMap;
import io.keplerfs.access.Users;
import io.keplerfs.admin.User;
import io.keplerfs.gateway.s3.permission.Acl.Grant;
import io.keplerfs.text.Xml;
import java.util.Comparator;

/** Writes ACLs and users as S3 answers them. */
public final class AclXml {
    /** The URIs of the groups, by their names in an {@link Acl}. */
    static final ImmutableBiMap<String, String> GROUPS = ImmutableBiMap.of(
            Acl.ALL_USERS, "http://acs.amazonaws.com/groups/global/AllUsers",
            Acl.AUTHENTICATED_USERS, "http://acs.amazonaws.com/groups/global/AuthenticatedUsers");

    private AclXml() {}

    /** Groups come first and the owner last, as clients expect. */
    public static Xml of(String owner, Acl acl, Users users) {
        Comparator<Grant> order = Comparator.comparing((Grant grant) -> !grant.isPublic())
                .thenComparing(grant -> grant.grantee().equals(owner));
        return Xml.of(
                "AccessControlPolicy",
                user("Owner", owner, users),
                Xml.of(
                        "AccessControlList",
                        acl.grants().stream()
                                .sorted(order)
                                .map(grant -> grant(grant, users))
                                .toList()));
    }

    private static Xml grant(Grant grant, Users users) {
        Xml grantee = grant.isPublic()
                ? Xml.of("Grantee").with("URI", GROUPS.get(grant.grantee()))
                : user("Grantee", grant.grantee(), users);
        return Xml.of(
                        "Grant",
                        grantee.withAttribute("xmlns:xsi", "http://www.w3.org/2001/XMLSchema-instance")
                                .withAttribute("xsi:type", grant.isPublic() ? "Group" : "CanonicalUser"))
                .with("Permission", grant.permission());
    }

    /** A user whose last key is gone is displayed as its id. */
    public static Xml user(String element, String id, Users users) {
        return Xml.of(element)
                .with("ID", id)
                .with("DisplayName", users.byId(id).map(User::displayName).orElse(id));
    }
}
