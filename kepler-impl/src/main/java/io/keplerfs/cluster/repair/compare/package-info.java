/** Compares the registers and references of two owners by digests, and stores what one of them lacks. */
@NullMarked
package io.keplerfs.cluster.repair.compare;

import org.jspecify.annotations.NullMarked;
