/** Finds out which uploads are still needed, and releases the chunks of the others. */
@NullMarked
package io.keplerfs.files.cleanup;

import org.jspecify.annotations.NullMarked;
