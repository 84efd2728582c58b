/** Holds the bytes that a remote client may need again, within one budget. */
@NullMarked
package io.keplerfs.client.memory;

import org.jspecify.annotations.NullMarked;
