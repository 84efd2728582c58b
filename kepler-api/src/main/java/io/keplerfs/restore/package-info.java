/**
 * Decides what a restore, a rebuild or an import does with the settings of a bucket and the notes of its files. {@link
 * io.keplerfs.restore.RestorePlan} makes the decisions, and {@link io.keplerfs.restore.RestoreDestination} applies them to the bucket.
 *
 * <p>This package is no API, and may change in any release. The module exports it only to the implementation.
 *
 * <p>An empty bucket without settings counts as new, and gets the settings of the backup. The price is that an operator
 * who wants a bucket without those settings must give it a setting or a file first. {@code kepler restore --into} takes
 * only the encryption and the denials of the policy, because a default retention would keep a temporary bucket from being deleted.
 */
@NullMarked
package io.keplerfs.restore;

import org.jspecify.annotations.NullMarked;
