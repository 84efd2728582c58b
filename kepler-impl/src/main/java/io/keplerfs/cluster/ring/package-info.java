/** Decides which nodes own which part of the hash space. Part of the wire format, because every node must compute the same. */
@NullMarked
package io.keplerfs.cluster.ring;

import org.jspecify.annotations.NullMarked;
