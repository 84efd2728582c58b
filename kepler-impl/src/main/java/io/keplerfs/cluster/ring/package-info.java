/**
 * Decides which nodes own which part of the hash space. Part of the wire format, because every node must compute the same.
 *
 * <p>More virtual nodes or partitions would spread data more evenly, but they are part of the format and make each ring
 * more expensive.
 */
@NullMarked
package io.keplerfs.cluster.ring;

import org.jspecify.annotations.NullMarked;
