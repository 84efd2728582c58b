import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import java.io.IOException;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Puts and gets an object with the AWS SDK, as a test of docs/java/junit.md does. */
public final class S3RoundTrip {
    private S3RoundTrip() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        try (KeplerTestCluster nodes = KeplerTestCluster.startWithS3(1)) {
            nodes.cluster().createBucket("reports");
            S3Access s3 = nodes.s3();
            try (S3Client client = S3Client.builder()
                    .endpointOverride(s3.endpoint())
                    .region(Region.of(s3.region()))
                    .credentialsProvider(() -> AwsBasicCredentials.create(s3.keyId(), s3.secret()))
                    .build()) {
                client.putObject(put -> put.bucket("reports").key("a"), RequestBody.fromString("round trip"));
                System.out.println(
                        client.getObjectAsBytes(get -> get.bucket("reports").key("a"))
                                .asUtf8String());
            }
        }
    }
}
