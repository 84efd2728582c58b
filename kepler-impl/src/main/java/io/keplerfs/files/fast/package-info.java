/**
 * Writes that are committed later: fast writes, their conflicts, and the files of former clusters.
 *
 * <p>A fast delete is also announced to the other owners, so that an append through one of them waits for it
 * ({@code PendingDeletes}). If that message is lost, the delete may end as a conflict. A damaged fast write waits until
 * the next start restores it from the commit log.
 *
 * <p>When clusters merge, files are handed over as fast writes, so that no version has to carry the order of its old
 * cluster. Files wait for the record of their bucket, so every owner hands over the records first. After a minute
 * without one, the files get a provisional bucket, which the record completes if it still arrives
 * ({@code FormerBuckets}). A merge that began at format level 1 has stored pages and pending writes that are ahead of
 * their records. They wait in the same way.
 */
@NullMarked
package io.keplerfs.files.fast;

import org.jspecify.annotations.NullMarked;
