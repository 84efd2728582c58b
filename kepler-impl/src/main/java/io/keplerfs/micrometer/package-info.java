/**
 * Shows the metrics of a node and the calls of a cluster in Micrometer. The application adds {@code io.micrometer:micrometer-core} itself.
 *
 * <pre>
 * KeplerMeters → for each registry: MeasureMeters (counters and gauges), CallTimers
 * KeplerObservations → ObservedHandle (a proxy for each handle; ApiMethod classifies its methods) → ObservedFuture, ObservedStream
 *                    → Spans (names and outcomes), Subject (bucket and key)
 * </pre>
 *
 * <p>{@code KeplerObservations} wraps clusters and buckets in proxies. So a new method is traced without further code,
 * and an application without Micrometer pays nothing. A proxy of the JDK would wrap the undeclared checked exceptions
 * that Kotlin and Lombok throw, and a bytecode library would be one more dependency. So {@code ClassFileWriter} writes
 * the proxy classes. The price is a reflective call, and that tracing needs a JVM that can define classes.
 */
@NullMarked
package io.keplerfs.micrometer;

import org.jspecify.annotations.NullMarked;
