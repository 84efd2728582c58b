/** Deletes what has expired: {@code LifecycleRounds} claims a bucket when its {@code RuleSource} is due, and {@code LifecycleWalk} deletes. */
@NullMarked
package io.keplerfs.files.expiry;

import org.jspecify.annotations.NullMarked;
