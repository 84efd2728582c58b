/** Tests of the events, with real recordings. */
@NullMarked
package io.keplerfs.jfr;

import org.jspecify.annotations.NullMarked;
