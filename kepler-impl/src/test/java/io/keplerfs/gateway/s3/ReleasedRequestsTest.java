package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLEncoder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Harmless requests that a release has accepted stay accepted, even where AWS refuses them. */
class ReleasedRequestsTest {
    private static final String CRC32_OF_DATA = "rfPzYw==";

    private final String bucket = ANN.newBucket();

    @ParameterizedTest
    @ValueSource(
            strings = {"Baker's, Inc.", "दिल्ली", "100% (final) #1 *", "aws:cloudformation:stack-name", "\uD83D\uDE00"})
    void aTagMayHaveAnyPrintableText(String text) {
        String encoded = URLEncoder.encode(text, UTF_8);

        ANN.put(bucket + "/a")
                .header("x-amz-tagging", encoded + "=" + encoded)
                .body("a")
                .send()
                .isOk();

        ANN.get(bucket + "/a?tagging").send().has("TagSet/Tag/Key", text).has("TagSet/Tag/Value", text);
    }

    @Test
    void anUploadWithAChecksumIsCompletedWithETagsOnlyAndWithGaps() {
        String id = ANN.post(bucket + "/a?uploads")
                .header("x-amz-checksum-algorithm", "CRC32")
                .send()
                .text()
                .split("</?UploadId>")[1];
        String etag = ANN.put(bucket + "/a?partNumber=5&uploadId=" + id)
                .header("x-amz-checksum-crc32", CRC32_OF_DATA)
                .body("data")
                .send()
                .isOk()
                .header("ETag");

        ANN.post(bucket + "/a?uploadId=" + id)
                .body("<CompleteMultipartUpload><Key>a</Key><Part><PartNumber>5</PartNumber><ETag>" + etag
                        + "</ETag></Part></CompleteMultipartUpload>")
                .send()
                .isOk();

        assertThat(ANN.get(bucket + "/a").send().text()).isEqualTo("data");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CreateBucketConfiguration", "CreateBucketConstraint"})
    void theOwnerCreatesABucketAgainInAnyRegion(String root) {
        String name = S3Client.newBucketName();
        for (String region : new String[] {"eu-west-1", "eu-west-1", "us-east-2"}) {
            ANN.put(name)
                    .body("<%s><LocationConstraint>%s</LocationConstraint></%s>".formatted(root, region, root))
                    .send()
                    .isOk();
        }

        assertThat(ANN.get(name + "?location").send().text()).contains("eu-west-1");
    }

    @ParameterizedTest
    @CsvSource({
        "x-amz-website-redirect-location, other.html",
        "x-amz-sdk-checksum-algorithm, CRC32",
        "x-amz-bypass-governance-retention, 0",
        "Content-Range, bytes 0-3/4",
        "If-Modified-Since, 'Thu, 01 Jan 2015 00:00:00 GMT'"
    })
    void aPutMayHaveAHeaderThatChangesNothingAboutItsBytes(String name, String value) {
        ANN.put(bucket + "/a?versionId=null")
                .header(name, value)
                .body("data")
                .send()
                .isOk();

        assertThat(ANN.get(bucket + "/a").send().text()).isEqualTo("data");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "?versionId=1",
                "?list-type=3",
                "?list-type=2&fetch-owner=1",
                "?marker=a&start-after=a",
                "?acl&versioning",
                "?policyStatus"
            })
    void aReadMayHaveStrayParameters(String query) {
        ANN.get(bucket + query).send().isOk();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "versioning | <VersioningConfiguration><Status>Enabled</Status><MFADelete>Disabled</MFADelete></VersioningConfiguration>",
                "versioning&fresh | <VersioningConfiguration><Status>Enabled</Status><Status>Enabled</Status><MfaDelete/></VersioningConfiguration>",
                "acl | <AccessControlPolicy><AccessControlList><Grant><Grantee><Type>CanonicalUser</Type><ID>ann</ID></Grantee>"
                        + "<Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>",
                "lifecycle | <LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Tag><Key>a</Key></Tag><Tag><Key>b</Key></Tag></Filter>"
                        + "<Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>"
            })
    void aDocumentMayHaveHarmlessExtras(String query, String document) {
        ANN.put(bucket + "?" + query).body(document).send().isOk();
    }
}
