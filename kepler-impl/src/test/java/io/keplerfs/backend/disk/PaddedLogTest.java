package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.LogFixture.flip;
import static io.keplerfs.backend.disk.LogFixture.notes;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.segments;
import static io.keplerfs.backend.disk.LogFixture.text;
import static io.keplerfs.backend.disk.LogFixture.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.Schema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the commit log has zeros ahead of its groups, and what readers make of them. */
class PaddedLogTest {
    @TempDir
    private Path home;

    private Path root;
    private RecordingDisk disk;
    private DiskStore store;
    private Path segment;

    @BeforeEach
    void open() throws IOException {
        root = home.resolve("data");
        disk = new RecordingDisk(root);
        store = DiskStore.open(DiskFixture.withoutCheckpoints(root), disk);
        segment = segments(root).get(0);
        done(store.markFormatLevel(6));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private long padding() throws IOException {
        return Files.size(segment) - LogFile.unpaddedBytes(segment);
    }

    @Test
    void smallGroupsDoNotChangeTheLengthUntilTheStoreCloses() throws IOException {
        for (int i = 0; i < 20; i++) {
            put(store, row(i, 5, text("small", 4_096)));
            assertThat(segment).hasSize(CommitLog.PADDING_BYTES);
        }

        store.close();

        assertThat(padding()).isZero();
        assertThat(values(root)).hasSize(20);
    }

    @Test
    void aStoreThatIsNotMarkedYetHasNoPadding() throws IOException {
        store.close();
        store = DiskStore.open(DiskFixture.withoutCheckpoints(root), disk);

        put(store, row(1, 5, "one"));

        assertThat(padding()).isZero();
    }

    @Test
    void largeGroupsAreWrittenOnlyOnce() throws IOException {
        for (int i = 0; i < 20; i++) {
            put(store, row(i, 5, text("large", 64 << 10)));
        }

        assertThat(padding()).isZero();
    }

    @Test
    void aDiskWithoutRoomForPaddingTakesTheGroup() throws IOException {
        disk.fail("pad");
        put(store, row(1, 5, "one"));
        assertThat(padding()).isZero();

        disk.fail(null);
        disk.setTotalBytes(1L << 30);
        disk.setFreeBytes(1 << 20);
        put(store, row(2, 5, "two"));

        assertThat(padding()).isZero();
        assertThat(values(LogFixture.copyOf(root))).containsOnlyKeys("key-1", "key-2");
    }

    @Test
    void aRebuildReportsATornGroupButNotThePadding() throws IOException {
        put(store, row(1, 5, "one"));
        Path killed = LogFixture.copyOf(root);
        assertThat(notes(killed)).containsExactly("meta.db is behind the commit log");

        long end = LogFile.unpaddedBytes(segment);
        LogFixture.zero(segments(killed).get(0), end - 3, end);

        assertThat(notes(killed)).anyMatch(note -> note.contains("damaged"));
    }

    @Test
    @Tag("long")
    @Tag("busy")
    void damageInAnyGroupIsRefusedAndInThePaddingIsNot() throws IOException {
        store.close();
        disk.setTotalBytes(LogFixture.TINY_DISK);
        store = DiskStore.open(DiskFixture.withoutCheckpoints(root), disk);
        done(store.markFormatLevel(6));
        put(store, row(1, 5, "one"));
        long last = LogFile.unpaddedBytes(segment);
        put(store, row(2, 5, "two"));
        assertThat(padding()).isPositive();
        Path killed = LogFixture.copyOf(root);
        Path damaged = segments(killed).get(0);
        long start = LogSpan.startOf(LogFile.number(damaged));

        for (long at = 0; at < LogFile.unpaddedBytes(segment) + 10; at++) {
            flip(damaged, at);
            if (at < LogFile.unpaddedBytes(segment)) {
                assertThatThrownBy(() -> LogReplay.check(killed, start, Schema.version()))
                        .as("byte %s", at)
                        .hasMessageContaining("is damaged");
            } else {
                LogReplay.check(killed, start, Schema.version());
            }
            flip(damaged, at);
        }
        LogFixture.zero(damaged, 0, last);
        assertThatThrownBy(() -> LogFixture.reopen(killed).close()).hasMessageContaining("is damaged");
    }
}
