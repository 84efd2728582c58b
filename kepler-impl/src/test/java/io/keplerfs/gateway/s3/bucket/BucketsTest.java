package io.keplerfs.gateway.s3.bucket;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BucketsTest {
    @Test
    void aNewBucketIsKnownOnEveryNodeUntilItIsDeleted() {
        String bucket = S3Client.newBucketName();
        ANN.head(bucket).send().hasStatus(404);

        ANN.put(bucket).send().isOk().hasHeader("Location", "/" + bucket);
        S3Cluster.NODES.forEach(
                node -> ANN.at(node).head(bucket + "/").send().isOk().hasHeader("x-amz-bucket-region", "us-east-1"));

        ANN.delete(bucket).send().hasStatus(204);
        S3Cluster.NODES.forEach(node -> ANN.at(node).get(bucket).send().isError(S3Error.NO_SUCH_BUCKET));
        ANN.delete(bucket).send().isError(S3Error.NO_SUCH_BUCKET);
    }

    @Test
    void creatingABucketAgainIsRefusedIfItLacksTheProtectionThatIsAskedFor() {
        String bucket = S3Client.newBucketName();
        String europe =
                "<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>";
        ANN.put(bucket).body(europe).send().isOk();

        ANN.put(bucket)
                .header("x-amz-object-ownership", "BucketOwnerEnforced")
                .body(europe)
                .send()
                .isError(S3Error.BUCKET_ALREADY_OWNED_BY_YOU)
                .has("BucketName", bucket);
        BOB.put(bucket).body(europe).send().isError(S3Error.BUCKET_ALREADY_EXISTS);
    }

    @Test
    void onlyTheSameOwnerWithTheSameSettingsCreatesABucketAgain() {
        String bucket = ANN.newBucket();

        ANN.put(bucket).send().isOk();
        ANN.put(bucket).header("x-amz-acl", "public-read").send().isError(S3Error.BUCKET_ALREADY_OWNED_BY_YOU);
        ANN.put(bucket)
                .header("x-amz-object-ownership", "BucketOwnerEnforced")
                .send()
                .isError(S3Error.BUCKET_ALREADY_OWNED_BY_YOU);
        ANN.put(bucket)
                .header("x-amz-bucket-object-lock-enabled", "true")
                .send()
                .isError(S3Error.BUCKET_ALREADY_OWNED_BY_YOU);
        BOB.put(bucket).send().isError(S3Error.BUCKET_ALREADY_EXISTS);
        BOB.delete(bucket).send().isError(S3Error.ACCESS_DENIED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ab",
                "Upper",
                "under_score",
                "-first",
                "last-",
                "a..b",
                "a.-b",
                "a-.b",
                "192.168.5.123",
                "$buckets"
            })
    void aBadNameIsRefused(String name) {
        ANN.put(name).send().isError(S3Error.INVALID_BUCKET_NAME);
        ANN.get(name).send().isError(S3Error.NO_SUCH_BUCKET);
    }

    @Test
    void aBucketWithAFileOrAMarkerIsNotDeleted() throws IOException {
        String bucket = ANN.newVersionedBucket();
        Bucket files = S3Cluster.cluster().bucket(bucket);
        FileInfo file = files.put("a", new byte[1]);
        ANN.delete(bucket).send().isError(S3Error.BUCKET_NOT_EMPTY);

        files.delete("a");
        files.versions().delete("a", file.version(), DeleteOptions.defaults());

        ANN.delete(bucket).send().isError(S3Error.BUCKET_NOT_EMPTY);
    }

    @Test
    void theLocationIsAnsweredAsItWasGiven() {
        String bucket = S3Client.newBucketName();
        ANN.put(bucket)
                .body(
                        "<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>")
                .send()
                .isOk();

        assertThat(ANN.get(bucket + "?location").send().xml().text()).isEqualTo("eu-west-1");
        assertThat(ANN.get(ANN.newBucket() + "?location").send().xml().text()).isEmpty();
    }

    @Test
    void aUserListsItsOwnBucketsInPages() {
        List.of("page-1", "page-2", "page-4")
                .forEach(name -> ANN.put(name).send().isOk());
        BOB.put("page-3").send().isOk();

        String token = ANN.get("?prefix=page-&max-buckets=2")
                .send()
                .has("Buckets/Bucket/Name", "page-1", "page-2")
                .has("Owner/ID", "ann")
                .has("Owner/DisplayName", "ANN")
                .text("ContinuationToken");

        ANN.get("?prefix=page-&max-buckets=2&continuation-token=" + token)
                .send()
                .has("Buckets/Bucket/Name", "page-4")
                .has("ContinuationToken");
        ANONYMOUS.get("").send().isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void versioningIsTurnedOnAndSuspended() {
        String target = ANN.newBucket() + "?versioning";
        ANN.get(target).send().isOk().has("Status");

        for (String status : List.of("Enabled", "Suspended")) {
            ANN.put(target).body(versioning(status, "Disabled")).send().isOk();
            ANN.at(S3Cluster.NODES.get(2)).get(target).send().has("Status", status);
        }
        ANN.put(target).body(versioning("Off", "Disabled")).send().isError(S3Error.MALFORMED_XML);
        ANN.put(target).body(versioning("Enabled", "Enabled")).send().isError(S3Error.NOT_IMPLEMENTED);
    }

    @Test
    void aBucketWithObjectLockKeepsItsVersioning() {
        String target = ANN.newBucket("x-amz-bucket-object-lock-enabled", "true") + "?versioning";

        ANN.put(target).body(versioning("Suspended", "Disabled")).send().isError(S3Error.INVALID_BUCKET_STATE);
        ANN.get(target).send().has("Status", "Enabled");
    }

    @Test
    void aSlowRequestDoesNotChangeTheNextOwnersBucket() throws IOException {
        String bucket = ANN.newBucket();
        String document = versioning("Enabled", "Disabled");
        try (S3Client.Connection slow = ANN.connect()) {
            slow.say(ANN.put(bucket + "?versioning")
                            .header("Expect", "100-continue")
                            .body(document)
                            .head())
                    .answer()
                    .hasStatus(100);
            ANN.delete(bucket).send().hasStatus(204);
            BOB.put(bucket).send().isOk();

            slow.say(document).answer().isError(S3Error.NO_SUCH_BUCKET);
        }
        BOB.get(bucket + "?versioning").send().isOk().has("Status");
    }

    @Test
    void settingsThatNoBucketHasAreReadAsNotConfigured() {
        String bucket = ANN.newBucket();
        for (String setting : List.of(
                "accelerate",
                "logging",
                "requestPayment",
                "analytics",
                "inventory",
                "metrics",
                "intelligent-tiering")) {
            ANN.get(bucket + "?" + setting).send().isOk();
            ANN.put(bucket + "?" + setting).send().isError(S3Error.NOT_IMPLEMENTED);
            ANN.delete(bucket + "?" + setting).send().isError(S3Error.NOT_IMPLEMENTED);
        }
        ANN.get(bucket + "?requestPayment").send().has("Payer", "BucketOwner");
        ANN.get(bucket + "?replication").send().isError(S3Error.REPLICATION_CONFIGURATION_NOT_FOUND);
        ANN.get(bucket + "?metrics&id=one").send().isError(S3Error.NO_SUCH_CONFIGURATION);
        ANN.get(bucket + "/key?torrent").send().isError(S3Error.NO_SUCH_KEY);
    }

    private static String versioning(String status, String mfaDelete) {
        return "<VersioningConfiguration><Status>" + status + "</Status><MfaDelete>" + mfaDelete
                + "</MfaDelete></VersioningConfiguration>";
    }
}
