package io.keplerfs.gateway.s3.permission;

import static io.keplerfs.gateway.s3.BucketPolicyTest.allow;
import static io.keplerfs.gateway.s3.BucketPolicyTest.putPolicy;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static io.keplerfs.gateway.s3.protocol.S3Error.ACCESS_DENIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AclsTest {
    private static final String ALL_USERS = "http://acs.amazonaws.com/groups/global/AllUsers";
    private static final String GRANTEE = "AccessControlList/Grant/Grantee/";
    private static final String PERMISSION = "AccessControlList/Grant/Permission";

    private static String grant(String grantee, String permission) {
        return "<Grant><Grantee>" + grantee + "</Grantee><Permission>" + permission + "</Permission></Grant>";
    }

    private static String document(String grants) {
        return "<AccessControlPolicy><AccessControlList>" + grants + "</AccessControlList></AccessControlPolicy>";
    }

    private static S3Answer putOwnership(String bucket, String ownership) {
        return ANN.put(bucket + "?ownershipControls")
                .body("<OwnershipControls><Rule><ObjectOwnership>" + ownership
                        + "</ObjectOwnership></Rule></OwnershipControls>")
                .send();
    }

    @Test
    void aNewBucketAndANewObjectArePrivate() {
        String bucket = ANN.newBucket();
        ANN.put(bucket + "/a").send().isOk();

        for (String target : List.of(bucket, bucket + "/a")) {
            ANN.get(target + "?acl")
                    .send()
                    .has("Owner/ID", "ann")
                    .has(GRANTEE + "DisplayName", "ANN")
                    .has(PERMISSION, "FULL_CONTROL");
            BOB.get(target).send().isError(ACCESS_DENIED);
        }
    }

    @Test
    void anAclComesBackWithGroupsFirstAndTheOwnerLast() {
        String acl = ANN.newBucket() + "?acl";

        ANN.put(acl)
                .body(document(grant("<ID>ann</ID>", "FULL_CONTROL")
                        + grant("<EmailAddress>bob@example.com</EmailAddress>", "READ_ACP")
                        + grant("<URI>" + ALL_USERS + "</URI>", "READ")))
                .send()
                .isOk();

        S3Answer answer = BOB.get(acl)
                .send()
                .has(PERMISSION, "READ", "READ_ACP", "FULL_CONTROL")
                .has(GRANTEE + "URI", ALL_USERS)
                .has(GRANTEE + "ID", "bob", "ann");
        assertThat(answer.text()).contains("xsi:type=\"Group\"", "xsi:type=\"CanonicalUser\"");
        ANN.put(acl).body(answer.body()).send().isOk();
    }

    @ParameterizedTest
    @CsvSource({
        "read,         200, 403, 403, 403",
        "write,        403, 200, 403, 403",
        "read-acp,     403, 403, 200, 403",
        "write-acp,    403, 403, 403, 200",
        "full-control, 200, 200, 200, 200"
    })
    void eachGrantOnABucketAllowsItsOwnOperations(String grant, int list, int write, int readAcl, int writeAcl) {
        String bucket = ANN.newBucket("x-amz-grant-" + grant, "id=\"bob\"");

        BOB.get(bucket).send().hasStatus(list);
        BOB.put(bucket + "/a").send().hasStatus(write);
        BOB.get(bucket + "?acl").send().hasStatus(readAcl);
        BOB.delete(bucket + "?policy").send().isError(ACCESS_DENIED);
        BOB.put(bucket + "?acl").header("x-amz-acl", "private").send().hasStatus(writeAcl);
        ANN.get(bucket + "?acl").send().has("Owner/ID", "ann");
    }

    @ParameterizedTest
    @CsvSource({
        "read, 200, 403, 403",
        "read-acp, 403, 200, 403",
        "write-acp, 403, 403, 200",
        "full-control, 200, 200, 200"
    })
    void eachGrantOnAnObjectAllowsItsOwnOperations(String grant, int read, int readAcl, int writeAcl) {
        String object = ANN.newBucket() + "/a";
        ANN.put(object)
                .header("x-amz-grant-" + grant, "emailAddress=bob@example.com")
                .send()
                .isOk();

        BOB.get(object).send().hasStatus(read);
        BOB.get(object + "?acl").send().hasStatus(readAcl);
        BOB.delete(object).send().isError(ACCESS_DENIED);
        BOB.put(object + "?acl").header("x-amz-acl", "private").send().hasStatus(writeAcl);
        ANN.get(object + "?acl").send().has("Owner/ID", "ann");
    }

    @ParameterizedTest
    @CsvSource({"private, 403, 403", "authenticated-read, 200, 403", "public-read, 200, 200"})
    void aCannedAclOpensAnObjectWithoutChangingIt(String canned, int forUsers, int forAll) {
        String object = ANN.newBucket() + "/a";
        String etag = ANN.put(object)
                .header("x-amz-acl", "public-read")
                .body("text")
                .send()
                .header("ETag");

        ANN.put(object + "?acl").header("x-amz-acl", canned).send().isOk();

        BOB.get(object).send().hasStatus(forUsers);
        ANONYMOUS.get(object).send().hasStatus(forAll);
        ANN.get(object).send().hasHeader("ETag", etag).hasBody("text");
    }

    @Test
    void eachVersionHasItsOwnAcl() {
        String object = ANN.newVersionedBucket() + "/a";
        String old = ANN.put(object).body("old").send().header("x-amz-version-id");
        ANN.put(object).body("new").send().isOk();

        ANN.put(object + "?acl&versionId=" + old)
                .header("x-amz-acl", "public-read")
                .send()
                .hasHeader("x-amz-version-id", old);

        ANONYMOUS.get(object + "?versionId=" + old).send().hasBody("old");
        ANONYMOUS.get(object).send().isError(ACCESS_DENIED);
    }

    @Test
    void aGrantToWriteDoesNotRemoveVersions() {
        String bucket = ANN.newVersionedBucket();
        ANN.put(bucket + "?acl").header("x-amz-acl", "public-read-write").send().isOk();
        String version = ANN.put(bucket + "/a").send().header("x-amz-version-id");

        BOB.delete(bucket + "/a").send().hasStatus(204);
        BOB.delete(bucket + "/a?versionId=" + version).send().isError(ACCESS_DENIED);
    }

    @Test
    void aBadAclIsRefused() {
        String acl = ANN.newBucket() + "?acl";
        String toBob = grant("<ID>bob</ID>", "READ");

        ANN.put(acl).send().isError(S3Error.MISSING_SECURITY_HEADER);
        ANN.put(acl).header("x-amz-acl", "public").send().isError(S3Error.INVALID_ARGUMENT);
        for (String grantee : List.of("id=nobody", "id=*all", "uri=http://example.com", "bob")) {
            ANN.put(acl).header("x-amz-grant-read", grantee).send().isError(S3Error.INVALID_ARGUMENT);
        }
        ANN.put(acl)
                .header("x-amz-grant-read", "emailAddress=nobody@example.com")
                .send()
                .isError(S3Error.UNRESOLVABLE_GRANT_BY_EMAIL_ADDRESS);
        ANN.put(acl)
                .headers("x-amz-acl", "private", "x-amz-grant-read", "id=bob")
                .send()
                .isError(S3Error.INVALID_REQUEST);
        ANN.put(acl).header("x-amz-acl", "private").body(document(toBob)).send().isError(S3Error.INVALID_REQUEST);
        for (String grants : List.of(grant("<ID>bob</ID>", "ALL"), grant("", "READ"), toBob.repeat(101))) {
            ANN.put(acl).body(document(grants)).send().isError(S3Error.MALFORMED_ACL);
        }
    }

    @Test
    void theOwnerOfABucketDeletesTheObjectOfAnotherWriterButReadsItOnlyIfGranted() {
        String bucket = ANN.newBucket("x-amz-grant-write", "id=bob");
        BOB.put(bucket + "/his").send().isOk();
        BOB.put(bucket + "/shared")
                .header("x-amz-acl", "bucket-owner-read")
                .send()
                .isOk();

        BOB.get(bucket + "/his").send().isOk();
        ANN.get(bucket + "/his").send().isError(ACCESS_DENIED);
        ANN.get(bucket + "/shared").send().isOk();
        ANN.delete(bucket + "/his").send().hasStatus(204);
    }

    @Test
    void whatAnAnonymousCallerWritesBelongsToTheOwnerOfTheBucket() {
        String object = ANN.newBucket("x-amz-acl", "public-read-write") + "/a";

        ANONYMOUS.put(object).send().isOk();

        ANN.get(object).send().isOk();
        ANONYMOUS.get(object).send().isError(ACCESS_DENIED);
    }

    @ParameterizedTest
    @CsvSource({
        "ObjectWriter,         bucket-owner-full-control, bob",
        "BucketOwnerPreferred, private,                   bob",
        "BucketOwnerPreferred, bucket-owner-full-control, ann",
        "BucketOwnerEnforced,  bucket-owner-full-control, ann"
    })
    void theOwnershipSaysWhoOwnsANewObject(String ownership, String canned, String owner) {
        String bucket = ANN.newBucket("x-amz-object-ownership", ownership);
        putPolicy(bucket, allow("s3:PutObject", "/*")).hasStatus(204);

        BOB.put(bucket + "/a").header("x-amz-acl", canned).send().isOk();

        ANN.get(bucket).send().has("Contents/Owner/ID", owner);
        ANN.get(bucket + "?ownershipControls").send().has("Rule/ObjectOwnership", ownership);
    }

    @Test
    void enforcedOwnershipSwitchesAclsOffUntilItIsDeleted() {
        String bucket = ANN.newBucket("x-amz-grant-write", "id=bob");
        BOB.put(bucket + "/a").send().isOk();
        putOwnership(bucket, "BucketOwnerEnforced").isError(S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP);
        ANN.put(bucket + "?acl").header("x-amz-acl", "private").send().isOk();

        putOwnership(bucket, "BucketOwnerEnforced").isOk();
        BOB.get(bucket + "/a").send().isError(ACCESS_DENIED);
        ANN.get(bucket + "/a?acl").send().has("Owner/ID", "ann").has(GRANTEE + "ID", "ann");
        for (String target : List.of("?acl", "/a?acl", "/b")) {
            ANN.put(bucket + target)
                    .header("x-amz-acl", "private")
                    .send()
                    .isError(S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED);
        }

        ANN.delete(bucket + "?ownershipControls").send().hasStatus(204);
        ANN.get(bucket + "?ownershipControls").send().isError(S3Error.OWNERSHIP_CONTROLS_NOT_FOUND);
        BOB.get(bucket + "/a").send().isOk();
    }

    @Test
    void aBadOwnershipIsRefused() {
        putOwnership(ANN.newBucket(), "Nobody").isError(S3Error.MALFORMED_XML);
        ANN.put(S3Client.newBucketName())
                .header("x-amz-object-ownership", "Nobody")
                .send()
                .isError(S3Error.INVALID_ARGUMENT);
        ANN.put(S3Client.newBucketName())
                .headers("x-amz-object-ownership", "BucketOwnerEnforced", "x-amz-acl", "public-read")
                .send()
                .isError(S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP);
    }
}
