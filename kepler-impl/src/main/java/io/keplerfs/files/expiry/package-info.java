/**
 * Deletes what has expired: {@code LifecycleRounds} claims a bucket when its {@code RuleSource} is due, and {@code LifecycleWalk} deletes.
 * {@code VariantRounds} deletes the variants whose originals have gone.
 */
@NullMarked
package io.keplerfs.files.expiry;

import org.jspecify.annotations.NullMarked;
