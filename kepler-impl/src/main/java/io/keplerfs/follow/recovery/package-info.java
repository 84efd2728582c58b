/** Has the rules that restores, adoptions and {@code config apply} share: the stage of a bucket, and which settings a step puts at risk. */
@NullMarked
package io.keplerfs.follow.recovery;

import org.jspecify.annotations.NullMarked;
