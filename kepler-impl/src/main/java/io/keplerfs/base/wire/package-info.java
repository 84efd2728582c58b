/** Encodes values to bytes and decodes them, with the value formats that all messages and disk records share. {@link BufferPool} and {@link PushedStream} carry large bodies from layer to layer. */
@NullMarked
package io.keplerfs.base.wire;

import org.jspecify.annotations.NullMarked;
