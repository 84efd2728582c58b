/**
 * Keeps a good copy of every needed chunk on each of its owners, and deletes the rest. Nothing here waits for a client.
 *
 * <p>Each job runs on the loop by itself, after a change of view or on a timer. Most of them only find out which owner lacks what.
 * They put a hint into the {@link io.keplerfs.cluster.replication.ReplicationQueue}, and {@link io.keplerfs.cluster.replication.ChunkHandoff}
 * copies the chunk.
 *
 * <pre>
 * a view changes        OwnershipChange    lists the steps
 *
 * the one comparison    AntiEntropy → OwnedPartitions (with whom), Pairing (when, and equal since when)
 *                                   → DigestComparison → DigestClient ··· DigestServer (on the peer)
 *                                                      → RegisterRepair, ReferenceRepair (store what an owner lacks)
 *
 * what relies on it     GarbageCollector   deletes chunks without a reference
 *                       Handover           frees copies on nodes that are no owners
 *                       Drain              leaves the view when the owners hold everything, and have read it (ReplicaCheck)
 *
 * may a node go?        UniqueData         what only this node has. Drain and the next two ask it
 *                       RedundancyCheck    tells whether a node may be stopped → ComparisonDemands (makes owners compare) → MissedWrites
 *                                          → RunningDeliveries (waits for the hints and fast writes of the moment)
 *                       SoleHolders        remembers which members must not be evicted
 *
 * deleted files         TombstoneSweep     removes old tombstones from the registers
 *
 * disk damage           Scrub → CopyRecovery
 *                       LostRegisters (registers without a good copy) → StandIns, LostRegisterIndex
 *
 * manifests             ManifestAudit → VersionChunks (reads manifests), VersionAudit → AuditRpc (asks the owners)
 *                       OldReferenceCheck → UploadNeedCheck (asks the register about references that no audit has renewed)
 *
 * missing data          MissingFileSearch → MissingChunkCheck → VersionChunks, AuditRpc
 *                       SearchDemands (makes all members search), MissingFilesRpc (counts and lists what they have found)
 *
 * operators             RepairControlClient ··· RepairControlServer (on every member) → PausableJob: ReplicationQueueControl, AntiEntropy, Scrub, ManifestAudit
 *                       ChunkExplainer     which nodes hold a chunk, and why
 *                       CopyReporter       what this node lacks and owes, for the event stream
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
 */
@NullMarked
package io.keplerfs.cluster.repair;

import org.jspecify.annotations.NullMarked;
