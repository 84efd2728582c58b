package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channel;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a node and many channels in a JVM with a heap of 128 MB, which ends at the first {@link OutOfMemoryError}. */
class SmallHeapTest {
    private static final int BLOCK = 64 << 10;

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "remote"})
    @Tag("long")
    void aThousandReadersAndFiftyLargeWritersWorkTogether(String client, @TempDir Path directory) throws Exception {
        assertThat(run(directory, client)).contains("all files are whole");
    }

    @Test
    @Tag("long")
    void aThousandRemoteChannelsReadALargeFileThatIsDeleted(@TempDir Path directory) throws Exception {
        assertThat(run(directory, "remote and large")).contains("all reads are right");
    }

    @Test
    @Tag("long")
    void aMappingThatExceedsTheDirectMemoryNamesTheLimit(@TempDir Path directory) throws Exception {
        assertThat(run(directory, "map")).contains("-XX:MaxDirectMemorySize");
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded and inline", "remote and inline"})
    @Tag("long")
    void burstsOfUploadsAndAThousandReadersOfLargeInlineFilesFit(String job, @TempDir Path directory) throws Exception {
        assertThat(run(directory, job)).contains("all reads are right");
    }

    private static String run(Path directory, String job) throws Exception {
        Path output = directory.resolve("output");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Program.class.getName(),
                        job,
                        directory.resolve("node").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(child.waitFor(10, TimeUnit.MINUTES)).isTrue();
        } finally {
            child.destroyForcibly();
        }
        assertThat(child.exitValue()).as(Files.readString(output)).isZero();
        return Files.readString(output);
    }

    static final class Program {
        private Program() {}

        public static void main(String[] arguments) throws Exception {
            KeplerOptions.Builder options =
                    KeplerOptions.local("a", Path.of(arguments[1])).fsync(false).httpPort(0);
            if (arguments[0].endsWith("inline")) {
                options.inlineLimitBytes(256 << 10);
            }
            try (KeplerNode node = KeplerNode.start(options.build())) {
                node.awaitReady(Duration.ofMinutes(1));
                try (KeplerCluster remote = KeplerCluster.connect(
                                node.httpUri().orElseThrow().toString());
                        FileSystem files = KeplerFileSystems.of(
                                (arguments[0].startsWith("remote") ? remote : node.cluster()).createBucket("files"))) {
                    if (arguments[0].equals("map")) {
                        map(files.getPath("/large"));
                    } else if (arguments[0].endsWith("inline")) {
                        putAndReadInline(
                                (arguments[0].startsWith("remote") ? remote : node.cluster()).bucket("files"), files);
                    } else if (arguments[0].endsWith("large")) {
                        readLarge(node.cluster().bucket("files"), files.getPath("/large"));
                    } else {
                        readAndWrite(files.getPath("/"));
                    }
                }
            }
        }

        /** Takes the way of a system without shared memory. */
        private static void map(Path file) throws IOException {
            try (FileChannel channel = FileChannel.open(Files.createFile(file))) {
                new MappedCopy((BucketFileChannel) channel, 0, 200 << 20).toDirectBuffer();
            } catch (FileSystemException refused) {
                System.out.println(refused.getMessage());
            }
        }

        /** The open files have twice the size of the heap. */
        private static void putAndReadInline(Bucket bucket, FileSystem files) throws IOException {
            byte[] content = TestFiles.random(250_000);
            // A remote upload waits unread while the node hashes those before it.
            PutOptions patient = PutOptions.defaults().withTimeout(Duration.ofMinutes(5));
            for (byte[] each : List.of(TestFiles.random(5_000_000), content)) {
                IntStream.range(0, 200)
                        .mapToObj(number -> number % 2 == 0
                                ? bucket.putAsync("file-" + number, each, patient)
                                : bucket.putAsync("file-" + number, new ByteArrayInputStream(each), patient))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            List<InputStream> readers = new ArrayList<>();
            while (readers.size() < 1000) {
                String key = "file-" + readers.size() % 200;
                InputStream reader = readers.size() % 3 == 0
                        ? Channels.newInputStream(FileChannel.open(files.getPath("/" + key)))
                        : bucket.snapshot(key, GetOptions.defaults()).stream();
                assertThat(reader.read()).isEqualTo(content[0] & 0xFF);
                readers.add(reader);
            }
            byte[] rest = Arrays.copyOfRange(content, 1, content.length);
            for (InputStream reader : readers) {
                assertThat(Arrays.mismatch(reader.readAllBytes(), rest)).isEqualTo(-1);
            }
            System.out.println("all reads are right");
        }

        /** Each channel reads far enough in a row to be left with the rest of a response. */
        private static void readLarge(Bucket bucket, Path file) throws IOException {
            byte[] period = TestFiles.random(4 << 20);
            bucket.join(
                    "large", Collections.nCopies(256, Piece.of(bucket.put("period", period))), PutOptions.defaults());
            List<SeekableByteChannel> readers = new ArrayList<>();
            while (readers.size() < 1000) {
                SeekableByteChannel reader =
                        readers.size() % 2 == 0 ? FileChannel.open(file) : Files.newByteChannel(file);
                readers.add(reader.position((long) readers.size() << 20));
                for (int block = 0; block < 3; block++) {
                    assertReadsOn(reader, period);
                }
            }
            bucket.delete("large");
            for (SeekableByteChannel reader : readers) {
                assertReadsOn(reader, period);
                assertReadsOn(reader, period);
            }
            System.out.println("all reads are right");
        }

        private static void assertReadsOn(SeekableByteChannel reader, byte[] period) throws IOException {
            ByteBuffer expected = ByteBuffer.wrap(period, (int) (reader.position() % period.length), BLOCK);
            ByteBuffer read = ByteBuffer.allocate(BLOCK);
            reader.read(read);
            assertThat(read.flip().mismatch(expected)).isEqualTo(-1);
        }

        private static void readAndWrite(Path root) throws Exception {
            List<byte[]> contents = List.of(TestFiles.random(60_000), TestFiles.random(300_000));
            List<SeekableByteChannel> readers = new ArrayList<>();
            for (int number = 0; number < 1000; number++) {
                Path file = root.resolve("read-" + number % 2);
                if (number < 2) {
                    Files.write(file, contents.get(number));
                }
                readers.add(number % 4 < 2 ? FileChannel.open(file) : Files.newByteChannel(file));
                readers.get(number).read(ByteBuffer.allocate(10));
            }
            List<Callable<Boolean>> jobs = new ArrayList<>();
            CyclicBarrier allAreOpen = new CyclicBarrier(50);
            for (int number = 0; number < 50; number++) {
                int writer = number;
                jobs.add(() -> write(root.resolve("written-" + writer), writer, allAreOpen));
            }
            jobs.add(() -> {
                for (int number = 0; number < readers.size(); number++) {
                    byte[] content = contents.get(number % 2);
                    assertThat(Arrays.mismatch(
                                    Channels.newInputStream(readers.get(number).position(0))
                                            .readAllBytes(),
                                    content))
                            .isEqualTo(-1);
                }
                return true;
            });
            ExecutorService threads = Executors.newCachedThreadPool();
            try {
                for (Future<Boolean> job : threads.invokeAll(jobs)) {
                    job.get();
                }
            } finally {
                threads.shutdown();
            }
            assertThat(readers).allMatch(Channel::isOpen);
            System.out.println("all files are whole");
        }

        /** Most chunks are the same in all files, so that the node needs little disk. */
        private static boolean write(Path file, int writer, CyclicBarrier allAreOpen) throws Exception {
            int blocks = 40_000_000 / BLOCK + 1;
            ByteBuffer block = ByteBuffer.wrap(TestFiles.random(BLOCK));
            try (WritableByteChannel out = switch (writer % 4) {
                case 0 -> Channels.newChannel(Files.newOutputStream(file));
                case 1 -> Files.newByteChannel(file, CREATE, WRITE);
                case 2 -> FileChannel.open(file, CREATE, WRITE);
                default -> FileChannel.open(file, CREATE, APPEND);
            }) {
                allAreOpen.await(5, TimeUnit.MINUTES);
                for (int at = 0; at < blocks; at++) {
                    out.write(block.clear().putInt(0, at == blocks - 1 ? writer : at));
                }
            }
            try (InputStream in = Files.newInputStream(file)) {
                for (int at = 0; at < blocks; at++) {
                    block.putInt(0, at == blocks - 1 ? writer : at);
                    assertThat(Arrays.mismatch(in.readNBytes(BLOCK), block.array()))
                            .isEqualTo(-1);
                }
                assertThat(in.read()).isEqualTo(-1);
            }
            return true;
        }
    }
}
