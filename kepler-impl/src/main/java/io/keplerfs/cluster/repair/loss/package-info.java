/**
 * Finds and reports the data of which no node has a good copy.
 *
 * <pre>
 * chunks         MissingFileSearch → MissingChunkCheck → VersionChunks, AuditRpc
 *                SearchDemands (makes all members search), MissingFilesRpc (counts and lists what they have found)
 * registers      LostRegisters (those without a good copy) → StandIns, LostRegisterIndex
 * </pre>
 *
 * <p>A node drops its task to copy a chunk that no member has, so that the task holds up no drain. An empty queue
 * therefore does not prove that all files are whole. {@code MissingFileSearch} supplies that proof from the manifests,
 * because the references of a chunk are lost together with its owners.
 *
 * <ol>
 *   <li>Each owner of a register checks its versions. It asks one owner of each chunk, then all recent owners, then
 *       every member.
 *   <li>A chunk is missing only if every member answers that it has no replica. While a member is silent, the register
 *       stays in doubt, and the node does not report its files as whole.
 *   <li>A version counts only if a majority of the register's owners still has it. So uploads that were never committed
 *       do not count. Parts of multipart uploads are skipped.
 * </ol>
 *
 * <p>A node searches after a member has left the view. Any node that finds a chunk on no member makes all members
 * search, because any file can share that chunk. A node that knows of missing data does the same after every view
 * change, so that new owners take over the report. After a forced view, a chunk may have survived only for another file
 * that shares it. So the search then also restores the references of intact versions.
 */
@NullMarked
package io.keplerfs.cluster.repair.loss;

import org.jspecify.annotations.NullMarked;
