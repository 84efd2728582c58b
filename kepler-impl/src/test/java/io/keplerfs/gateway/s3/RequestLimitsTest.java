package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.BucketPolicyTest.allow;
import static io.keplerfs.gateway.s3.BucketPolicyTest.deny;
import static io.keplerfs.gateway.s3.BucketPolicyTest.putPolicy;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import io.keplerfs.access.ShownBuckets;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No request takes more memory or time than its limits allow. */
@Tag("long")
class RequestLimitsTest {
    private static S3Answer delete(S3Client client, String bucket, String object, int times) {
        return client.post(bucket + "?delete")
                .body("<Delete>" + ("<Object>" + object + "</Object>").repeat(times) + "</Delete>")
                .send();
    }

    @Test
    void theBodyOfAStrangerWhoMayDeleteNothingIsNotParsed() {
        String bucket = ANN.newBucket();
        putPolicy(bucket, allow("s3:GetObject", "/*")).hasStatus(204);

        delete(ANONYMOUS, bucket, "<malformed", 1).isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void anAnswerRepeatsNoLongInput() {
        String bucket = ANN.newBucket();
        String text = "a".repeat(1025);

        delete(ANN, bucket, "<Key>" + text + "</Key>", 1).isError(S3Error.KEY_TOO_LONG);
        delete(ANN, bucket, "<Key>a</Key><VersionId>" + text + "</VersionId>", 1)
                .isError(S3Error.INVALID_ARGUMENT);
        assertThat(S3Error.INVALID_ARGUMENT.because(text).getMessage()).hasSize(500);
    }

    @Test
    void theKeysOfOneRequestShareTheStepsOfThePolicy() {
        String bucket = ANN.newBucket();
        putPolicy(bucket, allow("s3:DeleteObject", "/*" + "a".repeat(500) + "b"))
                .hasStatus(204);

        assertThat(delete(ANONYMOUS, bucket, "<Key>" + "a".repeat(1000) + "</Key>", 50)
                        .texts("Error/Code"))
                .startsWith("AccessDenied")
                .endsWith("SlowDown");
    }

    @Test
    void anOrdinaryPolicyJudgesAThousandKeys() {
        String bucket = ANN.newBucket();
        putPolicy(bucket, Collections.nCopies(50, deny("s3:*", "/*.jpg")).toArray(String[]::new))
                .hasStatus(204);

        assertThat(delete(ANN, bucket, "<Key>" + "a".repeat(146) + ".png</Key><Size>1</Size>", 1000)
                        .texts("Error/Code"))
                .hasSize(1000)
                .containsOnly("NotImplemented");
    }

    @Test
    void aPageOfBucketsEndsByWeightAndHasAllTheirNotes() throws IOException {
        BucketSettings heavy = BucketSettings.DEFAULTS.withNote("long", "a".repeat(250_000));
        for (int i = 10; i < 22; i++) {
            cluster().createBucket("heavy-" + i, heavy);
        }

        ShownBuckets.Page<BucketInfo> first = ShownBuckets.withSettings(cluster(), 1000, Optional::of)
                .read(List.of("heavy-*"), "", "")
                .join();
        ShownBuckets.Page<BucketInfo> second = ShownBuckets.withSettings(cluster(), 1000, Optional::of)
                .read(List.of("heavy-*"), "", first.next().orElseThrow())
                .join();

        assertThat(first.entries())
                .hasSize(9)
                .allMatch(bucket -> bucket.settings().equals(heavy));
        assertThat(second.entries()).extracting(BucketInfo::name).containsExactly("heavy-19", "heavy-20", "heavy-21");
    }

    @Test
    void aPageOfUploadsEndsByWeight() throws IOException {
        PartUploads uploads = cluster().bucket(ANN.newBucket()).partUploads();
        PutOptions heavy = PutOptions.defaults().withNotes(Notes.NONE.with("long", "a".repeat(30_000)));
        for (int i = 0; i < 10; i++) {
            uploads.beginAsync("k" + i, Optional.empty(), heavy).join();
        }

        PartUploadPage first = uploads.listPageAsync(ListOptions.prefix("")).join();
        PartUploadPage second = uploads.listPageAsync(
                        ListOptions.prefix("").withAfter(first.next().orElseThrow()))
                .join();

        assertThat(first.uploads()).hasSize(9);
        assertThat(second.uploads()).extracting(PartUploadInfo::key).containsExactly("k9");
    }

    @Test
    void aLongValueIsNotRepeatedWhereverItStands() {
        String bucket = ANN.newBucket();
        String text = "q".repeat(4000);
        List<S3Client.Request> requests = new ArrayList<>(List.of(
                ANN.get(text),
                ANN.put(text),
                ANN.get(bucket + "/" + text),
                ANN.withKey(text, "secret").get(bucket),
                ANN.get(bucket + "/a").query("versionId", text),
                ANN.get(bucket + "/a").query("partNumber", text),
                ANN.get(bucket + "/a").query("uploadId", text),
                ANN.get(bucket).query("max-keys", text),
                ANN.put(bucket + "?policy").body("{\"" + text + "\":1}"),
                ANN.put(bucket + "?tagging")
                        .body("<Tagging><TagSet><Tag><Key>a</Key><Value>" + text
                                + "</Value></Tag></TagSet></Tagging>")));
        for (String header : List.of(
                "acl",
                "grant-read",
                "storage-class",
                "tagging",
                "copy-source",
                "checksum-crc32",
                "server-side-encryption")) {
            requests.add(ANN.put(bucket + "/a").header("x-amz-" + header, text));
        }

        assertThat(requests).map(S3Client.Request::send).allSatisfy(answer -> {
            assertThat(answer.status()).isBetween(400, 499);
            assertThat(answer.text()).doesNotContain("q".repeat(1025));
        });
    }

    @Test
    void aNewCorsRuleHasALimitAndAStoredOneStillCounts() throws IOException {
        String bucket = ANN.newBucket();
        IntFunction<String> rule = origins -> "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
                + "<AllowedOrigin>*</AllowedOrigin>".repeat(origins) + "</CORSRule></CORSConfiguration>";

        ANN.put(bucket + "?cors").body(rule.apply(999)).send().isOk();
        assertThat(ANN.put(bucket + "?cors")
                        .body(rule.apply(1000))
                        .send()
                        .isError(S3Error.INVALID_REQUEST)
                        .text())
                .contains("Allowed are 1000");

        cluster().changeBucket(bucket, settings -> settings.withNote("s3.cors", rule.apply(2000)));
        assertThat(ANN.get(bucket).header("Origin", "a").send().isOk().header("Access-Control-Allow-Origin"))
                .isEqualTo("*");
        assertThat(ANONYMOUS
                        .request("OPTIONS", bucket)
                        .headers(
                                "Origin",
                                "a",
                                "Access-Control-Request-Method",
                                "GET",
                                "Access-Control-Request-Headers",
                                "a,".repeat(201))
                        .send()
                        .text())
                .contains("200 headers");
    }

    @Test
    void aFilterHasALimit() {
        String bucket = ANN.newBucket();
        IntFunction<S3Answer> put = tags -> ANN.put(bucket + "?lifecycle")
                .body("<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><And>"
                        + IntStream.range(0, tags)
                                .mapToObj(i -> "<Tag><Key>k" + i + "</Key><Value>v</Value></Tag>")
                                .collect(Collectors.joining())
                        + "</And></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>")
                .send();

        put.apply(20).isOk();
        assertThat(put.apply(21).isError(S3Error.INVALID_REQUEST).text()).contains("Allowed are 20");
    }

    @Test
    void aPolicyMayHaveALineBreakInATextButNoSingleQuotes() {
        String bucket = ANN.newBucket();
        String policy = ("{'Statement':{'Sid':'two\nlines'," + allow("s3:ListBucket", "") + "}}")
                .replace('\'', '"')
                .replace("BUCKET", bucket);

        ANN.put(bucket + "?policy").body(policy.replace('"', '\'')).send().isError(S3Error.MALFORMED_POLICY);
        ANN.put(bucket + "?policy").body(policy).send().hasStatus(204);
        ANONYMOUS.get(bucket).send().isOk();
    }

    @Test
    void thePrefixOfAListingHasALimit() throws IOException {
        Bucket bucket = cluster().bucket(ANN.newBucket());

        assertThat(bucket.listPage(ListOptions.prefix("a".repeat(16_384))).files())
                .isEmpty();
        assertThatThrownBy(() -> bucket.listPage(ListOptions.prefix("a".repeat(16_385))))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessage("the prefix has 16385 bytes, allowed are 16384");
    }
}
