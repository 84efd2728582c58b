package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.Xml;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ListingTest {
    private static String bucketWith(String... keys) throws IOException {
        return fill(ANN.newBucket(), keys);
    }

    private static String fill(String bucket, String... keys) throws IOException {
        for (String key : keys) {
            S3Cluster.cluster().bucket(bucket).put(key, new byte[3]);
        }
        return bucket;
    }

    @Test
    void aListedDateIsThatOfTheHeader() {
        String dated = ANN.newBucket();
        ANN.put(dated + "/a").send().isOk();
        Instant inHeader = DateTimeFormatter.RFC_1123_DATE_TIME.parse(
                ANN.head(dated + "/a").send().header("Last-Modified"), Instant::from);

        assertThat(Instant.parse(ANN.get(dated).send().text("Contents/LastModified")))
                .isEqualTo(inHeader);
        assertThat(Instant.parse(ANN.get(dated + "?versions").send().text("Version/LastModified")))
                .isEqualTo(inHeader);
    }

    @Test
    void objectsAreListedInTheByteOrderOfUtf8() throws IOException {
        String bucket = bucketWith("\uD83D\uDE00", "\uFF21", "b", "B");

        S3Answer page = ANN.get(bucket)
                .send()
                .has("Contents/Key", "B", "b", "\uFF21", "\uD83D\uDE00")
                .has("Name", bucket)
                .has("MaxKeys", "1000")
                .has("IsTruncated", "false")
                .has("Marker", "");

        Xml first = page.xml().required("Contents");
        assertThat(first.text("Size")).hasValue("3");
        assertThat(first.text("StorageClass")).hasValue("STANDARD");
        assertThat(first.required("ETag").text()).matches("\".+\"");
        assertThat(first.required("LastModified").text()).matches("[-\\d]{10}T[:\\d]{8}\\.\\d{3}Z");
        assertThat(first.required("Owner").text("ID")).hasValue("ann");
        BOB.get(bucket).send().isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void aCommonPrefixCountsOnceAndAMarkerSkipsIt() throws IOException {
        String target = bucketWith("a", "b/1", "b/2", "c", "d/1") + "?delimiter=/&max-keys=2";

        ANN.get(target)
                .send()
                .has("Contents/Key", "a")
                .has("CommonPrefixes/Prefix", "b/")
                .has("IsTruncated", "true")
                .has("NextMarker", "b/");
        ANN.get(target + "&marker=b/")
                .send()
                .has("Contents/Key", "c")
                .has("CommonPrefixes/Prefix", "d/")
                .has("IsTruncated", "false")
                .has("NextMarker");
    }

    @Test
    void aTokenContinuesAListingAndOutweighsStartAfter() throws IOException {
        String target = bucketWith("a", "b", "c", "d") + "?list-type=2&max-keys=2&start-after=a";

        String token = ANN.get(target)
                .send()
                .has("Contents/Key", "b", "c")
                .has("KeyCount", "2")
                .has("Contents/Owner")
                .text("NextContinuationToken");

        ANN.get(target + "&fetch-owner=true&continuation-token=" + token)
                .send()
                .has("Contents/Key", "d")
                .has("ContinuationToken", token)
                .has("StartAfter", "a")
                .has("Contents/Owner/ID", "ann")
                .has("NextContinuationToken");
    }

    @Test
    void keysAreEncodedOnRequest() throws IOException {
        String bucket = bucketWith("a b/c+d", "a b/\u00fc/e", "line\rbreak<&>");

        ANN.get(bucket + "?list-type=2&encoding-type=url&prefix=a b/&delimiter=/")
                .send()
                .has("Prefix", "a%20b/")
                .has("Contents/Key", "a%20b/c%2Bd")
                .has("CommonPrefixes/Prefix", "a%20b/%C3%BC/")
                .has("EncodingType", "url");
        ANN.get(bucket + "?encoding-type=url&prefix=a b/").send().has("Prefix", "a b/");
        ANN.get(bucket + "?encoding-type=url&prefix=a b/c+").send().has("Prefix", "a%20b/c%2B");
        ANN.get(bucket + "?prefix=line").send().has("Contents/Key", "line\rbreak<&>");
    }

    @Test
    void theSizeOfAPageHasLimits() throws IOException {
        String bucket = bucketWith("a");

        ANN.get(bucket + "?max-keys=0").send().has("Contents").has("IsTruncated", "false");
        ANN.get(bucket + "?versions&max-keys=0").send().has("Version").has("IsTruncated", "false");
        ANN.get(bucket + "?max-keys=99999999999").send().has("MaxKeys", "1000").has("Contents/Key", "a");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "max-keys=many",
                "max-keys=-1",
                "encoding-type=base64",
                "allow-unordered=true&delimiter=/",
                "list-type=2&continuation-token=key",
                "list-type=2&continuation-token=k1.*",
                "list-type=2&continuation-token=k1._w",
                "versions&version-id-marker=null",
                "versions&key-marker=a&version-id-marker=foreign"
            })
    void aBadParameterIsRefused(String query) {
        ANN.get(ANN.newBucket() + "?" + query).send().isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void versionsAndMarkersAreOneSequenceWithTheNewestFirst() throws IOException {
        String bucket = bucketWith("a");
        ANN.put(bucket + "?versioning")
                .body("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
                .send()
                .isOk();
        Bucket files = S3Cluster.cluster().bucket(bucket);
        String second = files.put("a", new byte[1]).version().toString();
        files.delete("a");
        String other = files.put("b", new byte[1]).version().toString();

        S3Answer page = ANN.get(bucket + "?versions")
                .send()
                .has("Version/VersionId", second, "null", other)
                .has("Version/IsLatest", "false", "false", "true")
                .has("DeleteMarker/IsLatest", "true");

        assertThat(page.xml().children())
                .extracting(Xml::name)
                .endsWith("DeleteMarker", "Version", "Version", "Version");
        ANN.get(bucket).send().has("Contents/Key", "b");
    }

    @Test
    void aClientThatDeletesEachPageMissesNoVersion() throws IOException {
        String bucket = fill(ANN.newVersionedBucket(), "a", "a", "a", "b", "b");
        String markers = "";
        for (String key : List.of("a", "a", "a", "b", "b")) {
            S3Answer page =
                    ANN.get(bucket + "?versions&max-keys=1" + markers).send().has("Version/Key", key);
            S3Cluster.cluster()
                    .bucket(bucket)
                    .versions()
                    .delete(key, VersionId.parse(page.text("Version/VersionId")), DeleteOptions.defaults());
            markers = "&key-marker=" + key + "&version-id-marker=" + String.join("", page.texts("NextVersionIdMarker"));
        }
        ANN.delete(bucket).send().hasStatus(204);
    }

    @Test
    void aFolderOfDeletedObjectsIsShownOnlyAmongTheVersions() throws IOException {
        String bucket = fill(ANN.newVersionedBucket(), "gone/a");
        S3Cluster.cluster().bucket(bucket).delete("gone/a");

        ANN.get(bucket + "?delimiter=/").send().isOk().has("CommonPrefixes");
        ANN.get(bucket + "?versions&delimiter=/").send().has("CommonPrefixes/Prefix", "gone/");
    }
}
