package io.keplerfs.files;

import static io.keplerfs.files.VirtualLog.KEY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.files.content.FileRangeReader;
import io.keplerfs.files.format.ChunkPage;
import io.keplerfs.files.format.InlineTail;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads, copies and removes versions whose last bytes are in their manifest. */
@Tag("long")
class InlineTailTest {

    private static final int IN_CHUNKS = 70_000;

    private static VirtualLog logWithTail(boolean versioned, boolean encrypted) {
        VirtualLog log = new VirtualLog(3, versioned, encrypted);
        List.of(IN_CHUNKS, 100, 0, 100).forEach(log::append);
        return log;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyRangeIsJoinedAndIsReadEvenAfterItsTailHasBecomeAChunk(boolean encrypted) {
        VirtualLog log = logWithTail(false, encrypted);
        FileSnapshot open = log.cluster.await(log.bucket.at(2).snapshotAsync(KEY, GetOptions.defaults()));
        FileInfo copy = log.cluster.await(log.bucket.at(3).copyAsync(KEY, "copy", PutOptions.defaults()));
        long size = log.append(IN_CHUNKS).sizeBytes();

        assertThat(log.cluster.get(2, KEY)).isEqualTo(log.expected(0, size));
        List<Integer> edges = List.of(0, 1, IN_CHUNKS - 1, IN_CHUNKS, IN_CHUNKS + 1, IN_CHUNKS + 150, IN_CHUNKS + 200);
        for (int from : edges) {
            for (int to : edges.subList(edges.indexOf(from) + 1, edges.size())) {
                log.cluster.await(log.bucket
                        .at(3)
                        .joinAsync("range", List.of(Piece.of(copy).withRange(from, to - from)), PutOptions.defaults()));
                assertThat(log.cluster.await(open.readAsync(from, to - from)))
                        .isEqualTo(log.expected(from, to))
                        .isEqualTo(log.cluster.get(1, "range"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVersionOutlivesTheNewerOneWithWhichItSharesItsTail(boolean encrypted) {
        VirtualLog log = logWithTail(true, encrypted);
        List<FileInfo> kept = new ArrayList<>();
        List<FileInfo> removed = new ArrayList<>();
        for (int line = 0; line < 60; line++) {
            (line % 3 == 2 ? removed : kept).add(log.append(2000));
        }
        assertThat(log.bucket.history(KEY).pages()).isNotEmpty();

        removed.forEach(file -> log.bucket.remove(KEY, file.version()));

        for (FileInfo file : kept) {
            assertThat(log.bucket.get(KEY, file.version())).isEqualTo(log.expected(0, file.sizeBytes()));
        }
        assertThat(log.bucket.list(KEY))
                .extracting(version -> version.file().withReceipt(null))
                .containsAll(kept.stream().map(file -> file.withReceipt(null)).toList());
    }

    @Test
    void aRestoreToAnEarlierVersionStoresNoChunkAndTheLogGoesOn() {
        VirtualLog log = logWithTail(true, true);
        FileInfo earlier = log.append(100);
        log.cluster.await(log.send(new byte[5], PutOptions.defaults()));
        long before = log.cluster.liveBytes();

        log.cluster.await(log.bucket.at(2).joinAsync(KEY, List.of(Piece.of(earlier)), PutOptions.defaults()));

        assertThat(log.cluster.liveBytes()).isEqualTo(before);
        long size = log.append(100).sizeBytes();
        assertThat(log.cluster.get(3, KEY)).isEqualTo(log.expected(0, size));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theChunksOfFullTailsAreMerged(boolean encrypted) {
        VirtualLog log = new VirtualLog(1, false, encrypted);
        for (int line = 0; line < 430; line++) {
            log.append(8000);
        }

        assertThat(ChunkPage.of(log.manifest()).get(0).chunksInManifest()).hasSizeLessThan(30);
        assertThat(log.cluster.get(1, KEY)).isEqualTo(log.expected(0, 430 * 8000));
    }

    @Test
    void aDamagedTailIsNotServed() {
        VirtualLog log = logWithTail(false, false);
        Manifest sound = log.manifest();
        Manifest damaged = sound.withTail(new InlineTail(sound.tail().hash(), ByteBuffer.allocate(200), List.of()));
        FileRangeReader reader = new FileRangeReader(
                log.cluster.node(1).parts.chunkReader(),
                damaged,
                new Pin(sound.upload(), VirtualCluster.BUCKET, KEY),
                GetOptions.defaults(),
                () -> CompletableFuture.completedFuture(true),
                0,
                sound.sizeBytes());

        assertThatThrownBy(() -> log.cluster.await(reader.readAll())).hasCauseInstanceOf(CorruptFileException.class);
    }

    @Test
    void storedBytesWithoutAVersionAKeyOrASaltDoNotFollowAnEncryptedFile() {
        VirtualLog log = logWithTail(false, true);
        FileInfo file = log.append(1);
        PutOptions after = PutOptions.ifMatch(file.etag());

        for (PutOptions bad : List.of(
                PutOptions.defaults().withNotes(file.notes().withTag("a 00 ")),
                after.withNotes(Notes.NONE.withTag("a 00 ")),
                after.withNotes(file.notes()))) {
            assertThat(log.cluster.failureOf(log.send(new byte[1], bad.withStoredBytes())))
                    .isInstanceOf(InvalidRequestException.class);
        }
    }
}
