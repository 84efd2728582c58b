/** Checks the frames in which a gateway sends its responses to the remote client. */
@NullMarked
package io.keplerfs.client.frames;

import org.jspecify.annotations.NullMarked;
