package io.keplerfs.files.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Notes;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HistoryPagingTest {

    private long ids;

    private StoredVersion version(int noteBytes) {
        VersionId id = new VersionId(new UUID(1, ++ids));
        Notes notes = Notes.NONE.with("ballast", "x".repeat(noteBytes));
        return new StoredVersion(
                id, true, Manifest.marker(id, new WriteTime(0, 0, false)).withNotes(notes));
    }

    private HistoryPage page(int bytes) {
        return HistoryPage.of(
                new VersionId(new UUID(2, ++ids)), new ChunkRef(ChunkId.of(ByteBuffer.allocate(0)), bytes), List.of());
    }

    private History history(int versions, int noteBytes, List<HistoryPage> pages) {
        List<History.Item> items = new ArrayList<>();
        while (items.size() < versions) {
            items.add(version(noteBytes));
        }
        items.addAll(pages);
        return new History(items);
    }

    private static int bytesOf(List<History.Item> items) {
        return items.stream()
                .mapToInt(item -> item instanceof HistoryPage page
                        ? page.chunk().sizeBytes()
                        : HistoryFormat.sizeOf((StoredVersion) item))
                .sum();
    }

    private History closed(History history) {
        List<History.Item> moving = new HistoryPaging(history).nextPage();
        int at = moving.isEmpty() ? -1 : history.items().indexOf(moving.get(0));
        return at < 0 ? history : closed(history.replace(at, at + moving.size(), List.of(page(bytesOf(moving)))));
    }

    @Test
    void aLargeRunBecomesSmallPagesAndTheRecentVersionsStay() {
        History history = closed(history(1200, 100, List.of()));

        assertThat(history.pages()).allMatch(page -> page.chunk().sizeBytes() <= 24 << 10);
        assertThat(history.versions().count()).isBetween(10L, 50L);
    }

    @Test
    void largeVersionsShareAPage() {
        assertThat(closed(history(13, 16 << 10, List.of())).pages()).hasSize(1);
    }

    @Test
    void anOpenPageIsClosedAsOne() {
        HistoryPage open = page(16 << 10);
        History history = history(1, 0, List.of(page(16 << 10), open, page(16 << 10)))
                .replace(open, history(90, 100, List.of()).items());

        assertThat(closed(history).pages()).hasSize(3);
    }

    @Test
    void pagesGrowWithTheirList() {
        History history = history(300, 100, Collections.nCopies(2000, page(100 << 10)));

        assertThat(closed(history).pages()).hasSize(2000);
    }

    @Test
    void aKeyAtItsLimitLeavesRoomForAnOpenPage() {
        List<HistoryPage> pages = new ArrayList<>();
        History run = history(1, 30 << 10, List.of());
        History front = history(1, 0, List.of());
        // The smallest pages that puts make: each as large as the list before it, less one run that did not fit.
        for (long bytes = 0;
                bytes < HistoryPaging.MOST_PAGED_BYTES;
                bytes += pages.get(pages.size() - 1).chunk().sizeBytes()) {
            int room = Math.min(HistoryPaging.MOST_PAGE_BYTES, 117 * pages.size());
            pages.add(page(Math.max(16 << 10, room - bytesOf(run.items()))));
        }
        History full = front.replace(1, 1, pages);

        assertThat(new HistoryPaging(full).isFull()).isTrue();
        assertThat(new HistoryPaging(full.replace(pages.get(pages.size() - 1), List.of())).isFull())
                .isFalse();
        assertThat(HistoryFormat.toBytes(full, VersionId.NONE, 0).length)
                .isLessThan(HistoryWriter.MOST_BYTES - HistoryPaging.MOST_PAGE_BYTES - HistoryPaging.MOST_OLDER_BYTES);
    }

    @Test
    void onlyThePutThatCrossesTheLimitAndOverdueOnesMoveVersions() {
        assertThat(duePuts(14, 4 << 10, 0)).containsExactly(7, 13, 14);
        assertThat(duePuts(7, 16 << 10, 0)).containsExactly(5, 7);
        assertThat(duePuts(20, 4 << 10, 100)).containsExactly(17);
    }

    private List<Integer> duePuts(int most, int noteBytes, int pages) {
        return IntStream.rangeClosed(1, most)
                .filter(versions -> new HistoryPaging(history(versions, noteBytes, Collections.nCopies(pages, page(1))))
                        .isDueAfterPut())
                .boxed()
                .toList();
    }
}
