/** Tells the host of a node about errors that the node cannot recover from. Every package may use this one. */
@NullMarked
package io.keplerfs.fatal;

import org.jspecify.annotations.NullMarked;
