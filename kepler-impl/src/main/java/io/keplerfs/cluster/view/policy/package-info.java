/** Holds what a node has decided about its own place in the views: the limits of its autopilot, and whether it agrees to join. */
@NullMarked
package io.keplerfs.cluster.view.policy;

import org.jspecify.annotations.NullMarked;
