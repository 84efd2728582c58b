/** The notes of a bucket that the cluster acts on: the rules of mirrors and webhooks, and the mark of its own bucket. */
@NullMarked
package io.keplerfs.base.notes;

import org.jspecify.annotations.NullMarked;
