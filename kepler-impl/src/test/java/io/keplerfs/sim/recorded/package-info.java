/**
 * Keeps the seeds that a change of the protocol can shift. Tests use {@link io.keplerfs.sim.recorded.RecordedSeeds}, and
 * {@code .ci/record-seeds} starts the {@link io.keplerfs.sim.recorded.SeedRecorder}.
 */
@NullMarked
package io.keplerfs.sim.recorded;

import org.jspecify.annotations.NullMarked;
