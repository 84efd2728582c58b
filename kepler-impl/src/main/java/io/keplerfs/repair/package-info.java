/**
 * Keeps a good copy of every needed chunk on each of its owners, and deletes the rest. Nothing here waits for a client.
 *
 * <p>Each job runs on the loop by itself, after a change of view or on a timer. Most of them only find out which owner lacks what.
 * They put a hint into the {@link io.keplerfs.replication.ReplicationQueue}, and {@link io.keplerfs.replication.ChunkHandoff}
 * copies the chunk.
 *
 * <pre>
 * a view has settled    Rebalance          queues this node's chunks for their new owners
 *                       ReferenceFetcher   reads the references of the earlier owners, before anything is collected
 *                       DrainCompletion    waits until the owners hold everything, then leaves the view
 *
 * collection            GarbageCollector → OwnerSurvey → HoldingsRpc (asks the other owners)
 *                                        → SurplusCopyCollector (copies on nodes that are no owners)
 *                       TombstoneSweep     removes old tombstones from the registers
 *
 * comparison of owners  AntiEntropy → DigestComparison → DigestClient ··· DigestServer (on the other owner)
 *                                                      → AntiEntropyImport (stores what this node lacks)
 *
 * disk damage           Scrub → CopyRecovery
 *
 * manifests             ManifestAudit → VersionChunks (reads manifests), VersionAudit → AuditRpc (asks the owners)
 *                       OldReferenceCheck → UploadNeedCheck (asks the register about references that no audit has renewed)
 *
 * operators             RepairControlClient ··· RepairControlServer (on every member) → PausableJob: ReplicationQueueControl, AntiEntropy, Scrub, ManifestAudit
 *                       ChunkExplainer → HoldingsRpc
 *                       CopyReporter       what this node lacks and owes, for the event stream
 * </pre>
 *
 * <p>A chunk dies in this order. Times are in {@link io.keplerfs.repair.RetentionTimes}.
 *
 * <ol>
 *   <li>Its file is overwritten or deleted, and {@code files.ReplacedVersionCleanup} has its references released at their owners.
 *       If a message is lost, {@code OldReferenceCheck} later finds the old reference and asks the register.
 *   <li>An hour later {@code GarbageCollector} asks the other owners. If a majority knows no live reference, the chunk
 *       moves to the trash. An upload of the same content still brings it back.
 *   <li>A day later {@code GarbageCollector} deletes its file.
 * </ol>
 */
@NullMarked
package io.keplerfs.repair;

import org.jspecify.annotations.NullMarked;
