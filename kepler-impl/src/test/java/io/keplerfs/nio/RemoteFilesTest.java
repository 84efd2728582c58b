package io.keplerfs.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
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
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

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

    @Test
    void aReaderFailsIfItsFileIsReplaced() throws IOException {
        Path file = Files.writeString(rootOf("replaced").resolve("a"), "old");
        try (InputStream in = Files.newInputStream(file)) {
            Files.writeString(file, "new");

            assertThatThrownBy(in::read).isInstanceOf(UnavailableException.class);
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
