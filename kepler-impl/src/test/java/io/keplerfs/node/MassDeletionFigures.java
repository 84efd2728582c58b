package io.keplerfs.node;

import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.sim.Figure;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.RepairJob;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deletes many files on three nodes with real disks and sockets, and sets the time forward. Prints how fast each step returns
 * their space, and how fast puts of 4 KB are meanwhile. Takes {@code -Dfiles}, {@code -Dbytes} and {@code -Dwriters}.
 */
class MassDeletionFigures {
    private static final int FILES = Integer.getInteger("files", 20_000);
    private static final int BYTES = Integer.getInteger("bytes", 4096);
    private static final int WRITERS = Integer.getInteger("writers", 8);
    private static final int AT_A_TIME = 48;
    /** The floors of the shards look like tombstones, and stay. */
    private static final int FLOORS = 16;

    private final List<KeplerNode> nodes = new ArrayList<>();
    private final List<NodeParts> parts = new ArrayList<>();
    private final AtomicLong puts = new AtomicLong();

    @TempDir
    Path directory;

    @BeforeEach
    void startNodes() throws IOException {
        for (String label : List.of("a", "b", "c")) {
            KeplerOptions.Builder options = KeplerOptions.local(label, directory.resolve(label));
            if (!nodes.isEmpty()) {
                options.seeds("127.0.0.1:" + nodes.get(0).address().gossipPort());
            }
            // The jobs look for work every second, so that the figures have little idle time.
            NodeStartup startup = new NodeStartup(options.build(), lookingEverySecond());
            nodes.add(startup.start());
            parts.add(startup.parts());
        }
        awaitAll(node -> node.views()
                .ownership()
                .filter(now -> now.next().isEmpty() && now.allMembers().size() == 3)
                .isPresent());
        nodes.get(0).cluster().createBucket("deleted");
        nodes.get(0).cluster().createBucket("load");
    }

    private static RetentionTimes lookingEverySecond() {
        RetentionTimes usual = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));
        return new RetentionTimes(
                Duration.ofSeconds(1),
                usual.unreferenced(),
                usual.trash(),
                usual.trashWhenNearlyFull(),
                usual.upload(),
                usual.audit(),
                usual.surplusCopy(),
                usual.reconcileEvery(),
                usual.scrub());
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    @Test
    @Timeout(value = 4, unit = TimeUnit.HOURS)
    void spaceComesBack() throws IOException {
        step(
                "put",
                0,
                () -> forAllFiles(file ->
                        bucket("deleted", file).putAsync("file-" + file, random(BYTES), PutOptions.defaults())));
        boolean chunked = parts.get(0).environment().store().usage().chunks() > 0;
        printDisk("full");
        step(
                "delete",
                0,
                () -> forAllFiles(
                        file -> bucket("deleted", file).deleteAsync("file-" + file, DeleteOptions.defaults())));
        step("rest_of_releases", 0, () -> awaitTables(tables -> !tables.isQueued("replaced")));
        step("only_puts", WRITERS, () -> awaitAll(node -> puts.get() > Math.min(20_000, FILES / 4)));
        if (chunked) {
            skip(Duration.ofMinutes(61));
            ClusterAdmin.of(nodes.get(0).cluster()).repair().start(RepairJob.ANTI_ENTROPY);
            step(
                    "collection",
                    WRITERS,
                    () -> awaitAll(node -> node.environment().store().usage().chunks() == 0));
        }
        skip(Duration.ofMinutes(24 * 60 + 1));
        if (chunked) {
            step(
                    "trash",
                    WRITERS,
                    () -> awaitTables(tables -> tables.chunksAfter(null, 1).isEmpty()));
        }
        if (chunked) {
            skip(Duration.ofDays(1));
            step(
                    "dropped_references",
                    WRITERS,
                    () -> awaitTables(tables -> tables.referencesAfter(null, 1).isEmpty()));
        }
        skip(Duration.ofDays(7));
        step("tombstones", WRITERS, this::sweep);
        printDisk("end");
        Figure.print("deletion.load.megabytes", puts.get() * 3 * 4096 / 1e6);
    }

    private void sweep() {
        parts.stream()
                .map(node -> CompletableFuture.supplyAsync(
                        node.tombstoneSweep()::scan, node.environment().loop()::execute))
                .toList()
                .forEach(scan -> scan.join().join());
        RegisterKey first = new RegisterKey("deleted", 0, "");
        awaitTables(tables -> tables.tombstonesAfter(first, FLOORS).stream()
                .noneMatch(row -> row.key().key().startsWith("file-")));
    }

    private void step(String name, int writers, Runnable work) {
        AtomicBoolean running = new AtomicBoolean(true);
        long before = puts.get();
        long began = System.nanoTime();
        List<CompletableFuture<Void>> load = IntStream.range(0, writers)
                .mapToObj(
                        writer -> CompletableFuture.runAsync(() -> putWhile(running), task -> new Thread(task).start()))
                .toList();
        try {
            work.run();
        } finally {
            running.set(false);
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        System.out.printf(
                Locale.ROOT,
                "deletion.%s: %.1f s, %.0f files/s, %.0f other puts/s%n",
                name,
                seconds,
                name.equals("only_puts") ? 0 : FILES / seconds,
                (puts.get() - before) / seconds);
        load.forEach(CompletableFuture::join);
    }

    private void putWhile(AtomicBoolean running) {
        while (running.get()) {
            long number = puts.incrementAndGet();
            bucket("load", number)
                    .putAsync("put-" + number, random(4096), PutOptions.defaults())
                    .join();
        }
    }

    private static void forAllFiles(IntFunction<CompletableFuture<?>> call) {
        Deque<CompletableFuture<?>> window = new ArrayDeque<>();
        for (int file = 0; file < FILES; file++) {
            window.add(call.apply(file));
            if (window.size() == AT_A_TIME) {
                window.remove().join();
            }
        }
        window.forEach(CompletableFuture::join);
    }

    private void skip(Duration time) {
        long then = parts.get(0).environment().loop().time().millis() + time.toMillis();
        for (NodeParts node : parts) {
            Loop loop = node.environment().loop();
            loop.time().advanceTo(then);
            // Otherwise the ballots stay behind until the next reservation, and each put takes two rounds.
            loop.execute(() -> node.environment().clock().observe(then << 16));
        }
    }

    private void awaitTables(Function<Store.Snapshot, Boolean> condition) {
        awaitAll(node -> node.environment().store().read(condition).join());
    }

    private void awaitAll(Predicate<NodeParts> condition) {
        await().atMost(Duration.ofHours(1)).until(() -> parts.stream().allMatch(condition));
    }

    private Bucket bucket(String name, long number) {
        return nodes.get((int) (number % 3)).cluster().bucket(name);
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        ThreadLocalRandom.current().nextBytes(bytes);
        return bytes;
    }

    private void printDisk(String when) {
        Figure.print("deletion.disks." + when + ".megabytes", sizeOf(directory.toFile()) / 1e6);
    }

    /** Files may vanish meanwhile. */
    private static long sizeOf(File file) {
        File[] inside = file.listFiles();
        return inside == null
                ? file.length()
                : Stream.of(inside).mapToLong(MassDeletionFigures::sizeOf).sum();
    }
}
