/**
 * Chunks between nodes: new ones to their owners, reads from any good copy, and durable tasks for owners that lack something.
 *
 * <p>An upload needs its chunks. An owner records that as a reference, when it gets a pin, and keeps a chunk as long as there is a
 * reference to it. A double arrow is a call to another node.
 *
 * <pre>
 * put      Upload (package files) → ChunkWriter → ChunkClient.store ⇒ ChunkServer.pin, then put → Store
 * chain    ChunkWriter → ChainSender (Chain, ChainSpeeds) ⇒ ChainServer → ChunkServer.storeNew, and ⇒ the next ChainServer.
 *            Each owner ⇒ ChainSender with its receipt
 * copy     Upload (package files) → StoredChunkPins → ChunkClient.pinStored ⇒ ChunkServer.pinStored → Store
 * get      FileRangeReader (package files) → ChunkFetcher → ChunkClient.get ⇒ ChunkServer.get → Store
 * delete   ReplacedVersionCleanup (package files) → ChunkHandoff.release (→ ReplicationQueue, if an owner is silent)
 *            → ReferenceClient ⇒ ChunkServer.unpin → Store (in steps)
 *
 * an owner lacks a chunk: a put, a get or a repair job finds it
 *          → ChunkHandoff.hint → ReplicationQueue → ChunkHandoff → Bandwidth → ChunkClient.put ⇒ ChunkServer.put → Store
 *          → CopyRates (for people who watch)
 *
 * queue    ReplicationQueue (lanes, CopyWindow) → StoredTasks (rows, backoff), AbsentTargets (expiry), QueueCounts
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.replication;

import org.jspecify.annotations.NullMarked;
