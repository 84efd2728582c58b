package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Fills the data directory of a single node with files, faster than puts could. A node stores the first 1,000. The others get
 * copies of their registers under other keys. Options: {@code -Dbytes=100} for each file, at most the inline limit, and
 * {@code -Dchunked=1000} for further files that have a chunk each.
 */
final class FilledDirectory {
    static final String LABEL = "filled";
    static final String BUCKET = "files";

    private static final int BYTES = Integer.getInteger("bytes", 100);
    private static final int CHUNKED = Integer.getInteger("chunked", 1000);
    private static final int ORIGINALS = 1000;
    private static final int SHARDS = 512;
    private static final int IN_FLIGHT = 32;

    private FilledDirectory() {}

    static String key(int number) {
        return "photos/" + (1_000_000_000 + number);
    }

    static byte[] contentOf(String key) {
        return content(Integer.parseInt(key.substring(key.indexOf('/') + 1)) % ORIGINALS);
    }

    static byte[] content(int seed) {
        byte[] content = new byte[BYTES];
        new SplittableRandom(seed).nextBytes(content);
        return content;
    }

    static void create(Path directory, int files) throws Exception {
        put(KeplerOptions.local(LABEL, directory), BUCKET, ORIGINALS);
        put(KeplerOptions.local(LABEL, directory).inlineLimitBytes(0), "chunked", Math.min(CHUNKED, files));
        try (Store store = DiskStore.open(new DiskOptions(
                directory, LABEL, false, Thread::new, 1, UUID::randomUUID, System::currentTimeMillis))) {
            List<RegisterRow> originals = store.read(tables -> IntStream.range(0, ORIGINALS)
                            .mapToObj(number -> tables.register(register(number)))
                            .toList())
                    .join();
            assertThat(originals).allMatch(RegisterRow::live);
            for (int first = ORIGINALS; first < files; first += ORIGINALS) {
                copy(store, originals.subList(0, Math.min(ORIGINALS, files - first)), first);
            }
        }
    }

    private static void put(KeplerOptions.Builder options, String name, int files) throws Exception {
        try (KeplerNode node = KeplerNode.start(options.fsync(false).build())) {
            assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
            Bucket bucket = node.cluster().createBucket(name);
            Queue<CompletableFuture<FileInfo>> running = new ArrayDeque<>();
            for (int number = 0; number < files; number++) {
                running.add(bucket.putAsync(key(number), content(number)));
                if (running.size() == IN_FLIGHT) {
                    running.remove().join();
                }
            }
            running.forEach(CompletableFuture::join);
        }
    }

    private static void copy(Store store, List<RegisterRow> originals, int first) {
        store.write(tables -> {
                    int number = first;
                    for (RegisterRow row : originals) {
                        tables.putRegister(new RegisterRow(
                                register(number++),
                                row.promised(),
                                row.accepted(),
                                row.value(),
                                row.memory(),
                                row.listedBytes()));
                    }
                    return true;
                })
                .join();
    }

    /** The shard is that of docs/internals/formats.md. */
    private static RegisterKey register(int number) {
        CRC32C crc = new CRC32C();
        crc.update(key(number).getBytes(StandardCharsets.UTF_8));
        return new RegisterKey(BUCKET, (int) (crc.getValue() % SHARDS), key(number));
    }
}
