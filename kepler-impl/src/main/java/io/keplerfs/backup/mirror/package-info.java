/**
 * Copies the files of a bucket to a {@link io.keplerfs.backup.site.Site}.
 *
 * <p>A mirror writes each copy conditionally, and then reads the source again ({@code KeyCopy}). So a node that was
 * paused past its lease mends its own late write. If that node crashes first, the weekly comparison of names and sizes
 * mends it. That misses a late write of the same size, which {@code kepler mirror verify} finds.
 *
 * <p>A mirror cannot tell a deleted file from a lost one, and must not spread a loss to the backup. So if the source
 * may have lost data, it stops until an operator adopts the target ({@code ClaimGuard}). It goes by the <i>claim</i>,
 * an object at the target that names the source:
 *
 * <ul>
 *   <li>If the source is another bucket, a re-created one, or in a new cluster, the claim has another name or time of
 *       creation. A first claim needs an empty target.
 *   <li>If the source was restored from a snapshot or cloned, the claim or a copy has a mark of the mirror's progress
 *       that the source does not know.
 *   <li>If the source is partly lost, the claim names another forced view, or the cursor expires for another reason
 *       than its age.
 * </ul>
 *
 * <p>Even a forced adoption fails while the claim is of another bucket that still has this mirror. Claims are numbered.
 * If the target has an older claim than it once confirmed, the mirror goes through all files again. If a page of the
 * feed has only one change, and that adds a new file, the mirror does not read the claim. So after an adoption by
 * another cluster, the former one may add single new files for up to a minute.
 *
 * <p><b>The index</b> lists the files that the target should have. It is written after each page, and before its cursor
 * is stored ({@code IndexWriter}). Deletes are announced in it first, so a crash leaves no copy that seems lost. If the
 * target has lost the last write of the index, a pass over all keys fills a new index, and restores use the old one
 * until then.
 */
@NullMarked
package io.keplerfs.backup.mirror;

import org.jspecify.annotations.NullMarked;
