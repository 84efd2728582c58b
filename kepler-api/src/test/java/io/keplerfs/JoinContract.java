package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How every bucket copies, joins and takes parts, embedded or remote. */
public abstract class JoinContract {
    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final AtomicInteger BUCKETS = new AtomicInteger();

    private final byte[] large = random(200_000);
    private Bucket bucket;

    /** A running cluster, whose files may stay from test to test. */
    protected abstract KeplerCluster cluster();

    @BeforeEach
    void createBucketForJoins() throws IOException {
        bucket = cluster().createBucket("joins-" + BUCKETS.incrementAndGet());
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    private PartUpload uploadOf(String key, PutOptions options, int... numbers) throws IOException {
        PartUpload upload = bucket.beginParts(key, options);
        for (int number : numbers) {
            upload.put(number, new byte[] {(byte) number});
        }
        return upload;
    }

    @Test
    void aCopyKeepsTypeAndMetadataAndOutlivesItsSource() throws IOException {
        for (byte[] content : List.of(new byte[0], random(10), large)) {
            bucket.put("a", content, PLAIN.withContentType("image/png").withMetadata("by", "ada"));

            FileInfo copy = bucket.copy("a", "..", PLAIN);
            FileInfo retyped = bucket.copy("a", "c", PLAIN.withContentType("text/plain"));
            bucket.delete("a");

            assertThat(copy.contentType()).isEqualTo("image/png");
            assertThat(copy.metadata()).isEqualTo(Map.of("by", "ada"));
            assertThat(retyped.contentType()).isEqualTo("text/plain");
            assertThat(bucket.get("..")).isEqualTo(content);
        }
    }

    @Test
    void aJoinTakesRangesOfAnyBucket() throws IOException {
        Piece small = Piece.of(cluster().createBucket("joins-other").put("small", new byte[] {1, 2, 3}));
        Piece big = Piece.of(bucket.put("big", large));

        bucket.join(
                "all",
                List.of(small.withRange(1, Piece.TO_END), big.withRange(7, 150_000), big.withRange(9, 0), big),
                PLAIN);

        assertThat(bucket.get("all"))
                .isEqualTo(ByteBuffer.allocate(350_002)
                        .put(new byte[] {2, 3})
                        .put(large, 7, 150_000)
                        .put(large)
                        .array());
    }

    @Test
    void aWrongJoinIsRefusedAndWritesNothing() throws IOException {
        Piece replaced = Piece.of(bucket.put("a", large));
        Piece current = Piece.of(bucket.put("a", large));

        assertThatThrownBy(() -> bucket.join("b", List.of(current, replaced), PLAIN))
                .isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> bucket.copy("none", "b", PLAIN)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> bucket.copy("a", "a", PutOptions.ifAbsent()))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> bucket.copy("a", "b", PLAIN.withDurability(Durability.FAST)))
                .isInstanceOf(InvalidRequestException.class);
        for (List<Piece> pieces : List.of(
                List.<Piece>of(),
                List.of(current.withRange(1, large.length)),
                List.of(current.withRange(Long.MAX_VALUE, 2)),
                List.of(Piece.of("$keys", "a")),
                List.of(Piece.of(bucket.name(), "\ud800")))) {
            assertThatThrownBy(() -> bucket.join("b", pieces, PLAIN)).isInstanceOf(InvalidRequestException.class);
        }
        assertThat(bucket.find("b")).isEmpty();
    }

    @Test
    void aRepeatedJoinThatHasReplacedItsSourceHappensOnce() throws IOException {
        Piece first = Piece.of(bucket.put("a", large));
        FileInfo doubled = bucket.join("a", List.of(first, first), PLAIN);

        for (Piece source : List.of(first, Piece.of(bucket.name(), "a"))) {
            FileInfo again = bucket.join("a", List.of(source, source), PLAIN.retryOf(doubled.version()));
            assertThat(again.withReceipt(null)).isEqualTo(doubled.withReceipt(null));
        }
    }

    @Test
    void partsComeInAnyOrderAndShowNothingUntilTheEnd() throws IOException {
        PartUpload upload = uploadOf("a", PLAIN.withContentType("text/plain").withMetadata("by", "ada"), 4, 1);
        upload.put(3, new byte[0]);
        upload.join(2, Piece.of(bucket.put("big", large)).withRange(5, 1), PLAIN);
        PartInfo replaced = bucket.partUploads().get("a", upload.id()).put(1, "abc".getBytes(UTF_8));

        assertThat(replaced.tag()).isEqualTo("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
        assertThat(upload.parts()).extracting(PartInfo::sizeBytes).containsExactly(3L, 1L, 0L, 1L);
        assertThat(bucket.find("a")).isEmpty();
        FileInfo file = upload.complete(PLAIN);

        assertThat(bucket.get("a")).containsExactly('a', 'b', 'c', large[5], 4);
        assertThat(file.contentType()).isEqualTo("text/plain");
        assertThat(file.metadata()).isEqualTo(Map.of("by", "ada"));
        assertThat(bucket.partUploads().list("")).isEmpty();
    }

    @Test
    void aRepeatedCompletionGivesTheSameAnswerAndWritesNothing() throws IOException {
        PartUpload upload = uploadOf("a", PLAIN, 1, 2, 7);
        List<PartChoice> chosen =
                upload.parts().stream().skip(1).map(PartInfo::choice).toList();
        FileInfo file = upload.complete(chosen, PLAIN);
        assertThat(bucket.get("a")).containsExactly(2, 7);
        bucket.delete("a");

        assertThat(upload.complete(chosen, PLAIN)).isEqualTo(file);
        assertThatThrownBy(() -> upload.complete(chosen.subList(0, 1), PLAIN))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(upload::abort).isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> upload.put(3, new byte[1])).isInstanceOf(NotFoundException.class);
        assertThat(bucket.find("a")).isEmpty();
    }

    @Test
    void aCompletionNamesWhatIsMissing() throws IOException {
        PartUpload upload = uploadOf("a", PLAIN, 2, 5);
        List<PartInfo> parts = upload.parts();

        assertThatThrownBy(() -> upload.complete(PLAIN))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("1, 3, 4.");
        assertThatThrownBy(() -> upload.complete(List.of(new PartChoice(2, "other")), PLAIN))
                .hasMessageContaining(": 2.");
        assertThatThrownBy(() -> upload.complete(
                        List.of(parts.get(1).choice(), parts.get(0).choice()), PLAIN))
                .hasMessageContaining("rising");
    }

    @Test
    void aLayoutRefusesOtherPartsAndAShortFile() throws IOException {
        PartUpload upload = bucket.partUploads().begin("a", Optional.of(new PartLayout((16 << 20) + 2)), PLAIN);
        PartInfo last = upload.put(2, new byte[2]);

        assertThatThrownBy(() -> upload.put(1, new byte[2])).hasMessageContaining("needs 16777216 bytes");
        assertThatThrownBy(() -> upload.put(3, new byte[2])).hasMessageContaining("1 to 2");
        assertThatThrownBy(() -> upload.complete(List.of(last.choice()), PLAIN)).hasMessageContaining(": 1.");
        assertThat(new PartLayout(10_000L << 24).parts()).isEqualTo(10_000);
        assertThat(new PartLayout((10_000L << 24) + 1).parts()).isEqualTo(5_001);
    }

    @Test
    void anUploadThatLostARaceKeepsItsPartsForAnotherCondition() throws IOException {
        PartUpload upload = uploadOf("a", PutOptions.ifAbsent(), 1);
        FileInfo rival = bucket.put("a", large);

        assertThatThrownBy(() -> bucket.beginParts("a", PutOptions.ifAbsent()))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> upload.complete(PLAIN)).isInstanceOf(PreconditionFailedException.class);
        upload.complete(PutOptions.ifMatch(rival.etag()));

        assertThat(bucket.get("a")).containsExactly(1);
    }

    @Test
    void anAbortOrTheEndOfItsBucketEndsAnUpload() throws IOException {
        PartUpload aborted = uploadOf("a", PLAIN, 1);
        PartUpload other = uploadOf("b".repeat(1024), PLAIN, 1);
        ListOptions one = ListOptions.prefix("").withPageSize(1);
        String next = bucket.partUploads().listPage(one).next().orElseThrow();
        assertThat(bucket.partUploads().listPage(one.withAfter(next)).uploads())
                .extracting(PartUploadInfo::id)
                .containsExactly(other.id());

        aborted.abort();
        aborted.abort();
        assertThatThrownBy(() -> aborted.complete(PLAIN)).isInstanceOf(NotFoundException.class);
        cluster().deleteBucket(bucket.name());
        cluster().createBucket(bucket.name());

        assertThatThrownBy(other::info).isInstanceOf(NotFoundException.class);
    }

    @Test
    @Tag("long")
    void aLocalFileGoesOnWithItsOwnUploadAndLeavesOthersAlone(@TempDir Path directory) throws IOException {
        int part = 16 << 20;
        byte[] content = random(part + 3);
        Optional<PartLayout> layout = Optional.of(new PartLayout(content.length));
        PartUpload foreign = bucket.partUploads().begin("a", layout, PLAIN);
        PartUpload own = bucket.partUploads().begin("a", layout, PLAIN);
        own.put(1, Arrays.copyOf(content, part));
        foreign.put(1, Arrays.copyOf(content, part));
        foreign.put(2, new byte[3]);
        List<Long> progress = new ArrayList<>();

        bucket.partUploads()
                .resume(
                        "a",
                        Files.write(directory.resolve("a"), content),
                        PLAIN.withProgress((done, total) -> progress.add(done)));

        assertThat(Arrays.mismatch(bucket.get("a"), content)).isNegative();
        assertThat(progress).allMatch(done -> done >= part).endsWith((long) content.length);
        assertThat(bucket.partUploads().list("")).extracting(PartUploadInfo::id).containsExactly(foreign.id());
    }

    @Test
    @Tag("long")
    void aLocalFileDoesNotInheritTheHashThatASyncHasNotedForAnotherContent(@TempDir Path directory) throws IOException {
        int part = 16 << 20;
        byte[] content = random(part + 3);
        PutOptions ofSync = PLAIN.withNotes(Notes.NONE.with("folder-sha256", "of the former content"));
        bucket.partUploads()
                .begin("a", Optional.of(new PartLayout(content.length)), ofSync)
                .put(1, Arrays.copyOf(content, part));

        FileInfo stored = bucket.partUploads().resume("a", Files.write(directory.resolve("a"), content), PLAIN);

        assertThat(stored.notes().pairs()).doesNotContainKey("folder-sha256");
    }

    @Test
    void aLocalFileThatChangesDuringItsPutIsNotStored(@TempDir Path directory) throws IOException {
        Path file = Files.write(directory.resolve("a"), large);
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        PutOptions overwriting = PLAIN.withProgress((done, total) -> {
            try {
                Files.write(file, new byte[] {1}, StandardOpenOption.WRITE);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });

        assertThatThrownBy(() -> bucket.put("a", file, overwriting)).hasMessageContaining("changed while it was sent");

        assertThat(bucket.find("a")).isEmpty();
    }

    @Test
    void aLocalFileThatIsReplacedWhileItsPartsAreSentIsNotStored(@TempDir Path directory) throws IOException {
        Path file = Files.write(directory.resolve("a"), large);
        Path other = Files.write(directory.resolve("b"), new byte[large.length]);
        PutOptions replacing =
                PLAIN.withProgress((done, total) -> other.toFile().renameTo(file.toFile()));

        assertThatThrownBy(() -> bucket.partUploads().resume("a", file, replacing))
                .hasMessageContaining("changed while it was sent");

        assertThat(bucket.find("a")).isEmpty();
        assertThat(bucket.partUploads().list("")).isEmpty();
    }
}
