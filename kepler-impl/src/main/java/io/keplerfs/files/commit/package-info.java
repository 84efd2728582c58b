/**
 * Commits a change of a key or a bucket to its register.
 *
 * <h2>Forwarding</h2>
 *
 * <p>A write in doubt is forwarded only when it is known not to have happened, and a majority agrees on a ballot above
 * its attempts. If the owner does not respond for about half of the timeout, the sender does the write itself.
 * {@code ForwardedPatience} explains why that is safe.
 *
 * <p>The forwarded put of a version takes three round trips. If the owner has not asked within 400 ms whether the
 * caller still waits, the sender does the put itself, and avoids that owner for 10 s.
 *
 * <h2>Turning versioning on</h2>
 *
 * <p>A put into a bucket without versions replaces the register <i>unseen</i>, that is, without reading it. No such put
 * may win once versioning is on:
 *
 * <ol>
 *   <li>A node puts unseen only while its record of the bucket is younger than 10 s. With an older record it reads the
 *       register. It then reads the bucket again before it replaces a version.
 *   <li>The node that changes the record sends it to all others, and then lifts all clocks above their highest ballot
 *       ({@code BucketChanges}). A put that is still on its way now loses against every new version.
 *   <li>If a node does not answer, the call waits for 15 s, which is 5 s longer than that node trusts its record.
 * </ol>
 *
 * <p>A forced view or damage can lose the record that turned versioning on. So no put is unseen in a cluster whose view
 * was ever forced, nor under a record that descends from a stand-in. A key that already has a version from versioning,
 * a retention or a legal hold keeps its versions even if the record says "off". A fast write of a node that did not
 * know yet becomes one more version.
 *
 * <h2>Copies of bucket records</h2>
 *
 * <p>Every member keeps a copy of each record ({@code BucketRecordCopies}). A member stores the copy when it is told of
 * a change, and also scans for changes every 30 s. The cluster is not redundant until each member has completed a scan.
 * An old copy cannot bring a deleted bucket back, because the tombstone of a bucket is never removed.
 *
 * <h2>Deleting a bucket</h2>
 *
 * <ol>
 *   <li>The delete finds no file, and sets the record to <i>closing</i>. No node trusts its cache for such a record.
 *   <li>It tells all nodes. If one does not answer, it waits until that node's cached record has expired, which takes
 *       10 s.
 *   <li>It writes a <i>notice</i> into each of the first 16 shards: a tombstone under a key that no file can have. The
 *       notices show later that the bucket was deleted, and that its record was not just lost in a forced view.
 *   <li>It lists the bucket again. If it finds no file and the record is unchanged, it writes the tombstone.
 * </ol>
 *
 * <p>A quorum write looks at the record between its commit and its acknowledgement. If the node's cached record is
 * younger than 10 s and shows an open bucket, step 4 can only come later, and the check costs no message. If the bucket
 * is closing, the write opens it again, and the delete fails. If it is deleted, the write fails. A node that cannot
 * read the record continues only if a notice is missing, which proves that the bucket still exists.
 */
@NullMarked
package io.keplerfs.files.commit;

import org.jspecify.annotations.NullMarked;
