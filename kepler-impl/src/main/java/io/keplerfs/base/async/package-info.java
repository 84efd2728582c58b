/**
 * The thread, clocks, timers and random source of the protocol code. A simulator can replace them.
 *
 * <p>Runs the listeners and callbacks of the host application, so that a slow or failing one harms neither the node nor the others.
 * Tells the host of a node about errors that the node cannot recover from.
 */
@NullMarked
package io.keplerfs.base.async;

import org.jspecify.annotations.NullMarked;
