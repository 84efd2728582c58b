/** The index of a backup: which files the target should have, and as of when. {@code IndexFormat} draws it. */
@NullMarked
package io.keplerfs.backup.index;

import org.jspecify.annotations.NullMarked;
