package io.keplerfs.gateway.s3.permission;

import static io.keplerfs.gateway.s3.permission.Acl.Permission.FULL_CONTROL;
import static io.keplerfs.gateway.s3.permission.Acl.Permission.READ;
import static io.keplerfs.gateway.s3.permission.Acl.Permission.WRITE;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Enums;
import com.google.common.base.Splitter;
import io.keplerfs.access.Users;
import io.keplerfs.admin.User;
import io.keplerfs.gateway.s3.permission.Acl.Grant;
import io.keplerfs.gateway.s3.permission.Acl.Permission;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.protocol.XmlSchema;
import io.keplerfs.text.Xml;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads the ACL that a request asks for: a canned one, grants in headers, or a document.
 *
 * @param owner of the bucket or the object that gets the ACL
 */
public record AclReader(String owner, String bucketOwner, Users users) {
    static final String CANNED = "x-amz-acl";
    static final String FOR_BUCKET_OWNER = "bucket-owner-full-control";

    /** The limit of AWS. So many grants fit into the notes of an object. */
    private static final int MAX_GRANTS = 100;

    private static final List<String> GRANT_HEADERS =
            Arrays.stream(Permission.values()).map(AclReader::header).toList();

    /** Empty if the headers ask for none. */
    Optional<Acl> fromHeaders(S3Request request) {
        List<Grant> grants = new ArrayList<>();
        for (Permission permission : Permission.values()) {
            for (String grantee : Splitter.on(',')
                    .trimResults()
                    .omitEmptyStrings()
                    .split(request.header(header(permission)).orElse(""))) {
                grants.add(new Grant(permission, grantee(grantee)));
            }
        }
        Optional<String> canned = request.header(CANNED).filter(name -> !name.isEmpty());
        if (canned.isPresent() && !grants.isEmpty()) {
            throw S3Error.INVALID_REQUEST.because("a request may have x-amz-acl or x-amz-grant-*, but not both");
        }
        return grants.isEmpty() ? canned.map(this::canned) : Optional.of(limited(grants));
    }

    /**
     * Whether a request may name a user that was made a moment ago. The users that a node knows may be some seconds old, so they prove
     * no refusal.
     *
     * @param document empty if the request has none
     */
    public static boolean needsNewestUsers(S3Request request, byte[] document, Users users) {
        if (document.length == 0 && GRANT_HEADERS.stream().noneMatch(request::hasHeader)) {
            return false;
        }
        try {
            new AclReader("", "", users).fromHeadersOr(document, request);
            return false;
        } catch (S3Exception refused) {
            return refused.error() == S3Error.INVALID_ARGUMENT
                    || refused.error() == S3Error.UNRESOLVABLE_GRANT_BY_EMAIL_ADDRESS;
        }
    }

    private static String header(Permission permission) {
        return "x-amz-grant-" + Ascii.toLowerCase(permission.name()).replace('_', '-');
    }

    /** For PutBucketAcl and PutObjectAcl. The Owner in a document is not read, because no ACL changes an owner. */
    public Acl fromHeadersOr(byte[] document, S3Request request) {
        Optional<Acl> inHeaders = fromHeaders(request);
        if (document.length == 0) {
            return inHeaders.orElseThrow(() -> S3Error.MISSING_SECURITY_HEADER.because(
                    "the request needs x-amz-acl, x-amz-grant-* or an AccessControlPolicy"));
        } else if (inHeaders.isPresent()) {
            throw S3Error.INVALID_REQUEST.because(
                    "a request may have its ACL in headers or in the body, but not in both");
        }
        return limited(XmlSchema.parse(document, "AccessControlPolicy").child("AccessControlList").stream()
                .flatMap(list -> list.children("Grant").stream())
                .map(this::grant)
                .toList());
    }

    private Acl canned(String name) {
        Grant own = new Grant(FULL_CONTROL, owner);
        return new Acl(
                switch (name) {
                    case "private" -> List.of(own);
                    case "public-read" -> List.of(new Grant(READ, Acl.ALL_USERS), own);
                    case "public-read-write" ->
                        List.of(new Grant(READ, Acl.ALL_USERS), new Grant(WRITE, Acl.ALL_USERS), own);
                    case "authenticated-read" -> List.of(new Grant(READ, Acl.AUTHENTICATED_USERS), own);
                    case "bucket-owner-read" ->
                        owner.equals(bucketOwner) ? List.of(own) : List.of(new Grant(READ, bucketOwner), own);
                    case FOR_BUCKET_OWNER -> List.of(new Grant(FULL_CONTROL, bucketOwner), own);
                    default ->
                        throw S3Exception.invalidArgument(
                                CANNED, name, "'" + name + "' is not a canned ACL such as private or public-read");
                });
    }

    private Grant grant(Xml grant) {
        String word = grant.text("Permission").orElse("");
        Permission permission = Optional.ofNullable(
                        Enums.getIfPresent(Permission.class, word).orNull())
                .orElseThrow(() -> S3Error.MALFORMED_ACL.because("'" + word + "' is not a permission such as READ"));
        Xml grantee = grant.child("Grantee").orElse(Xml.of("Grantee"));
        return new Grant(
                permission,
                grantee.text("ID")
                        .map(this::byId)
                        .or(() -> grantee.text("URI").map(AclReader::group))
                        .or(() -> grantee.text("EmailAddress").map(this::byEmail))
                        .orElseThrow(() ->
                                S3Error.MALFORMED_ACL.because("a Grant needs a Grantee with ID, URI or EmailAddress")));
    }

    /** Reads {@code id="ann"}. */
    private String grantee(String inHeader) {
        int equals = inHeader.indexOf('=');
        String value = CharMatcher.anyOf("\" ").trimFrom(inHeader.substring(equals + 1));
        return switch (Ascii.toLowerCase(
                inHeader.substring(0, Math.max(equals, 0)).strip())) {
            case "id" -> byId(value);
            case "uri" -> group(value);
            case "emailaddress" -> byEmail(value);
            default ->
                throw S3Error.INVALID_ARGUMENT.because(
                        "the grantee '" + inHeader + "' must begin with id=, uri= or emailAddress=");
        };
    }

    /** An owner may have lost its last key. Clients must still be able to put back the ACL that they got. */
    private String byId(String id) {
        if (!id.equals(owner) && users.byId(id).isEmpty()) {
            throw S3Exception.invalidArgument("CanonicalUser/ID", id, "no user has the id '" + id + "'");
        }
        return id;
    }

    private String byEmail(String address) {
        return users.byEmail(address)
                .map(User::id)
                .orElseThrow(() -> S3Error.UNRESOLVABLE_GRANT_BY_EMAIL_ADDRESS
                        .because("no single user has the address '" + address + "'")
                        .withDetail("EmailAddress", address));
    }

    private static String group(String uri) {
        String group = AclXml.GROUPS.inverse().get(uri);
        if (group == null) {
            throw S3Exception.invalidArgument(
                    "Group/URI", uri, "'" + uri + "' is not the group AllUsers or AuthenticatedUsers");
        }
        return group;
    }

    private static Acl limited(List<Grant> grants) {
        if (grants.size() > MAX_GRANTS) {
            throw S3Error.MALFORMED_ACL.because("the ACL has " + grants.size() + " grants. Allowed are " + MAX_GRANTS);
        }
        return new Acl(grants);
    }
}
