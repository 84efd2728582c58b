/**
 * Lets all kinds of change meet on the same files of a simulated cluster, and judges the one history of each file.
 *
 * <pre>
 * Pool               the files, and the meetings of callers on them. Its Surroundings are the plan
 *     Caller         makes each Kind of change through a Bucket, a Tenant wrapper or a Path, and records a Call
 *     Connection     carries the requests of a caller, which are slow, arrive twice, or end with an interrupt or a death
 *     Request            one write of a remote client, alone or in a bulk request, whose definite answers must all be the same
 *     RepeatingProxy     sends copies of requests through any node, at any later time
 *     Sequences          the calls in a row that random meetings rarely make
 *     Watcher        follows the directory of the files with a WatchService
 *     FilePair       two names between which files move, with all their calls
 *     Records        the contents, whose bytes tell which changes they contain
 *     FileModel      says what each call may do, and searches for an order that explains all results
 *     Inspection     reads what is left in the end, and deletes it
 * </pre>
 *
 * <p>After the faults of the plan, more callers run in the healthy cluster. The pool checks these laws:
 *
 * <ul>
 *   <li>Nothing acknowledged disappears, a change happens once, and success is true: One order of all calls on a pair
 *       explains every result under {@code FileModel}. A fast write takes effect no later than its delivery, unless it
 *       is a conflict or its node has replaced it. Kept and held versions exist in the end. A write through a
 *       {@code Path} returns no version id, so the check cannot tell whether a removal took its version. Each removal
 *       therefore excuses one such missing version of that file
 *   <li>A request runs once: A copy of any write may arrive at any later time, through any node, also after a merge or the rise
 *       to level 7. The one order has no place for a second run, and each definite answer is that of the first attempt. Only
 *       a refused id that its caller has since sent as a new write can get the success of that write, and the copy of a move, or the
 *       question for it, can turn from no to yes until that copy is ruled out
 *   <li>Every call ends: In the healthy cluster, no call outlasts the default timeout. None is unavailable, and none
 *       times out with an unknown outcome unless the test has disturbed it. The exceptions are a lost disk, a fault
 *       that has just ended, and damage to a replica that the call may need. A listing or a {@code Path} call may need
 *       the metadata of any file
 *   <li>Nothing is left behind: After the callers' files are deleted, the bucket counts nothing towards a quota, and
 *       can be deleted
 *   <li>All APIs agree: One model judges them all. In the end they read the same bytes, and the watcher has an event
 *       for the last version of each file. If a version was removed or clusters have merged, and the test does not know
 *       the id of the last version, any event for that file counts. {@code PoolOverHttpTest} runs the callers on real
 *       nodes, most of them through the remote client
 * </ul>
 *
 * <p>Each exception that the product needs is a known limitation, or a line of the fault model:
 *
 * <ul>
 *   <li>A destroyed file need not be readable (docs/guarantees.md#all-replicas-lost). The calls on a file are not ordered if its newest
 *       value is on no disk (docs/guarantees.md#two-disks-lost), or if it changed during a merge (docs/guarantees.md#suspending-events)
 *   <li>A call may fail in an outage (docs/guarantees.md#two-owners-down), or if it needs a replica that repair cannot use (docs/operating/failures.md#missing-data)
 *   <li>A fast write may lose, and become a conflict (docs/guarantees.md#fast-writes)
 *   <li>Before the rise to format level 7, a second answer may differ, and the copy of a refused request or a fast write may run. So
 *       may any copy that meets a merge (docs/guarantees.md#retries)
 * </ul>
 *
 * <p>It also checks that no keystream is used twice, and that no existing file loses the references to its chunks.
 */
@NullMarked
package io.keplerfs.sim.pool;

import org.jspecify.annotations.NullMarked;
