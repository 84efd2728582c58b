/**
 * Converts the data directory of an earlier release when a node starts. Each conversion is safe to repeat, so a start after a crash
 * continues it. Stored data opens in every later release, so nothing here is ever removed.
 *
 * <p>A start runs these conversions:
 *
 * <ul>
 *   <li>{@code SchemaSteps} brings the tables of {@code meta.db} up to date. A new database goes through the same steps.
 *   <li>{@code UnloggedValues} are moved from those tables into the commit log.
 *   <li>{@code OldJournal}, the predecessor of that log, restores damaged values during the move, and is deleted afterwards.
 *   <li>{@code NestedChunkFolders} moves the chunks to one level of folders.
 * </ul>
 *
 * <p>A value that no start rewrites, such as a manifest or a view of an older format, has its reader beside its format. Tests open the
 * directories in {@code src/test/resources/data-directories}, which never change. See docs/internals/formats.md#older-formats.
 */
@NullMarked
package io.keplerfs.backend.disk.migration;

import org.jspecify.annotations.NullMarked;
