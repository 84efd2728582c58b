/**
 * Lets a write happen once in a cluster at format level 6, whose values have no ledger and whose members may run 0.1.0-M8. The first
 * release that no longer speaks that level deletes this package, and the branches that call it. With them go the messages
 * {@code RECALL} and {@code ID_SPENT}, the answer {@code Repeated}, and the prepare of the mode {@code WITHOUT_LEDGER}. The readers of
 * stored values and of their {@code WriteHistory} stay.
 *
 * <pre>
 * memory         remembers                       where                  without it
 * RegisterValue  16 ancestors                    in each value          no retry finds a write that was replaced
 * AcceptedWrites 64 accepted writes              on each owner's disk   a plain put erases all evidence
 * OlderWrites    what that list has dropped      in each owner's heap   a late request happens again, or ends in doubt
 * SpentIds       the ends of changes of paths    in each node's heap    the copy of a declined request changes a later file
 * </pre>
 *
 * <p>An unconditional put sends its accept at once, and replaces any older value unseen. A proposer that is in doubt prepares again, and
 * {@code AtMostOnce} judges the promises of a majority, with what {@code WriteAttempts} remembers of earlier rounds:
 *
 * <ol type="a">
 *   <li>The write is the current value. The proposer writes it back, and reports success.
 *   <li>The write is an ancestor of the current value. The same follows.
 *   <li>A majority may have accepted the write. An owner counts for that if it remembers the write, may have forgotten it, or has not
 *       answered. The proposer waits for all owners, and then reports the write as indeterminate.
 *   <li>No majority can have accepted the write, or the ancestors reach back to before its first attempt and lack it. It continues as a
 *       new write. That is safe because a list of ancestors has no gaps, and an unconditional write begins a new one.
 *   <li>Rule c applies, but the write is unconditional, and another unconditional write has happened since it began. The proposer reports
 *       success, because no caller can tell a write that was never current from one that was replaced at once. That does not apply to a
 *       retry, whose first attempt may still be running.
 * </ol>
 *
 * <p>A request that claims to be a first attempt may be a copy. It counts as a retry if an owner remembers it, or if it is over a second
 * old ({@code LateCopies}). An owner refuses an accept without a prepare for a write that it remembers. A write uses a cached promise only if its condition
 * names one version, or if the ancestors rule it out.
 *
 * <p>Where the promises leave a doubt about a fast write, or an embedded append has an old id, the node asks the owners for their {@code
 * Recollection}. A repeated delete is indeterminate unless {@code DeleteFindings} can tell whether it has found a file.
 *
 * <p>A declined change of a path leaves no trace in its file, so its node tells the id to all others. A node may miss that message. So a
 * request that is older than a second, or than the node's start, changes only a value that is older than its id.
 */
@NullMarked
package io.keplerfs.cluster.register.level6;

import org.jspecify.annotations.NullMarked;
