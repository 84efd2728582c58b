/**
 * Carries out the settings {@code backup} and {@code restore-from} with the mirror and its restorer. See
 * docs/internals/protocol.md#the-backup-of-an-application.
 *
 * <p>An empty cluster decides once, for all its buckets, whether it restores. A cluster that has files or mirrors never asks its target
 * again, so that a target that is down delays no start. The price is that a bucket which joins the settings later begins empty.
 */
@NullMarked
package io.keplerfs.follow.backup;

import org.jspecify.annotations.NullMarked;
