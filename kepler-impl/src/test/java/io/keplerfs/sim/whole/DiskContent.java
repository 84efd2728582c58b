package io.keplerfs.sim.whole;

import io.keplerfs.backend.memory.DiskTables;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Holds the files and tables of one disk, which survive the crashes of its node. */
public final class DiskContent {
    public DiskTables tables = new DiskTables();
    /** The format level that a release must know to open this disk. */
    public int formatLevel = FormatLevel.OLDEST.number();
    /** Bytes by chunk, possibly damaged. A file counts only if its chunk has a row. */
    public final NavigableMap<ChunkId, byte[]> files = new TreeMap<>();

    /** The true hash of each chunk that was stored under a wrong id. It stands for the CRCs of the real store. */
    public final Map<ChunkId, ChunkId> trueHashes = new HashMap<>();

    /** When each chunk was last moved to the trash. It was live on this disk until then. */
    public final Map<ChunkId, Long> collectedNanos = new HashMap<>();

    /** The chunks that compression has examined. Their bytes stay as they are. */
    public final Set<ChunkId> compressed = new HashSet<>();

    /** Whether an undamaged copy would survive a power cut now. */
    public boolean hasGood(ChunkId id) {
        byte[] bytes = files.get(id);
        return bytes != null
                && tables.read(snapshot -> snapshot.chunk(id))
                        .filter(row -> row.state() == ChunkRow.State.LIVE)
                        .isPresent()
                && ChunkId.of(ByteBuffer.wrap(bytes)).equals(id);
    }

    /** Loses rows that are not durable. Files stay, so some have no row afterwards. */
    void cutPower() {
        tables = tables.afterPowerCut();
    }

    /** A snapshot of what is durable. */
    public DiskContent copy() {
        DiskContent copy = new DiskContent();
        copy.restore(this);
        return copy;
    }

    /** Replaces everything by what is durable on the other disk. */
    public void restore(DiskContent snapshot) {
        tables = snapshot.tables.copy();
        files.clear();
        files.putAll(snapshot.files);
        trueHashes.clear();
        trueHashes.putAll(snapshot.trueHashes);
    }

    /** Changes the tables behind the back of the node, and makes that durable. */
    public void alter(Consumer<Store.Transaction> change) {
        DiskTables.Changes changes = new DiskTables.Changes(0);
        tables.change(
                transaction -> {
                    change.accept(transaction);
                    return true;
                },
                changes);
        tables.persist(changes);
    }

    /** Leaves the beginning of a file that was being written during a power cut. */
    void tear(ChunkId id, byte[] bytes, int length) {
        files.putIfAbsent(id, Arrays.copyOf(bytes, length));
    }

    /** Flips one bit of a chunk. Returns an empty value if the chunk is not there. */
    public Optional<ChunkId> rot(ChunkId id, int bit) {
        byte[] bytes = files.get(id);
        if (bytes == null) {
            return Optional.empty();
        }
        byte[] damaged = bytes.clone();
        damaged[bit / 8 % damaged.length] ^= (byte) (1 << bit % 8);
        files.put(id, damaged);
        return Optional.of(id);
    }
}
