/** Describes releases and the format levels that they know, for one node and for a whole cluster. */
@NullMarked
package io.keplerfs.cluster.view.release;

import org.jspecify.annotations.NullMarked;
