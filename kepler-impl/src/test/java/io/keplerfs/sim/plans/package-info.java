/**
 * Draws a plan of features, faults and orders from a seed, runs it on whole nodes, and judges the run.
 *
 * <pre>
 * WorldTest, WorldFigures, PairsTest, PlantedWorldBugsTest → Simulation (one run of one Plan)
 *     Feature        names its Workload, if it has calls of its own
 *     FaultInjector  makes each Fault happen, and tells Losses what it destroys
 *     Operator       gives each Order, and acts on every report at once
 *     Invariants     what must hold during the run and after it
 *     Overlaps       which features, faults and orders were in effect together
 * </pre>
 */
@NullMarked
package io.keplerfs.sim.plans;

import org.jspecify.annotations.NullMarked;
