package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.context.ChunkReader;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.Segment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The end of a file's list of chunks, which an append extends: all of a list that is in the manifest, or else its last index chunk. Only
 * a joined file has one, because the chunks of a put are whole.
 *
 * @param offset the first byte of the file that the segments list
 */
record FileTail(List<Segment> segments, long offset) {
    /** Appends leave short chunks. So many cost a reader less than 0.1 s, and still fit into an encrypted manifest. */
    static final int MOST_SHORT_CHUNKS = 200;

    /** A chunk is short below this share of a whole one. So a merge rewrites 50 MB at most. */
    private static final int SHORT_SHARE = 16;

    /** Appends of long chunks leave replaced index chunks behind, which only a new upload frees. */
    private static final int CHUNKS_PER_UPLOAD = 256;

    /** Neighbouring short chunks. */
    record Run(long from, long to, int chunks) {}

    static CompletableFuture<FileTail> of(ChunkReader reader, StoredRange file, Duration timeout) {
        Manifest.Content content = file.manifest().content();
        if (content instanceof Manifest.JoinedTree tree) {
            Manifest.JoinedTree.Index last = tree.indexes().get(tree.indexes().size() - 1);
            return reader.readWhole(last.chunk(), file.pin(), timeout)
                    .thenApply(
                            list -> new FileTail(Segment.readAll(new WireReader(list)), file.end() - last.dataBytes()));
        }
        return completedFuture(
                content instanceof Manifest.Joined joined
                        ? new FileTail(joined.segments(), 0)
                        : new FileTail(List.of(), file.end()));
    }

    /** The runs that the next append merges. Empty while the short chunks are few. */
    List<Run> dueRuns(int chunkBytes, Thresholds thresholds) {
        List<Run> runs = new ArrayList<>();
        long at = offset;
        for (ChunkRef chunk : Segment.chunksOf(segments)) {
            long end = at + chunk.sizeBytes();
            if (chunk.sizeBytes() < chunkBytes / SHORT_SHARE) {
                boolean follows = !runs.isEmpty() && runs.get(runs.size() - 1).to == at;
                Run begun = follows ? runs.remove(runs.size() - 1) : new Run(at, at, 0);
                runs.add(new Run(begun.from, end, begun.chunks + 1));
            }
            at = end;
        }
        runs.removeIf(run -> run.chunks == 1);
        return runs.stream().mapToInt(Run::chunks).sum() > thresholds.directChunks(MOST_SHORT_CHUNKS)
                ? runs
                : List.of();
    }

    /** Whether the next append pins all chunks anew, even if it merges none. */
    boolean endsUpload() {
        return Segment.chunksOf(segments).size() % CHUNKS_PER_UPLOAD == 0;
    }

    ChunkRef lastChunk() {
        List<ChunkRef> last = segments.get(segments.size() - 1).chunks();
        return last.get(last.size() - 1);
    }

    int lastPart() {
        return segments.isEmpty() ? 0 : segments.get(segments.size() - 1).part();
    }
}
