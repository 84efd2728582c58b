/** What the repair jobs share: their parts, their times, and the way to pause them. */
@NullMarked
package io.keplerfs.cluster.repair.context;

import org.jspecify.annotations.NullMarked;
