/**
 * Runs an application with an embedded node on a platform that takes its instances for stateless. Nobody gives the cluster an order.
 *
 * <pre>
 * PlatformTest, PlatformFigures, PlantedPlatformBugsTest → PlatformRun (one run of one PlatformPlan)
 *     Pipeline      plays each Scene: a deploy, a change of scale or an accident
 *     Platform      starts, stops and kills each Instance, and hands out disks and addresses
 *     SeedDatabase  has the table in which the instances find each other, and its faults
 *     Traffic       writes and reads files, and knows which must exist
 *     Judge         checks each Law
 * </pre>
 */
@NullMarked
package io.keplerfs.sim.platform;

import org.jspecify.annotations.NullMarked;
