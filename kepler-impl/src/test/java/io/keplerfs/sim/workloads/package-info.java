/**
 * Makes the calls of a plan. {@code FileWorkload} notes each of its calls in a {@code KeyHistory}.
 * {@code PlannedPool} runs the callers of {@code sim.pool}.
 */
@NullMarked
package io.keplerfs.sim.workloads;

import org.jspecify.annotations.NullMarked;
