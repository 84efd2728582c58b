/**
 * The file behind a lease, and the rule for taking it over. Leases and the locks of a file system share them.
 *
 * <p>This package is no API, and may change in any release. The module does not export it.
 *
 * <p>A lease is a file because a lock service would be a second protocol. A file is linearizable already, and works
 * over HTTP. No wall clock ends a lease, so a new waiter may have to watch it for up to twice its time to live.
 */
@NullMarked
package io.keplerfs.lock.file;

import org.jspecify.annotations.NullMarked;
