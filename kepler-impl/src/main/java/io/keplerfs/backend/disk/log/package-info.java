/** The commit log: its segments, their format, and what is appended to them. */
@NullMarked
package io.keplerfs.backend.disk.log;

import org.jspecify.annotations.NullMarked;
