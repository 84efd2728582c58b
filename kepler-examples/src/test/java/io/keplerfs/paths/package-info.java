/** Runs programs that were written for a shared directory on a cluster of three processes. */
@NullMarked
package io.keplerfs.paths;

import org.jspecify.annotations.NullMarked;
