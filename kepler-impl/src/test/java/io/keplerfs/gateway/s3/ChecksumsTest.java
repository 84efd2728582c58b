package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.protocol.S3Error.BAD_DIGEST;
import static io.keplerfs.gateway.s3.protocol.S3Error.INVALID_PART;
import static io.keplerfs.gateway.s3.protocol.S3Error.INVALID_REQUEST;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every content of this test is the nine digits for which each CRC has a known value. */
@Tag("long")
class ChecksumsTest {
    private static final byte[] DIGITS = "123456789".getBytes(US_ASCII);
    private static final String CRC32 = "y/Q5Jg==";
    private static final String CRC64 = "rosUhgp5mIg=";
    private static final String RIGHT = "<ChecksumCRC32>" + CRC32 + "</ChecksumCRC32>";

    private final String bucket = ANN.newBucket("x-amz-acl", "public-read-write");
    private final String object = bucket + "/a";

    private static S3Answer head(String target) {
        return ANN.head(target).header("x-amz-checksum-mode", "ENABLED").send().isOk();
    }

    private static S3Client.Request completion(TestUpload upload, int number, String checksums) {
        return ANN.post(upload.target())
                .body(
                        "<CompleteMultipartUpload><Part><PartNumber>%d</PartNumber><ETag>%s</ETag>%s</Part></CompleteMultipartUpload>"
                                .formatted(number, upload.etags.get(number), checksums));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anObjectWithoutAChecksumGetsCrc64(boolean encrypted) {
        String[] headers = encrypted ? new String[] {"x-amz-server-side-encryption", "AES256"} : new String[0];
        ANN.put(object).headers(headers).body(DIGITS).send().hasHeader("x-amz-checksum-crc64nvme", CRC64);
        new TestUpload(bucket + "/b", headers)
                .put(1, DIGITS)
                .completion()
                .send()
                .has("ChecksumCRC64NVME", CRC64);

        for (String key : List.of("/a", "/b")) {
            head(bucket + key)
                    .hasHeader("x-amz-checksum-crc64nvme", CRC64)
                    .hasHeader("x-amz-checksum-type", "FULL_OBJECT");
        }
        ANN.get(bucket).send().has("Contents/ChecksumAlgorithm", "CRC64NVME", "CRC64NVME");
        ANN.get(bucket + "?versions").send().has("Version/ChecksumType", "FULL_OBJECT", "FULL_OBJECT");
    }

    @Test
    void aNoteThatIsNoChecksumDoesNotSpoilTheListing() throws IOException {
        PutOptions noted = PutOptions.defaults().withNotes(Notes.NONE.with("s3.checksum", "none"));
        S3Cluster.cluster().bucket(bucket).put("b", DIGITS, noted);
        ANN.put(object).body(DIGITS).send().isOk();

        ANN.get(bucket).send().isOk().has("Contents/Key", "a", "b").has("Contents/ChecksumAlgorithm", "CRC64NVME");
    }

    @Test
    void theHashOfAWholeFormIsChecked() {
        String field = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n";
        byte[] body =
                (field.formatted("key", "a") + field.formatted("file", "123456789") + "--b--\r\n").getBytes(US_ASCII);
        S3Client.Request form = ANONYMOUS
                .post(bucket)
                .header("Content-Type", "multipart/form-data; boundary=b")
                .body(body);

        form.header("Content-Digest", "md5=:" + "A".repeat(22) + "==:").send().isError(BAD_DIGEST);
        form.without("Content-Digest");
        form.header("Content-MD5", "A".repeat(22) + "==").send().isError(BAD_DIGEST);
        ANN.head(object).send().hasStatus(404);
        form.header(
                        "Content-MD5",
                        Checksum.of(ChecksumAlgorithm.MD5, ChecksumAlgorithm.MD5.digest(body))
                                .value())
                .send()
                .hasStatus(204)
                .hasHeader("x-amz-checksum-crc64nvme", CRC64);
    }

    @Test
    void aCompletionIsCheckedAlsoIfItsUploadHasNoAlgorithm() {
        TestUpload upload = new TestUpload(object);
        upload.etags.put(
                1,
                upload.part(1)
                        .header("x-amz-checksum-crc32", CRC32)
                        .body(DIGITS)
                        .send()
                        .header("ETag"));

        completion(upload, 1, "<ChecksumCRC32>AAAAAA==</ChecksumCRC32>").send().isError(INVALID_PART);
        completion(upload, 1, RIGHT + "<ChecksumCRC32C>AAAAAA==</ChecksumCRC32C>")
                .send()
                .isError(INVALID_PART);
        for (int repetition = 0; repetition < 2; repetition++) {
            completion(upload, 1, RIGHT)
                    .header("x-amz-checksum-crc32", "AAAAAA==")
                    .send()
                    .isError(BAD_DIGEST);
            completion(upload, 1, RIGHT)
                    .header("x-amz-checksum-crc32c", CRC32)
                    .send()
                    .isError(INVALID_REQUEST);
            completion(upload, 1, RIGHT)
                    .headers("x-amz-checksum-type", "COMPOSITE", "x-amz-checksum-crc32", CRC32)
                    .send()
                    .isError(BAD_DIGEST);
            completion(upload, 1, RIGHT)
                    .header("x-amz-mp-object-size", "8")
                    .send()
                    .isError(INVALID_REQUEST);
            completion(upload, 1, RIGHT)
                    .header("x-amz-checksum-crc32", CRC32)
                    .send()
                    .has("ChecksumCRC32", CRC32);
        }
    }

    @Test
    void aCopyCanReplaceACompositeChecksum() {
        TestUpload upload = new TestUpload(object, "x-amz-checksum-algorithm", "CRC32")
                .put(1, DIGITS)
                .put(2, DIGITS);
        String composite = completion(upload, 1, RIGHT).send().text("ChecksumCRC32");

        ANN.get(object + "?attributes")
                .header("x-amz-object-attributes", "Checksum")
                .send()
                .has("Checksum/ChecksumCRC32", composite.substring(0, composite.indexOf("-1")))
                .has("Checksum/ChecksumType", "COMPOSITE");
        S3Client.Request copy = ANN.put(bucket + "/b").header("x-amz-copy-source", object);
        copy.send().has("ChecksumCRC32", composite);
        copy.header("x-amz-checksum-algorithm", "CRC32").send().has("ChecksumCRC32", CRC32);
        ANN.get(bucket + "?list-type=2").send().has("Contents/ChecksumType", "COMPOSITE", "FULL_OBJECT");
    }
}
