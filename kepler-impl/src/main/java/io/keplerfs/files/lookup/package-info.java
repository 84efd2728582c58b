/** Reads current versions, buckets and listings from the registers. */
@NullMarked
package io.keplerfs.files.lookup;

import org.jspecify.annotations.NullMarked;
