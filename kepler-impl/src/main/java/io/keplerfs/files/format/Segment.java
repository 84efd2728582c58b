package io.keplerfs.files.format;

import io.keplerfs.PartInfo;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.replication.ChunkRef;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The chunks that one part or piece gave to a joined file. A long part goes on in the next segment, under the same number.
 *
 * <pre>
 * uint part | text tag | list of (chunk, uint size)
 * </pre>
 *
 * @param part number of the part or piece, from 1
 * @param tag the {@linkplain io.keplerfs.PartInfo#tag() tag} of the part. Empty for a piece
 */
public record Segment(int part, String tag, List<ChunkRef> chunks) {
    public static byte[] toBytes(List<Segment> segments) {
        return new WireWriter()
                .list(segments, (out, segment) -> segment.writeTo(out))
                .toBytes();
    }

    private void writeTo(WireWriter out) {
        out.uint(part)
                .text(tag)
                .list(chunks, (to, chunk) -> to.chunk(chunk.id()).uint(chunk.sizeBytes()));
    }

    public static List<Segment> readAll(WireReader list) {
        return list.list(in ->
                new Segment(in.uint(), in.text(), in.list(from -> new ChunkRef(from.chunk(), from.uint()))));
    }

    public static List<ChunkRef> chunksOf(List<Segment> segments) {
        return segments.stream().flatMap(segment -> segment.chunks().stream()).toList();
    }

    /** The parts that these segments came from. Empty if they came from pieces. */
    public static List<PartInfo> partsOf(List<Segment> segments, Instant modifiedAt) {
        SortedMap<Integer, PartInfo> parts = new TreeMap<>();
        for (Segment segment : segments) {
            PartInfo begun = parts.get(segment.part());
            long bytes =
                    segment.chunks().stream().mapToLong(ChunkRef::sizeBytes).sum()
                            + (begun == null ? 0 : begun.sizeBytes());
            parts.put(segment.part(), new PartInfo(segment.part(), bytes, segment.tag(), Optional.empty(), modifiedAt));
        }
        return parts.values().stream().filter(part -> !part.tag().isEmpty()).toList();
    }
}
