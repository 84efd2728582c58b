/**
 * Runs whole nodes in one thread of virtual time, while their disks, network, clocks and operators fail.
 *
 * <pre>
 * WholeNodeTest, WholeNodeFigures → SeedRuns → WholeSimulation (one run of one seed)
 *     WholeNode          production wiring on a SimDisk (its DiskContent survives crashes), FaultyNetwork and SimMembership
 *     RandomClient       reads and writes, and notes each call in a KeyHistory
 *     FaultInjector      crashes, cuts, slows and corrupts
 *     ClusterInvariants  what must hold during the run and after it
 * PlantedNodeBugsTest → WholeSimulation, with one PlantedNodeBug and the faults that bring it out
 * MembersSimulationTest, MembersFigures, PlantedMemberBugsTest → MembersSimulation (one run of one seed)
 *     RandomOperator     joins, drains, shrinks, cancels and evicts, and wipes the nodes that may go
 *     MemberFaults       pauses coordinators, flips bits, shrinks disks and sets clocks
 *     RandomBuckets      re-creates a bucket, and changes the settings of another one
 *     LedgerClient       reads and writes, and holds each answer against the FileLedger
 * </pre>
 */
@NullMarked
package io.keplerfs.sim.whole;

import org.jspecify.annotations.NullMarked;
