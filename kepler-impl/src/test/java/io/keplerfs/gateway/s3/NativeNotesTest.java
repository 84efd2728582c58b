package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.gateway.s3.protocol.Tags;
import io.keplerfs.text.S3Notes;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    @ParameterizedTest
    @ValueSource(strings = {"team=sales", "", "[]", "{\"a\":", "{\"a\":null}", "{\"a\":{}}"})
    void malformedTagsAreRefusedOnEveryWrite(String tags) throws Exception {
        Notes notes = Notes.NONE.with(S3Notes.TAGS, tags);
        PutOptions noted = PutOptions.defaults().withNotes(notes);
        bucket.put("a", new byte[1]);

        assertThat(List.<ThrowingCallable>of(
                        () -> bucket.put("a", new byte[1], noted),
                        () -> bucket.put(
                                "a",
                                new ByteArrayInputStream(new byte[1]),
                                PutOptions.defaults().withNotesAtEnd(() -> notes)),
                        () -> bucket.append("a", new ByteArrayInputStream(new byte[1]), noted),
                        () -> bucket.copy("a", "b", noted),
                        () -> bucket.beginParts("a", noted),
                        () -> bucket.annotate("a", Optional.empty(), old -> notes)))
                .allSatisfy(write -> assertThatThrownBy(write)
                        .isInstanceOf(InvalidRequestException.class)
                        .hasMessageContaining(S3Notes.TAGS));
        ANN.get(name + "/a").send().isOk();
    }

    @Test
    void malformedTagsOfAnOlderReleaseCountAsNone() throws Exception {
        Notes stored = Notes.NONE.with(S3Notes.TAGS, "team=sales");

        assertThat(Tags.of(stored).values()).isEmpty();
        assertThat(S3Names.withoutMalformedTags(stored)).isEqualTo(Notes.NONE);
        NameRules.checkChange(stored, stored.with("reviewed", "yes"));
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
