/**
 * Shows the metrics of a node in Micrometer. The application adds {@code io.micrometer:micrometer-core} itself.
 *
 * <pre>
 * KeplerMeters → for each registry: MeasureMeters (counters and gauges), CallTimers
 * </pre>
 */
@NullMarked
package io.keplerfs.micrometer;

import org.jspecify.annotations.NullMarked;
