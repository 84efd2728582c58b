/** Tests of the events, with real recordings. */
@NullMarked
package io.keplerfs.node.jfr;

import org.jspecify.annotations.NullMarked;
