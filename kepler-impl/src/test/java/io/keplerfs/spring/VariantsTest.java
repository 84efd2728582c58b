package io.keplerfs.spring;

import static io.keplerfs.spring.Applications.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.spring.KeplerTemplate.VariantWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.RequestEntity;

/** Follows variants through the lives of their originals, on one node in memory. */
class VariantsTest {
    private static final String KEY = "photos/7/a";

    private static KeplerNode node;

    private final KeplerTemplate kepler = new KeplerTemplate(node.cluster());
    private final List<String> rows = new CopyOnWriteArrayList<>(List.of(KEY, "photos/8/b"));
    private final AtomicInteger makings = new AtomicInteger();
    private final VariantWriter upperCase = (in, out) -> {
        makings.incrementAndGet();
        out.write(new String(in.readAllBytes(), UTF_8).toUpperCase(Locale.ROOT).getBytes(UTF_8));
    };
    private final CountDownLatch mayEnd = new CountDownLatch(1);
    private final VariantWriter stalling = (in, out) -> {
        upperCase.write(in, out);
        var unused = Uninterruptibles.awaitUninterruptibly(mayEnd, PATIENCE);
    };
    private final List<Thread> callers = new ArrayList<>();
    private Bucket files;
    private Bucket trash;

    @BeforeAll
    static void start() throws IOException {
        node = Applications.node("a", InMemoryNetwork.create());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void createBucket() throws IOException {
        files = node.cluster().createBucket("files-" + UUID.randomUUID());
        trash = node.cluster().bucket(UploadPath.parse(files.name()).trash());
        for (String key : rows) {
            files.put(key, "cat".getBytes(UTF_8));
        }
    }

    private String variantOf(String key, VariantWriter writer) throws IOException {
        return new String(kepler.variant(files, key, "upper", writer).stream().readAllBytes(), UTF_8);
    }

    private FutureTask<String> begin(String key, VariantWriter writer) {
        FutureTask<String> call = new FutureTask<>(() -> variantOf(key, writer));
        Thread caller = new Thread(call);
        callers.add(caller);
        caller.start();
        return call;
    }

    /** The other waits of a call have no timeout. */
    private void awaitAllWaiting() {
        await().until(() -> callers.stream().allMatch(caller -> caller.getState() == Thread.State.TIMED_WAITING));
    }

    /** Of all entries, also reservations and old versions. */
    private List<String> originalsInTrash() {
        List<String> keys = new ArrayList<>();
        trash.versions()
                .list(Variants.FOLDER)
                .forEach(entry -> keys.add(entry.file().notes().pairs().get("original")));
        return keys;
    }

    /** It is not started, so only the test sweeps. */
    private VirtualSweeper sweeper(String folder) {
        return new VirtualSweeper(
                node.cluster(),
                files.name() + "/" + folder,
                "keys",
                rows::forEach,
                Duration.ofSeconds(1),
                Duration.ofDays(1),
                Instant::now,
                pause -> {});
    }

    @Test
    void aVariantIsMadeOnceForEachVersionAndStaysOutOfTheBucket() throws IOException {
        assertThat(variantOf(KEY, upperCase)).isEqualTo("CAT");
        assertThat(new KeplerTemplate(node.cluster()).variant(files, KEY, "upper", upperCase).stream())
                .hasContent("CAT");
        assertThat(makings).hasValue(1);

        files.put(KEY, "dog".getBytes(UTF_8));

        assertThat(variantOf(KEY, upperCase)).isEqualTo("DOG");
        assertThat(originalsInTrash()).containsExactly(KEY);
        assertThat(files.stream("").map(FileInfo::key)).containsExactlyElementsOf(rows);

        files.delete(KEY);

        assertThatThrownBy(() -> variantOf(KEY, upperCase)).isInstanceOf(NotFoundException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "thumb-200, image/png, Ann.png",
        "thumb.jpg, image/jpeg, Ann.jpg",
        "jpg, image/png, Ann.png",
        "v1.2, image/png, Ann.png"
    })
    void theEndingOfItsNameDecidesOverTheTypeOfTheOriginal(String name, String type, String fileName)
            throws IOException {
        String key = kepler.storeStream(files, "", "Ann.png", null, new ByteArrayInputStream(new byte[] {'a'}))
                .key();
        FileSnapshot variant = kepler.variant(files, key, name, upperCase);
        assertThat(kepler.respond(variant, RequestEntity.get(URI.create("/")).build())
                        .getHeaders()
                        .toSingleValueMap())
                .containsEntry("Content-Type", type)
                .containsEntry("Content-Disposition", "inline; filename*=UTF-8''" + fileName)
                .containsEntry("Content-Security-Policy", "sandbox");
    }

    @Test
    void theLongestKeysHaveVariantsOfTheirOwn() throws IOException {
        for (String end : List.of("1", "2")) {
            files.put("🐈".repeat(255) + "abc" + end, end.getBytes(UTF_8));
        }
        for (String end : List.of("1", "2", "1")) {
            assertThat(kepler.variant(files, "🐈".repeat(255) + "abc" + end, "n".repeat(64), upperCase).stream())
                    .hasContent(end);
        }
        assertThat(makings).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a/b", "ü", "a b"})
    void aWrongNameIsRefused(String name) {
        assertThatThrownBy(() -> kepler.variant(files, KEY, name, upperCase))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aFailedFunctionStoresNothingAndItsExceptionReachesTheCaller() throws IOException {
        IOException noPicture = new IOException("no picture");
        assertThatThrownBy(() -> variantOf(KEY, (in, out) -> {
                    out.write(1);
                    out.close();
                    throw noPicture;
                }))
                .isSameAs(noPicture);
        assertThatThrownBy(() -> variantOf(KEY, (in, out) -> {})).hasMessageContaining("has written nothing");
        assertThatThrownBy(() -> variantOf(KEY, (in, out) -> {
                    try {
                        out.write(1);
                        out.write(new byte[32 << 20]);
                    } catch (IOException swallowed) {
                        out.write(2);
                    }
                }))
                .hasMessageContaining("32 MiB");
        assertThat(originalsInTrash()).isEmpty();
        assertThat(variantOf(KEY, upperCase)).isEqualTo("CAT");
    }

    @Test
    void concurrentCallsWaitForOneMaking() throws Exception {
        List<FutureTask<String>> calls = List.of(begin(KEY, stalling), begin(KEY, stalling), begin(KEY, stalling));
        awaitAllWaiting();
        mayEnd.countDown();
        for (FutureTask<String> call : calls) {
            assertThat(call.get()).isEqualTo("CAT");
        }
        assertThat(makings).hasValue(1);
    }

    @Test
    void fourAreMadeAtOnceAndStoredOnesNeedNoTurn() throws Exception {
        assertThat(variantOf(KEY, upperCase)).isEqualTo("CAT");
        makings.set(0);
        List<FutureTask<String>> calls = new ArrayList<>();
        for (int number = 0; number < 6; number++) {
            calls.add(begin(files.put("other/" + number, new byte[] {'a'}).key(), stalling));
        }
        await().until(() -> makings.get() >= 4);
        awaitAllWaiting();
        assertThat(makings).hasValue(4);
        assertThat(variantOf(KEY, upperCase)).isEqualTo("CAT");
        mayEnd.countDown();
        for (FutureTask<String> call : calls) {
            assertThat(call.get()).isEqualTo("A");
        }
    }

    @Test
    void aSlowMakerOfAReplacedFileLeavesTheNewVariant() throws Exception {
        FutureTask<String> slow = begin(KEY, stalling);
        await().until(() -> makings.get() == 1);
        files.put(KEY, "dog".getBytes(UTF_8));
        assertThat(variantOf(KEY, upperCase)).isEqualTo("DOG");
        mayEnd.countDown();
        assertThat(slow.get()).isEqualTo("DOG");
        assertThat(makings).hasValue(2);
    }

    @Test
    void aMakerWhoseOriginalHasGoneLeavesNothing() {
        assertThatThrownBy(() -> variantOf(KEY, (in, out) -> {
                    upperCase.write(in, out);
                    files.delete(KEY);
                }))
                .isInstanceOf(NotFoundException.class);
        assertThat(originalsInTrash()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "photos/"})
    void aSweepCountsNoVariantAndRemovesThoseOfTheFilesThatItMoves(String folder) throws Exception {
        VirtualSweeper sweeper = sweeper(folder);
        for (String key : rows) {
            variantOf(key, upperCase);
        }
        SweepReport first = sweeper.confirm();
        assertThat(List.of(first.files(), first.missing(), first.unclaimed(), first.trashFiles()))
                .containsExactly(2L, 0L, 0L, 0L);

        rows.remove(KEY);
        await().until(() -> sweeper.dryRun().trashed() == 1);
        assertThat(originalsInTrash()).hasSize(2);
        assertThat(sweeper.sweep().trashFiles()).isEqualTo(1);
        assertThat(originalsInTrash()).containsExactly("photos/8/b");

        rows.add(KEY);
        assertThat(sweeper.sweep().restored()).isEqualTo(1);
        assertThat(variantOf(KEY, upperCase)).isEqualTo("CAT");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErasureTakesEveryVariantThereAlsoOfFilesThatWereDeletedBefore(boolean keepsVersions) throws Exception {
        VirtualSweeper sweeper = sweeper("photos/");
        assertThat(sweeper.sweep().problem()).isEmpty();
        for (Bucket bucket : keepsVersions ? List.of(files, trash) : List.<Bucket>of()) {
            node.cluster().changeBucket(bucket.name(), now -> now.withVersioning(BucketSettings.Versioning.ON));
        }
        files.put("photos/7/deleted", "dog".getBytes(UTF_8));
        for (int number = 0; number < 70; number++) { // more than one page
            var unused = kepler.variant(files, "photos/7/deleted", "size-" + number, upperCase);
        }
        files.delete("photos/7/deleted");
        for (String key : rows) {
            variantOf(key, upperCase);
        }
        rows.remove(KEY);

        assertThat(sweeper.erase("photos/7").problem()).isEmpty();

        assertThat(originalsInTrash()).containsOnly("photos/8/b");
    }

    @Test
    void theNodesRemoveOutdatedVariantsWhereNobodySweeps() throws IOException {
        KeplerOptions.Builder options = KeplerOptions.inMemory("b", InMemoryNetwork.create())
                .s3(s3 -> s3.withLifecycleDay(Duration.ofSeconds(1)));
        try (KeplerNode hurried = KeplerNode.start(options.build())) {
            files = hurried.cluster().createBucket("pictures");
            trash = hurried.cluster().bucket("kepler-trash.pictures");
            KeplerTemplate template = new KeplerTemplate(hurried.cluster());
            for (String key : List.of("deleted", "replaced", "stays")) {
                files.put(key, new byte[1], PutOptions.ifAbsent());
                var unused = template.variant(files, key, "upper", upperCase);
            }
            files.delete("deleted");
            files.put("replaced", new byte[1]);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(originalsInTrash()).containsExactly("stays"));
        }
    }
}
