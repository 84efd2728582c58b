package io.keplerfs.gateway.s3.permission;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static io.keplerfs.gateway.s3.S3Cluster.cluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.CopyAccess;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.gateway.s3.S3Client;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No way of copying makes a file more public than its original. */
class CopiedGrantsTest {
    private static final String EVERYBODY = "uri=http://acs.amazonaws.com/groups/global/AllUsers";

    private final String source = ANN.newVersionedBucket();
    private final String target = ANN.newBucket();

    /** Takes the effect of the grants of {@code secret/a} away. */
    enum Guard {
        BLOCK,
        OWNERSHIP,
        DENY;

        void closes(String bucket) {
            switch (this) {
                case BLOCK -> block(bucket, "IgnorePublicAcls");
                case OWNERSHIP ->
                    ANN.put(bucket + "?ownershipControls")
                            .body("<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership>"
                                    + "</Rule></OwnershipControls>")
                            .send()
                            .isOk();
                case DENY -> deny(bucket, "s3:GetObject", "secret/*");
            }
            ANONYMOUS.get(bucket + "/secret/a").send().hasStatus(403);
        }

        int statusForBob() {
            return this == BLOCK ? 200 : 403;
        }
    }

    CopiedGrantsTest() {
        ANN.put(source + "/secret/a")
                .header("x-amz-grant-read", EVERYBODY + ",id=bob")
                .body("pay")
                .send()
                .isOk();
    }

    private static void block(String bucket, String flag) {
        ANN.put(bucket + "?publicAccessBlock")
                .body("<PublicAccessBlockConfiguration><%s>true</%s></PublicAccessBlockConfiguration>"
                        .formatted(flag, flag))
                .send()
                .isOk();
    }

    private static void deny(String bucket, String action, String keys) {
        ANN.put(bucket + "?policy")
                .body("""
                        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "%s", "Resource": "arn:aws:s3:::%s/%s"}}
                        """.formatted(action, bucket, keys))
                .send()
                .hasStatus(204);
    }

    private void copyTo(String bucket, String key) throws IOException {
        cluster().bucket(bucket).join(key, List.of(Piece.of(source, "secret/a")), PutOptions.defaults());
    }

    @ParameterizedTest
    @EnumSource
    void aGrantThatDoesNotCountForTheOriginalCountsForNoCopy(Guard guard) throws IOException {
        guard.closes(source);
        String restored = S3Client.newBucketName();
        PastFolder past = PastFolder.of(cluster(), source, "", Instant.now());

        copyTo(target, "joined");
        Folder.of(cluster().bucket(source), "secret")
                .copyTo(Folder.of(cluster().bucket(target), "folder"), FolderOptions.defaults());
        past.restoreInto(restored, FolderOptions.defaults());

        for (String copy : List.of(target + "/joined", target + "/folder/a", restored + "/secret/a")) {
            ANONYMOUS.get(copy).send().hasStatus(403);
            BOB.get(copy).send().hasStatus(guard.statusForBob());
        }
        assertThat(past.restoreInto(restored, FolderOptions.defaults()).unchanged())
                .isOne();
    }

    @ParameterizedTest
    @EnumSource
    void aMoveWithinTheBucketOpensNothing(Guard guard) throws IOException {
        guard.closes(source);

        cluster().bucket(source).move("secret/a", "open/a");

        ANONYMOUS.get(source + "/open/a").send().hasStatus(403);
    }

    @ParameterizedTest
    @EnumSource
    void aGuardedBucketIgnoresTheGrantsThatItsCopiesKeep(Guard guard) throws IOException {
        copyTo(target, "a");
        ANONYMOUS.get(target + "/a").send().isOk();
        guard.closes(source);
        BucketSettings closed = cluster().bucketInfo(source).settings();

        cluster().changeBucket(target, now -> CopyAccess.guarded(closed, now));

        ANONYMOUS.get(target + "/a").send().hasStatus(403);
        BOB.get(target + "/a").send().hasStatus(guard.statusForBob());
    }

    @Test
    void aRepeatedRestoreClosesACopyWhoseOriginalWasClosed() throws IOException {
        String restored = ANN.newVersionedBucket();
        PastFolder past = PastFolder.of(cluster(), source, "", Instant.now());
        past.restoreInto(restored, FolderOptions.defaults());
        ANONYMOUS.get(restored + "/secret/a").send().isOk();
        Guard.BLOCK.closes(source);

        past.restoreInto(restored, FolderOptions.defaults());

        ANONYMOUS.get(restored + "/secret/a").send().hasStatus(403);
    }

    @Test
    void aTargetThatBlocksPublicAclsGetsNone() throws IOException {
        block(target, "BlockPublicAcls");

        copyTo(target, "a");

        ANONYMOUS.get(target + "/a").send().hasStatus(403);
        BOB.get(target + "/a").send().isOk();
    }

    @Test
    void aPublicFileStaysPublicWithinABucketWhosePolicyTreatsAllKeysAlike() throws IOException {
        deny(source, "s3:PutObjectTagging", "*");
        block(source, "BlockPublicAcls");

        copyTo(source, "b");

        ANONYMOUS.get(source + "/b").send().isOk();
    }
}
