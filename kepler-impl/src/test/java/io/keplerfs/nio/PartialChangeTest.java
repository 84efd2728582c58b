package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A change of a part of a file, a move and a new attribute keep what the file had, and need no more permissions or quota than a put. */
class PartialChangeTest {

    private static final Map<String, String> OF_S3 = Map.of(
            S3Notes.TAGS,
            "{\"keep\":\"yes\"}",
            "s3.content-encoding",
            "gzip",
            S3Notes.OWNER,
            "ann",
            S3Notes.ACL,
            "FULL_CONTROL:ann");

    private static final Notes OBJECT = new Notes("0123456789abcdef0123456789abcdef", OF_S3, Notes.NONE.hold());

    private static KeplerNode node;
    private static KeplerCluster worker;
    private static int buckets;

    private Bucket bucket;

    enum Caller {
        EMBEDDED,
        KEY_THAT_READS_AND_WRITES
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        node = KeplerNode.start(TestFiles.options("a", InMemoryNetwork.create())
                .encryptionKeys(() -> Map.of(
                        "default", List.of(new SecretKeySpec(new byte[32], "AES")),
                        "payroll", List.of(new SecretKeySpec(TestFiles.random(32), "AES"))))
                .dataDirectory(directory)
                .clusterSecret("the secret of a cluster with access keys")
                .httpPort(0)
                .build());
        worker = connect("worker", Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*"));
    }

    private static KeplerCluster connect(String name, Rights rights) throws IOException {
        return KeplerCluster.connect(
                node.httpUri().orElseThrow().toString(),
                admin().accessKeys()
                        .create(AccessKeyOptions.named(name).withRights(rights))
                        .credentials());
    }

    private static ClusterAdmin admin() {
        return ClusterAdmin.of(node.cluster());
    }

    @AfterAll
    static void close() {
        worker.close();
        node.close();
    }

    @BeforeEach
    void createBucket() throws IOException {
        bucket = node.cluster().createBucket("bucket-" + ++buckets);
    }

    private Path file(Caller caller) {
        return KeplerFileSystems.of(caller == Caller.EMBEDDED ? bucket : worker.bucket(bucket.name()))
                .getPath("/a");
    }

    /** Leaves an encrypted object in a bucket that does not encrypt, as an S3 client with its own header does. */
    private void putEncrypted(byte[] content) throws IOException {
        node.cluster().changeBucket(bucket.name(), settings -> settings.withEncryption("payroll"));
        bucket.put("a", content, PutOptions.defaults().withNotes(OBJECT));
        node.cluster().changeBucket(bucket.name(), BucketSettings::withoutEncryption);
    }

    private void assertKept(String key, byte[] content) throws IOException {
        assertThat(bucket.find(key).orElseThrow().notes().pairs())
                .containsAllEntriesOf(OF_S3)
                .hasEntrySatisfying(S3Notes.ENCRYPTION, note -> assertThat(note).contains(" payroll "));
        assertThat(Arrays.mismatch(bucket.get(key), content)).isEqualTo(-1);
    }

    /** The sizes lead to a put in a manifest, a put in chunks, a join and an upload in parts. */
    @ParameterizedTest
    @EnumSource
    void appendsPatchesAndTruncationsKeepEncryptionTagsHeadersAndGrants(Caller caller) throws IOException {
        for (int size : new int[] {0, 10, 200_000, 600_000}) {
            byte[] content = TestFiles.random(size);
            putEncrypted(content);
            Files.write(file(caller), new byte[5], APPEND);
            assertKept("a", Arrays.copyOf(content, size + 5));

            putEncrypted(content);
            try (FileChannel channel = FileChannel.open(file(caller), WRITE)) {
                channel.write(ByteBuffer.wrap(new byte[] {7}), size / 2);
            }
            byte[] patched = Arrays.copyOf(content, Math.max(1, size));
            patched[size / 2] = 7;
            assertKept("a", patched);

            putEncrypted(content);
            try (FileChannel channel = FileChannel.open(file(caller), WRITE)) {
                channel.truncate(size / 2);
            }
            assertKept("a", Arrays.copyOf(content, size / 2));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void aLargeWriteIntoAnEmptyEncryptedObjectSendsNoPartInTheClear(Caller caller) throws IOException {
        byte[] content = TestFiles.random(9 << 20);
        putEncrypted(new byte[0]);
        try (SeekableByteChannel channel = Files.newByteChannel(file(caller), WRITE)) {
            channel.write(ByteBuffer.wrap(content));
            assertThat(bucket.partUploads().listPage(ListOptions.prefix("")).uploads())
                    .isEmpty();
        }
        assertKept("a", content);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void aLargeStreamIntoAnEmptyEncryptedFileWithoutAnETagStaysEncrypted(Caller caller) throws IOException {
        byte[] content = TestFiles.random(9 << 20);
        putEncrypted(new byte[1]);
        try (FileChannel channel = FileChannel.open(file(caller), WRITE)) {
            channel.truncate(0);
        }
        Files.write(file(caller), content, WRITE);
        assertKept("a", content);
    }

    @ParameterizedTest
    @EnumSource
    void aWriterThatTruncatesAtTheOpenMakesANewFile(Caller caller) throws IOException {
        putEncrypted(new byte[10]);
        Files.write(file(caller), new byte[3]);
        assertThat(bucket.find("a").orElseThrow().notes()).isEqualTo(Notes.NONE);
    }

    @ParameterizedTest
    @EnumSource
    void anObjectUnderTheKeyOfAClientIsNotChanged(Caller caller) throws IOException {
        Notes notes = OBJECT.with(S3Notes.ENCRYPTION, "CUSTOMER  AAAA");
        FileInfo object = bucket.put(
                "a", new byte[0], PutOptions.defaults().withNotes(notes).withStoredBytes());
        assertThatThrownBy(() -> Files.write(file(caller), new byte[5], APPEND))
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContaining("SSE-C");
        assertThat(bucket.find("a").orElseThrow().version()).isEqualTo(object.version());
    }

    @Test
    void onlyACallerThatMayPublishChangesAPublicObject() throws IOException {
        bucket.put("a", new byte[10], PutOptions.defaults().withNotes(OBJECT.with(S3Notes.ACL, "READ:*all")));
        assertThatThrownBy(() -> Files.write(file(Caller.KEY_THAT_READS_AND_WRITES), new byte[5], APPEND))
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContaining("public");
        Files.write(file(Caller.EMBEDDED), new byte[5], APPEND);
        assertThat(bucket.find("a").orElseThrow().sizeBytes()).isEqualTo(15);
        assertThat(bucket.find("a").orElseThrow().notes().pairs()).containsEntry(S3Notes.ACL, "READ:*all");
    }

    @Test
    void storedBytesInheritNoDataKey() throws IOException {
        putEncrypted(new byte[10]);
        PutOptions stored = PutOptions.ifMatch(bucket.find("a").orElseThrow().etag())
                .withInheritance()
                .withStoredBytes();
        assertThatThrownBy(() -> worker.bucket(bucket.name()).put("a", new byte[1], stored))
                .isInstanceOf(InvalidRequestException.class);
        assertKept("a", new byte[10]);
    }

    @Test
    void aKeyThatCannotReadInheritsNothing() throws IOException {
        FileInfo object = bucket.put("a", new byte[10], PutOptions.defaults().withNotes(OBJECT));
        try (KeplerCluster writer = connect("writer", Rights.NONE.with(Right.WRITE, "*"))) {
            assertThatThrownBy(() -> writer.bucket(bucket.name())
                            .put(
                                    "a",
                                    new byte[1],
                                    PutOptions.ifMatch(object.etag()).withInheritance()))
                    .isInstanceOf(ForbiddenException.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void anObjectGetsATimeAndMovesWithAllThatItHas(Caller caller) throws IOException {
        byte[] content = TestFiles.random(10);
        putEncrypted(content);
        FileTime time = FileTime.fromMillis(1_000_000);
        Path file = Files.setLastModifiedTime(file(caller), time);
        Path moved = Files.move(file, file.resolveSibling("b"), ATOMIC_MOVE);
        assertKept("b", content);
        assertThat(bucket.find("b").orElseThrow().tag()).isEqualTo(OBJECT.tag());
        assertThat(Files.getLastModifiedTime(moved)).isEqualTo(time);
        assertThat(file).doesNotExist();
    }

    /** Without its tag, nothing shows a key with few permissions that the file has notes of the S3 endpoint. */
    @ParameterizedTest
    @EnumSource
    void anObjectThatWasAppendedToIsMovedAndCopiedWithAllThatItHas(Caller caller) throws IOException {
        putEncrypted(new byte[10]);
        Path file = Files.write(file(caller), new byte[5], APPEND);
        Path moved = Files.move(file, file.resolveSibling("b"));
        assertKept("b", new byte[15]);
        Files.copy(Files.move(moved, file.resolveSibling("c"), ATOMIC_MOVE), file.resolveSibling("d"));
        assertKept("c", new byte[15]);
        assertKept("d", new byte[15]);
    }

    @Test
    void aKeyWithFewPermissionsChangesNeitherTheETagNorOtherNotesOfAnObject() throws IOException {
        bucket.put("a", new byte[10], PutOptions.defaults().withNotes(OBJECT));
        Bucket limited = worker.bucket(bucket.name());
        assertThatThrownBy(() -> limited.annotate("a", Optional.empty(), notes -> notes.withTag("")))
                .isInstanceOf(ForbiddenException.class);
        assertThatThrownBy(() -> limited.annotate("a", Optional.empty(), notes -> notes.with("kepler.origin", "x")))
                .isInstanceOf(ForbiddenException.class);
        assertThat(bucket.find("a").orElseThrow().notes()).isEqualTo(OBJECT);
    }

    @Test
    void aKeyThatOnlyReadsGetsNoLockAndStillReads() throws IOException {
        bucket.put("a", new byte[] {7});
        try (KeplerCluster reader = connect("reader", Rights.NONE.with(Right.READ, "*"));
                FileChannel channel = FileChannel.open(
                        KeplerFileSystems.of(reader.bucket(bucket.name())).getPath("a"))) {
            assertThatThrownBy(() -> channel.lock(0, Long.MAX_VALUE, true)).isInstanceOf(ForbiddenException.class);
            assertThat(channel.read(ByteBuffer.allocate(2))).isEqualTo(1);
        }
    }

    private void limitTo(long bytes) throws IOException {
        admin().quotas().set(bucket.name(), Quota.NONE.withBytes(bytes));
        admin().quotas().count(bucket.name());
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void aChangeNeedsQuotaForExactlyTheBytesThatItAdds(Caller caller) throws IOException {
        bucket.put("a", new byte[600_000]);
        limitTo(600_015);
        for (int line = 0; line < 3; line++) {
            Files.write(file(caller), new byte[5], APPEND);
        }
        try (FileChannel channel = FileChannel.open(file(caller), WRITE)) {
            channel.write(ByteBuffer.allocate(100_000), 200_000);
        }
        assertThatThrownBy(() -> Files.write(file(caller), new byte[1], APPEND))
                .isInstanceOfSatisfying(
                        ForbiddenException.class,
                        refused -> assertThat(refused.isQuotaExceeded()).isTrue());
        assertThat(bucket.find("a").orElseThrow().sizeBytes()).isEqualTo(600_015);
    }

    @Test
    @Tag("long")
    void keptRangesLeaveRoomForOthersAndMakeNoFileBeyondTheQuota() throws IOException {
        FileInfo file = bucket.put("a", new byte[600_000]);
        limitTo(1_000_000);
        PartUpload upload = bucket.beginParts("a", PutOptions.ifMatch(file.etag()));
        upload.join(1, Piece.of(file), PutOptions.defaults());
        upload.join(2, Piece.of(file), PutOptions.defaults());
        admin().quotas().count(bucket.name());
        bucket.put("b", new byte[300_000]);
        assertThatThrownBy(() -> upload.complete(PutOptions.defaults())).isInstanceOf(ForbiddenException.class);
    }

    @Test
    @Tag("long")
    void theHiddenFileOfALargeWriterCountsOnce() throws IOException {
        bucket.put("a", new byte[10]);
        limitTo(10 << 20);
        try (SeekableByteChannel channel = Files.newByteChannel(file(Caller.EMBEDDED), WRITE, TRUNCATE_EXISTING)) {
            channel.write(ByteBuffer.allocate(9 << 20));
        }
        assertThat(bucket.find("a").orElseThrow().sizeBytes()).isEqualTo(9 << 20);
    }
}
