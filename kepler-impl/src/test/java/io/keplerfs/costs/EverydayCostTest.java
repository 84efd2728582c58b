package io.keplerfs.costs;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.io.MoreFiles;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Keeps everyday calls from becoming more expensive, and from waiting for the slowest of three nodes. */
@Tag("long")
@Tag("gate")
class EverydayCostTest {
    /**
     * The three numbers are the requests of the application to its node, the requests between nodes, and the synced writes of all nodes.
     * Lower a number when a call becomes cheaper. A higher one breaks programs that work today.
     */
    private static final String COSTS = """
            call                                   | embedded | remote
            put of a new file                      |  1  2  3 |  1  2  4
            put over a file                        |  1  4  7 |  1  2  4
            put with a version id                  |  1  2  4 |  1  2  4
            put if absent                          |  1  2  4 |  1  2  4
            put if it matches                      |  1  2  4 |  1  2  4
            put of a chunk                         |  1 10 12 |  1 10 13
            get                                    |  2  2  0 |  1  2  0
            find                                   |  1  2  0 |  1  2  0
            find of a missing file                 |  1  2  0 |  1  2  0
            listPage                               |  1  1  0 |  1  1  0
            append                                 |  1  6  6 |  1  6  6
            annotate                               |  2  4  4 |  2  5  4
            copy                                   |  1  4  4 |  1  4  4
            delete                                 |  1  2  4 |  1  2  4
            delete of a missing file               |  1  4  4 |  1  4  4
            Files.write of a new file              |  4  7  3 |  4  7  4
            Files.write over a file                |  4  9  7 |  4  7  4
            Files.write with APPEND                |  2  7  6 |  2  7  6
            Files.createFile                       |  6 15 15 |  6 15 15
            Files.createDirectory                  |  5 11  6 |  5 11  6
            Files.readAllBytes                     |  2  2  0 |  1  2  0
            Files.size                             |  1  2  0 |  1  2  0
            Files.exists of a missing file         |  2  3  0 |  2  3  0
            Files.list                             |  2  3  0 |  2  3  0
            Files.copy, replacing, to a new name   |  5  9  4 |  5  9  4
            the same from a stream                 | 12 23 15 | 10 20 15
            Files.move                             |  1 11 11 |  2 11 11
            Files.delete                           |  1  6  4 |  2  6  4
            Files.deleteIfExists                   |  1  6  4 |  2  7  4
            Files.deleteIfExists of a missing file |  5  8  0 |  3  4  0
            20 sizes and writes of a channel       | 12 15  4 | 12 15  4
            the same with APPEND                   | 13 19  9 | 13 19  9
            """;

    private static final byte[] SMALL = new byte[100];
    private static final PutOptions PUT = PutOptions.defaults();

    private static final Duration SLOW = Duration.ofMillis(500);

    /** In virtual time. It is far below {@link #SLOW}, so a call also fails if it waits a while and then asks another node. */
    private static final Duration LONGEST_CALL = Duration.ofMillis(100);

    enum Way {
        EMBEDDED,
        REMOTE
    }

    private record Outcome(String call, String expected, int requests, MeteredCluster.Work work, Duration time) {
        String cost() {
            return requests + " " + work.messages().size() + " " + work.syncedWrites();
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachCallCostsWhatTheTableSays(Way way) throws IOException {
        assertThat(makeCalls(way, new MeteredCluster(3, Duration.ofMillis(3))).stream()
                        .filter(one -> !one.cost().equals(one.expected()))
                        .map(one -> "%s %s costs %s instead of %s: %s"
                                .formatted(
                                        way,
                                        one.call(),
                                        one.cost(),
                                        one.expected(),
                                        one.work().messages())))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"EMBEDDED, 2", "EMBEDDED, 3", "REMOTE, 2", "REMOTE, 3"})
    void noCallWaitsForTheSlowestNode(Way way, int slowNode) throws IOException {
        assertThat(makeCalls(way, new MeteredCluster(slowNode, SLOW)).stream()
                        .filter(one -> one.time().compareTo(LONGEST_CALL) > 0)
                        .map(one -> one.call() + " takes " + one.time().toMillis() + " ms of virtual time: "
                                + one.work().messages()))
                .isEmpty();
    }

    private static List<Outcome> makeCalls(Way way, MeteredCluster cluster) throws IOException {
        List<Outcome> outcomes = new ArrayList<>();
        try (MeteredClient client =
                        way == Way.EMBEDDED ? MeteredClient.embedded(cluster) : MeteredClient.remote(cluster);
                FileSystem files = cluster.fileSystem(client.bucket())) {
            for (String row : COSTS.lines().skip(1).toList()) {
                List<String> cells = Splitter.on('|').trimResults().splitToList(row.replaceAll(" +", " "));
                String call = cells.get(0);
                Path directory = Files.createDirectory(files.getPath("/" + call));
                FileInfo old = client.bucket().put(call + "/old", SMALL);
                cluster.beginCount();
                client.requests().set(0);
                long beganNanos = cluster.nanoTime();

                new Folder(client.bucket(), directory, old).make(call, cluster.millis());

                Duration time = Duration.ofNanos(cluster.nanoTime() - beganNanos);
                String expected = cells.get(way == Way.EMBEDDED ? 1 : 2);
                outcomes.add(new Outcome(call, expected, client.requests().get(), cluster.endCount(), time));
            }
        }
        return outcomes;
    }

    /** The folder of one call. It has the file {@code old}, and lacks {@code new}. */
    private record Folder(Bucket bucket, Path directory, FileInfo old) {
        void make(String call, long millis) throws IOException {
            switch (call) {
                case "put of a new file" -> bucket.put(key("new"), SMALL);
                case "put over a file" -> bucket.put(key("old"), SMALL);
                case "put with a version id" ->
                    bucket.put(key("old"), SMALL, PUT.withVersion(VersionId.notBefore(millis, 1)));
                case "put if absent" -> bucket.put(key("new"), SMALL, PUT.withIfAbsent());
                case "put if it matches" -> bucket.put(key("old"), SMALL, PUT.withIfMatch(old.etag()));
                case "put of a chunk" -> bucket.put(key("new"), new byte[100_000]);
                case "get" -> bucket.get(key("old"));
                case "find" -> bucket.find(key("old"));
                case "find of a missing file" -> bucket.find(key("new"));
                case "listPage" -> bucket.listPage(ListOptions.prefix(key("")));
                case "append" -> bucket.append(key("old"), SMALL);
                case "annotate" -> bucket.annotate(key("old"), Optional.empty(), notes -> notes.with("a", "b"));
                case "copy" -> bucket.copy(key("old"), key("new"), PUT);
                case "delete" -> bucket.delete(key("old"));
                case "delete of a missing file" -> bucket.delete(key("new"));
                case "Files.write of a new file" -> Files.write(path("new"), SMALL);
                case "Files.write over a file" -> Files.write(path("old"), SMALL);
                case "Files.write with APPEND" -> Files.write(path("old"), SMALL, APPEND);
                case "Files.createFile" -> Files.createFile(path("new"));
                case "Files.createDirectory" -> Files.createDirectory(path("new"));
                case "Files.readAllBytes" -> Files.readAllBytes(path("old"));
                case "Files.size" -> Files.size(path("old"));
                case "Files.exists of a missing file" ->
                    assertThat(Files.exists(path("new"))).isFalse();
                case "Files.list" -> assertThat(MoreFiles.listFiles(directory)).hasSize(1);
                case "Files.copy, replacing, to a new name" -> Files.copy(path("old"), path("new"), REPLACE_EXISTING);
                case "the same from a stream" ->
                    Files.copy(new ByteArrayInputStream(SMALL), path("new"), REPLACE_EXISTING);
                case "Files.move" -> Files.move(path("old"), path("new"), ATOMIC_MOVE);
                case "Files.delete" -> Files.delete(path("old"));
                case "Files.deleteIfExists" -> Files.deleteIfExists(path("old"));
                case "Files.deleteIfExists of a missing file" -> Files.deleteIfExists(path("new"));
                case "20 sizes and writes of a channel" -> writeRecords(WRITE);
                case "the same with APPEND" -> writeRecords(APPEND);
                default -> throw new IllegalArgumentException("the table has the unknown call " + call);
            }
        }

        private void writeRecords(OpenOption mode) throws IOException {
            try (SeekableByteChannel log = Files.newByteChannel(path("new"), CREATE, mode)) {
                for (long written = 0; written < 20; written++) {
                    assertThat(log.size()).isEqualTo(written * SMALL.length);
                    log.write(ByteBuffer.wrap(SMALL));
                }
            }
        }

        private String key(String name) {
            return directory.getFileName() + "/" + name;
        }

        private Path path(String name) {
            return directory.resolve(name);
        }
    }
}
