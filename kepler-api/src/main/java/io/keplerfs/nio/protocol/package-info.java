/**
 * The rules by which the file systems of several processes share a bucket: {@code AtomicMoves} with their {@code MoveClaim},
 * {@code FileLocks} with their {@code LockFile}, and the {@code FileNotes} that hold attributes. It knows keys, and no paths.
 *
 * <p>This package is no API, and the module does not export it.
 *
 * <p>If a bucket cannot give a call the meaning that it has on a disk, the call throws. Renaming a directory with
 * entries is an example, because no write covers several keys. All other calls consist of conditional writes of single
 * keys, and each condition names the version that the call has looked at.
 *
 * <h2>Directories and lookups</h2>
 *
 * <p>A directory exists while it has files or a <i>marker</i>, an empty file with the directory's name. Two callers
 * that delete the last two files cannot tell that they empty the directory. So each writes the marker first. A
 * directory with more than 32 keys gets none yet, because programs that list a prefix through {@code Bucket} may not
 * expect one. It can vanish for a moment only if all these keys are deleted at once.
 *
 * <p>A file system caches no lookup. If it trusted for a few seconds that a directory exists, as an NFS client does, a
 * new file could bring back a directory long after its delete. So opening a new file costs two reads and a listing,
 * which share one round trip.
 *
 * <ul>
 *   <li><b>One key proves that a directory exists.</b> The file system reads the marker, or a key that it has seen in
 *       that directory, and lists only if that key is gone. It remembers which key to read, and never the answer
 *       ({@code LookupHints}).
 *   <li><b>Only a listing proves that a name is no directory.</b> Only a name without a file needs it. An open or a
 *       move sends it along with its other reads if the previous such call has found no file, and otherwise waits to
 *       see whether it is needed.
 *   <li><b>A delete needs a marker that is not older than its file.</b> Otherwise the directory may have been deleted,
 *       and have come back with that file alone. So the delete reads the marker again if the file is versioned, or less
 *       than a second old by the client's clock.
 * </ul>
 *
 * <h2>Moves and deletes</h2>
 *
 * <p>A transaction over two registers would be a new protocol. So a mover <i>claims</i> the source with a note, copies
 * it, and deletes it ({@code MoveProtocol}). The move takes effect with the copy. The price is three writes for a move,
 * and a note that stays on the moved file. A fourth write could remove the note, but every follower would see that as a
 * change. The move is also atomic only for file systems: the reads of {@code Bucket}, HTTP and S3 may show both
 * names for a moment. A move without {@code ATOMIC_MOVE} within a bucket takes the same steps. A copy and a delete
 * would save two round trips, but the loser of a race would leave a second copy of the file.
 *
 * <ul>
 *   <li><b>Other changes respect claims.</b> A delete, an append or a partial write is refused if the version has an
 *       open claim. Its sender then completes the move. From format level 7 on, the node makes a put wait for the
 *       move too. {@code Bucket.delete} and fast writes ignore claims.
 *   <li><b>A version that comes back has no claim.</b> The commit that removes the newest version of a key also removes
 *       the claim of the next one. A slow mover deletes only a source that still has the note.
 *   <li><b>A claim that was given up starts no copy.</b> The node checks that when it reads the source
 *       ({@code FileJoiner}), so a copy that is already past that read still commits. So if the target was a new name,
 *       the mover checks after giving up whether another caller has made the copy.
 *   <li><b>The copy to a new name is ruled out before its claim ends,</b> because the name may become free again. That
 *       costs one write, needs format level 7, and concerns only a move that is given up or taken over.
 *   <li><b>A void copy proves no move.</b> A copy to a new name that has found a later claim on its source is undone.
 *       The owners still remember it, so their answer counts only if the source has no such claim.
 *   <li><b>A claim in doubt is given up.</b> After many other writes of the target, or one put below format level 7,
 *       the owners may be unable to tell whether the copy has happened. Deleting the source could then lose its only
 *       content.
 *   <li><b>The claim of a crashed mover is completed, not cancelled,</b> because nothing can stop a copy that is on its
 *       way. But a mover with the same new target may replace a claim that it has watched for 4.4 s. Both copies need
 *       the target to be absent, so only one succeeds.
 * </ul>
 *
 * <h2>Locks and reservations</h2>
 *
 * <p>A <i>reservation</i> keeps a name for a writer that has opened it with {@code CREATE_NEW}, which costs up to four
 * round trips. It has a hidden key, because S3 clients, webhooks and older instances would take a placeholder under the
 * file's own key for a half-written file.
 *
 * <p>Locks and reservations are <i>leases</i>: files that are renewed every 5 s, and deleted at their release. A waiter
 * replaces a version that it has watched for 16.5 s ({@code Takeover}). A lease has one holder. So between file
 * systems, shared locks and locks of a region are exclusive and cover the whole file. A holder that has lost its lease
 * cannot overwrite its successor, because it stores only over the version that it has seen.
 *
 * <p>Nodes do not protect a lock file from a delete, because a refusal would make {@code aws s3 sync --delete} fail. A
 * fencing token outlives its file, so it shows whether a lock was released, or its file was deleted by somebody else.
 * The holder of a lock raises the token to the next multiple of 65,536 with each renewal, and adds 1 when it releases
 * the lock. A waiter that finds no file learns the token from a refused put. If that is a multiple of 65,536, the lock
 * is still held, and the waiter watches the token as it would watch the file ({@code SharedLease}). The holder writes
 * the file again under its token, which fails if anybody has held the lock since.
 *
 * <p>A reservation has no token, because a token keeps a tombstone for ever. Its writer checks that it still holds the
 * reservation, and then stores the file on the condition that it is absent ({@code NewFile}).
 *
 * <h2>Watching</h2>
 *
 * <p>The change feed has only the latest state of a key. So a {@code WatchKey} remembers the entries of its directory,
 * to tell a new file from a changed one. That costs a listing and memory for each watched directory, and nothing in the
 * protocol. A delete and a new file of the same name can still look like one change. A watcher that asks only for
 * creations therefore gets every write, because a needless event does less harm than a file that stays in an inbox.
 */
@NullMarked
package io.keplerfs.nio.protocol;

import org.jspecify.annotations.NullMarked;
