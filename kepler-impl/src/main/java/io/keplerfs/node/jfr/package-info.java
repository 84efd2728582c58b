/**
 * Events for the Java Flight Recorder. docs/reference/metrics.md lists their fields.
 *
 * <pre>
 * node → FlightEvents (is there a recorder?) → CallEvent.Put, CallEvent.Get, RepairEvent, MemberChangedEvent
 * </pre>
 */
@NullMarked
package io.keplerfs.node.jfr;

import org.jspecify.annotations.NullMarked;
