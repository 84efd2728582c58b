/** Writes that are committed later: fast writes, their conflicts, and the files of former clusters. */
@NullMarked
package io.keplerfs.files.fast;

import org.jspecify.annotations.NullMarked;
