/** Commits a change of a key or a bucket to its register. */
@NullMarked
package io.keplerfs.files.commit;

import org.jspecify.annotations.NullMarked;
