package io.keplerfs.gateway.s3.permission;

import static io.keplerfs.admin.Right.BUCKETS;
import static io.keplerfs.admin.Right.READ;
import static io.keplerfs.admin.Right.WRITE;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.protocol.S3Error.ACCESS_DENIED;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The ownership of a bucket does not give a key back what it has lost. */
@NullMarked
class RevokedRightsTest {
    private final String user = "owner-" + S3Client.newBucketName();
    private final S3Client owner = S3Cluster.newUser(user, rights(READ, WRITE, BUCKETS));
    private final String bucket = owner.newBucket();

    private static Rights rights(Right... rights) {
        return new Rights(
                Stream.of(rights).map(right -> new Rights.Grant(right, "*")).toList());
    }

    private void change(Right... rights) throws IOException {
        ClusterAdmin.of(S3Cluster.cluster())
                .accessKeys()
                .change(user + "-key", AccessKeyOptions.unchanged().withRights(rights(rights)));
    }

    private void keepOnly(Right... rights) throws IOException {
        change(rights);
        // A node reads the keys every few seconds.
        await().until(() -> owner.get(bucket + "?policy").send().status() == 403);
    }

    @Test
    void anOwnerThatHasLostTheRightToWriteOnlyReads() throws IOException {
        owner.put(bucket + "/a").send().isOk();
        keepOnly(READ, BUCKETS);

        owner.get(bucket + "/a").send().isOk();
        owner.delete(bucket + "/a").send().isError(ACCESS_DENIED);
        owner.put(bucket + "/a?acl").header("x-amz-acl", "private").send().isError(ACCESS_DENIED);
        owner.put(bucket + "?acl").header("x-amz-acl", "public-read").send().isError(ACCESS_DENIED);
    }

    @Test
    void anOwnerWithoutRightsHasOnlyPublicGrants() throws IOException {
        owner.put(bucket + "/a").send().isOk();
        owner.put(bucket + "/b")
                .header("x-amz-acl", "authenticated-read")
                .send()
                .isOk();
        keepOnly();

        Stream.of(
                        owner.get(bucket),
                        owner.get(bucket + "/a"),
                        owner.put(bucket + "/a"),
                        owner.delete(bucket + "?policy"),
                        owner.delete(bucket))
                .forEach(request -> request.send().isError(ACCESS_DENIED));
        owner.get(bucket + "/b").send().isOk();
    }

    @Test
    void aChangeIsRefusedIfOwnershipWouldGiveTheRightsBack() throws IOException {
        assertThatThrownBy(() -> change(BUCKETS))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining(bucket);

        keepOnly(READ, BUCKETS);
        owner.delete(bucket).send().hasStatus(204);
        change(BUCKETS);
    }

    @Test
    void aKeyWithoutRightsOwnsWhatAGrantHasLetItWrite() throws IOException {
        String ofAnn = ANN.newBucket("x-amz-grant-write", "id=" + user);
        keepOnly();

        owner.put(ofAnn + "/a").send().isOk();
        owner.get(ofAnn + "/a").send().isOk();
    }
}
