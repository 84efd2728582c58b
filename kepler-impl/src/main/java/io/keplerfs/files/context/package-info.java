/** The workers and calls that all operations on the files of a node share. */
@NullMarked
package io.keplerfs.files.context;

import org.jspecify.annotations.NullMarked;
