/**
 * Shows the metrics of a node and the calls of a cluster in Micrometer. The application adds {@code io.micrometer:micrometer-core} itself.
 *
 * <pre>
 * KeplerMeters → for each registry: MeasureMeters (counters and gauges), CallTimers
 * KeplerObservations → ObservedHandle (a proxy for each handle; ApiMethod classifies its methods) → ObservedFuture, ObservedStream
 *                    → Spans (names and outcomes), Subject (bucket and key)
 * </pre>
 */
@NullMarked
package io.keplerfs.micrometer;

import org.jspecify.annotations.NullMarked;
