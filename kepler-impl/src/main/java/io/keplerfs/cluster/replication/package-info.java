/**
 * Chunks between nodes: new ones to their owners, reads from any good copy, and durable tasks for owners that lack something.
 *
 * <p>An upload needs its chunks. An owner records that as a reference, when it gets a pin, and keeps a chunk as long as there is a
 * reference to it. A double arrow is a call to another node.
 *
 * <pre>
 * put      Upload (package files) → ChunkWriter → ChunkClient.store ⇒ ChunkServer.pin, then put → ChunkVerifier → Store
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
 *
 * <p>In a chain, an owner answers its predecessor when it no longer needs the buffer, and the coordinator keeps its own
 * buffer until the head has answered. That answer is no receipt. These cases add to
 * docs/internals/protocol.md#receipts:
 *
 * <ul>
 *   <li><b>Hints</b> are no receipts. They may reach a former owner, or be dropped when their target leaves. Their
 *       chunk always has a reference on a member, from which comparisons bring it to the present owners.
 *   <li><b>A fast write</b> has its references on its own node, whose drain waits for them and for the delivery. A node
 *       that drains or has left turns a fast write into an ordinary one.
 *   <li><b>A reader</b> that finds no replica compares views, and begins again if the stage has changed.
 *   <li><b>Early releases</b> had no stage in their receipts, and may have left a chunk on a drained node. So readers also ask
 *       drained nodes that still run.
 * </ul>
 */
@NullMarked
package io.keplerfs.cluster.replication;

import org.jspecify.annotations.NullMarked;
