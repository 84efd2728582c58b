/** The index of a backup: which files the target should have, and as of when. See docs/internals/formats.md#the-index-of-a-backup. */
@NullMarked
package io.keplerfs.follow.mirror.index;

import org.jspecify.annotations.NullMarked;
