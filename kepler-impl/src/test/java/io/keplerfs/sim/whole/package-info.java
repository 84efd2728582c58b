/**
 * Runs whole nodes in one thread of virtual time, on disks, a network and clocks that can fail. The packages beside it have the tests.
 *
 * <pre>
 * World              WholeNodes on SimDisks, a FaultyNetwork and a SimMembership, for scripted tests and random runs
 *     SimThreads     runs blocking code, such as a Workload, SimFollowers and SimExpiry
 * ClustersApart      founds clusters for a scripted test. MoveStory, ChangingOwners and IdleCluster build on it
 * </pre>
 */
@NullMarked
package io.keplerfs.sim.whole;

import org.jspecify.annotations.NullMarked;
