/**
 * Finds and reports the data of which no node has a good copy.
 *
 * <pre>
 * chunks         MissingFileSearch → MissingChunkCheck → VersionChunks, AuditRpc
 *                SearchDemands (makes all members search), MissingFilesRpc (counts and lists what they have found)
 * registers      LostRegisters (those without a good copy) → StandIns, LostRegisterIndex
 * </pre>
 */
@NullMarked
package io.keplerfs.cluster.repair.loss;

import org.jspecify.annotations.NullMarked;
