package io.keplerfs.backend.memory;

import io.keplerfs.backend.memory.MemoryTables.CellId;
import io.keplerfs.backend.memory.MemoryTables.ReferenceId;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.ChunkId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Sums the items of the partitions in question, each time anew, because tables in memory are small. */
final class MemoryDigests {
    private MemoryDigests() {}

    static SortedMap<Integer, Digest> roots(MemoryTables tables, DigestKind kind, int from, int to) {
        SortedMap<Integer, Digest> roots = new TreeMap<>();
        items(tables, kind, from, to)
                .forEach(item -> roots.merge(item.getKey().partition(), item.getValue(), Digest::plus));
        return roots;
    }

    static List<Digest> cells(MemoryTables tables, DigestKind kind, int partition) {
        List<Digest> cells = new ArrayList<>(Collections.nCopies(DigestCell.PER_PARTITION, Digest.ZERO));
        items(tables, kind, partition, partition + 1)
                .forEach(item -> cells.set(
                        item.getKey().number(),
                        cells.get(item.getKey().number()).plus(item.getValue())));
        return cells;
    }

    private static Stream<Map.Entry<DigestCell, Digest>> items(MemoryTables tables, DigestKind kind, int from, int to) {
        return kind == DigestKind.REGISTERS
                ? registers(tables, from * DigestCell.PER_PARTITION, to * DigestCell.PER_PARTITION)
                        .map(item -> Map.entry(DigestCell.at(kind, item.getKey().cell()), item.getValue()))
                : references(tables, from * DigestCell.PER_PARTITION, to * DigestCell.PER_PARTITION)
                        .map(reference -> Map.entry(
                                DigestCell.of(reference.chunk()),
                                Digest.of(
                                        reference.chunk(),
                                        reference.pin().upload(),
                                        isLive(tables, reference.chunk()))));
    }

    /** The digests of the registers in the cells of these indexes. */
    static Stream<Map.Entry<CellId, Digest>> registers(MemoryTables tables, int fromCell, int toCell) {
        return tables
                .byCell
                .subMap(CellId.firstOf(fromCell), CellId.firstOf(Math.max(fromCell, toCell)))
                .entrySet()
                .stream();
    }

    /** Live references in the cells of these indexes. Cells follow each other as chunk ids do. */
    static Stream<Reference> references(MemoryTables tables, int fromCell, int toCell) {
        ReferenceId first =
                new ReferenceId(DigestCell.at(DigestKind.CHUNKS, fromCell).firstChunk(), ReferenceId.LOWEST);
        return MemorySnapshot.stream(tables.references.tailMap(first))
                .takeWhile(reference -> DigestCell.of(reference.chunk()).index() < toCell)
                .filter(Reference::isLive);
    }

    private static boolean isLive(MemoryTables tables, ChunkId id) {
        MemoryTables.StoredBytes chunk = tables.chunks.get(id);
        return chunk != null && chunk.isLive();
    }
}
