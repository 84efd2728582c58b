package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A native writer shares the notes of an object with S3. */
class NativeNotesTest {
    private final String name = ANN.newBucket();
    private final Bucket bucket = S3Cluster.cluster().bucket(name);

    @Test
    void newNotesCannotDropTheKeyOfAnEncryptedObject() {
        ANN.put(name + "/a")
                .header("x-amz-server-side-encryption", "AES256")
                .body("secret")
                .send()
                .isOk();

        assertThatThrownBy(() -> bucket.annotate("a", Optional.empty(), notes -> Notes.NONE.with("reviewed", "yes")))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aTagThatIsNoMd5IsNotTheETag() throws Exception {
        FileInfo file =
                bucket.put("a", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withTag("approved\r\n")));
        String etag = '"' + file.etag() + "-0\"";

        ANN.get(name + "/a").header("If-Match", etag).send().isOk().hasHeader("ETag", etag);
        ANN.put(name + "/a").header("If-Match", etag).send().isOk();
    }

    @Test
    void theCheckBeforeALargeBodyTakesTheSameETagAsTheCommit() throws Exception {
        FileInfo file = bucket.put("a", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withTag("approved")));

        try (S3Client.Connection connection = ANN.connect()) {
            connection
                    .say(ANN.put(name + "/a")
                            .headers("If-Match", file.etag() + "-0", "Expect", "100-continue")
                            .body("x".repeat(2 << 20))
                            .head())
                    .answer()
                    .hasStatus(100);
        }
    }
}
