/**
 * Runs whole nodes in one thread of virtual time, while their disks, network, clocks and operators fail.
 *
 * <pre>
 * World              WholeNodes on SimDisks, a FaultyNetwork and a SimMembership, for scripted tests and random runs
 * WorldTest, WorldFigures, PairsTest, PlantedWorldBugsTest → Simulation (one run of one Plan)
 *     Workload       one for each Feature that has calls of its own. FileWorkload notes each call in a KeyHistory
 *     PlannedPool    runs the Pool of sim.pool, where all kinds of change meet on the same files
 *     FaultInjector  makes each Fault happen, and tells Losses what it destroys
 *     Operator       gives each Order, and acts on every report at once
 *     Invariants     what must hold during the run and after it
 *     Overlaps       which features, faults and orders were in effect together
 * </pre>
 */
@NullMarked
package io.keplerfs.sim.whole;

import org.jspecify.annotations.NullMarked;
