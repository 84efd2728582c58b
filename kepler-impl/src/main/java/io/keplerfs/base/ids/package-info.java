/** Makes and reads the ids that nodes and Java clients give to their writes. */
@NullMarked
package io.keplerfs.base.ids;

import org.jspecify.annotations.NullMarked;
