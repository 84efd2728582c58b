/**
 * The rules by which the file systems of several processes share a bucket: {@code AtomicMoves} with their {@code MoveClaim},
 * {@code FileLocks} with their {@code LockFile}, and the {@code FileNotes} that hold attributes. It knows keys, and no paths.
 *
 * <p>This package is no API, and the module does not export it.
 */
@NullMarked
package io.keplerfs.nio.protocol;

import org.jspecify.annotations.NullMarked;
