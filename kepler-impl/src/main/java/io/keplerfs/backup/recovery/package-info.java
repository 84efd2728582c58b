/**
 * Has what restores, adoptions and {@code config apply} share: the stage of a bucket, which settings a step puts at risk, what is known of
 * deleted files, and the progress.
 */
@NullMarked
package io.keplerfs.backup.recovery;

import org.jspecify.annotations.NullMarked;
