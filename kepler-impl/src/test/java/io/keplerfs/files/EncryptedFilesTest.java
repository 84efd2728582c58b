package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartChoice;
import io.keplerfs.PartInfo;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.folder.Folder;
import io.keplerfs.junit.KeplerTestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies, parts and keys of encrypted files, on one node without a gateway whose keys come from the host. */
@Tag("long")
class EncryptedFilesTest {
    private static final SecretKey OLD = new SecretKeySpec(random(32), "AES");
    private static final SecretKey NEW = new SecretKeySpec(random(16), "AES");
    private static final SecretKey OTHER = new SecretKeySpec(random(24), "AES");
    private static final PutOptions PUT = PutOptions.defaults();
    private static final int CHUNKED = (2 << 20) + 11;

    private volatile List<SecretKey> keys = List.of(OLD);
    private KeplerNode node;
    private Bucket secret;
    private Bucket plain;

    private static KeplerOptions.Builder options() {
        return KeplerOptions.inMemory("node-a", InMemoryNetwork.create())
                .httpPort(KeplerOptions.NO_HTTP)
                .chunkSizeBytes(1 << 20);
    }

    @BeforeEach
    void start() throws Exception {
        node = KeplerNode.start(options()
                .encryptionKeys(() -> Map.of("default", keys, "a&b", List.of(OTHER)))
                .build());
        assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
        secret = bucket("secret", BucketSettings.DEFAULTS.withEncryption());
        plain = bucket("plain", BucketSettings.DEFAULTS);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Bucket bucket(String name, BucketSettings settings) throws IOException {
        node.cluster().createBucket(name, settings);
        return node.cluster().bucket(name);
    }

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private static byte[] stored(Bucket bucket, String key) throws IOException {
        try (InputStream in = bucket.open(key, GetOptions.defaults().withStoredBytes())) {
            return in.readAllBytes();
        }
    }

    private static void putInParts(Bucket bucket, String key, byte[] content) throws IOException {
        PartUpload upload = bucket.beginParts(key, PUT);
        upload.put(1, Arrays.copyOf(content, 7));
        upload.put(2, new byte[0]);
        upload.put(3, Arrays.copyOfRange(content, 7, content.length));
        upload.complete(PUT);
    }

    private DataKeys.Report rewrap() throws IOException {
        return ClusterAdmin.of(node.cluster()).dataKeys().rewrap(sums -> {});
    }

    @ParameterizedTest
    @ValueSource(ints = {100, CHUNKED})
    void rangesAndPiecesAreEncryptedAsTheirTargetSays(int size) throws IOException {
        byte[] content = random(size);
        secret.put("put", content);
        putInParts(secret, "parts", content);
        plain.put("put", content);
        for (Piece whole : List.of(Piece.of("secret", "put"), Piece.of("secret", "parts"), Piece.of("plain", "put"))) {
            for (Bucket target : List.of(secret, plain)) {
                target.join("range", List.of(whole.withRange(3, size - 4)), PUT);
                target.join(
                        "pieces",
                        List.of(
                                whole.withRange(0, 5),
                                Piece.of("plain", "put").withRange(5, 4),
                                whole.withRange(9, size - 9)),
                        PUT);
                PartUpload upload = target.beginParts("joined", PUT);
                upload.join(1, whole.withRange(0, 13), PUT);
                upload.join(2, whole.withRange(13, size - 13), PUT);
                upload.complete(PUT);

                assertThat(target.get("range")).isEqualTo(Arrays.copyOfRange(content, 3, size - 1));
                for (String key : List.of("pieces", "joined")) {
                    assertThat(target.get(key)).isEqualTo(content);
                    assertThat(Arrays.equals(stored(target, key), content)).isEqualTo(target.equals(plain));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, CHUNKED})
    void aWholeCopySharesTheStoredBytesWhateverItsNotesAre(int size) throws IOException {
        Bucket other = bucket("other", BucketSettings.DEFAULTS.withEncryption("a&b"));
        putInParts(secret, "parts", random(size));
        secret.put("put", random(size));
        for (String key : List.of("parts", "put")) {
            for (Bucket target : List.of(secret, plain, other)) {
                target.join("copy", List.of(Piece.of("secret", key)), PUT.withNotes(Notes.NONE.with("own", "note")));
                assertThat(stored(target, "copy")).isEqualTo(stored(secret, key));
                assertThat(target.get("copy")).isEqualTo(random(size));
            }
        }
        assertThat(other.find("copy").orElseThrow().notes().pairs().get("s3.encryption"))
                .startsWith("KMS a&b ");
    }

    @Test
    void anOlderFileIsEncryptedByACopyOntoItself() throws IOException {
        plain.put("a", random(CHUNKED), PUT.withContentType("text/plain"));
        node.cluster().changeBucket("plain", BucketSettings::withEncryption);
        assertThat(plain.copy("a", "a", PUT).contentType()).isEqualTo("text/plain");
        assertThat(plain.get("a")).isEqualTo(random(CHUNKED)).isNotEqualTo(stored(plain, "a"));
    }

    @Test
    void aSyncIntoAnEncryptedBucketEnds() throws IOException {
        plain.put("a", random(10));
        assertThat(Folder.of(plain).syncTo(Folder.of(secret)).transferred()).isEqualTo(1);
        assertThat(Folder.of(plain).syncTo(Folder.of(secret)).transferred()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, CHUNKED})
    void contentMayBePutWithTheNotesOfItsOriginal(int size) throws IOException {
        putInParts(secret, "a", random(size));
        Notes notes = secret.find("a").orElseThrow().notes();
        byte[] content = secret.get("a");
        for (Bucket target : List.of(secret, plain)) {
            target.put("b", content, PUT.withNotes(notes));
            target.putAsync("c", content, PUT.withNotesAtEnd(() -> notes)).join();
            assertThat(target.get("b")).isEqualTo(random(size));
            assertThat(target.get("c")).isEqualTo(random(size));
        }
    }

    @Test
    void aPartIsChosenByItsOwnTagAndNeverRepeatsAKeystream() throws IOException {
        PartUpload upload = secret.beginParts("a", PUT);
        PutOptions tagged = PUT.withNotes(Notes.NONE.withTag("my first part"));
        PartInfo first = upload.put(1, new ByteArrayInputStream(random(40)), tagged);
        assertThat(upload.put(1, new ByteArrayInputStream(random(40)), tagged).tag())
                .isNotEqualTo(first.tag());
        assertThatThrownBy(() -> upload.put(2, new ByteArrayInputStream(random(40)), PUT.withStoredBytes()))
                .isInstanceOf(InvalidRequestException.class);
        upload.complete(List.of(new PartChoice(1, "my first part")), PUT);
        assertThat(secret.get("a")).isEqualTo(random(40));
        assertThatThrownBy(() -> secret.annotate("a", Optional.empty(), notes -> notes.without("s3.multipart")))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void anUploadIsResumedWithItsParts(@TempDir Path folder) throws IOException {
        Path file = Files.write(folder.resolve("a"), random(500));
        secret.partUploads().begin("a", Optional.of(new PartLayout(500)), PUT).put(1, random(500));
        secret.partUploads().resume("a", file, PUT);
        assertThat(secret.partUploads().list("")).isEmpty();
        assertThat(secret.get("a")).isEqualTo(random(500));
    }

    @Test
    void aBucketWithLongNotesEncryptsToo() throws IOException {
        assertThat(bucket("noted", BucketSettings.DEFAULTS.withEncryption().withNote("long", "x".repeat(9000)))
                        .put("a", random(9))
                        .isEncrypted())
                .isTrue();
    }

    @Test
    void nothingIsWrittenWithoutTheKeyOfTheBucket() throws IOException {
        Bucket locked = bucket("locked", BucketSettings.DEFAULTS.withEncryption("unknown"));
        for (int size : List.of(0, CHUNKED)) {
            assertThatThrownBy(() -> locked.put("a", random(size)))
                    .isInstanceOf(ForbiddenException.class)
                    .hasMessageContaining("'unknown'");
        }
        assertThatThrownBy(() -> locked.beginParts("a", PUT)).isInstanceOf(ForbiddenException.class);
        assertThat(locked.list("")).isEmpty();
    }

    @Test
    void anOldKeyCanGoWhenNoVersionAndNoUploadNeedsIt() throws IOException {
        Bucket versioned = bucket(
                "versioned",
                BucketSettings.DEFAULTS
                        .withEncryption()
                        .withVersioning(BucketSettings.Versioning.ON)
                        .withHolds());
        FileInfo held = versioned.put("a", random(20), PUT.withNotes(Notes.NONE.withHold(Hold.NONE.withLegal(true))));
        versioned.delete("a");
        for (int file = 0; file < 1001; file++) {
            secret.put("file " + file, random(file % 9));
        }
        byte[] before = stored(secret, "file 8");
        PartUpload open = secret.beginParts("open", PUT);
        open.put(1, random(30));
        keys = List.of(NEW, OLD);

        DataKeys.Report first = rewrap();
        assertThat(first.rewrapped()).isEqualTo(1002);
        assertThat(first.oldKeysCanGo()).isFalse();
        assertThat(first.last().examples()).containsExactly("the open upload of secret/open has an old key");
        open.complete(PUT);
        DataKeys.Report second = rewrap();
        assertThat(second.oldKeysCanGo()).isTrue();
        assertThat(second.keys()).extracting(DataKeys.Key::dataKeys).containsExactly(0L, 1003L, 0L);
        assertThat(second.keysThatCanGo()).containsExactly(second.keys().get(2));

        keys = List.of(NEW);
        assertThat(rewrap().last()).isEqualTo(new DataKeys.Counts(1003, 0, 0, 0, List.of()));
        assertThat(versioned.versions().snapshot("a", held.version(), GetOptions.defaults()).stream())
                .hasBinaryContent(random(20));
        assertThat(secret.get("open")).isEqualTo(random(30));
        assertThat(stored(secret, "file 8")).isEqualTo(before);
    }

    @Test
    void anOldKeyStaysWhileAMemberMayStillWrapWithIt() throws Exception {
        List<List<SecretKey>> ofNodes =
                new CopyOnWriteArrayList<>(List.of(List.of(NEW, OLD), List.of(NEW), List.of(OLD, NEW), List.of(NEW)));
        AtomicInteger made = new AtomicInteger();
        try (KeplerTestCluster nodes = KeplerTestCluster.start(ofNodes.size(), options -> {
            int at = made.getAndIncrement();
            options.encryptionKeys(() -> Map.of("default", ofNodes.get(at), "only-on-" + at, List.of(OTHER)));
        })) {
            DataKeys dataKeys = nodes.node(0).cluster().admin().dataKeys();
            DataKeys.Report unswapped = dataKeys.rewrap(sums -> {});
            assertThat(unswapped.oldKeysCanGo()).isFalse();
            assertThat(unswapped.last().examples())
                    .containsExactly(nodes.node(2).label() + " has another first key of the name 'default'");

            ofNodes.set(2, List.of(NEW, OLD));
            assertThat(dataKeys.rewrap(sums -> {}).oldKeysCanGo()).isTrue();

            String stopped = nodes.node(3).label();
            nodes.stop(3);
            DataKeys.Report unknown = dataKeys.rewrap(sums -> {});
            assertThat(unknown.oldKeysCanGo()).isFalse();
            assertThat(unknown.last().examples()).singleElement().asString().startsWith(stopped + " has not told");
        }
    }

    @Test
    void aNodeThatHasNotJoinedYetComparesTheKeysToo() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        try (KeplerNode owner =
                KeplerNode.start(withKeys("owner", network, OLD, NEW).build())) {
            assertThat(owner.awaitReady(Duration.ofMinutes(1))).isTrue();
            try (KeplerNode joining = KeplerNode.start(
                    withKeys("joining", network, NEW, OLD).expectedNodes(2).build())) {
                var step = joining.cluster().admin().dataKeys().rewrapStepAsync(Optional.empty());

                assertThat(step.get().counts().left()).isOne();
            }
        }
    }

    @Test
    void aMemberWithoutDataAndWithAnotherKeyRefusesAndIsShown() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        try (KeplerNode owner = KeplerNode.start(withKeys("owner", network, OLD).build())) {
            assertThat(owner.awaitReady(Duration.ofMinutes(1))).isTrue();
            owner.cluster().createBucket("secret", BucketSettings.DEFAULTS.withEncryption());
            owner.cluster().bucket("secret").put("a", random(9));
            try (KeplerNode app = KeplerNode.start(
                    withKeys("app", network, NEW).ownsData(false).build())) {
                assertThat(app.awaitReady(Duration.ofMinutes(1))).isTrue();

                assertThatThrownBy(() -> app.cluster().bucket("secret").put("b", random(9)))
                        .isInstanceOf(ForbiddenException.class)
                        .hasMessageContaining("missing on owner");
                owner.cluster().bucket("secret").put("b", random(9));
                await().atMost(Duration.ofMinutes(1))
                        .until(() ->
                                owner.cluster().status().health().keyProblem().contains("missing on app"));
                assertThat(app.measures())
                        .anyMatch(measure ->
                                measure.name().equals("kepler_encryption_key_problem") && measure.value() == 1);
            }
        }
    }

    private static KeplerOptions.Builder withKeys(String label, InMemoryNetwork network, SecretKey... own) {
        return KeplerOptions.inMemory(label, network).encryptionKeys(() -> Map.of("default", List.of(own)));
    }

    @Test
    void aLostKeyFailsReadsAndIsReported() throws IOException {
        secret.put("a", random(20));
        keys = List.of(NEW);
        assertThat(rewrap().last().unreadable()).isEqualTo(1);
        assertThatThrownBy(() -> secret.get("a"))
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContainingAll("lacks the key 'default'", "has another key of that name");
        assertThatThrownBy(() -> plain.join("b", List.of(Piece.of("secret", "a").withRange(1, 2)), PUT))
                .isInstanceOf(ForbiddenException.class);
        assertThat(stored(secret, "a")).hasSize(20);
    }

    @Test
    void aNodeKeepsItsKeysIfTheProviderFailsButDoesNotStartWithout() throws IOException {
        secret.put("a", random(20));
        keys = List.of();
        assertThatThrownBy(this::rewrap).isInstanceOf(UnavailableException.class);
        assertThat(secret.get("a")).isEqualTo(random(20));
        assertThatThrownBy(() -> KeplerNode.start(options()
                        .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[5], "AES"))))
                        .build()))
                .hasMessageContaining("no AES key");
        assertThatThrownBy(
                        () -> KeplerNode.start(options().encryptionKeys(Map::of).build()))
                .hasMessageContaining("'default'");
    }

    @Test
    void aPassDoesNotGoOnWithOtherKeys() throws IOException {
        DataKeys dataKeys = ClusterAdmin.of(node.cluster()).dataKeys();
        Optional<String> next =
                dataKeys.rewrapStepAsync(Optional.empty()).join().next();
        keys = List.of(NEW, OLD);
        rewrap();
        assertThatThrownBy(() -> dataKeys.rewrapStepAsync(next).join())
                .hasCauseInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(
                        () -> dataKeys.rewrapStepAsync(Optional.of("nonsense")).join())
                .hasCauseInstanceOf(InvalidRequestException.class);
    }
}
