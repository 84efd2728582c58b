package io.keplerfs.backend.disk.log;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.row;

import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.LogFixture;
import io.keplerfs.sim.Figure;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures what registers of 4 KB cost a store, in groups of ten: CPU of its threads, and bytes written (Linux). Properties:
 * {@code files} for each round, {@code rounds}, and {@code ascending=true} for keys in order.
 * With {@code grow=true} no file is deleted, and only puts are measured.
 */
class CommitLogFigures {
    private static final int FILES = Integer.getInteger("files", 30_000);
    private static final boolean SCATTERED = !Boolean.getBoolean("ascending");
    private static final int GROUP = 10;
    private static final int SHARDS = 16;
    private static final byte[] VALUE = DiskFixture.randomBytes(4_096 + 110, 1);

    @TempDir
    private Path home;

    private Path root() {
        return home.resolve("data");
    }

    private static RegisterKey name(int i) {
        int mixed = i * 0x9e3779b1;
        return new RegisterKey(
                "bench",
                Math.floorMod(mixed >> 20, SHARDS),
                "files/" + HexFormat.of().toHexDigits(SCATTERED ? mixed : i));
    }

    private static CompletableFuture<?> change(Store store, int i, UnaryOperator<RegisterRow> step) {
        return LogFixture.write(store, tables -> {
            tables.register(new RegisterKey("bench", name(i).shard(), ""));
            tables.putRegister(step.apply(tables.register(name(i))));
        });
    }

    @Test
    void costsOfSmallFiles() throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.options(root()))) {
            for (int round = 0; round < Integer.getInteger("rounds", 3); round++) {
                round(store, round * FILES);
            }
        }
    }

    private void round(DiskStore store, int first) throws IOException {
        Ballot one = new Ballot(1L << 56, NODE);
        Ballot two = new Ballot(2L << 56, NODE);
        Set<Integer> shards = IntStream.range(0, SHARDS).boxed().collect(Collectors.toSet());
        measure(
                store,
                "put",
                FILES,
                i -> change(store, first + i, row -> new RegisterRow(row.key(), one, one, VALUE, new byte[35], 110)));
        if (Boolean.getBoolean("grow")) {
            return;
        }
        measure(
                store,
                "get",
                FILES,
                i -> store.read(tables -> tables.register(name(first + (int) (i * 7_919L % FILES)))));
        measure(
                store,
                "list.1000",
                200,
                i -> store.read(tables -> tables.registers(RegisterRange.above(
                        "bench", shards, new Fold("", ""), name(first + i * 100).key(), 1_000))));
        measure(
                store,
                "half.delete",
                2 * FILES,
                i -> change(
                        store,
                        first + i / (2 * GROUP) * GROUP + i % GROUP,
                        row -> row.promised().equals(one)
                                ? new RegisterRow(row.key(), two, one, row.value(), row.memory(), 110)
                                : new RegisterRow(row.key(), two, two, new byte[60], new byte[59], 0)));
    }

    private static void measure(DiskStore store, String what, int count, IntFunction<CompletableFuture<?>> call)
            throws IOException {
        long cpu = cpuNanos();
        long bytes = writtenBytes();
        long[] waits = new long[count / GROUP];
        for (int group = 0; group < waits.length; group++) {
            long begun = System.nanoTime();
            IntStream members = IntStream.range(group * GROUP, (group + 1) * GROUP);
            // Calls from inside a transaction form one group.
            boolean reads = what.equals("get") || what.startsWith("list");
            List<CompletableFuture<?>> calls = reads
                    ? members.mapToObj(call).toList()
                    : done(store.write(outer -> members.mapToObj(call).toList()));
            calls.forEach(DiskFixture::done);
            waits[group] = System.nanoTime() - begun;
        }
        store.metadata().checkpoint();
        Arrays.sort(waits);
        Figure.print("log." + what + ".cpu.micros", (cpuNanos() - cpu) / count / 1_000);
        Figure.print("log." + what + ".written.bytes", (writtenBytes() - bytes) / count);
        Figure.print("log." + what + ".p99.millis", waits[waits.length * 99 / 100] / 1_000_000);
        Figure.print("log." + what + ".longest.millis", waits[waits.length - 1] / 1_000_000);
    }

    private static long cpuNanos() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().contains("-store-"))
                .mapToLong(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId()))
                .sum();
    }

    private static long writtenBytes() throws IOException {
        Path io = Path.of("/proc/self/io");
        return Files.exists(io)
                ? Long.parseLong(Files.readString(io).replaceAll("(?s).*\nwrite_bytes: (\\d+).*", "$1"))
                : 0;
    }
}
