/** Has what the members of a cluster remember of another cluster that has joined it. */
@NullMarked
package io.keplerfs.cluster.view.merge;

import org.jspecify.annotations.NullMarked;
