/** Puts, joins and uploads in parts: stores the content, and then commits it. */
@NullMarked
package io.keplerfs.files.write;

import org.jspecify.annotations.NullMarked;
