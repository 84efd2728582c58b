/**
 * The requests that the parts of KeplerFS make of each other, and that the public API lacks. {@link io.keplerfs.inner.InnerBucket} has a
 * typed method for each. {@link io.keplerfs.inner.Trait} has the tags of conditions.
 *
 * <p>This package is the hidden half of {@code io.keplerfs}, so the two use each other. It is no API, and may change in any release.
 */
@NullMarked
package io.keplerfs.inner;

import org.jspecify.annotations.NullMarked;
