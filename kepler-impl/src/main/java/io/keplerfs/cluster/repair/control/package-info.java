/**
 * Shows the repair to operators, and follows their commands.
 *
 * <pre>
 * RepairControlClient ··· RepairControlServer (on every member) → PausableJob: ReplicationQueueControl, AntiEntropy, Scrub, ManifestAudit
 * ChunkExplainer   which nodes hold a chunk, and why
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.repair.control;

import org.jspecify.annotations.NullMarked;
