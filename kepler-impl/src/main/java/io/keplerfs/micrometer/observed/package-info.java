/**
 * Has a forwarding class for each handle of the API, which makes a span of each call.
 *
 * <pre>
 * ObservedKeplerCluster, ObservedBucket, ... → Observer → ObservedFuture, ObservedStream
 *                                                       → Spans (names and outcomes), Subject (bucket and key)
 * </pre>
 *
 * <p>They are classes, because a proxy of the JDK would wrap the undeclared checked exceptions that Kotlin and Lombok throw. They forward
 * the default methods too, so a call that consists of several others is one span. Only a listing keeps its default, so each page is a span.
 */
@NullMarked
package io.keplerfs.micrometer.observed;

import org.jspecify.annotations.NullMarked;
