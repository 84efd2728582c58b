package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.spi.Store;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The contract of {@link Bucket#append} on each way to a node, and what patches of an encrypted file store. */
class AppendTest {
    private static final int CHUNK_BYTES = 1 << 20;
    private static final PutOptions PLAIN = PutOptions.defaults();

    private static KeplerNode node;
    private static Store store;
    private static KeplerCluster remote;
    private static int buckets;

    private Bucket bucket;

    enum Way {
        EMBEDDED,
        REMOTE
    }

    @BeforeAll
    static void start() throws IOException {
        InMemoryNetwork network = InMemoryNetwork.create();
        store = network.newStore();
        node = KeplerNode.start(TestFiles.options("a", network)
                .chunkSizeBytes(CHUNK_BYTES)
                .store(() -> store)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(TestFiles.random(32), "AES"))))
                .clusterSecret("the secret of a cluster with access keys")
                .httpPort(0)
                .build());
        Rights rights = Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*");
        remote = KeplerCluster.connect(
                node.httpUri().orElseThrow().toString(),
                node.cluster()
                        .admin()
                        .accessKeys()
                        .create(AccessKeyOptions.named("worker").withRights(rights))
                        .credentials());
    }

    @AfterAll
    static void stop() {
        remote.close();
        node.close();
    }

    @BeforeEach
    void createBucket() throws IOException {
        bucket = node.cluster().createBucket("bucket-" + ++buckets);
    }

    private Bucket by(Way way) {
        return switch (way) {
            case EMBEDDED -> bucket;
            case REMOTE -> remote.bucket(bucket.name());
        };
    }

    private FileInfo append(Way way, byte[] content, PutOptions options) throws IOException {
        return by(way).append(
                        "a.txt",
                        new ByteArrayInputStream(content) {
                            @Override
                            public void close() {
                                throw new AssertionError("the stream is the caller's");
                            }
                        },
                        options);
    }

    private void assertContent(byte[] content) throws IOException {
        assertThat(Arrays.mismatch(bucket.get("a.txt"), content)).isEqualTo(-1);
    }

    /** The sizes leave a manifest, a block and a chunk, end on their borders, and end within a block of AES. */
    @ParameterizedTest
    @CsvSource({"EMBEDDED, false", "EMBEDDED, true", "REMOTE, false", "REMOTE, true"})
    @Tag("long")
    void bytesOfAnySizeFollowEachOther(Way way, boolean encrypts) throws IOException {
        node.cluster().changeBucket(bucket.name(), settings -> encrypts ? settings.withEncryption() : settings);
        byte[] content = TestFiles.random(3 * CHUNK_BYTES);
        int size = 0;
        for (int end : new int[] {
            0, 0, 7, 65_536, 65_537, 65_537, 400_000, CHUNK_BYTES, CHUNK_BYTES, CHUNK_BYTES + 3, content.length
        }) {
            FileInfo written = append(way, Arrays.copyOfRange(content, size, end), PLAIN);
            size = end;

            assertThat(written.sizeBytes()).isEqualTo(size);
            assertContent(Arrays.copyOf(content, size));
            assertThat(bucket.find("a.txt").orElseThrow().isEncrypted()).isEqualTo(encrypts);
        }
        assertThat(bucket.snapshot("a.txt", GetOptions.defaults()).stream(65_530, 400_000))
                .hasBinaryContent(Arrays.copyOfRange(content, 65_530, 465_530));
    }

    @ParameterizedTest
    @EnumSource
    void theDescriptionIsKeptAndAddedTo(Way way) throws IOException {
        assertThat(append(way, new byte[1], PLAIN).contentType()).startsWith("text/plain");
        Notes notes = Notes.NONE.with("mine", "1").with("kepler.origin", "x").withTag("of the old content");
        bucket.put(
                "a.txt",
                new byte[1],
                PLAIN.withContentType("text/csv").withMetadata("one", "1").withNotes(notes));

        append(way, new byte[1], PLAIN.withMetadata("two", "2").withNotesAtEnd(() -> Notes.NONE.with("last", "2")));

        FileInfo file = bucket.find("a.txt").orElseThrow();
        assertThat(file.contentType()).isEqualTo("text/csv");
        assertThat(file.metadata()).isEqualTo(Map.of("one", "1", "two", "2"));
        assertThat(file.notes()).isEqualTo(Notes.NONE.with("mine", "1").with("last", "2"));
    }

    @ParameterizedTest
    @EnumSource
    void aConditionIsAboutTheVersionThatTheBytesWouldFollow(Way way) throws IOException {
        assertThatThrownBy(() -> append(way, new byte[1], PLAIN.withIfPresent()))
                .isInstanceOf(NotFoundException.class);
        FileInfo first = append(way, new byte[] {1}, PutOptions.ifAbsent());
        append(way, new byte[] {2}, PutOptions.ifMatch(first.etag()).withFencingToken(5));

        for (PutOptions refused : List.of(
                PutOptions.ifAbsent(),
                PutOptions.ifMatch(first.etag()),
                PLAIN.withFencingToken(4),
                PLAIN.withIfTag("other"))) {
            assertThatThrownBy(() -> append(way, new byte[1], refused)).isInstanceOf(PreconditionFailedException.class);
        }
        for (PutOptions invalid : List.of(PLAIN.withDurability(Durability.FAST), PLAIN.withStoredBytes())) {
            assertThatThrownBy(() -> append(way, new byte[1], invalid)).isInstanceOf(InvalidRequestException.class);
        }
        assertContent(new byte[] {1, 2});
    }

    /** The usual report about append blobs: a repetition after a lost answer doubles the block, or fails its own condition. */
    @ParameterizedTest
    @EnumSource
    void aRepetitionNeitherDoublesTheBytesNorFailsItsCondition(Way way) throws IOException {
        for (int size : new int[] {1, 300_000}) {
            PutOptions ifSeen =
                    PutOptions.ifMatch(bucket.put("a.txt", new byte[size]).etag());
            VersionId id = append(way, new byte[] {1}, ifSeen).version();
            assertThat(append(way, new byte[] {1}, ifSeen.retryOf(id)).version())
                    .isEqualTo(id);
            append(way, new byte[] {2}, PLAIN);
            assertThat(append(way, new byte[] {1}, PLAIN.retryOf(id)).version()).isEqualTo(id);

            assertContent(Bytes.concat(new byte[size], new byte[] {1, 2}));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aStreamThatBreaksOffAddsNothing(Way way) throws IOException {
        FileInfo before = append(way, new byte[100_000], PLAIN);
        InputStream broken =
                new SequenceInputStream(new ByteArrayInputStream(new byte[CHUNK_BYTES + 5]), new PipedInputStream());

        assertThatThrownBy(() -> by(way).append("a.txt", broken, PLAIN)).hasMessageContaining("Pipe");
        assertThat(bucket.find("a.txt").orElseThrow().version()).isEqualTo(before.version());
    }

    @Test
    void aKeyThatCannotReadCannotAppend() throws IOException {
        Credentials writer = node.cluster()
                .admin()
                .accessKeys()
                .create(AccessKeyOptions.named("writer").withRights(Rights.NONE.with(Right.WRITE, "*")))
                .credentials();
        try (KeplerCluster cluster =
                KeplerCluster.connect(node.httpUri().orElseThrow().toString(), writer)) {
            assertThatThrownBy(
                            () -> cluster.bucket(bucket.name()).append("a.txt", InputStream.nullInputStream(), PLAIN))
                    .isInstanceOf(ForbiddenException.class);
        }
    }

    /** A restore and a mirror send the stored parts one by one, and a node refuses one without a salt. */
    @Test
    void theStoredPartsOfAnAppendedFileCanBeRestored() throws IOException {
        node.cluster().changeBucket(bucket.name(), BucketSettings::withEncryption);
        bucket.put("a.txt", TestFiles.random(200_000));
        append(Way.EMBEDDED, new byte[] {1}, PLAIN);
        append(Way.EMBEDDED, new byte[] {2}, PLAIN);
        FileSnapshot stored = bucket.snapshot("a.txt", GetOptions.defaults().withStoredBytes());

        PartUpload upload = bucket.beginParts(
                "copy", PLAIN.withStoredBytes().withNotes(stored.info().notes()));
        long start = 0;
        for (PartInfo part : stored.parts()) {
            upload.put(
                    part.number(),
                    stored.stream(start, part.sizeBytes()),
                    PLAIN.withStoredBytes().withNotes(Notes.NONE.withTag(part.tag())));
            start += part.sizeBytes();
        }
        upload.complete(PLAIN);

        assertContent(bucket.get("copy"));
    }

    @ParameterizedTest
    @CsvSource({"EMBEDDED", "REMOTE"})
    @Tag("long")
    void aPatchAndATruncationEncryptAtMostTheRestOfOnePartAnew(Way way) throws IOException {
        node.cluster().changeBucket(bucket.name(), BucketSettings::withEncryption);
        byte[] content = TestFiles.random(10 * CHUNK_BYTES);
        bucket.put("a.txt", Arrays.copyOf(content, content.length - 1));
        String key = append(Way.EMBEDDED, new byte[] {content[content.length - 1]}, PLAIN)
                .notes()
                .pairs()
                .get(S3Notes.ENCRYPTION);
        Path file = KeplerFileSystems.of(by(way)).getPath("/a.txt");
        long before = store.usage().chunkBytes();

        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {7}), 3L * CHUNK_BYTES + 100_000);
        }
        content[3 * CHUNK_BYTES + 100_000] = 7;
        assertContent(content);
        for (int size : new int[] {8 * CHUNK_BYTES, 2 * CHUNK_BYTES + 5, CHUNK_BYTES}) {
            try (FileChannel channel = FileChannel.open(file, WRITE)) {
                channel.truncate(size);
            }
            assertContent(Arrays.copyOf(content, size));
        }
        Files.write(file, new byte[] {9}, APPEND);

        assertContent(Bytes.concat(Arrays.copyOf(content, CHUNK_BYTES), new byte[] {9}));
        assertThat(store.usage().chunkBytes() - before).isLessThan(2L * CHUNK_BYTES);
        assertThat(bucket.find("a.txt").orElseThrow().notes().pairs()).containsEntry(S3Notes.ENCRYPTION, key);
    }
}
