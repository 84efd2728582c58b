/**
 * Keeps a good copy of every needed chunk on each of its owners, and deletes the rest. Nothing here waits for a client.
 *
 * <p>Each job runs on the loop by itself, after a change of view or on a timer. Most of them only find out which owner lacks what.
 * They put a hint into the {@link io.keplerfs.cluster.replication.ReplicationQueue}, and {@link io.keplerfs.cluster.replication.ChunkHandoff}
 * copies the chunk.
 *
 * <pre>
 * control      what operators see and order
 * ownership    what a node does when the view changes, and the drain
 * redundancy   whether a node may be stopped
 * loss         data of which no node has a good copy
 * audit        the periodic checks of all manifests and chunks
 * space        deletes what is not needed, and compresses the rest
 * compare      the one comparison of owners, on which the others rely:
 *              AntiEntropy → OwnedPartitions (with whom), Pairing (when, and equal since when)
 *                          → DigestComparison → DigestClient ··· DigestServer (on the peer)
 *                                             → RegisterRepair, ReferenceRepair (store what an owner lacks)
 * context      what these share
 * </pre>
 *
 * <p>A chunk dies in this order. Times are in {@link io.keplerfs.cluster.repair.context.RetentionTimes}.
 *
 * <ol>
 *   <li>Its file is overwritten or deleted, and {@code files.ReplacedVersionCleanup} has its references released at their owners.
 *       If a message is lost, {@code OldReferenceCheck} later finds the old reference and asks the register.
 *   <li>An hour later {@code GarbageCollector} waits for a comparison with the other owners. If a majority knows no live reference, the chunk
 *       moves to the trash. An upload of the same content still brings it back.
 *   <li>A day later {@code GarbageCollector} deletes its file.
 * </ol>
 *
 * <p>Repair yields bandwidth ({@code Bandwidth}) and CPU ({@code CatchUpPace}) to clients, so a node that returns to a
 * busy cluster catches up slowly. What a node serves to new owners does not count against its limit. An operator's
 * pause or throttle ends with the process, so that nobody forgets a cluster that does not heal.
 */
@NullMarked
package io.keplerfs.cluster.repair;

import org.jspecify.annotations.NullMarked;
