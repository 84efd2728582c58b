/**
 * One compare-and-set register per key, replicated to its owners with CASPaxos. It holds the manifests of files, the
 * records of buckets and the views of the cluster.
 *
 * <pre>
 * proposer (any node):   Registers → RegisterWrite (LedgerEntries), RegisterRead, Listing → AcceptorClient → owners
 *                          WriteQueues (turns of one key) → WriteTask, WriteRoute (lets another node take over)
 *                          HybridClock (makes ballots), PromiseCache, OwnPromise, NewKeyGuess (save a round trip), Round (counts answers),
 *                          AcceptSender (sends a value or its delta)
 *                          ChangeScan → ChangeBatch, ChangeCursor (what has changed in a bucket)
 *                          BulkOffer (late accepts of many registers)
 * owner:                 AcceptorServer → Acceptor (rules) → Store
 *                          OwnershipStageGate (refuses old stages), BallotFloor, WriteHistory, LocalListing
 *                          DamagedRegisters (replaces damaged rows) → Registers
 *                          FeedFilter (prefixes of a feed), FeedWakeups → PrefixListeners (who waits for a change)
 * all members:           repair → TombstoneRemovalRpc → Store
 * owners of a key:       OwnerLookup → OwnerSets, implemented by view.Views
 * on the wire:           RegisterRequest, RegisterAnswer
 * on disk:               RegisterValue, Ledger, WriteHistory
 * format level 6:        the package level6
 * </pre>
 *
 * <p>The rules are in docs/internals/protocol.md.
 *
 * <h2>The change feed</h2>
 *
 * <ul>
 *   <li>If an owner reports a ballot above the one that the feed has read, the feed writes the current value again.
 *       That write in doubt can then never happen behind the cursor.
 *   <li>A register that moves keeps its stamp. When ownership has changed, all owners are read from the lowest position
 *       of the cursor ({@code ChangeCursor}).
 *   <li>The floor inherits the stamp of a removed tombstone. An older cursor has missed a delete, and fails.
 *   <li>To notice a restored cluster, the cursor keeps the marks of up to five owners, its <i>witnesses</i>. An owner
 *       first tells its mark to other members. So if only that owner is restored, the others notice it. It then becomes
 *       a new member, and is no witness any more.
 *   <li>If a witness does not know its mark, the cluster was restored and the cursor fails. But if another witness
 *       knows its own mark and an owner is unreachable, the scan is only unavailable, because that owner may know that
 *       just one node was restored. If no witness can be reached, everything is read again.
 *   <li>A cursor also fails if its stage is ahead of the owners', or from before a forced view.
 * </ul>
 *
 * <p>A scan can name prefixes. Each owner then looks at up to 4,096 stamps, and returns the matching registers and the
 * last stamp that it has looked at. So the cursor keeps advancing while only other keys change.
 *
 * <ul>
 *   <li>Advancing a cursor needs a new mark, which costs an fsync. So without a match, the owner returns the stamp only
 *       after 128 other keys, or if the stamp is a minute ahead of the cursor.
 *   <li>A floor always matches, because the tombstones that it stands for may have matched.
 *   <li>A file system that watches a directory adds its prefix before it lists it. If a running scan lacks that prefix,
 *       it is repeated from the same cursor ({@code ChangeSubscription}).
 * </ul>
 *
 * <p>A subscriber can also wait for up to ten seconds, and an owner wakes it when a matching key changes
 * ({@code FeedWakeups}). So a quiet subscriber costs each owner one query in ten seconds, and a lost wake-up delays a
 * change by at most that time.
 */
@NullMarked
package io.keplerfs.cluster.register;

import org.jspecify.annotations.NullMarked;
