/**
 * Shows the metrics of a node and the calls of a cluster in Micrometer. The application adds {@code io.micrometer:micrometer-core} itself.
 *
 * <pre>
 * KeplerMeters → for each registry: MeasureMeters (counters and gauges), CallTimers
 * KeplerObservations → the package observed
 * </pre>
 */
@NullMarked
package io.keplerfs.micrometer;

import org.jspecify.annotations.NullMarked;
