package io.keplerfs.gateway.s3.signature;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.base.s3.SigningKey;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Signatures and checked bodies at a real endpoint. {@link SignatureTest} and {@link VerifiedBodyTest} have the details. */
class SignedRequestsTest {
    /** Too large to be collected in memory. */
    private static final String LARGE = "0123456789".repeat(120_000);

    private final String bucket = ANN.newBucket();

    private S3Client.Request inChunks(String content, String trailer) {
        return ANN.put(bucket + "/key")
                .header("x-amz-content-sha256", "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
                .header("x-amz-decoded-content-length", Integer.toString(content.length()))
                .header("x-amz-trailer", "x-amz-checksum-sha256")
                .body(Integer.toHexString(content.length()) + "\r\n" + content + "\r\n0\r\n" + trailer + "\r\n\r\n");
    }

    private static String sha256(String content) {
        return Base64.getEncoder()
                .encodeToString(Hashing.sha256().hashString(content, UTF_8).asBytes());
    }

    @ParameterizedTest
    @ValueSource(strings = {"a b+c/ü?x", "//", "a//b", "..", "a/../b", "%25", "*~=&"})
    void anOddKeyIsSignedAndStoredAsItIs(String key) {
        ANN.object("PUT", bucket, key).body(key).send().isOk();

        ANN.object("GET", bucket, key).send().hasBody(key);
        ANN.get(bucket).query("prefix", key).send().has("Contents/Key", key);
    }

    @Test
    void aNewKeyWorksAtOnceOnEveryNodeAndActsAsItsUser() throws IOException {
        AccessKeys.Created second = ClusterAdmin.of(S3Cluster.cluster())
                .accessKeys()
                .create(AccessKeyOptions.named("second")
                        .withUser(User.of("ann"))
                        .withRights(new Rights(List.of(new Rights.Grant(Right.BUCKETS, "*")))));

        for (KeplerNode node : S3Cluster.NODES) {
            ANN.withKey(second.key().id(), second.secret())
                    .at(node)
                    .get(bucket)
                    .send()
                    .isOk();
        }
    }

    @Test
    void aBadSignatureIsRefusedEvenWhereNoneIsNeeded() {
        String open = ANN.newBucket("x-amz-acl", "public-read");
        ANONYMOUS.get(open).send().isOk();

        ANN.withKey(ANN.keyId(), "wrong").get(open).send().isError(S3Error.SIGNATURE_DOES_NOT_MATCH);
        ANN.withKey("nobody", "wrong").get(open).send().isError(S3Error.INVALID_ACCESS_KEY_ID);
        ANN.get(open).header("x-amz-date", "20200102T030405Z").send().isError(S3Error.REQUEST_TIME_TOO_SKEWED);
        ANN.get(open).header("x-amz-security-token", "t").send().isError(S3Error.INVALID_TOKEN);
        ANONYMOUS
                .get(open)
                .header("Authorization", "AWS4-HMAC-SHA256 x")
                .send()
                .isError(S3Error.AUTHORIZATION_HEADER_MALFORMED);
        ANONYMOUS.get(open + "?X-Amz-Signature=0").send().isError(S3Error.AUTHORIZATION_QUERY_PARAMETERS);
    }

    @Test
    void aPresignedPutObeysTheHeadersInItsQueryAndTakesNoOthers() {
        String time = RequestTime.format(Instant.now());
        String scope = time.substring(0, 8) + "/auto/s3/aws4_request";
        String query =
                "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + ANN.keyId() + "/" + scope + "&X-Amz-Date=" + time
                        + "&X-Amz-Expires=600&X-Amz-SignedHeaders=host&x-amz-checksum-crc32=AAAAAA==&x-amz-meta-color=red";
        String canonical = String.join(
                "\n",
                "PUT",
                "/" + bucket + "/key",
                query.replace("/", "%2F").replace("==", "%3D%3D"),
                "host:" + ANN.endpoint().getAuthority(),
                "",
                "host",
                "UNSIGNED-PAYLOAD");
        String url = bucket + "/key?" + query + "&X-Amz-Signature="
                + SigningKey.derive(ANN.secret(), scope)
                        .hmac()
                        .hashString(
                                String.join("\n", "AWS4-HMAC-SHA256", time, scope, SignatureV4.sha256(canonical)),
                                UTF_8);

        ANONYMOUS.put(url).header("x-amz-meta-color", "blue").send().isError(S3Error.ACCESS_DENIED);
        ANONYMOUS.put(url).body("hello").send().isOk();
        ANN.get(bucket + "/key").send().hasBody("hello").hasHeader("x-amz-meta-color", "red");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChecksumInATrailerIsCheckedAndKept(boolean large) {
        String content = large ? LARGE : "small";
        inChunks(content, "x-amz-checksum-sha256:" + sha256("other")).send().isError(S3Error.BAD_DIGEST);
        inChunks(content, "").send().isError(S3Error.MALFORMED_TRAILER);
        inChunks(content, "").header("x-amz-decoded-content-length", "1").send().isError(S3Error.INCOMPLETE_BODY);
        ANN.head(bucket + "/key").send().hasStatus(404);

        inChunks(content, "x-amz-checksum-sha256:" + sha256(content)).send().isOk();
        ANN.get(bucket + "/key")
                .header("x-amz-checksum-mode", "ENABLED")
                .send()
                .hasBody(content)
                .hasHeader("x-amz-checksum-sha256", sha256(content));
    }

    @ParameterizedTest
    @CsvSource({
        "Content-MD5, short, INVALID_DIGEST",
        "Content-MD5, XUFAKrxLKna5cZ2REBfFkg==, BAD_DIGEST",
        "x-amz-checksum-xxhash3, AAAAAAAAAAA=, BAD_DIGEST",
        "x-amz-content-sha256, 2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824, X_AMZ_CONTENT_SHA256_MISMATCH"
    })
    void aBodyThatFailsACheckChangesNothing(String header, String value, S3Error error) {
        ANN.put(bucket + "/key").body("before").send().isOk();

        ANN.put(bucket + "/key").header(header, value).body("small").send().isError(error);
        ANN.put(bucket + "/key").header(header, value).body(LARGE).send().isError(error);
        ANN.put(bucket + "?versioning")
                .header(header, value)
                .body("<VersioningConfiguration/>")
                .send()
                .isError(error);

        ANN.get(bucket + "/key").send().hasBody("before");
    }
}
