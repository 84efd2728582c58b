/** The data directory: its paths, its lock, and every step of a durable write. */
@NullMarked
package io.keplerfs.backend.disk.directory;

import org.jspecify.annotations.NullMarked;
