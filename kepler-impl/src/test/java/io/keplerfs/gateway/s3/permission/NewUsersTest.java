package io.keplerfs.gateway.s3.permission;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;

import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A user or a right works at once, although each node reads the keys only every few seconds. */
class NewUsersTest {
    private final String bucket = ANN.newBucket();

    private static String newUser() {
        String id = "new-" + S3Client.newBucketName();
        S3Cluster.newUser(id, Rights.NONE);
        return id;
    }

    private static String aclFor(String grantee) {
        return "<AccessControlPolicy><AccessControlList><Grant><Grantee>" + grantee
                + "</Grantee><Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>";
    }

    @Test
    void eachKindOfGrantCanNameANewUser() {
        ANN.put(bucket + "?acl")
                .header("x-amz-grant-read", "id=" + newUser())
                .send()
                .isOk();
        ANN.put(bucket + "/a")
                .header("x-amz-grant-read", "emailAddress=" + newUser() + "@example.com")
                .body("a")
                .send()
                .isOk();
        ANN.put(bucket + "/b")
                .header("x-amz-grant-read", "id=" + newUser())
                .header("x-amz-copy-source", bucket + "/a")
                .send()
                .isOk();
        ANN.put(bucket + "/a?acl")
                .body(aclFor("<ID>" + newUser() + "</ID>"))
                .send()
                .isOk();
        ANN.put(bucket + "?acl")
                .body(aclFor("<EmailAddress>" + newUser() + "@example.com</EmailAddress>"))
                .send()
                .isOk();
        ANN.newBucket("x-amz-grant-read", "id=" + newUser());
    }

    @Test
    void aKnownKeyCanUseANewRight() throws IOException {
        ANN.put(bucket + "/a").body("a").send().isOk();
        S3Client user = S3Cluster.newUser("promoted", Rights.NONE);
        user.get(bucket + "/a").send().hasStatus(403);

        give(Rights.NONE.with(Right.READ, bucket));
        user.get(bucket + "/a").send().isOk();
        give(Rights.NONE.with(Right.WRITE, bucket));
        user.put(bucket + "/b").body("b").send().isOk();
        give(Rights.NONE.with(Right.WRITE, bucket).with(Right.READ, bucket));
        user.put(bucket + "/c").header("x-amz-tagging", "a=b").body("c").send().isOk();
    }

    private static void give(Rights rights) throws IOException {
        ClusterAdmin.of(S3Cluster.cluster())
                .accessKeys()
                .change("promoted-key", AccessKeyOptions.named("promoted").withRights(rights));
    }
}
