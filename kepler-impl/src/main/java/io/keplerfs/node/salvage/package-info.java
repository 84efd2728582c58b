/** Reads files from the data directories of stopped nodes. */
@NullMarked
package io.keplerfs.node.salvage;

import org.jspecify.annotations.NullMarked;
