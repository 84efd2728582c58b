package io.keplerfs.files;

import io.keplerfs.replication.ChunkRef;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.util.List;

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
record Segment(int part, String tag, List<ChunkRef> chunks) {
    static byte[] toBytes(List<Segment> segments) {
        return new WireWriter()
                .list(segments, (out, segment) -> segment.writeTo(out))
                .toBytes();
    }

    private void writeTo(WireWriter out) {
        out.uint(part)
                .text(tag)
                .list(chunks, (to, chunk) -> to.chunk(chunk.id()).uint(chunk.sizeBytes()));
    }

    static List<Segment> readAll(WireReader list) {
        return list.list(in ->
                new Segment(in.uint(), in.text(), in.list(from -> new ChunkRef(from.chunk(), from.uint()))));
    }

    static List<ChunkRef> chunksOf(List<Segment> segments) {
        return segments.stream().flatMap(segment -> segment.chunks().stream()).toList();
    }
}
