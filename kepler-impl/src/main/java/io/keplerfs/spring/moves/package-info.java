/** Moves the existing files of an application into a bucket. This package is not exported, and is no API. */
@NullMarked
package io.keplerfs.spring.moves;

import org.jspecify.annotations.NullMarked;
