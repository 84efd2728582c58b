/**
 * Brings the copies of one bucket back from a site, and compares them with the bucket. {@link io.keplerfs.backup.restore.SiteCopy} is the way
 * in. A restore by hand writes new files, and that of an empty cluster writes the same versions.
 */
@NullMarked
package io.keplerfs.backup.restore;

import org.jspecify.annotations.NullMarked;
