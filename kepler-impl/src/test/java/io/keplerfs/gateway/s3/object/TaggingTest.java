package io.keplerfs.gateway.s3.object;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;

import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.Tags;
import io.keplerfs.text.Xml;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TaggingTest {
    /** Keys and values in turn. */
    static String tagging(String... tags) {
        List<Xml> all = new ArrayList<>();
        for (int i = 0; i < tags.length; i += 2) {
            all.add(Xml.of("Tag").with("Key", tags[i]).with("Value", tags[i + 1]));
        }
        return Xml.of("Tagging", Xml.of("TagSet", all)).toString();
    }

    private static String numbered(int count) {
        return tagging(IntStream.range(0, 2 * count).mapToObj(Integer::toString).toArray(String[]::new));
    }

    @Test
    void theTagsOfABucketArePutReadAndDeleted() {
        String tags = ANN.newBucket() + "?tagging";
        ANN.get(tags).send().isError(S3Error.NO_SUCH_TAG_SET);

        ANN.put(tags).body(numbered(50)).send().isOk();
        ANN.put(tags).body(numbered(51)).send().isError(S3Error.INVALID_TAG);
        ANN.put(tags).body(tagging("b", "2", "a", "")).send().isOk();

        ANN.get(tags).send().has("TagSet/Tag/Key", "a", "b").has("TagSet/Tag/Value", "", "2");
        ANN.delete(tags).send().hasStatus(204);
        ANN.get(tags).send().isError(S3Error.NO_SUCH_TAG_SET);
    }

    @Test
    void theTagsOfAnObjectComeFromItsHeaderAndAreReplacedAsAWhole() {
        String object = ANN.newBucket() + "/file";
        String etag = ANN.put(object)
                .header(Tags.HEADER, "b=x+%3D%C3%BC&a")
                .body("text")
                .send()
                .header("ETag");
        ANN.get(object + "?tagging").send().has("TagSet/Tag/Key", "a", "b").has("TagSet/Tag/Value", "", "x =\u00fc");

        ANN.put(object + "?tagging").body(tagging("c", "3")).send().isOk();
        ANN.get(object)
                .send()
                .hasHeader("x-amz-tagging-count", "1")
                .hasHeader("ETag", etag)
                .hasBody("text");

        ANN.delete(object + "?tagging").send().hasStatus(204);
        ANN.get(object + "?tagging").send().isOk().has("TagSet/Tag");
        ANN.head(object).send().lacksHeader("x-amz-tagging-count");
    }

    @Test
    void eachVersionHasItsOwnTags() {
        String object = ANN.newVersionedBucket() + "/file";
        String old = ANN.put(object).send().header("x-amz-version-id");
        ANN.put(object).send().isOk();

        ANN.put(object + "?tagging&versionId=" + old)
                .body(tagging("a", "1"))
                .send()
                .hasHeader("x-amz-version-id", old);

        ANN.get(object + "?tagging&versionId=" + old).send().has("TagSet/Tag/Key", "a");
        ANN.get(object + "?tagging").send().has("TagSet/Tag");
        ANN.delete(object).send().hasStatus(204);
        ANN.put(object + "?tagging").body(tagging()).send().isError(S3Error.NO_SUCH_KEY);
    }

    @Test
    void theLargestTagsFitAndLargerOnesAreRefused() {
        String object = ANN.newBucket() + "/file";
        ANN.put(object).send().isOk();
        String[] largest = IntStream.range(0, 10)
                .boxed()
                .flatMap(i -> Stream.of(i + "\u65e5".repeat(127), "\u65e5".repeat(256)))
                .toArray(String[]::new);

        ANN.put(object + "?tagging").body(tagging(largest)).send().isOk();

        for (String bad : List.of(
                numbered(11),
                tagging("k".repeat(129), ""),
                tagging("k", "v".repeat(257)),
                tagging("", "v"),
                tagging("k", "1", "k", "2"))) {
            ANN.put(object + "?tagging").body(bad).send().isError(S3Error.INVALID_TAG);
        }
        ANN.put(object).header(Tags.HEADER, "a=%01").send().isError(S3Error.INVALID_TAG);
        ANN.put(object).header(Tags.HEADER, "a=%zz").send().isError(S3Error.INVALID_ARGUMENT);
        ANN.head(object).send().hasHeader("x-amz-tagging-count", "10");
    }

    @Test
    void aPolicyCanAllowOnlyCertainNewTags() {
        String bucket = ANN.newBucket();
        ANN.put(bucket + "/file").send().isOk();
        ANN.put(bucket + "?policy").body("""
                {"Statement":[{"Effect":"Allow","Principal":{"AWS":"bob"},"Action":"s3:PutObjectTagging","Resource":"arn:aws:s3:::%s/*",
                  "Condition":{"StringEquals":{"s3:RequestObjectTag/team":"blue"}}}]}""".formatted(bucket)).send().hasStatus(204);

        BOB.put(bucket + "/file?tagging").body(tagging("team", "blue")).send().isOk();
        BOB.put(bucket + "/file?tagging").body(tagging("team", "red")).send().isError(S3Error.ACCESS_DENIED);
        BOB.get(bucket + "/file?tagging").send().isError(S3Error.ACCESS_DENIED);
        BOB.delete(bucket + "/file?tagging").send().isError(S3Error.ACCESS_DENIED);
    }
}
