package io.keplerfs.gateway.s3.browser;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.s3.SigningKey;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Policies are written with single quotes. */
class FormUploadTest {
    private static final String ETAG_OF_HELLO = "5d41402abc4b2a76b9719d911017c592";

    private final String bucket = ANN.newBucket();
    private final Map<String, String> fields = new LinkedHashMap<>(Map.of("key", "in/${filename}"));

    private String policy(String moreConditions) {
        return "{'expiration':'2999-01-01T00:00:00Z','conditions':[{'bucket':'" + bucket
                + "'},['starts-with','$Key','in/']" + moreConditions + "]}";
    }

    private String addPolicy(String policy) {
        String base64 =
                Base64.getEncoder().encodeToString(policy.replace('\'', '"').getBytes(UTF_8));
        fields.put("Policy", base64);
        return base64;
    }

    private void signV2(S3Client signer, String policy) {
        byte[] signature = Hashing.hmacSha1(signer.secret().getBytes(UTF_8))
                .hashString(addPolicy(policy), UTF_8)
                .asBytes();
        fields.put("AWSAccessKeyId", signer.keyId());
        fields.put("signature", Base64.getEncoder().encodeToString(signature));
    }

    /** Sets a field that the policy allows to have any value. */
    private String free(String name, String value) {
        fields.put(name, value);
        return ",['starts-with','$" + name + "','']";
    }

    private S3Answer post(String content) {
        StringBuilder body = new StringBuilder();
        String part = "--edge\r\nContent-Disposition: form-data; name=\"";
        fields.forEach((name, value) -> body.append(part + name + "\"\r\n\r\n" + value + "\r\n"));
        body.append(part + "file\"; filename=\"a ü.txt\"\r\n\r\n" + content + "\r\n--edge--\r\n");
        return ANONYMOUS
                .post(bucket)
                .header("Content-Type", "multipart/form-data; boundary=edge")
                .body(body.toString())
                .send();
    }

    private void assertRefused(S3Error error, String content) {
        post(content).isError(error);
        ANN.get(bucket).send().has("Contents/Key");
    }

    @Test
    void aFormWithSignatureV4StoresItsFileWithWhatItsFieldsSay() {
        String scope = "20260102/eu-west-1/s3/aws4_request";
        String policy = addPolicy(policy(free("x-amz-algorithm", "AWS4-HMAC-SHA256")
                + free("x-amz-credential", ANN.keyId() + "/" + scope)
                + free("x-amz-date", "20260102T000000Z")
                + free("Content-Type", "text/plain")
                + free("x-amz-meta-color", "red")
                + free("acl", "public-read")
                + free("tagging", "<Tagging><TagSet><Tag><Key>a b</Key><Value>c=d</Value></Tag></TagSet></Tagging>")));
        fields.put(
                "x-amz-signature",
                SigningKey.derive(ANN.secret(), scope)
                        .hmac()
                        .hashString(policy, UTF_8)
                        .toString());
        fields.put("x-ignore-this", "needs no condition");

        post("hello")
                .hasStatus(204)
                .hasHeader("ETag", '"' + ETAG_OF_HELLO + '"')
                .hasHeader("Location", "http://" + ANN.endpoint().getAuthority() + "/" + bucket + "/in/a%20%C3%BC.txt");
        ANONYMOUS
                .get(bucket + "/in/a ü.txt")
                .send()
                .hasBody("hello")
                .hasHeader("Content-Type", "text/plain")
                .hasHeader("x-amz-meta-color", "red");
        ANN.get(bucket + "/in/a ü.txt?tagging").send().has("TagSet/Tag/Value", "c=d");
    }

    @Test
    void aFormObeysTheQuota() throws KeplerException {
        ClusterAdmin.of(S3Cluster.cluster()).quotas().set(bucket, Quota.NONE.withBytes(4));
        signV2(ANN, policy(""));

        assertRefused(S3Error.QUOTA_EXCEEDED, "hello");
    }

    @Test
    void aLargeFileArrivesWhole() {
        String content = "\r\n--edg".repeat(300_000);
        signV2(ANN, policy(",['content-length-range'," + content.length() + "," + content.length() + "]"));

        post(content).hasStatus(204);
        assertThat(ANN.get(bucket + "/in/a ü.txt").send().text().equals(content))
                .isTrue();
    }

    @Test
    void theFormChoosesTheAnswer() {
        signV2(ANN, policy(free("success_action_status", "201") + free("success_action_redirect", "no\r\nURL")));
        post("hello").hasStatus(201).has("Key", "in/a ü.txt").has("Bucket", bucket);

        fields.put("success_action_redirect", "https://example.com/done?a=b#top");
        post("hello")
                .hasStatus(303)
                .hasHeader(
                        "Location",
                        "https://example.com/done?a=b&bucket=" + bucket + "&key=in%2Fa%20%C3%BC.txt&etag=%22"
                                + ETAG_OF_HELLO + "%22#top");
    }

    @Test
    void aFormMayDoOnlyWhatItsSignerMay() {
        assertRefused(S3Error.ACCESS_DENIED, "anonymous");
        signV2(BOB, policy(""));
        assertRefused(S3Error.ACCESS_DENIED, "bob");

        ANN.put(bucket + "?acl").header("x-amz-acl", "public-read-write").send().isOk();
        post("bob").hasStatus(204);
        fields.keySet().retainAll(Set.of("key"));
        post("anonymous").hasStatus(204);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            key            | out/a                | ACCESS_DENIED
            acl            | public-read          | ACCESS_DENIED
            Content-Type   | image/png, text/html | ACCESS_DENIED
            Policy         | e30=                 | SIGNATURE_DOES_NOT_MATCH
            AWSAccessKeyId | nobody               | INVALID_ACCESS_KEY_ID
            signature      | ''                   | INVALID_ARGUMENT
            key            | ''                   | INVALID_ARGUMENT
            x-amz-checksum-crc32 | AAAAAA==       | BAD_DIGEST
            """)
    void aBrowserCannotLeaveThePolicy(String field, String value, S3Error error) {
        fields.put("Content-Type", "image/png");
        signV2(ANN, policy(",['starts-with','$Content-Type','image/']"));
        fields.put(field, value);

        assertRefused(error, "hello");
    }

    @Test
    void aPolicyEndsAndHoldsForOneBucket() {
        for (String policy : List.of(
                policy("").replace("2999", "2020"),
                policy("").replace(bucket, "other"),
                policy("").replace("{'bucket':'" + bucket + "'},", ""))) {
            signV2(ANN, policy);
            assertRefused(S3Error.ACCESS_DENIED, "hello");
        }
    }

    @Test
    void aFileOfAnotherSizeIsNotStored() {
        signV2(ANN, policy(",['content-length-range',2,4]"));

        assertRefused(S3Error.ENTITY_TOO_SMALL, "1");
        assertRefused(S3Error.ENTITY_TOO_LARGE, "12345");
        assertRefused(S3Error.ENTITY_TOO_LARGE, "x".repeat(2_000_000));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ",{}",
                ",['eq','key','a']",
                ",['ends-with','$key','a']",
                ",['content-length-range',-1,1]",
                ",[",
                ",{'key':[]}"
            })
    void aConditionThatIsNotUnderstoodIsNeverSkipped(String condition) {
        signV2(ANN, policy(condition));

        assertRefused(S3Error.INVALID_POLICY_DOCUMENT, "hello");
    }

    @Test
    void aBodyThatIsNoFormOrHasTooManyFieldsIsRefused() {
        ANONYMOUS.post(bucket).body("key=a").send().isError(S3Error.MALFORMED_POST_REQUEST);
        fields.put("x-ignore-this", "x".repeat(21_000));
        assertRefused(S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED, "hello");
    }
}
