/**
 * Tells whether a node may be stopped or evicted.
 *
 * <pre>
 * UniqueData        what only this node has. Drain and the next two ask it
 * RedundancyCheck   tells whether a node may be stopped → ComparisonDemands (makes owners compare) → MissedWrites
 *                   → RunningDeliveries (waits for the hints and fast writes of the moment)
 * SoleHolders       remembers which members must not be evicted
 * CopyReporter      what this node lacks and owes, for the event stream
 * </pre>
 *
 * <p>A demanded comparison leaves no register out. If the owner must refuse a value because it has promised a higher
 * ballot, it waits 250 ms for the write of that ballot. If none arrives, it writes the value again.
 *
 * <p>Doubts are kept only in memory, because a node that restarts doubts all owners. If a node outside the view has
 * sent writes to an owner, the check needs its answer too. When it is dead, that owner doubts all owners. So a cluster
 * in which such a node stops every few seconds is seldom redundant.
 */
@NullMarked
package io.keplerfs.cluster.repair.redundancy;

import org.jspecify.annotations.NullMarked;
