package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Throwables;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the bytes of small files that a node no longer owns, until the file system has them back. */
@Tag("long")
class FreedSpaceTest {
    private static final int FILES = 200;
    private static final int SIZE = 60_000;
    private static final long BYTES = (long) FILES * SIZE;
    private static final Duration WEEK = Duration.ofDays(7);
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path home;

    private final AtomicLong now = new AtomicLong(1_000_000);

    private Path root() {
        return home.resolve("data");
    }

    private DiskStore open() throws IOException {
        return DiskStore.open(new DiskOptions(root(), "node-a", false, Thread::new, 1, UUID::randomUUID, now::get));
    }

    private static void forEachFile(Store store, ObjIntConsumer<Store.Transaction> change) {
        IntStream.range(0, FILES)
                .forEach(i -> LogFixture.write(store, tables -> change.accept(tables, i))
                        .join());
    }

    private static void fill(Store store) {
        forEachFile(store, (tables, i) -> tables.putRegister(row(i, 5, text("file " + i, SIZE))));
    }

    private static int purge(Store store, boolean olderReleases) {
        int all = 0;
        for (int some = 1; some > 0; all += some) {
            some = store.write(tables -> tables.purgeSetAside(WEEK, olderReleases))
                    .join();
        }
        return all;
    }

    private long logBytes() throws IOException {
        return LogFixture.segments(root()).stream()
                .mapToLong(segment -> segment.toFile().length())
                .sum();
    }

    /** What a kill would leave. A copy during which the checkpointer has changed a file is no such state. */
    private Path copyAtOneMoment() {
        return await().atMost(PATIENCE)
                .ignoreExceptionsMatching(vanished -> Throwables.getRootCause(vanished) instanceof NoSuchFileException)
                .until(
                        () -> {
                            List<String> before = files();
                            Path copy = LogFixture.copyOf(root());
                            return before.equals(files()) ? Optional.of(copy) : Optional.<Path>empty();
                        },
                        Optional::isPresent)
                .orElseThrow();
    }

    private List<String> files() throws IOException {
        try (Stream<Path> tree = Files.walk(root())) {
            return tree.map(Path::toFile)
                    .map(file -> file + " " + file.length() + " " + file.lastModified())
                    .toList();
        }
    }

    /** Leaves what release ded580ac would: rows without a time, in a file that cannot shrink. */
    private void setAsideAsOlderRelease() throws IOException, SQLException {
        try (DiskStore store = open()) {
            fill(store);
            forEachFile(store, (tables, i) -> tables.setAsideRegister(key(i)));
        }
        try (SqlConnection sql = MetadataDatabase.connectToChange(root().resolve("meta.db"))) {
            assertThat(sql.update("DELETE FROM settings WHERE name = 'aside since'"))
                    .isOne();
            sql.pragma("auto_vacuum = NONE");
            sql.runToEnd("VACUUM");
        }
    }

    @Test
    void rowsThatWereSetAsideStayForTheirTimeAcrossRestartsAndThenTheFileShrinks() throws IOException {
        try (DiskStore store = open()) {
            assertThat(store.metadata().<Long>read(tables -> tables.sql().number("SELECT * FROM pragma_auto_vacuum")))
                    .as("a new file needs no rewrite")
                    .isEqualTo(2);
            fill(store);
            forEachFile(store, (tables, i) -> tables.setAsideRegister(key(i)));
            // A node that returns learns the time of the cluster.
            now.addAndGet(WEEK.multipliedBy(4).toMillis());
            assertThat(purge(store, true)).isZero();
        }
        try (DiskStore store = open()) {
            now.addAndGet(WEEK.toMillis() - 1);
            assertThat(purge(store, true)).isZero();
            assertThat(Files.size(root().resolve("meta.db"))).isGreaterThan(BYTES);
            now.incrementAndGet();

            assertThat(purge(store, false)).isEqualTo(FILES);

            await().atMost(PATIENCE).until(() -> Files.size(root().resolve("meta.db")) < BYTES / 10);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRowsOfAnOlderReleaseGoAtOnceUnlessTheyMayBeTheLastCopies(boolean mayBeLast) throws Exception {
        setAsideAsOlderRelease();
        try (DiskStore store = open()) {
            LogFixture.put(store, row(1, 6, "stays"));
            if (mayBeLast) {
                assertThat(purge(store, false)).isZero();
                now.addAndGet(WEEK.toMillis());
            }

            assertThat(purge(store, !mayBeLast)).isEqualTo(FILES);

            await().atMost(PATIENCE).until(() -> Files.size(root().resolve("meta.db")) < BYTES / 10);
            LogFixture.put(store, row(2, 6, "later"));
            try (DiskStore killed = LogFixture.reopen(copyAtOneMoment())) {
                assertThat(LogFixture.values(killed).values()).containsExactlyInAnyOrder("stays", "later");
            }
        }
    }

    /** The usual cleaning leaves a segment alone of which more than half is needed. */
    @Test
    void aNodeThatKeepsJustOverHalfOfItsSmallFilesGivesBackTheRest() throws IOException {
        try (DiskStore store = open()) {
            fill(store);
            await().atMost(PATIENCE).until(() -> store.usage().usedBytes() >= BYTES);
            forEachFile(store, (tables, i) -> {
                if (i % 20 >= 11) {
                    tables.removeRegister(key(i));
                }
            });

            store.compact();

            await().atMost(PATIENCE).until(() -> logBytes() < 0.6 * BYTES);
            await().atMost(PATIENCE).until(() -> store.usage().usedBytes() < 0.6 * BYTES);
            assertThat(LogFixture.values(store)).hasSize(FILES * 11 / 20);
        }
    }
}
