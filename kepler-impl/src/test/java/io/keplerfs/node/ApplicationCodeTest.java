package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Conflicts;
import io.keplerfs.Copy;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.Versions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Code of the application may block, throw and call the API wherever a node or a remote client runs it. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class ApplicationCodeTest {
    private static final Duration BOUND = Duration.ofMinutes(2);
    /** As many as the threads that a node or a client has for such work. */
    private static final int TIMES = 64;

    private static final byte[] SMALL = new byte[100];

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final ExecutorService callers = Executors.newCachedThreadPool();
    private KeplerNode node;
    private KeplerCluster client;

    @BeforeEach
    void startNodeAndClient() throws Exception {
        node = KeplerNode.start(
                KeplerOptions.inMemory("app", network).httpPort(0).build());
        assertThat(node.awaitReady(BOUND)).isTrue();
        node.cluster().createBucket("files");
        client = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterEach
    void close() {
        callers.shutdownNow();
        client.close();
        node.close();
    }

    /** What runs the code. */
    enum Host {
        NODE,
        CLIENT
    }

    /** Where the application gives its code to the library. */
    enum Place {
        LISTENER {
            @Override
            CompletableFuture<?> give(KeplerCluster cluster, Runnable code) {
                cluster.onEvent(event -> code.run());
                return CompletableFuture.completedFuture(null);
            }
        },
        CALLBACK {
            @Override
            CompletableFuture<?> give(KeplerCluster cluster, Runnable code) {
                // A callback that is added to a done future runs on this thread, so the put ends after that.
                CountDownLatch added = new CountDownLatch(1);
                InputStream content = new InputStream() {
                    @Override
                    public int read() {
                        Uninterruptibles.awaitUninterruptibly(added);
                        return -1;
                    }
                };
                CompletableFuture<?> call = cluster.bucket("files")
                        .putAsync(newKey(), content, PutOptions.defaults())
                        .thenRun(code);
                added.countDown();
                return call;
            }
        },
        PROGRESS {
            @Override
            CompletableFuture<?> give(KeplerCluster cluster, Runnable code) {
                PutOptions options = PutOptions.defaults().withProgress((done, total) -> code.run());
                return cluster.bucket("files").putAsync(newKey(), SMALL, options);
            }
        },
        STREAM {
            @Override
            CompletableFuture<?> give(KeplerCluster cluster, Runnable code) {
                InputStream content = new InputStream() {
                    @Override
                    public int read() {
                        code.run();
                        return -1;
                    }
                };
                return cluster.bucket("files").putAsync(newKey(), content, PutOptions.defaults());
            }
        };

        /** Many writes of one file at a time may fail each other. */
        private static String newKey() {
            return UUID.randomUUID().toString();
        }

        /** Done when the code and the call around it have ended. */
        abstract CompletableFuture<?> give(KeplerCluster cluster, Runnable code);
    }

    /** What the code does. */
    enum Misdeed {
        BLOCKS {
            @Override
            void commit(Bucket files) throws InterruptedException {
                new CountDownLatch(1).await();
            }
        },
        THROWS {
            @Override
            void commit(Bucket files) {
                throw new StackOverflowError("in the application");
            }
        },
        CALLS_BACK {
            @Override
            void commit(Bucket files) throws IOException {
                String key = "by the application, " + UUID.randomUUID();
                files.put(key, SMALL);
                files.get(key);
            }
        };

        abstract void commit(Bucket files) throws IOException, InterruptedException;
    }

    private static Stream<Arguments> everything() {
        return Arrays.stream(Host.values())
                .flatMap(host -> Arrays.stream(Place.values())
                        .flatMap(place ->
                                Arrays.stream(Misdeed.values()).map(misdeed -> Arguments.of(host, place, misdeed))));
    }

    @ParameterizedTest(name = "{0} {1} {2}")
    @MethodSource("everything")
    void otherCallersAndTimersAreNotHarmed(Host host, Place place, Misdeed misdeed) throws Exception {
        KeplerCluster cluster = host == Host.NODE ? node.cluster() : client;
        Bucket files = cluster.bucket("files");
        CountDownLatch begun = new CountDownLatch(TIMES);
        CountDownLatch grown = new CountDownLatch(1);
        cluster.onEvent(event -> {
            if (event instanceof KeplerEvent.ViewChanged view && view.owners().size() == 2) {
                grown.countDown();
            }
        });
        Runnable code = () -> {
            begun.countDown();
            try {
                misdeed.commit(files);
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        };
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < TIMES; i++) {
            calls.add(place.give(cluster, code));
        }

        // A new member is an event for listeners, and timers of the first node make it an owner.
        try (KeplerNode second = KeplerNode.start(KeplerOptions.inMemory("app-second", network)
                .seeds("127.0.0.1:4000")
                .build())) {
            assertThat(begun.await(BOUND.toSeconds(), TimeUnit.SECONDS))
                    .as("%s joined, %s", second.label(), calls)
                    .isTrue();
            assertThat(grown.await(BOUND.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(callers.submit(() -> {
                        files.put("other", SMALL);
                        return files.get("other");
                    }))
                    .succeedsWithin(BOUND)
                    .isEqualTo(SMALL);
            if (misdeed != Misdeed.BLOCKS) {
                end(calls);
            }
            assertTimeoutPreemptively(BOUND, host == Host.NODE ? node::close : client::close);
        }
        end(calls);
    }

    @ParameterizedTest
    @EnumSource
    void closingEndsInTimeAlthoughNoCodeOfTheApplicationDoes(Host host) throws Exception {
        KeplerCluster cluster = host == Host.NODE ? node.cluster() : client;
        CountDownLatch begun = new CountDownLatch(Place.values().length);
        CountDownLatch end = new CountDownLatch(1);
        Map<Place, CompletableFuture<?>> calls = new EnumMap<>(Place.class);
        for (Place place : Place.values()) {
            calls.put(place, place.give(cluster, () -> {
                begun.countDown();
                Uninterruptibles.awaitUninterruptibly(end);
            }));
        }

        try (KeplerNode second = KeplerNode.start(KeplerOptions.inMemory("app-second", network)
                .seeds("127.0.0.1:4000")
                .build())) {
            assertThat(begun.await(BOUND.toSeconds(), TimeUnit.SECONDS))
                    .as("%s is heard of", second.label())
                    .isTrue();
            assertTimeoutPreemptively(BOUND, host == Host.NODE ? node::close : client::close);
            end(List.of(calls.get(Place.PROGRESS), calls.get(Place.STREAM)));
        } finally {
            end.countDown();
        }
        end(calls.values());
    }

    private static Stream<Arguments> everyPlace() {
        return Arrays.stream(Host.values())
                .flatMap(host -> Arrays.stream(Place.values()).map(place -> Arguments.of(host, place)));
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("everyPlace")
    void itMayCloseWhatRunsIt(Host host, Place place) throws Exception {
        KeplerCluster cluster = host == Host.NODE ? node.cluster() : client;
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        CompletableFuture<?> call = place.give(cluster, () -> {
            if (host == Host.NODE) {
                node.close();
            } else {
                client.close();
            }
            interrupted.complete(Thread.interrupted());
        });

        try (KeplerNode second = KeplerNode.start(KeplerOptions.inMemory("app-second", network)
                .seeds("127.0.0.1:4000")
                .build())) {
            assertThat(interrupted)
                    .as("%s is heard of", second.label())
                    .succeedsWithin(BOUND)
                    .isEqualTo(false);
        }
        end(List.of(call));
    }

    /** All async methods of the API, also those that are added later, of objects that blocking calls have returned. */
    @ParameterizedTest
    @EnumSource
    void everyFutureCompletesOnAThreadForCallbacks(Host host) throws Exception {
        KeplerCluster cluster = host == Host.NODE ? node.cluster() : client;
        Bucket files = cluster.createBucket("files");
        files.put("file", new byte[140_000]);
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        Map<Class<?>, Object> api = new LinkedHashMap<>();
        api.put(FileSnapshot.class, files.snapshot("file", GetOptions.defaults()));
        api.put(Bucket.class, files);
        api.put(Versions.class, files.versions());
        api.put(Conflicts.class, files.conflicts());
        api.put(PartUploads.class, files.partUploads());
        api.put(PartUpload.class, files.beginParts("file", PutOptions.defaults()));
        api.put(KeplerCluster.class, cluster);
        api.put(ClusterAdmin.class, admin);
        api.put(ClusterRepair.class, admin.repair());
        api.put(ClusterViews.class, admin.views());
        api.put(ClusterUpgrade.class, admin.upgrade());
        api.put(Mirrors.class, admin.mirrors());
        Map<String, String> threads = new TreeMap<>();
        for (Map.Entry<Class<?>, Object> object : api.entrySet()) {
            for (Method method : object.getKey().getMethods()) {
                if (method.getReturnType() == CompletableFuture.class) {
                    Object[] arguments = Arrays.stream(method.getParameterTypes())
                            .map(type -> type == List.class ? listFor(method) : anyOf(type))
                            .toArray();
                    CompletableFuture<?> call = (CompletableFuture<?>) method.invoke(object.getValue(), arguments);
                    threads.put(
                            method.toString(),
                            call.handle((result, failure) ->
                                            Thread.currentThread().getName())
                                    .get(BOUND.toSeconds(), TimeUnit.SECONDS));
                }
            }
        }

        String label = host == Host.NODE ? "app" : "client";
        String mine = Thread.currentThread().getName();
        assertThat(threads)
                .hasSizeGreaterThan(20)
                .allSatisfy(
                        (method, thread) -> assertThat(thread).matches("kepler-" + label + "-callback-\\d+|" + mine));
        assertThat(threads.values()).as("not done before they are looked at").anyMatch(thread -> !thread.equals(mine));
    }

    private Object listFor(Method method) {
        return switch (method.getName()) {
            case "joinAsync", "completeAsync" -> List.of();
            case "copyBatchAsync" -> List.of(Copy.of(Piece.of("missing", "missing"), "copy"));
            case "deleteBatchAsync" -> List.of(Deletion.of("missing"));
            default -> anyOf(List.class);
        };
    }

    private Object anyOf(Class<?> type) {
        Map<Class<?>, Object> values = new HashMap<>(Map.of(
                String.class,
                "file",
                byte[].class,
                SMALL,
                InputStream.class,
                InputStream.nullInputStream(),
                long.class,
                0L,
                int.class,
                1,
                NodeId.class,
                node.id(),
                List.class,
                List.of(node.id()),
                ChunkId.class,
                ChunkId.of(ByteBuffer.wrap(SMALL)),
                VersionId.class,
                new VersionId(new UUID(1, 2)),
                RepairJob.class,
                RepairJob.SCRUB));
        values.put(UnaryOperator.class, UnaryOperator.identity());
        values.put(boolean.class, false);
        values.put(MirrorOptions.class, MirrorOptions.defaults());
        values.put(Mirrors.Start.class, Mirrors.Start.ALL);
        values.put(Mirrors.Rule.class, new Mirrors.Rule(FollowerStatus.Kind.MIRROR, false, Map.of()));
        values.put(Notes.class, Notes.NONE);
        values.put(ExpiryRule.class, ExpiryRule.files("", Duration.ofDays(1)));
        values.put(Instant.class, Instant.EPOCH);
        values.put(UUID.class, new UUID(1, 2));
        values.put(
                FileInfo.class,
                new FileInfo(
                        "files",
                        "file",
                        0,
                        new VersionId(new UUID(1, 2)),
                        "a/b",
                        Map.of(),
                        Instant.EPOCH,
                        Optional.empty(),
                        Notes.NONE,
                        false));
        values.put(BucketSettings.class, BucketSettings.DEFAULTS);
        values.put(BucketInfo.class, new BucketInfo("file", Instant.EPOCH, BucketSettings.DEFAULTS));
        values.put(Piece.class, Piece.of("files", "file"));
        values.put(Optional.class, Optional.empty());
        values.put(PutOptions.class, PutOptions.defaults());
        values.put(GetOptions.class, GetOptions.defaults());
        values.put(DeleteOptions.class, DeleteOptions.defaults());
        values.put(ListOptions.class, ListOptions.prefix(""));
        return Objects.requireNonNull(values.get(type), () -> "no value for a parameter of " + type);
    }

    /** Succeeds when all calls have ended, with a result or a failure. */
    private static void end(Collection<CompletableFuture<?>> calls) {
        assertThat(CompletableFuture.allOf(calls.stream()
                        .map(call -> call.handle((result, failure) -> true))
                        .toArray(CompletableFuture[]::new)))
                .succeedsWithin(BOUND);
    }

    /** Other classes share nodes for the life of the JVM, so only the labels of this one count. */
    @AfterAll
    static void noThreadIsLeft() {
        Awaitility.await()
                .atMost(BOUND)
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread -> thread.getName().matches("kepler-(app|client)-.*"))
                        .extracting(thread -> thread + " at " + List.of(thread.getStackTrace()))
                        .isEmpty());
    }

    @Test
    void aCallbackMayWaitForAnotherCall() {
        Bucket files = node.cluster().bucket("files");

        assertThat(files.putAsync("a", SMALL, PutOptions.defaults()).thenApply(info -> {
                    try {
                        return files.get("a");
                    } catch (IOException failure) {
                        throw new UncheckedIOException(failure);
                    }
                }))
                .succeedsWithin(BOUND)
                .isEqualTo(SMALL);
    }

    /** Such as a stream with a timeout, whose own thread still fills the array after the read has failed. */
    @Test
    void aStreamThatWritesLateToItsArrayChangesNoOtherFile() throws Exception {
        Bucket files = node.cluster().bucket("files");
        List<byte[]> kept = new ArrayList<>();
        InputStream failing = new InputStream() {
            @Override
            public int read() {
                return 0;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                kept.add(target);
                if (kept.size() == 100) {
                    throw new IOException("timed out");
                }
                return length;
            }
        };
        assertThatThrownBy(() -> files.put("failed", failing)).hasMessage("timed out");
        byte[] content = new byte[1_000_000];
        InputStream good = new ByteArrayInputStream(content) {
            @Override
            public int read(byte[] target, int offset, int length) {
                int bytes = super.read(target, offset, length);
                kept.forEach(array -> Arrays.fill(array, (byte) 9));
                return bytes;
            }
        };

        files.put("good", good);

        assertThat(files.get("good")).isEqualTo(content);
    }

    @Test
    void aStreamThatReturnsMoreThanWasAskedForFailsItsPut() {
        InputStream wrong = new InputStream() {
            @Override
            public int read() {
                return 0;
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                return Integer.MAX_VALUE;
            }
        };

        assertThatThrownBy(() -> node.cluster().bucket("files").put("wrong", wrong))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("was asked for");
    }

    /** Its caller may start a node in the same directory next. */
    @Test
    void aSecondCloseWaitsForTheFirst(@TempDir Path directory) throws Exception {
        KeplerOptions options = KeplerOptions.local("app-disk", directory)
                .httpPort(KeplerOptions.NO_HTTP)
                .build();
        CountDownLatch reading = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        try (KeplerNode closing = KeplerNode.start(options)) {
            closing.cluster().createBucket("files");
            Place.STREAM.give(closing.cluster(), () -> {
                reading.countDown();
                Uninterruptibles.awaitUninterruptibly(end);
            });
            reading.await();
            var unused = callers.submit(closing::close);
            Awaitility.await().until(() -> !closing.health().live());
            // The end of this block is the second close.
        }

        try (KeplerNode next = KeplerNode.start(options)) {
            assertThat(next.awaitReady(BOUND)).isTrue();
        } finally {
            end.countDown();
        }
    }

    @Test
    void streamsOfAClientMayAllWaitForOtherPuts() {
        Bucket files = client.bucket("files");
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < TIMES + 16; i++) {
            calls.add(Place.STREAM.give(
                    client,
                    () -> files.putAsync("inner", InputStream.nullInputStream(), PutOptions.defaults())
                            .join()));
        }

        end(calls);
    }

    /** {@code FileRangeReaderTest} shows in virtual time that the other read does not even wait. */
    @Test
    void streamsThatNobodyReadsOnHoldUpNoOtherRead() throws Exception {
        Bucket files = node.cluster().bucket("files");
        byte[] content = new byte[300_000];
        files.put("large", content);
        List<InputStream> stalled = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            InputStream stream = files.open("large");
            assertThat(stream.read()).isZero();
            stalled.add(stream);
        }

        try (InputStream another = files.open("large")) {
            assertThat(another.readAllBytes()).isEqualTo(content);
        }

        for (InputStream stream : stalled) {
            assertThat(stream.readAllBytes()).hasSize(content.length - 1);
        }
    }
}
