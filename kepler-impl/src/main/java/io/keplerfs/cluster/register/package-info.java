/**
 * One compare-and-set register per key, replicated to its owners with CASPaxos. It holds the manifests of files, the
 * records of buckets and the views of the cluster.
 *
 * <pre>
 * proposer (any node):   Registers → RegisterWrite (AtMostOnce), RegisterRead, Listing → AcceptorClient → owners
 *                          WriteQueues (turns of one key) → WriteTask, WriteRoute (lets another node take over)
 *                          HybridClock (makes ballots), PromiseCache, OwnPromise (save a round trip), Round (counts answers),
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
 * on disk:               RegisterValue, WriteHistory
 * </pre>
 *
 * <p>The rules are in docs/internals/protocol.md.
 */
@NullMarked
package io.keplerfs.cluster.register;

import org.jspecify.annotations.NullMarked;
