/** Cuts streams into chunks, and reads chunks as streams. */
@NullMarked
package io.keplerfs.files.content;

import org.jspecify.annotations.NullMarked;
