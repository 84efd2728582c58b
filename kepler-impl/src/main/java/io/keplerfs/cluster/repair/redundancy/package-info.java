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
 */
@NullMarked
package io.keplerfs.cluster.repair.redundancy;

import org.jspecify.annotations.NullMarked;
