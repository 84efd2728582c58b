package io.keplerfs.cluster.replication;

import io.keplerfs.values.ChunkId;

/**
 * A chunk, as a manifest names it.
 *
 * @param id hash of its bytes
 * @param sizeBytes number of its bytes
 */
public record ChunkRef(ChunkId id, int sizeBytes) {}
