package io.keplerfs.gateway.s3.object;

import static io.keplerfs.gateway.s3.Contents.checksumOf;
import static io.keplerfs.gateway.s3.Contents.etagOf;
import static io.keplerfs.gateway.s3.Contents.random;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.util.Base64;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ObjectCopyTest {
    private static final byte[] CONTENT = random(140_000);

    private final String bucket = ANN.newBucket();
    private final String source = bucket + "/source";
    private final String target = bucket + "/target";

    @BeforeEach
    void putSource() {
        ANN.put(source)
                .body(CONTENT)
                .headers("Content-Type", "text/x", "Expires", "never", "x-amz-meta-a", "1", "x-amz-acl", "public-read")
                .header("x-amz-checksum-crc32", checksumOf(CONTENT))
                .send()
                .isOk();
    }

    private static S3Client.Request copy(String from, String to) {
        return ANN.put(to).header("x-amz-copy-source", from);
    }

    @Test
    void aBusyLogIsCopiedAsItWasOpened() throws Exception {
        Bucket files = S3Cluster.cluster().bucket(bucket);
        files.put("log", new byte[] {7});
        AtomicBoolean rests = new AtomicBoolean();
        FutureTask<Boolean> appender = new FutureTask<>(() -> {
            while (!rests.get()) {
                files.append("log", new byte[] {7});
            }
            return true;
        });
        new Thread(appender).start();
        try {
            for (int round = 0; round < 15; round++) {
                copy(bucket + "/log", target).send().isOk();
                assertThat(files.get("target")).containsOnly(7);
            }
        } finally {
            rests.set(true);
            appender.get();
        }
    }

    @Test
    void aCopyHasTheContentAndTheHeadersOfItsSourceButNotItsAcl() {
        String other = ANN.newBucket() + "/target";

        copy("/" + source, other)
                .header("x-amz-meta-b", "2")
                .send()
                .isOk()
                .has("ETag", etagOf(CONTENT))
                .has("ChecksumCRC32", checksumOf(CONTENT));

        S3Answer read = ANN.get(other)
                .send()
                .hasHeader("Content-Type", "text/x")
                .hasHeader("Expires", "never")
                .hasHeader("x-amz-meta-a", "1");
        assertThat(read.lacksHeader("x-amz-meta-b").body()).isEqualTo(CONTENT);
        ANONYMOUS.get(other).send().isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void theCopyOfAPublicNativeFileIsPrivateToo() throws IOException {
        Bucket files = S3Cluster.cluster().bucket(bucket);
        Notes open =
                ObjectNote.ACL.copy(files.head("source", GetOptions.defaults()).notes(), Notes.NONE);
        files.put("native", CONTENT, PutOptions.defaults().withNotes(open));
        ANONYMOUS.head(bucket + "/native").send().isOk();

        copy(bucket + "/native", target).send().isOk();

        ANONYMOUS.get(target).send().isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void aCopyOntoItselfMustChangeSomething() {
        copy(source, source).send().isError(S3Error.INVALID_REQUEST);
        copy(source, source).header("x-amz-metadata-directive", "MOVE").send().isError(S3Error.INVALID_ARGUMENT);

        copy(source, source)
                .headers("x-amz-metadata-directive", "REPLACE", "x-amz-meta-b", "2")
                .send()
                .isOk();

        ANN.get(source)
                .send()
                .hasHeader("x-amz-meta-b", "2")
                .lacksHeader("x-amz-meta-a")
                .lacksHeader("Expires")
                .hasHeader("ETag", etagOf(CONTENT));
    }

    @Test
    void aCopyComputesAnotherChecksumOnRequest() {
        String expected = Base64.getEncoder()
                .encodeToString(Hashing.sha256().hashBytes(CONTENT).asBytes());

        copy(source, target)
                .header("x-amz-checksum-algorithm", "SHA256")
                .send()
                .isOk()
                .has("ChecksumSHA256", expected)
                .has("ETag", etagOf(CONTENT));
    }

    @Test
    void aCopyFollowsTheConditionsOnSourceAndTarget() {
        copy(source, target)
                .header("x-amz-copy-source-if-match", "other")
                .send()
                .isError(S3Error.PRECONDITION_FAILED);
        copy(source, target)
                .header("x-amz-copy-source-if-none-match", etagOf(CONTENT))
                .send()
                .isError(S3Error.PRECONDITION_FAILED);
        copy(source, target).header("If-Match", "*").send().isError(S3Error.NO_SUCH_KEY);
        copy(source, target)
                .headers("If-None-Match", "*", "x-amz-copy-source-if-match", etagOf(CONTENT))
                .send()
                .isOk();
        copy(source, target).header("If-None-Match", "*").send().isError(S3Error.PRECONDITION_FAILED);
    }

    @Test
    void theSourceMustExistAndBeReadable() {
        String ofBob = BOB.newBucket() + "/private";
        BOB.put(ofBob).send().isOk();

        copy(ofBob, target).send().isError(S3Error.ACCESS_DENIED);
        copy(ofBob + "-missing", target).send().isError(S3Error.ACCESS_DENIED);
        copy(bucket + "/missing", target).send().isError(S3Error.NO_SUCH_KEY);
        copy("no-such-bucket/a", target).send().isError(S3Error.NO_SUCH_BUCKET);
        copy(bucket, target).send().isError(S3Error.INVALID_ARGUMENT);
        copy(bucket + "/%zz", target).send().isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void aCopyBringsBackAnOlderVersion() {
        String kept = ANN.newVersionedBucket();
        String first = ANN.put(kept + "/a+ b").body("one").send().header("x-amz-version-id");
        String marker = ANN.delete(kept + "/a+ b").send().header("x-amz-version-id");

        copy(kept + "/a+%20b?versionId=" + marker, target).send().isError(S3Error.INVALID_REQUEST);
        S3Answer copied =
                copy(kept + "/a+%20b?versionId=" + first, kept + "/a+ b").send().isOk();

        copied.hasHeader("x-amz-copy-source-version-id", first);
        ANN.get(kept + "/a+ b").send().hasBody("one").hasHeader("x-amz-version-id", copied.header("x-amz-version-id"));
    }
}
