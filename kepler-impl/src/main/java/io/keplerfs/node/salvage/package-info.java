/**
 * Reads files from the data directories of stopped nodes.
 *
 * <p>{@code kepler rebuild} puts the files of old data directories through the public API. That is slower than adopting
 * the directories, but everything is hashed and agreed again.
 */
@NullMarked
package io.keplerfs.node.salvage;

import org.jspecify.annotations.NullMarked;
