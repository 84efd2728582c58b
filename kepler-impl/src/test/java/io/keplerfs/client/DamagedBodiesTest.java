package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.Copy;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.CrcTrailer;
import io.keplerfs.base.wire.Frames;
import io.keplerfs.gateway.http.GatewayFixture;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.sim.Seeds;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import okhttp3.HttpUrl;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Damages the bodies between the remote client and a real node. Each call must do what it does on the node itself, or fail. */
@Tag("long")
@Tag("gate")
class DamagedBodiesTest {
    private static final byte[] SMALL = content(20_000);
    private static final byte[] LARGE = content(5 * Frames.CONTENT_BYTES + 17);
    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final PutOptions NOTED = PLAIN.withNotes(Notes.NONE.with("author", "ada"));
    private static final GetOptions VERIFYING = GetOptions.defaults().withVerifySha256();
    private static final AtomicInteger keys = new AtomicInteger();

    @TempDir
    private static Path directory;

    private static RealGateways node;
    private static DamagingProxy proxy;
    private static Bucket direct;
    private static Bucket fixed;

    private final KeplerCluster client = KeplerCluster.connect(proxy.url(), RealGateways.ROOT);
    private final Bucket remote = client.bucket("box");
    private final Bucket remoteFixed = client.bucket("fixed");

    private interface Writer {
        Object write(Bucket bucket, String key) throws IOException;
    }

    private interface Reader {
        Object read(Bucket bucket) throws IOException;
    }

    /** Each begins with a file that exists. The client cannot repeat a stream. */
    private enum Write {
        SMALL_ARRAY((bucket, key) -> bucket.put(key, SMALL)),
        LARGE_ARRAY((bucket, key) -> bucket.put(key, LARGE)),
        WITH_NOTES((bucket, key) -> bucket.put(key, LARGE, NOTED)),
        STORED_BYTES((bucket, key) -> bucket.put(key, directory.resolve("large"), PLAIN.withStoredBytes())),
        SMALL_FILE((bucket, key) -> bucket.put(key, directory.resolve("small"))),
        LARGE_FILE((bucket, key) -> bucket.put(key, directory.resolve("large"))),
        STREAM((bucket, key) -> bucket.put(key, new ByteArrayInputStream(LARGE))),
        EMPTY_STREAM((bucket, key) -> bucket.put(key, InputStream.nullInputStream())),
        APPEND((bucket, key) -> bucket.append(key, SMALL)),
        APPENDED_STREAM((bucket, key) -> bucket.append(key, new ByteArrayInputStream(LARGE), PLAIN)),
        PART((bucket, key) -> beginDirectly(bucket, key).put(1, LARGE)),
        PART_STREAM((bucket, key) -> beginDirectly(bucket, key).put(1, new ByteArrayInputStream(LARGE), PLAIN)),
        FILE_IN_PARTS((bucket, key) -> beginDirectly(bucket, key).completeFrom(directory.resolve("large"), NOTED)),
        JOIN((bucket, key) -> bucket.join(key, List.of(Piece.of("fixed", "small"), Piece.of("fixed", "large")), PLAIN)),
        COPY_BATCH((bucket, key) -> orThrow(bucket.copyBatch(List.of(
                        Copy.of(Piece.of("fixed", "small"), key), Copy.of(Piece.of("fixed", "small"), key + "+")))
                .get(0)
                .failure())),
        DELETE_BATCH((bucket, key) -> orThrow(bucket.deleteBatch(List.of(Deletion.of(key), Deletion.of("absent")))
                .get(0)
                .failure())),
        NOTES((bucket, key) -> bucket.annotate(key, Optional.empty(), notes -> notes.with("author", "ada")));

        @SuppressWarnings("ImmutableEnumChecker") // these functions have no state
        final Writer writer;

        Write(Writer writer) {
            this.writer = writer;
        }

        boolean isOneShot() {
            return name().endsWith("STREAM");
        }
    }

    private enum Read {
        EMPTY_FILE(bucket -> hash(bucket.get("empty"))),
        SMALL_FILE(bucket -> hash(bucket.get("small"))),
        LARGE_FILE(bucket -> hash(bucket.get("large"))),
        WHOLE_FRAMES(bucket -> hash(bucket.get("whole"))),
        SEVERAL_CHUNKS(bucket -> hash(bucket.get("huge"))),
        VERIFIED(bucket -> hash(bucket.open("large", VERIFYING))),
        STORED_BYTES(bucket -> hash(bucket.open("large", GetOptions.defaults().withStoredBytes()))),
        SMALL_SNAPSHOT(bucket -> hash(bucket.snapshot("small", VERIFYING).stream())),
        SHORT_RANGE(bucket -> hash(bucket.snapshot("large", GetOptions.defaults()).stream(7, 100))),
        LONG_RANGE(bucket -> hash(bucket.snapshot("huge", GetOptions.defaults()).stream(70_001, 3_000_000))),
        LISTING(bucket -> bucket.listPage(ListOptions.prefix("")).files().stream()
                .map(file -> List.of(file.key(), file.version(), file.sizeBytes(), file.notes()))
                .toList()),
        FEED(bucket -> bucket.changePage(Optional.empty()).changes().stream()
                .map(Change::key)
                .toList()),
        NOTES(bucket -> bucket.snapshot("small", GetOptions.defaults()).info().notes());

        @SuppressWarnings("ImmutableEnumChecker") // these functions have no state
        final Reader reader;

        Read(Reader reader) {
            this.reader = reader;
        }
    }

    private enum Damage {
        FLIP,
        CUT,
        /** One frame takes the place of the next. */
        COPY,
        LENGTHEN;

        byte[] apply(byte[] body, Random random) {
            // The ends of a body have its lengths and checksums.
            int edge = random.nextInt(Math.min(body.length, 48));
            int at = List.of(edge, body.length - 1 - edge, random.nextInt(body.length))
                    .get(random.nextInt(3));
            byte[] damaged = Arrays.copyOf(body, this == CUT ? at : this == LENGTHEN ? body.length + 1 : body.length);
            int frame = Frames.CONTENT_BYTES + Integer.BYTES;
            if (this == COPY && body.length > Long.BYTES + 2 * frame) {
                System.arraycopy(body, Long.BYTES, damaged, Long.BYTES + frame, frame);
            } else if (this == COPY || this == FLIP) {
                damaged[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            }
            return damaged;
        }
    }

    @BeforeAll
    static void start() throws Exception {
        node = RealGateways.withSecret(1);
        proxy = new DamagingProxy(node.url(0));
        direct = node.nodes.get(0).cluster().bucket("box");
        fixed = node.nodes.get(0).cluster().createBucket("fixed");
        fixed.put("empty", new byte[0]);
        fixed.put("small", SMALL, NOTED);
        fixed.put("large", LARGE);
        fixed.put("whole", content(4 * Frames.CONTENT_BYTES));
        fixed.put("huge", content(9_000_001));
        Files.write(directory.resolve("small"), SMALL);
        Files.write(directory.resolve("large"), LARGE);
    }

    @AfterEach
    void heal() {
        client.close();
        proxy.heal();
    }

    @AfterAll
    static void stop() {
        proxy.close();
        node.close();
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedRequestChangesNothingAndIsRepeated(Write write) throws IOException {
        checkWrite(write, DamagedBodiesTest::flipMiddle);
        checkWrite(write, body -> Arrays.copyOf(body, body.length / 2));
        checkWrite(write, body -> new byte[0]);
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedResponseIsRequestedAgain(Read read) throws IOException {
        checkRead(read, DamagedBodiesTest::flipMiddle);
        checkRead(read, body -> Arrays.copyOf(body, body.length / 2));

        proxy.responses = body -> Arrays.copyOf(body, Math.min(body.length - 1, Frames.CONTENT_BYTES));
        assertThatThrownBy(() -> read.reader.read(remoteFixed))
                .satisfies(failure -> assertThat(failure instanceof UncheckedIOException ? failure.getCause() : failure)
                        .isInstanceOf(UnavailableException.class));
    }

    @Test
    @Tag("seeds")
    void drawnDamageOfDrawnCallsNeverPasses() {
        Seeds.each(Seeds.count(80), seed -> {
            Random random = new Random(Hashing.murmur3_128().hashLong(seed).asLong());
            Damage damage = anyOf(Damage.values(), random);
            try {
                if (random.nextBoolean()) {
                    checkWrite(anyOf(Write.values(), random), body -> damage.apply(body, random));
                } else {
                    checkRead(anyOf(Read.values(), random), body -> damage.apply(body, random));
                }
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
    }

    private void checkWrite(Write write, UnaryOperator<byte[]> damage) throws IOException {
        String key = newFile();
        List<Object> before = state(key);
        AtomicBoolean isDue = new AtomicBoolean(true);
        proxy.requests = body -> isDue.getAndSet(false) ? damage.apply(body) : body;

        if (write.isOneShot()) {
            assertThatThrownBy(() -> write.writer.write(remote, key)).isInstanceOf(UnavailableException.class);
            assertThat(state(key)).isEqualTo(before);
        }
        write.writer.write(remote, key);

        assertThat(isDue).isFalse();
        assertThat(state(key)).isEqualTo(expectedAfter(write));
    }

    private void checkRead(Read read, UnaryOperator<byte[]> damage) throws IOException {
        // A range follows the response with its snapshot.
        AtomicInteger before = new AtomicInteger(read.name().endsWith("RANGE") ? 1 : 0);
        proxy.responses = body -> before.getAndDecrement() == 0 ? damage.apply(body) : body;

        assertThat(read.reader.read(remoteFixed)).isEqualTo(read.reader.read(fixed));
        assertThat(before).hasNegativeValue();
    }

    @Test
    void aWriteWithADamagedResponseHappensOnce() throws IOException {
        String key = newFile();
        AtomicBoolean isDue = new AtomicBoolean(true);
        proxy.responses = body -> isDue.getAndSet(false) ? flipMiddle(body) : body;

        FileInfo written = remote.append(key, SMALL);

        assertThat(written.version())
                .isEqualTo(direct.head(key, GetOptions.defaults()).version());
        assertThat(state(key)).isEqualTo(expectedAfter(Write.APPEND));

        proxy.responses = DamagedBodiesTest::flipMiddle;
        assertThatThrownBy(() -> Write.STREAM.writer.write(remote, key)).isInstanceOf(IndeterminateException.class);
    }

    @Test
    void aDamagedRefusalIsNoAnswer() {
        proxy.responses = DamagedBodiesTest::flipMiddle;

        assertThatThrownBy(() -> remote.get("absent")).isInstanceOf(UnavailableException.class);
    }

    @Test
    void aHandleAndItsRangeAreChecked() throws IOException {
        String key = newFile();
        direct.put(key, LARGE);
        FileSnapshot snapshot = remote.snapshot(key, GetOptions.defaults());
        direct.delete(key);
        AtomicBoolean isDue = new AtomicBoolean(true);
        proxy.requests = body -> isDue.getAndSet(false) ? flipMiddle(body) : body;

        assertThat(snapshot.stream().readAllBytes()).isEqualTo(LARGE);
        assertThat(isDue).isFalse();
    }

    /** These five bytes are the polynomial of CRC-32C, so adding them to a text keeps its CRC. */
    @Test
    void verifyingFindsDamageThatKeepsTheCrc() throws IOException {
        int[] polynomial = {0xF1, 0x76, 0xEC, 0x05, 0x01};
        proxy.responses = body -> {
            for (int at = 0; at < polynomial.length; at++) {
                body[100 + at] ^= (byte) polynomial[at];
            }
            return body;
        };

        assertThat(remoteFixed.get("small")).isNotEqualTo(SMALL);
        assertThatThrownBy(() -> hash(remoteFixed.open("small", VERIFYING)))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("sha-256");
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-kepler-frames", "content-encoding"})
    void framesAreNoContentWithoutOneOfTheirHeaders(String header) throws IOException {
        proxy.droppedResponseHeader = header;

        assertThat(remoteFixed.get("large")).isEqualTo(LARGE);
    }

    @Test
    void aProxyCannotTurnTheChecksOff() {
        proxy.heads = head -> head.removeHeader(Frames.HEADER);

        assertThatThrownBy(() -> remoteFixed.get("large"))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("pass the header " + Frames.HEADER);
    }

    /** The node gets no header that the last release would ignore, and a parameter that it refuses where that release would. */
    @ParameterizedTest
    @EnumSource
    void anOlderGatewayStoresTheSame(Write write) throws IOException {
        List<HttpUrl> refused = new CopyOnWriteArrayList<>();
        proxy.droppedResponseHeader = "x-kepler-features";
        proxy.heads = head -> {
            HttpUrl url = head.build().url();
            if ("none".equals(url.queryParameter("notes"))) {
                refused.add(url);
                head.url(url.newBuilder().setQueryParameter("notes", "unknown").build());
            }
            return head.removeHeader(Frames.HEADER).removeHeader(CrcTrailer.HEADER);
        };
        String key = newFile();

        write.writer.write(remote, key);

        assertThat(state(key)).isEqualTo(expectedAfter(write));
        assertThat(refused).hasSizeLessThan(2);
    }

    @Test
    void notesThatAreTooLongAreNoDamage() {
        PutOptions options = PLAIN.withNotesAtEnd(() -> Notes.NONE.with("long", "x".repeat(9 * Notes.MAX_BYTES)));

        assertThatThrownBy(() -> remote.put("long notes", SMALL, options)).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aPlainClientGetsNoFrames() throws IOException {
        GatewayFixture.Answer answer = node.get(0, "/v1/files/fixed/large", RealGateways.ROOT);

        assertThat(answer.body()).isEqualTo(LARGE);
        assertThat(answer.headers().toString()).doesNotContainIgnoringCase(Frames.HEADER, Frames.ENCODING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Digest", "Repr-Digest", "Digest"})
    void aDigestOfJsonIsCheckedOrRefused(String header) throws IOException {
        String url = node.url(0) + "/v1/deletes/box";
        String key = newFile();
        String json = "{\"files\":[\"" + key + "\"]}";

        assertThat(node.send("POST", url, RealGateways.ROOT, json, header, "crc32c=:AAAAAA==:")
                        .problem())
                .isEqualTo("bad-digest");
        assertThat(node.send("POST", url, RealGateways.ROOT, json, header, "blake3=:AAAAAA==:")
                        .detail())
                .contains("no digest that can be checked");
        assertThat(direct.exists(key)).isTrue();
    }

    @Test
    void aDigestInATrailerIsRefused() throws IOException {
        try (Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), node.nodes.get(0).address().httpPort())) {
            socket.getOutputStream()
                    .write(("PUT /v1/files/box/trailed HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                                    + "Authorization: Bearer " + RealGateways.ROOT.bearerToken()
                                    + "\r\nTransfer-Encoding: chunked\r\n\r\n"
                                    + "5\r\nhello\r\n0\r\nContent-Digest: crc32c=:AAAAAA==:\r\n\r\n")
                            .getBytes(ISO_8859_1));

            assertThat(socket.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 400");
        }
        assertThat(direct.exists("trailed")).isFalse();
    }

    private static List<Object> expectedAfter(Write write) throws IOException {
        String twin = newFile();
        write.writer.write(direct, twin);
        return state(twin);
    }

    private static String newFile() throws IOException {
        String key = "file-" + keys.incrementAndGet() + "-";
        direct.put(key, content(10));
        return key;
    }

    /** The content and the notes of a file, and the tags of the parts that wait for it. */
    private static List<Object> state(String key) throws IOException {
        StringBuilder tags = new StringBuilder();
        for (var upload : direct.partUploads().list(key)) {
            direct.partUploads().get(key, upload.id()).parts().forEach(part -> tags.append(part.tag()));
        }
        Optional<FileInfo> file = direct.find(key);
        return file.isEmpty()
                ? List.of()
                : List.of(hash(direct.get(key)), file.get().notes(), tags.toString());
    }

    private static PartUpload beginDirectly(Bucket bucket, String key) throws IOException {
        return bucket.partUploads().get(key, direct.beginParts(key, PLAIN).id());
    }

    private static Object orThrow(Optional<KeplerException> failure) throws KeplerException {
        if (failure.isPresent()) {
            throw failure.get();
        }
        return "done";
    }

    private static byte[] flipMiddle(byte[] body) {
        body[body.length / 2] ^= 1;
        return body;
    }

    private static <T> T anyOf(T[] values, Random random) {
        return values[random.nextInt(values.length)];
    }

    private static String hash(InputStream stream) throws IOException {
        try (stream) {
            return hash(stream.readAllBytes());
        }
    }

    private static String hash(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).toString();
    }

    private static byte[] content(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }
}
