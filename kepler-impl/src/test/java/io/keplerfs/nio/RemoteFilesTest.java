package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.work.PartBuffer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The file system over the bucket of a remote client. */
class RemoteFilesTest {
    private static KeplerNode node;
    private static KeplerCluster remote;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .dataDirectory(directory)
                .httpPort(0)
                .build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void close() {
        remote.close();
        node.close();
    }

    private static Path rootOf(String bucket) throws IOException {
        return KeplerFileSystems.of(remote.createBucket(bucket)).getPath("/");
    }

    @Test
    void aLargeFileIsWrittenMovedAndRead() throws IOException {
        byte[] content = TestFiles.random(PartBuffer.MEMORY_BYTES + 100);
        Path directory = Files.createDirectory(rootOf("large").resolve("a"));

        Path file = Files.move(Files.write(directory.resolve("b"), content), directory.resolve("c"));

        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(content.length - 200);
            assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(content, content.length - 200, content.length));
        }
    }

    @Test
    void aFileChannelGoesOnIfItsFileIsReplaced() throws IOException {
        Path file = Files.writeString(rootOf("copied").resolve("a"), "old");
        try (FileChannel channel = FileChannel.open(file)) {
            Files.writeString(file, "newer");

            assertThat(Channels.newInputStream(channel)).hasContent("old");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aKeyThatOnlyReadsMapsNoEncryptedFileFromDisk(@TempDir Path directory) throws IOException {
        try (KeplerNode guarded = KeplerNode.start(TestFiles.options("b", InMemoryNetwork.create())
                .dataDirectory(directory)
                .clusterSecret("the secret of a cluster with access keys")
                .httpPort(0)
                .build())) {
            TestFiles.create(guarded.cluster(), "plain", 0).put("a", new byte[] {7});
            TestFiles.create(guarded.cluster(), "encrypted", 2).put("a", new byte[] {7});
            AccessKeys.Created key = ClusterAdmin.of(guarded.cluster())
                    .accessKeys()
                    .create(AccessKeyOptions.named("reader").withRights(Rights.NONE.with(Right.READ, "*")));
            try (KeplerCluster reader =
                    KeplerCluster.connect(guarded.httpUri().orElseThrow().toString(), key.credentials())) {
                assertThat(reader.bucket("encrypted").find("a").orElseThrow().isEncrypted())
                        .isFalse();
                assertThat(isMappedFromDisk(reader.bucket("encrypted"))).isFalse();
                assertThat(isMappedFromDisk(reader.bucket("plain"))).isTrue();
            }
        }
    }

    @Test
    void aCopyOfABusyFileStaysEncryptedAlthoughItsKeyCannotSeeThat(@TempDir Path directory) throws IOException {
        try (KeplerNode guarded = KeplerNode.start(TestFiles.options("c", InMemoryNetwork.create())
                .dataDirectory(directory)
                .clusterSecret("the secret of a cluster with access keys")
                .httpPort(0)
                .build())) {
            Bucket plain = TestFiles.create(guarded.cluster(), "plain", 0);
            Bucket encrypted = TestFiles.create(guarded.cluster(), "encrypted", 2);
            encrypted.put("a", new byte[] {7});
            AtomicInteger races = new AtomicInteger(12);
            Intercepted overtaken = (name, arguments, call) -> {
                if (name.endsWith("join") && races.getAndDecrement() > 0) {
                    encrypted.put("a", new byte[] {8});
                }
                return call.run();
            };
            AccessKeys.Created key = ClusterAdmin.of(guarded.cluster())
                    .accessKeys()
                    .create(AccessKeyOptions.named("worker")
                            .withRights(Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*")));

            try (KeplerCluster worker =
                    KeplerCluster.connect(guarded.httpUri().orElseThrow().toString(), key.credentials())) {
                Files.copy(
                        KeplerFileSystems.of(worker.bucket("encrypted")).getPath("a"),
                        KeplerFileSystems.of(overtaken.wrap(worker.bucket("plain")))
                                .getPath("b"));
            }

            assertThat(plain.find("b").orElseThrow().isEncrypted()).isTrue();
            assertThat(plain.open("b").readAllBytes()).containsExactly(8);
        }
    }

    private static boolean isMappedFromDisk(Bucket bucket) throws IOException {
        List<String> before = mappedCopies();
        try (FileChannel channel = FileChannel.open(KeplerFileSystems.of(bucket).getPath("a"))) {
            ByteBuffer mapped = channel.map(FileChannel.MapMode.READ_ONLY, 0, 1);
            List<String> after = mappedCopies();
            assertThat(mapped.get()).isEqualTo((byte) 7);
            return !before.containsAll(after);
        }
    }

    private static List<String> mappedCopies() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/maps")).stream()
                .filter(line -> line.matches(".*/kepler-\\d+\\.copy.*"))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 200_000, 3_000_000})
    void aStreamReadsItsVersionToTheEndIfTheFileIsReplaced(int size) throws IOException {
        byte[] content = TestFiles.random(size);
        Path file = rootOf("replaced-" + size).resolve("a");
        for (int before : List.of(0, 2, size / 2)) {
            try (InputStream in = Files.newInputStream(Files.write(file, content))) {
                assertThat(in.readNBytes(before)).hasSize(before);
                Files.writeString(file, "new");
                in.skipNBytes(size / 20);
                assertThat(Arrays.mismatch(in.readAllBytes(), Arrays.copyOfRange(content, before + size / 20, size)))
                        .isEqualTo(-1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 1_000_000})
    void everyKindOfReaderOpensAFileThatIsReplacedAfterItsLookup(int size) throws IOException {
        Bucket bucket = remote.createBucket("raced-" + size);
        byte[] content = TestFiles.random(size);
        Intercepted racing = (name, arguments, call) -> {
            Object result = call.run();
            if (name.equals("snapshot")) {
                bucket.put("a", new byte[size + 1]);
            }
            return result;
        };
        Path file = KeplerFileSystems.of(racing.wrap(bucket)).getPath("a");
        for (Set<OpenOption> options :
                List.<Set<OpenOption>>of(Set.of(READ), Set.of(READ, WRITE), Set.of(READ, DELETE_ON_CLOSE))) {
            for (boolean asFileChannel : List.of(false, true)) {
                bucket.put("a", content);
                try (SeekableByteChannel in =
                        asFileChannel ? FileChannel.open(file, options) : Files.newByteChannel(file, options)) {
                    assertThat(in.size()).isEqualTo(size);
                    bucket.put("a", new byte[1]);
                    assertThat(Arrays.mismatch(Channels.newInputStream(in).readAllBytes(), content))
                            .isEqualTo(-1);
                }
            }
        }
    }

    @Test
    void aReaderSeeksAnywhereInAFileThatWasReplaced() throws IOException {
        byte[] content = TestFiles.random(1_000_000);
        Path file = Files.write(rootOf("sought").resolve("a"), content);
        try (SeekableByteChannel in = Files.newByteChannel(file)) {
            Files.writeString(file, "new");

            for (int position : List.of(900_000, 65_530, 500_000)) {
                ByteBuffer read = ByteBuffer.allocate(10);
                in.position(position).read(read);
                assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(content, position, 10));
            }
        }
    }

    @Test
    void aWatchServiceSeesTheWritesOfOthersUntilItsClientIsClosed() throws Exception {
        Bucket bucket = node.cluster().createBucket("watched");
        KeplerCluster client =
                KeplerCluster.connect(node.httpUri().orElseThrow().toString());
        try (FileSystem files = KeplerFileSystems.of(client.bucket("watched"));
                WatchService service = files.newWatchService()) {
            WatchKey key;
            try (client) {
                key = files.getPath("/").register(service, StandardWatchEventKinds.ENTRY_CREATE);

                bucket.put("a", new byte[1]);

                assertThat(service.poll(1, TimeUnit.MINUTES)).isSameAs(key);
                assertThat(key.pollEvents().get(0).context()).isEqualTo(files.getPath("a"));
                assertThat(key.reset()).isTrue();
            }
            assertThat(service.poll(1, TimeUnit.MINUTES)).isSameAs(key);
            assertThat(key.isValid()).isFalse();
        }
    }

    @Test
    @Tag("long")
    void everyCallEndsAsOnADisk(@TempDir Path disk) throws IOException {
        int number = 0;
        for (SameOutcomeTest.Call call : SameOutcomeTest.calls()) {
            String name = "call-" + ++number;
            Path directory = Files.createDirectory(disk.toRealPath().resolve(name));
            assertThat(SampleTree.in(remote.createBucket(name)).outcomeOf(call.call()))
                    .as(call.name())
                    .isEqualTo(SampleTree.in(directory).outcomeOf(call.call()));
        }
    }
}
