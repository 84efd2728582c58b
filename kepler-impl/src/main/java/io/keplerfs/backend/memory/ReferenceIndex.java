package io.keplerfs.backend.memory;

import com.google.common.collect.ForwardingNavigableMap;
import io.keplerfs.backend.memory.MemoryTables.IdAt;
import io.keplerfs.backend.memory.MemoryTables.ReferenceId;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps references in the order of their chunks, and finds them by their upload and by their age too. Only put and remove may
 * change it.
 */
final class ReferenceIndex extends ForwardingNavigableMap<ReferenceId, Reference> {
    private final NavigableMap<ReferenceId, Reference> byChunk = new TreeMap<>();
    private final Map<VersionId, SortedMap<ChunkId, Reference>> byUpload = new HashMap<>();
    private final Map<Reference.State, NavigableMap<IdAt<ReferenceId>, Reference>> byAge =
            new EnumMap<>(Reference.State.class);
    /** Number of live references of each chunk that has any. */
    private final Map<ChunkId, Integer> live = new HashMap<>();

    ReferenceIndex() {
        for (Reference.State state : Reference.State.values()) {
            byAge.put(state, new TreeMap<>());
        }
    }

    @Override
    protected NavigableMap<ReferenceId, Reference> delegate() {
        return byChunk;
    }

    @Override
    public @Nullable Reference put(@Nullable ReferenceId key, @Nullable Reference value) {
        ReferenceId id = Objects.requireNonNull(key);
        Reference reference = Objects.requireNonNull(value);
        Reference before = remove(id);
        byChunk.put(id, reference);
        byUpload.computeIfAbsent(id.upload(), first -> new TreeMap<>()).put(id.chunk(), reference);
        in(reference.state()).put(new IdAt<>(reference.sinceMillis(), id), reference);
        count(reference, 1);
        return before;
    }

    private NavigableMap<IdAt<ReferenceId>, Reference> in(Reference.State state) {
        return Objects.requireNonNull(byAge.get(state));
    }

    private void count(Reference reference, int more) {
        if (reference.isLive()) {
            live.merge(reference.chunk(), more, (old, added) -> old + added == 0 ? null : old + added);
        }
    }

    @Override
    public void putAll(Map<? extends ReferenceId, ? extends Reference> more) {
        standardPutAll(more);
    }

    @Override
    public @Nullable Reference remove(@Nullable Object key) {
        Reference before = byChunk.remove(key);
        if (before != null) {
            byUpload.computeIfPresent(before.pin().upload(), (upload, references) -> {
                references.remove(before.chunk());
                return references.isEmpty() ? null : references;
            });
            in(before.state()).remove(new IdAt<>(before.sinceMillis(), ReferenceId.of(before)));
            count(before, -1);
        }
        return before;
    }

    /** Whether the chunk has a live reference. */
    boolean isLive(ChunkId chunk) {
        return live.containsKey(chunk);
    }

    /** References of an upload, in the order of their chunks. */
    Collection<Reference> of(VersionId upload) {
        return byUpload.getOrDefault(upload, Collections.emptySortedMap()).values();
    }

    /** References in this state, the oldest first. */
    Collection<Reference> oldestFirst(Reference.State state) {
        return in(state).values();
    }
}
