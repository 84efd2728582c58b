package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.nio.memory.ChannelMemory;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the requests with which a remote channel reads a large file. The budget of its channels is 10 MiB. */
class RandomReadsTest {
    private static final int MIB = 1 << 20;
    private static final int BLOCK = 64 << 10;

    /** Each large file repeats these bytes. Their number is no multiple of a block. */
    private static final byte[] PERIOD = TestFiles.random(4 * MIB - 1);

    private static KeplerNode node;
    private static KeplerCluster remote;
    private static int buckets;

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final List<Long> requestedBytes = new CopyOnWriteArrayList<>();
    private final AtomicInteger openResponses = new AtomicInteger();
    private final ChannelMemory memory = new ChannelMemory(32 * MIB, null);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile Callable<?> beforeRequest = () -> true;
    private boolean isNodeOld;
    private Bucket bucket;
    private Path file;

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(TestFiles.options("a", InMemoryNetwork.create())
                .chunkSizeBytes(4 * MIB)
                .httpPort(0)
                .build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void stop() {
        remote.close();
        node.close();
    }

    @BeforeEach
    void createFile() throws IOException {
        bucket = node.cluster().createBucket("bucket-" + ++buckets);
        repeat(PERIOD, 10);
        Intercepted counting = (name, arguments, call) -> {
            calls.add(name);
            Object result = call.run();
            return result instanceof FileSnapshot snapshot ? counted(snapshot) : result;
        };
        VirtualEnvironment environment = new VirtualEnvironment(1, new AtomicLong()) {
            @Override
            public ChannelMemory memory() {
                return memory;
            }
        };
        file = new BucketFileSystem("", counting.wrap(remote.bucket(bucket.name())), environment).getPath("/large");
    }

    @AfterEach
    void everythingIsGivenBack() throws IOException {
        threads.shutdownNow();
        file.getFileSystem().close();
        assertThat(memory.usedBytes()).isZero();
        assertThat(openResponses).hasValue(0);
    }

    private void repeat(byte[] period, int times) throws IOException {
        bucket.join("large", Collections.nCopies(times, Piece.of(bucket.put("period", period))), PutOptions.defaults());
    }

    private Object counted(FileSnapshot real) {
        OwnProxy handler = (proxy, method, arguments) -> {
            if (method.getName().equals("endsWithVersion") && isNodeOld) {
                return true;
            } else if (!method.getName().equals("stream")) {
                return method.invoke(real, arguments);
            }
            requestedBytes.add(arguments == null ? real.info().sizeBytes() : (Long) arguments[1]);
            beforeRequest.call();
            openResponses.incrementAndGet();
            return new FilterInputStream((InputStream) method.invoke(real, arguments)) {
                @Override
                public void close() throws IOException {
                    openResponses.decrementAndGet();
                    super.close();
                }
            };
        };
        return OwnProxy.of(handler, FileSnapshot.class, FleetingSnapshot.class);
    }

    private static ByteBuffer expected(long position, int length) {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            int offset = (int) ((position + bytes.position()) % PERIOD.length);
            bytes.put(PERIOD, offset, Math.min(bytes.remaining(), PERIOD.length - offset));
        }
        return bytes.flip();
    }

    private static boolean assertReads(FileChannel channel, long position, int length) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(length);
        assertThat(channel.read(target, position)).isEqualTo(length);
        assertThat(target.flip().mismatch(expected(position, length))).isEqualTo(-1);
        return true;
    }

    @Test
    void openingAGigabyteAndReadingALittleFetchesOneBlock() throws IOException {
        repeat(PERIOD, 256);

        try (FileChannel channel = FileChannel.open(file)) {
            assertReads(channel, 923_456_789, 4096);
        }

        assertThat(calls).containsExactly("snapshot");
        assertThat(requestedBytes).containsExactly((long) BLOCK);
    }

    @Test
    void repeatedReadsNeedNoRequestEvenOnAnotherChannel() throws IOException {
        try (FileChannel first = FileChannel.open(file);
                FileChannel second = FileChannel.open(file)) {
            for (int read = 0; read < 50; read++) {
                assertReads(first, read * 37 % 50 * 390_001L, 1024);
            }
            assertThat(requestedBytes).hasSize(50);

            for (int read = 0; read < 200; read++) {
                assertReads(read % 2 == 0 ? first : second, read * 37 % 50 * 390_001L, 1024);
            }
            assertThat(requestedBytes).hasSize(50);
        }
    }

    @Test
    void theCacheMixesNoVersionsOfEqualSize() throws IOException {
        try (FileChannel old = FileChannel.open(file)) {
            assertReads(old, 5 * MIB, 100);
            repeat(new byte[PERIOD.length], 10);

            try (FileChannel newer = FileChannel.open(file)) {
                for (long position : List.of(5L * MIB, 30L * MIB)) {
                    ByteBuffer zeros = ByteBuffer.allocate(100);
                    newer.read(zeros, position);
                    assertThat(zeros.array()).containsOnly(0);
                    assertReads(old, position, 100);
                }
            }
        }
    }

    @Test
    void theCacheKeepsItsHotBlocksWithinHalfOfTheBudgetAndGivesWayToAWriter() throws IOException {
        try (FileChannel channel = FileChannel.open(file);
                FileChannel writer = FileChannel.open(file.resolveSibling("log"), CREATE, APPEND, DELETE_ON_CLOSE)) {
            for (int read = 0; read < 100; read++) {
                assertReads(channel, 39L * MIB, 10);
                assertReads(channel, 6L * BLOCK * read, 10);
            }
            assertThat(requestedBytes).hasSize(101);
            assertThat(memory.usedBytes()).isEqualTo(5 * MIB + BLOCK);

            writer.write(ByteBuffer.allocate(8 * MIB));

            assertThat(memory.usedBytes()).isEqualTo(10 * MIB);
            assertReads(channel, 0, 10);
            assertThat(requestedBytes).hasSize(102);
        }
    }

    @Test
    void aScanFillsNoCache() throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            in.readNBytes(3 * MIB);

            assertThat(memory.usedBytes()).isEqualTo(2 * BLOCK);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void positionalReadsRunInParallel(boolean alsoWrites) throws Exception {
        try (FileChannel channel = alsoWrites ? FileChannel.open(file, READ, WRITE) : FileChannel.open(file)) {
            if (alsoWrites) {
                channel.write(expected(0, 10), 0);
            }
            CyclicBarrier allAreAsking = new CyclicBarrier(8);
            beforeRequest = () -> allAreAsking.await(20, TimeUnit.SECONDS);
            List<Callable<Boolean>> reads = new ArrayList<>();
            for (long position = MIB; position <= 8 * MIB; position += MIB) {
                long at = position;
                reads.add(() -> assertReads(channel, at, 100));
            }

            for (Future<Boolean> read : threads.invokeAll(reads)) {
                read.get();
            }
            beforeRequest = () -> true;
        }
    }

    @Test
    void theReadsOfAnAsynchronousChannelRunInParallel() throws Exception {
        CyclicBarrier allAreAsking = new CyclicBarrier(8);
        beforeRequest = () -> allAreAsking.await(20, TimeUnit.SECONDS);
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(file, Set.of(READ), threads)) {
            List<Future<Integer>> reads = new ArrayList<>();
            while (reads.size() < 8) {
                reads.add(channel.read(ByteBuffer.allocate(100), (long) reads.size() * MIB));
            }

            for (Future<Integer> read : reads) {
                assertThat(read.get()).isEqualTo(100);
            }
        }
    }

    @Test
    void aCloseWaitsForTheReadThatIsRunning() throws Exception {
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        beforeRequest = answer::get;
        FileChannel channel = FileChannel.open(file);
        Future<Boolean> read = threads.submit(() -> assertReads(channel, MIB, 100));
        await().until(() -> requestedBytes.size() == 1);
        FutureTask<Boolean> close = new FutureTask<>(() -> {
            channel.close();
            return true;
        });
        Thread closer = new Thread(close);
        closer.start();
        await().until(() -> closer.getState() == Thread.State.WAITING);

        answer.complete(true);

        assertThat(read.get() && close.get()).isTrue();
        assertThatThrownBy(() -> assertReads(channel, MIB, 100)).isInstanceOf(ClosedChannelException.class);
    }

    @Test
    @Tag("long")
    void racingThreadsGetWholeBuffersOfADeletedFileWhereverTheySeek() throws Exception {
        try (FileChannel channel = FileChannel.open(file)) {
            bucket.delete("large");
            List<Callable<Boolean>> readers = new ArrayList<>();
            for (int seed = 0; seed < 6; seed++) {
                Random random = new Random(seed);
                readers.add(() -> {
                    long position = 0;
                    for (int read = 0; read < 100; read++) {
                        int length = 1 + random.nextInt(1 << random.nextInt(19));
                        long step = random.nextBoolean() ? 0 : random.nextInt(1 << random.nextInt(27)) - 3L * BLOCK;
                        position = Math.floorMod(position + step, channel.size() - length);
                        assertReads(channel, position, length);
                        position += length;
                    }
                    return true;
                });
            }

            for (Future<Boolean> reader : threads.invokeAll(readers)) {
                reader.get();
            }
            assertThat(memory.usedBytes()).isLessThanOrEqualTo(10 * MIB);
        }
    }

    @Test
    void aChannelSeesItsOwnWritesOverCachedBlocks() throws IOException {
        try (FileChannel channel = FileChannel.open(file, READ, WRITE, DELETE_ON_CLOSE)) {
            assertReads(channel, 9 * BLOCK - 1, 2);
            channel.write(ByteBuffer.wrap(new byte[] {(byte) ~PERIOD[9 * BLOCK]}), 9 * BLOCK);

            ByteBuffer both = ByteBuffer.allocate(2);
            channel.read(both, 9 * BLOCK - 1);
            assertThat(both.array()).containsExactly(PERIOD[9 * BLOCK - 1], (byte) ~PERIOD[9 * BLOCK]);

            channel.truncate(9 * BLOCK - 1);
            assertThat(channel.read(both.clear(), 9 * BLOCK - 2)).isEqualTo(1);
        }
    }

    @Test
    @Tag("long")
    void pausedReadersHoldFewConnectionsAndReadOn() throws IOException {
        List<InputStream> readers = new ArrayList<>();
        while (readers.size() < 70) {
            InputStream in = Files.newInputStream(file);
            in.skipNBytes(8L * BLOCK * readers.size());
            readers.add(in);
            for (int block = 0; block < 5; block++) {
                in.read(new byte[BLOCK]);
            }
        }
        assertThat(openResponses).hasValue(64);
        bucket.delete("large");

        for (int number = 0; number < readers.size(); number++) {
            assertThat(ByteBuffer.wrap(readers.get(number).readNBytes(BLOCK)))
                    .isEqualTo(expected((8L * number + 5) * BLOCK, BLOCK));
        }
    }

    @Test
    @Tag("long")
    void withANodeThatGivesNoHandlesAFileChannelCopiesItsFile() throws IOException {
        repeat(PERIOD, 5);
        isNodeOld = true;

        try (FileChannel channel = FileChannel.open(file)) {
            assertReads(channel, 19 * MIB, 100);

            assertThat(requestedBytes).containsExactly(channel.size());
        }
    }
}
