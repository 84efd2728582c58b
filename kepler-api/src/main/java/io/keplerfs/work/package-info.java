/**
 * Runs blocking calls side by side, and repeats those that fail. It also buffers the parts of streamed files. Callers supply the threads and the pauses.
 * {@link io.keplerfs.work.IsolatedThreads} makes the threads of the whole library. {@link io.keplerfs.work.FeedQuery} asks the change
 * feed for only some keys.
 *
 * <p>This package is no API, and may change in any release. The module exports it only to the implementation.
 */
@NullMarked
package io.keplerfs.work;

import org.jspecify.annotations.NullMarked;
