package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.Contents.checksumOf;
import static io.keplerfs.gateway.s3.Contents.etagOf;
import static io.keplerfs.gateway.s3.Contents.random;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ObjectsTest {
    private final String bucket = ANN.newBucket();
    private final String object = bucket + "/a b+c/ü";

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 300_000})
    void anObjectIsReadThroughEveryNodeWithItsMd5AsETag(int size) {
        byte[] content = random(size);

        ANN.put(object)
                .body(content)
                .send()
                .isOk()
                .hasHeader("ETag", etagOf(content))
                .lacksHeader("x-amz-version-id");

        for (KeplerNode node : S3Cluster.NODES) {
            S3Answer read = ANN.at(node).get(object).send().isOk().hasHeader("ETag", etagOf(content));
            assertThat(read.body()).isEqualTo(content);
        }
        ANN.head(object)
                .send()
                .isOk()
                .hasHeader("Content-Length", "" + size)
                .hasHeader("Content-Type", "binary/octet-stream");
    }

    @Test
    void theHeadersOfTheWriterComeBackUntilTheObjectIsReplaced() {
        Map<String, String> headers = Map.of(
                "Content-Type", "text/plain",
                "Cache-Control", "max-age=1",
                "Content-Disposition", "attachment",
                "Content-Encoding", "deflate, gzip",
                "Content-Language", "de",
                "Expires", "never",
                "x-amz-meta-colour", "red",
                "x-amz-storage-class", "REDUCED_REDUNDANCY");
        S3Client.Request put = ANN.put(object);
        headers.forEach(put::header);
        put.header("Content-Encoding", "aws-chunked, deflate, gzip").send().isOk();

        assertThat(ANN.get(object).send().headers()).containsAllEntriesOf(headers);

        ANN.put(object).send().isOk();
        ANN.get(object).send().lacksHeader("x-amz-meta-colour").lacksHeader("Expires");
    }

    @Test
    void aPutWithBadHeadersStoresNothing() {
        ANN.put(object).header("x-amz-meta-a", "x".repeat(2048)).send().isError(S3Error.METADATA_TOO_LARGE);
        ANN.put(object).header("x-amz-storage-class", "GLACIER").send().isError(S3Error.INVALID_STORAGE_CLASS);
        ANN.put(object).header("x-amz-write-offset-bytes", "0").send().isError(S3Error.NOT_IMPLEMENTED);
        ANN.put(object).without("Content-Length").send().isError(S3Error.MISSING_CONTENT_LENGTH);

        ANN.get(object).send().isError(S3Error.NO_SUCH_KEY).hasHeader("x-amz-delete-marker", "false");
    }

    @Test
    void onlyASignedReadOverridesHeaders() {
        ANN.put(object).header("x-amz-acl", "public-read").send().isOk();

        ANN.get(object + "?response-content-type=text/html").send().isOk().hasHeader("Content-Type", "text/html");
        ANN.get(object).query("response-expires", "a\r\nb: c").send().isError(S3Error.INVALID_ARGUMENT);
        ANONYMOUS.get(object + "?response-content-type=text/html").send().isError(S3Error.INVALID_REQUEST);
    }

    @Test
    void aNativeFileHasAnETagThatIsNoMd5AndWorksInConditions() throws IOException {
        S3Cluster.cluster()
                .bucket(bucket)
                .put("n", new byte[1], PutOptions.defaults().withMetadata(Map.of("city", "Köln\r\n", "a b", "c")));

        String etag = ANN.get(bucket + "/n")
                .send()
                .isOk()
                .hasHeader("x-amz-meta-city", "=?UTF-8?B?S8O2bG4NCg==?=")
                .hasHeader("x-amz-missing-meta", "1")
                .header("ETag");

        assertThat(etag).matches("\"[0-9a-f]{32}-0\"");
        ANN.get(bucket + "/n").header("If-None-Match", etag).send().hasStatus(304);
        ANN.put(bucket + "/n").header("If-Match", etag).send().isOk();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"bytes=2-4|234|2-4", "bytes=7-|789|7-9", "bytes=-2|89|8-9", "bytes=8-99|89|8-9"})
    void aRangeIsAnsweredWithItsBytes(String range, String bytes, String answered) {
        ANN.put(object).body("0123456789").send().isOk();

        ANN.get(object)
                .header("Range", range)
                .send()
                .hasStatus(206)
                .hasBody(bytes)
                .hasHeader("Content-Range", "bytes " + answered + "/10");
    }

    @Test
    void aRangeOutsideIsRefusedAndAnUnusableOneIsIgnored() {
        ANN.put(object).body("012").send().isOk();

        ANN.get(object)
                .header("Range", "bytes=3-")
                .send()
                .isError(S3Error.INVALID_RANGE)
                .hasHeader("Content-Range", "bytes */3");
        ANN.get(object).header("Range", "bytes=0-0,2-2").send().isOk().hasBody("012");
        ANN.get(object).header("Range", "bytes=x").send().isOk().hasBody("012");
        ANN.get(object)
                .headers("Range", "bytes=0-0", "If-Range", "\"older\"")
                .send()
                .isOk()
                .hasBody("012");
    }

    @Test
    void theChecksumIsAnsweredOnRequestAndNeverWithARange() {
        byte[] content = random(10);
        String name = "x-amz-checksum-crc32";
        ANN.put(object)
                .body(content)
                .header(name, checksumOf(content))
                .send()
                .isOk()
                .hasHeader(name, checksumOf(content));

        S3Client.Request get = ANN.get(object);
        get.send().lacksHeader(name);
        get.header("x-amz-checksum-mode", "ENABLED")
                .send()
                .hasHeader(name, checksumOf(content))
                .hasHeader("x-amz-checksum-type", "FULL_OBJECT");
        get.header("Range", "bytes=0-1").send().hasStatus(206).lacksHeader(name);
    }

    @Test
    void aReadFollowsItsConditions() {
        String etag = ANN.put(object).header("Cache-Control", "private").send().header("ETag");
        String written = ANN.head(object).send().header("Last-Modified");
        String earlier = "Sat, 29 Oct 1994 19:43:31 GMT";

        ANN.get(object)
                .header("If-Match", "\"other\", " + etag.replace("\"", ""))
                .send()
                .isOk();
        ANN.get(object).header("If-Match", "\"other\"").send().isError(S3Error.PRECONDITION_FAILED);
        ANN.get(object).header("If-Unmodified-Since", earlier).send().isError(S3Error.PRECONDITION_FAILED);
        ANN.get(object)
                .headers("If-Unmodified-Since", earlier, "If-Match", etag)
                .send()
                .isOk();
        ANN.get(object)
                .header("If-None-Match", etag)
                .send()
                .hasStatus(304)
                .hasHeader("ETag", etag)
                .hasHeader("Cache-Control", "private");
        ANN.get(object).header("If-Modified-Since", written).send().hasStatus(304);
        ANN.get(object).header("If-Modified-Since", earlier).send().isOk();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300_000})
    void aPutFollowsItsConditions(int size) {
        byte[] content = random(size);
        BiFunction<String, String, S3Answer> put = (name, value) ->
                ANN.put(object).body(content).header(name, value).send();
        String etag = etagOf(content);

        put.apply("If-Match", "*").isError(S3Error.NO_SUCH_KEY);
        put.apply("If-None-Match", "*").isOk();
        put.apply("If-None-Match", "*").isError(S3Error.PRECONDITION_FAILED);
        put.apply("If-None-Match", etag).isError(S3Error.PRECONDITION_FAILED);
        put.apply("If-Match", "\"other\"").isError(S3Error.PRECONDITION_FAILED);
        put.apply("If-Match", etag).isOk();
        put.apply("If-None-Match", "\"other\", " + etag).isError(S3Error.NOT_IMPLEMENTED);
    }

    @Test
    void aLargePutIsRefusedBeforeItsBodyIsSent() {
        String etag = ANN.put(object).send().header("ETag");
        BiFunction<String, String, S3Answer> announce = (name, value) -> ANN.put(object)
                .headers("Content-Length", "9000000", "Expect", "100-continue", name, value)
                .send();

        announce.apply("If-None-Match", "*").isError(S3Error.PRECONDITION_FAILED);
        announce.apply("If-None-Match", etag).isError(S3Error.PRECONDITION_FAILED);
        announce.apply("If-Match", "other").isError(S3Error.PRECONDITION_FAILED);
        announce.apply("If-Match", etag).hasStatus(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300_000})
    void aSlowPutDoesNotReachTheNextBucketOfThatName(int size) throws IOException {
        String content = "x".repeat(size);
        try (S3Client.Connection slow = ANN.connect()) {
            slow.say(ANN.put(object)
                            .body(content)
                            .header("Expect", "100-continue")
                            .head())
                    .answer()
                    .hasStatus(100);
            ANN.delete(bucket).send().hasStatus(204);
            BOB.put(bucket).send().isOk();

            slow.say(content).answer().isError(S3Error.NO_SUCH_BUCKET);
        }
        BOB.get(bucket).send().isOk().has("Contents");
    }

    @Test
    void aDeleteFollowsItsConditionAndOtherwiseIgnoresAMissingKey() {
        String etag = ANN.put(object).send().header("ETag");

        ANN.delete(object).header("If-Match", "\"other\"").send().isError(S3Error.PRECONDITION_FAILED);
        ANN.delete(object).header("x-amz-if-match-size", "1").send().isError(S3Error.NOT_IMPLEMENTED);
        ANN.delete(object).header("If-Match", etag).send().hasStatus(204).lacksHeader("x-amz-delete-marker");
        ANN.delete(object).header("If-Match", etag).send().isError(S3Error.NO_SUCH_KEY);
        ANN.delete(object).send().hasStatus(204);
    }

    @Test
    void aDeleteMarkerHidesTheObjectUntilItIsRemoved() {
        String kept = ANN.newVersionedBucket() + "/a";
        String version = ANN.put(kept).body("one").send().header("x-amz-version-id");

        String marker =
                ANN.delete(kept).send().hasHeader("x-amz-delete-marker", "true").header("x-amz-version-id");

        ANN.get(kept)
                .send()
                .isError(S3Error.NO_SUCH_KEY)
                .hasHeader("x-amz-delete-marker", "true")
                .hasHeader("x-amz-version-id", marker);
        ANN.get(kept + "?versionId=" + marker).send().isError(S3Error.METHOD_NOT_ALLOWED);
        ANN.get(kept + "?versionId=" + version).send().isOk().hasBody("one");
        BOB.get(kept).send().isError(S3Error.ACCESS_DENIED).lacksHeader("x-amz-delete-marker");

        ANN.delete(kept + "?versionId=" + marker).send().hasStatus(204).hasHeader("x-amz-delete-marker", "true");
        ANN.get(kept).send().isOk().hasHeader("x-amz-version-id", version);
        ANN.get(kept + "?versionId=" + marker).send().isError(S3Error.NO_SUCH_VERSION);
        ANN.get(kept + "?versionId=foreign").send().isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void deleteObjectsJudgesEachKeyAlone() {
        Stream.of("a", "b").forEach(key -> ANN.put(bucket + "/" + key).send().isOk());
        String keys =
                "<Object><Key>a</Key></Object><Object><Key>b</Key><ETag>other</ETag></Object><Object><Key>missing</Key></Object>";

        delete(BOB, keys).isOk().has("Error/Code", "AccessDenied", "AccessDenied", "AccessDenied");
        delete(ANN, keys)
                .isOk()
                .has("Deleted/Key", "a", "missing")
                .has("Error/Key", "b")
                .has("Error/Code", "PreconditionFailed");
        delete(ANN, "<Quiet>true</Quiet>" + keys).isOk().has("Deleted").has("Error/Key", "b");

        ANN.get(bucket).send().has("Contents/Key", "b");
    }

    @Test
    void anEmptyVersionOrEtagDeletesNothing() {
        ANN.put(bucket + "/a").send().isOk();

        delete(ANN, "<Object><Key>a</Key><VersionId/></Object><Object><Key>a</Key><ETag/></Object>")
                .isOk()
                .has("Error/Code", "InvalidArgument", "PreconditionFailed");
        ANN.get(bucket + "/a").send().isOk();
    }

    @Test
    void deleteObjectsTakesOneToAThousandKeys() {
        String key = "<Object><Key></Key></Object>";

        delete(ANN, "").isError(S3Error.MALFORMED_XML);
        delete(ANN, key.repeat(1001)).isError(S3Error.MALFORMED_XML);
        assertThat(delete(ANN, key.repeat(1000)).isOk().texts("Error/Code"))
                .hasSize(1000)
                .containsOnly("InvalidArgument");
    }

    private S3Answer delete(S3Client client, String elements) {
        return client.post(bucket + "?delete")
                .body("<Delete>" + elements + "</Delete>")
                .send();
    }

    @Test
    void attributesAreThoseThatWereAskedFor() {
        byte[] content = random(3);
        ANN.put(object)
                .body(content)
                .header("x-amz-checksum-crc32", checksumOf(content))
                .send()
                .isOk();
        S3Client.Request get = ANN.get(object + "?attributes");

        get.send().isError(S3Error.INVALID_ARGUMENT);
        get.header("x-amz-object-attributes", "ETag, Checksum,ObjectParts,ObjectSize")
                .send()
                .isOk()
                .has("ETag", etagOf(content).replace("\"", ""))
                .has("Checksum/ChecksumCRC32", checksumOf(content))
                .has("ObjectSize", "3")
                .has("ObjectParts")
                .has("StorageClass");
    }
}
