package io.keplerfs.gateway.s3.encryption;

import static io.keplerfs.gateway.s3.Contents.LEAST_PART;
import static io.keplerfs.gateway.s3.Contents.checksumOf;
import static io.keplerfs.gateway.s3.Contents.etagOf;
import static io.keplerfs.gateway.s3.Contents.md5;
import static io.keplerfs.gateway.s3.Contents.random;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.ObjectArrays;
import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.backup.mirror.MirrorRoundTrip;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderReport;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.TestUpload;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("long")
class EncryptionTest {
    private static final String SSE = "x-amz-server-side-encryption";
    private static final String KEY_ID = SSE + "-aws-kms-key-id";
    private static final byte[] KEY = random(32);
    private static final byte[] OTHER_KEY = Arrays.copyOf(random(33), 32);

    private final String bucket = ANN.newBucket();
    private final String object = bucket + "/secret";

    enum Kind {
        NONE,
        S3,
        KMS,
        CUSTOMER;

        String[] toWrite() {
            return switch (this) {
                case S3 -> new String[] {SSE, "AES256"};
                case KMS -> new String[] {SSE, "aws:kms", KEY_ID, S3Cluster.KEY_NAME};
                default -> toRead();
            };
        }

        String[] toRead() {
            return this == CUSTOMER ? customerKey(SSE, KEY) : new String[0];
        }

        String[] toCopy() {
            return this == CUSTOMER ? customerKey("x-amz-copy-source-server-side-encryption", KEY) : new String[0];
        }

        boolean showsMd5() {
            return this == NONE || this == S3;
        }
    }

    private static String[] customerKey(String prefix, byte[] key) {
        Base64.Encoder base64 = Base64.getEncoder();
        return new String[] {
            prefix + "-customer-algorithm", "AES256",
            prefix + "-customer-key", base64.encodeToString(key),
            prefix + "-customer-key-MD5", base64.encodeToString(md5(key))
        };
    }

    private byte[] stored(String key) throws IOException {
        try (InputStream in = S3Cluster.cluster()
                .bucket(bucket)
                .open(key, GetOptions.defaults().withStoredBytes())) {
            return in.readAllBytes();
        }
    }

    @ParameterizedTest
    @CsvSource({"S3,100", "S3,300000", "KMS,100", "CUSTOMER,100", "CUSTOMER,300000"})
    void theStoreHoldsNeitherTheContentNorItsChecksum(Kind kind, int size) throws IOException {
        byte[] content = random(size);
        String crc = checksumOf(content);

        S3Answer put = ANN.put(object)
                .headers(kind.toWrite())
                .header("x-amz-checksum-crc32", crc)
                .body(content)
                .send()
                .isOk();

        assertThat(put.header("ETag").equals(etagOf(content))).isEqualTo(kind.showsMd5());
        assertThat(stored("secret")).hasSize(size).isNotEqualTo(content);
        assertThat(S3Cluster.cluster().bucket(bucket).find("secret").toString())
                .doesNotContain(crc, customerKey(SSE, KEY)[3], customerKey(SSE, KEY)[5]);
        S3Client.Request get = ANN.at(S3Cluster.NODES.get(1))
                .get(object)
                .headers(kind.toRead())
                .header("x-amz-checksum-mode", "ENABLED");
        S3Answer read =
                get.send().hasHeader(kind.toWrite()[0], kind.toWrite()[1]).hasHeader("x-amz-checksum-crc32", crc);
        assertThat(read.body()).isEqualTo(content);
        assertThat(get.header("Range", "bytes=21-").send().body()).isEqualTo(Arrays.copyOfRange(content, 21, size));
    }

    @Test
    void aMirrorAndItsRestoreKeepContentEtagsAndParts() throws IOException {
        byte[] content = random(1000);
        Map<String, String> etags = new HashMap<>();
        for (Kind kind : Kind.values()) {
            S3Answer put = ANN.put(bucket + "/whole-" + kind)
                    .headers(kind.toWrite())
                    .body(content)
                    .send();
            S3Answer completed = new TestUpload(bucket + "/parts-" + kind, kind.toWrite())
                    .put(3, content)
                    .completion()
                    .send();
            etags.put("/whole-" + kind, put.header("ETag"));
            etags.put("/parts-" + kind, completed.text("ETag"));
        }

        String restored = MirrorRoundTrip.of(S3Cluster.cluster(), bucket);

        for (Kind kind : Kind.values()) {
            for (String key : List.of("/whole-" + kind, "/parts-" + kind)) {
                S3Answer read = ANN.get(restored + key).headers(kind.toRead()).send();
                assertThat(read.isOk().hasHeader("ETag", etags.get(key)).body()).isEqualTo(content);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void aRestoreToATimeKeepsContentEtagAndChecksum(Kind kind) throws IOException {
        S3Cluster.cluster().changeBucket(bucket, settings -> settings.withVersioning(Versioning.ON));
        byte[] content = random(1000);
        String crc = checksumOf(content);
        S3Answer put = ANN.put(object)
                .headers(kind.toWrite())
                .header("x-amz-checksum-crc32", crc)
                .body(content)
                .send();
        S3Answer completed = new TestUpload(bucket + "/parts", kind.toWrite())
                .put(3, content)
                .completion()
                .send();
        Instant then = Instant.now();
        await().until(() -> System.currentTimeMillis() > then.toEpochMilli());
        ANN.put(object).body("bad").send().isOk();
        ANN.delete(bucket + "/parts").send();

        FolderReport report =
                PastFolder.of(S3Cluster.cluster(), bucket, "", then).restore(FolderOptions.defaults());

        assertThat(report.transferred()).isEqualTo(2);
        S3Answer whole = ANN.get(object)
                .headers(kind.toRead())
                .header("x-amz-checksum-mode", "ENABLED")
                .send()
                .hasHeader("ETag", put.header("ETag"))
                .hasHeader("x-amz-checksum-crc32", crc);
        S3Answer parts =
                ANN.get(bucket + "/parts").headers(kind.toRead()).send().hasHeader("ETag", completed.text("ETag"));
        assertThat(whole.body()).isEqualTo(parts.body()).isEqualTo(content);
    }

    @Test
    void noKeystreamIsUsedTwice() throws IOException {
        byte[] zeros = new byte[LEAST_PART.length + 3];
        new TestUpload(object, Kind.S3.toWrite())
                .put(1, zeros)
                .put(2, new byte[16])
                .completion()
                .send()
                .isOk();
        ANN.put(bucket + "/a")
                .headers(Kind.S3.toWrite())
                .body(new byte[16])
                .send()
                .isOk();
        ANN.put(bucket + "/b")
                .headers(Kind.S3.toWrite())
                .body(new byte[16])
                .send()
                .isOk();

        HexFormat hex = HexFormat.of();
        byte[] parts = stored("secret");
        assertThat(List.of(
                        hex.formatHex(parts, 0, 16),
                        hex.formatHex(parts, zeros.length, parts.length),
                        hex.formatHex(stored("a")),
                        hex.formatHex(stored("b"))))
                .doesNotHaveDuplicates();
    }

    @Test
    void aRangeAcrossPartsIsDecryptedAlsoInACopyUnderAnotherKey() {
        byte[] first = random(LEAST_PART.length + 5);
        byte[] whole = Bytes.concat(first, random(200_000));
        TestUpload upload =
                new TestUpload(object, Kind.CUSTOMER.toWrite()).put(1, first).put(2, random(200_000));
        ANN.put(upload.target() + "&partNumber=3").send().isError(S3Error.INVALID_REQUEST);
        ANN.get(upload.target()).send().isOk().has("Part/PartNumber", "1", "2");
        upload.completion().send().isOk();

        ANN.put(object)
                .header("x-amz-copy-source", object)
                .headers(Kind.CUSTOMER.toCopy())
                .headers(customerKey(SSE, OTHER_KEY))
                .send()
                .isOk();

        ANN.get(object).headers(customerKey(SSE, KEY)).send().isError(S3Error.ACCESS_DENIED);
        for (int reach : new int[] {19, 100_000}) {
            S3Answer range = ANN.get(object)
                    .headers(customerKey(SSE, OTHER_KEY))
                    .header("Range", "bytes=" + (first.length - reach) + "-" + (first.length + reach - 1))
                    .send();
            assertThat(range.body()).isEqualTo(Arrays.copyOfRange(whole, first.length - reach, first.length + reach));
        }
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void anObjectIsCopiedToEveryKindOfEncryption(Kind from) throws IOException {
        byte[] content = random(1000);
        ANN.put(object)
                .headers(from.toWrite())
                .header("x-amz-checksum-crc32", checksumOf(content))
                .body(content)
                .send()
                .isOk();

        for (Kind to : Kind.values()) {
            S3Answer copied = ANN.put(bucket + "/copy")
                    .header("x-amz-copy-source", object)
                    .headers(from.toCopy())
                    .headers(to.toWrite())
                    .send();
            new TestUpload(bucket + "/part", to.toWrite())
                    .copy(1, object, from.toCopy())
                    .completion()
                    .send()
                    .isOk();

            copied.isOk().has("ChecksumCRC32", checksumOf(content));
            assertThat(copied.text("ETag").equals(etagOf(content))).isEqualTo(to.showsMd5());
            for (String key : List.of("copy", "part")) {
                assertThat(ANN.get(bucket + "/" + key)
                                .headers(to.toRead())
                                .send()
                                .isOk()
                                .body())
                        .isEqualTo(content);
                assertThat(Arrays.equals(stored(key), content)).isEqualTo(to == Kind.NONE);
            }
        }
    }

    @Test
    void aReadNeedsTheKeyOfTheClientExactlyIfTheWriteHadOne() {
        ANN.put(object).headers(customerKey(SSE, KEY)).send().isOk();
        ANN.put(bucket + "/plain").send().isOk();

        ANN.get(object).send().isError(S3Error.INVALID_REQUEST);
        ANN.get(object).headers(customerKey(SSE, OTHER_KEY)).send().isError(S3Error.ACCESS_DENIED);
        ANN.put(bucket + "/copy").header("x-amz-copy-source", object).send().isError(S3Error.INVALID_REQUEST);
        ANN.get(bucket + "/plain").headers(customerKey(SSE, KEY)).send().isError(S3Error.INVALID_REQUEST);
        ANN.get(bucket + "/plain").header(SSE, "AES256").send().isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void aCompletionNeedsTheKeyOfTheClientOnlyForAChecksum() {
        String[] key = customerKey(SSE, KEY);
        TestUpload plain = new TestUpload(object, key).put(1, random(100));
        TestUpload summed = new TestUpload(
                        object,
                        ObjectArrays.concat(key, new String[] {"x-amz-checksum-algorithm", "CRC32"}, String.class))
                .put(1, random(100));

        summed.completion()
                .without(key[0])
                .without(key[2])
                .without(key[4])
                .send()
                .isError(S3Error.INVALID_REQUEST);
        plain.completion().headers(customerKey(SSE, OTHER_KEY)).send().isError(S3Error.INVALID_REQUEST);
        for (int attempt = 0; attempt < 2; attempt++) {
            plain.completion()
                    .without(key[0])
                    .without(key[2])
                    .without(key[4])
                    .send()
                    .isOk();
        }

        assertThat(ANN.get(object).headers(key).send().body()).isEqualTo(random(100));
        ANN.get(object).send().isError(S3Error.INVALID_REQUEST);
    }

    @Test
    void whatCannotBeEncryptedAsAskedIsNotStored() {
        Supplier<S3Client.Request> withKey = () -> ANN.put(object).headers(customerKey(SSE, KEY));

        withKey.get().header(SSE + "-customer-algorithm", "DES").send().isError(S3Error.INVALID_ENCRYPTION_ALGORITHM);
        withKey.get().header(SSE + "-customer-key-MD5", "AAAA").send().isError(S3Error.INVALID_ARGUMENT);
        withKey.get().without(SSE + "-customer-key").send().isError(S3Error.INVALID_ARGUMENT);
        withKey.get().header(SSE, "AES256").send().isError(S3Error.INVALID_ARGUMENT);
        ANN.put(object).headers(customerKey(SSE, random(16))).send().isError(S3Error.INVALID_ARGUMENT);
        ANN.put(object).header(SSE, "aes:kms").send().isError(S3Error.INVALID_ARGUMENT);
        ANN.put(object).header(KEY_ID, S3Cluster.KEY_NAME).send().isError(S3Error.INVALID_ARGUMENT);
        ANN.put(object).headers(SSE, "aws:kms", KEY_ID, "unknown").send().isError(S3Error.KMS_NOT_FOUND);

        ANN.head(object).send().hasStatus(404);
    }

    @Test
    void theSettingOfABucketCountsWhileItIsThere() {
        String setting = bucket + "?encryption";
        ANN.get(setting).send().isError(S3Error.SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND);
        ANN.put(setting).body(configuration("unknown")).send().isError(S3Error.KMS_NOT_FOUND);
        ANN.put(setting).body("<ServerSideEncryptionConfiguration/>").send().isError(S3Error.MALFORMED_XML);

        ANN.put(setting).body(configuration(S3Cluster.KEY_NAME)).send().isOk();
        ANN.get(setting).send().has("Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm", "aws:kms");
        ANN.put(bucket + "/own").header(SSE, "AES256").send().isOk().hasHeader(SSE, "AES256");
        ANN.put(bucket + "/own").headers(customerKey(SSE, KEY)).send().isError(S3Error.ACCESS_DENIED);
        ANN.put(object).body("text").send().isOk().hasHeader(KEY_ID, S3Cluster.KEY_NAME);

        ANN.delete(setting).send().hasStatus(204);
        ANN.put(bucket + "/plain").send().isOk().lacksHeader(SSE);
        ANN.get(object).send().hasBody("text").hasHeader(SSE, "aws:kms");
    }

    @Test
    void kmsWithoutAKeyIdTakesTheDefaultKey() {
        ANN.put(object).header(SSE, "aws:kms").body("text").send().isOk().hasHeader(KEY_ID, "default");
        ANN.get(object).send().hasBody("text").hasHeader(SSE, "aws:kms").hasHeader(KEY_ID, "default");

        ANN.put(bucket + "?encryption")
                .body(configuration("").replace("<KMSMasterKeyID></KMSMasterKeyID>", ""))
                .send()
                .isOk();
        ANN.get(bucket + "?encryption")
                .send()
                .has("Rule/ApplyServerSideEncryptionByDefault/KMSMasterKeyID", "default")
                .has("Rule/BlockedEncryptionTypes/EncryptionType", "SSE-C");
        ANN.put(bucket + "/other").send().isOk().hasHeader(SSE, "aws:kms").hasHeader(KEY_ID, "default");
    }

    @Test
    void aBucketThatBlocksKeysOfClientsRefusesNativeCopiesButRestoresItsOwnVersions() throws IOException {
        ANN.put(object).headers(Kind.CUSTOMER.toWrite()).body("text").send().isOk();
        String other = ANN.newBucket();
        for (String name : List.of(bucket, other)) {
            ANN.put(name + "?encryption").body(configuration("default")).send().isOk();
        }
        Bucket own = S3Cluster.cluster().bucket(bucket);
        List<Piece> secret = List.of(Piece.of(bucket, "secret"));

        for (Bucket target : List.of(own, S3Cluster.cluster().bucket(other))) {
            assertThatThrownBy(() -> target.join("copy", secret, PutOptions.defaults()))
                    .isInstanceOf(ForbiddenException.class)
                    .hasMessageContaining("blocks SSE-C");
        }
        own.join("secret", secret, PutOptions.defaults());
        ANN.get(object).headers(Kind.CUSTOMER.toRead()).send().hasBody("text");
    }

    private static String configuration(String keyId) {
        return "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm>"
                + "<KMSMasterKeyID>" + keyId + "</KMSMasterKeyID></ApplyServerSideEncryptionByDefault>"
                + "<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>"
                + "</Rule></ServerSideEncryptionConfiguration>";
    }
}
