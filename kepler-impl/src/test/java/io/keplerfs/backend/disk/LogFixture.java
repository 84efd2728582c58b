package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;

import com.google.common.base.Throwables;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Steps that the tests of the commit log share. */
public final class LogFixture {
    public static final NodeId NODE = new NodeId(new UUID(1, 2));

    /** A disk of this size has segments of 16 KiB. */
    static final long TINY_DISK = 1 << 20;

    private LogFixture() {}

    static RegisterKey key(int i) {
        return new RegisterKey("photos", i % 3, "key-" + i);
    }

    static String text(String begin, int length) {
        return begin + ".".repeat(length - begin.length());
    }

    public static RegisterRow row(int i, long time, String value) {
        Ballot ballot = new Ballot(time, NODE);
        return new RegisterRow(key(i), ballot, ballot, value.getBytes(StandardCharsets.UTF_8), new byte[0]);
    }

    public static CompletableFuture<Boolean> write(Store store, Consumer<Store.Transaction> change) {
        return store.write(tables -> {
            change.accept(tables);
            return true;
        });
    }

    static void put(Store store, RegisterRow row) {
        done(write(store, tables -> tables.putRegister(row)));
    }

    static void remove(Store store, int i) {
        done(write(store, tables -> tables.removeRegister(key(i))));
    }

    /** Runs the cleaner until it has seen that nothing changes. */
    static void clean(DiskStore store) throws IOException {
        int calm = 0;
        while (calm <= LogCleaner.RUNS_REMEMBERED) {
            calm += store.metadata().cleaner().clean() ? 0 : 1;
        }
    }

    /** Runs the pass of the wiper that is due for the deletions up to this time, if there is one. */
    static void wipe(DiskStore store, long untilMillis) throws IOException {
        store.metadata().wiper().request(untilMillis);
        for (int steps = 0; store.metadata().wiper().step(); steps++) {
            if (steps == 10_000) {
                throw new AssertionError("the pass does not end");
            }
        }
    }

    /** Every byte of every file, as one character each. */
    public static String bytesIn(Path directory) throws IOException {
        StringBuilder all = new StringBuilder();
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                all.append(Files.readString(file, StandardCharsets.ISO_8859_1));
            }
        } catch (NoSuchFileException | UncheckedIOException failure) {
            // A running node has moved a file, which may now lie in a folder that was searched already.
            if (Files.isDirectory(directory) && Throwables.getRootCause(failure) instanceof NoSuchFileException) {
                return bytesIn(directory);
            }
            throw failure;
        }
        return all.toString();
    }

    /** Opens a store that is quick, because it syncs nothing. */
    static DiskStore reopen(Path root) throws IOException {
        DiskOptions usual = DiskFixture.withoutCheckpoints(root);
        return DiskStore.open(
                new DiskOptions(root, usual.label(), false, usual.threads(), 1, usual.randomIds(), usual.wallMillis()));
    }

    /** By key. */
    static Map<String, String> values(Store store) {
        return done(store.read(tables -> tables.registersAfter(null, Integer.MAX_VALUE))).stream()
                .filter(row -> row.value().length > 0)
                .collect(Collectors.toMap(
                        row -> row.key().key(), row -> new String(row.value(), StandardCharsets.UTF_8)));
    }

    /** The values that a rebuild finds, by key. */
    static Map<String, String> values(Path source) throws IOException {
        try (OfflineDirectory offline = OfflineDirectory.open(source, 0)) {
            Map<String, String> found = new TreeMap<>();
            for (var entry : offline.contents().entrySet()) {
                if (entry.getKey().fastWrite() == null) {
                    byte[] value =
                            offline.value(entry.getKey(), entry.getValue().get(0));
                    found.put(entry.getKey().key().key(), new String(value, StandardCharsets.UTF_8));
                }
            }
            return found;
        }
    }

    /** The values that a rebuild finds without meta.db. */
    static Map<String, String> readBack(Path root) throws IOException {
        Path copy = copyOf(root);
        for (String part : List.of("meta.db", "meta.db-wal", "meta.db-shm")) {
            Files.deleteIfExists(copy.resolve(part));
        }
        return values(copy);
    }

    static List<String> notes(Path root) throws IOException {
        try (OfflineDirectory offline = OfflineDirectory.open(root, 0)) {
            offline.contents();
            return offline.notes();
        }
    }

    /** What a killed process would leave now. */
    static Path copyOf(Path root) throws IOException {
        Path copy = Files.createTempDirectory(root.getParent(), "copy").resolve("data");
        DiskFixture.copy(root, copy);
        return copy;
    }

    static List<Path> segments(Path root) throws IOException {
        return LogFile.segments(root.resolve(CommitLog.DIRECTORY));
    }

    static void flip(Path file, long at) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) at] ^= 0x10;
        Files.write(file, bytes);
    }

    /** What a padded segment has where a write did not reach the disk. */
    static void zero(Path file, long from, long to) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, (int) from, (int) to, (byte) 0);
        Files.write(file, bytes);
    }

    static void cut(Path file, long length) throws IOException {
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) length));
    }

    /** Every row of every table, and the values and digests. Places in the log are left out, because the cleaner changes them. So is the state of the wiper. */
    static List<String> dump(Store store) {
        List<String> lines = done(store.read(tables -> {
            SqlConnection sql = ((SqlTransaction) tables).sql();
            List<String> rows = new ArrayList<>();
            for (String table : sql.list(
                    "SELECT name FROM sqlite_master WHERE type = 'table'"
                            + " AND name NOT IN ('digests', 'log_segments') ORDER BY name",
                    row -> row.text(1))) {
                List<String> columns = sql.list(
                        "SELECT name FROM pragma_table_info(?) WHERE name <> 'log_position'",
                        row -> "quote(" + row.text(1) + ")",
                        table);
                rows.addAll(sql.list(
                        "SELECT " + String.join(" || ' ' || ", columns) + " FROM " + table + " ORDER BY 1",
                        row -> table + " " + row.text(1)));
            }
            for (DigestKind kind : DigestKind.values()) {
                rows.add(kind + " " + tables.digests(kind, 0, DigestCell.PARTITIONS));
            }
            return rows;
        }));
        lines.removeIf(line -> line.contains(CommitLog.POSITION));
        lines.removeIf(line -> line.startsWith("settings 'wip") || line.startsWith("settings 'deleted since"));
        lines.add("values " + values(store).hashCode());
        return lines;
    }
}
