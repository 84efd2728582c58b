/**
 * Checks all manifests and chunks of this node, each in the rounds of a {@code PeriodicWalk}, and has lost copies replaced.
 *
 * <pre>
 * manifests      ManifestAudit → VersionChunks (reads manifests), VersionAudit → AuditRpc (asks the owners)
 *                OldReferenceCheck → UploadNeedCheck (asks the register about references that no audit has renewed)
 * chunks         Scrub → CopyRecovery
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.repair.audit;

import org.jspecify.annotations.NullMarked;
