package io.keplerfs.folder;

/**
 * Says how far a call of a {@link Folder} is. No number ever falls. Files that are unchanged or have failed count as done. What a sync
 * deletes does not count.
 *
 * @param doneFiles files that have ended
 * @param totalFiles files of the source when the call began. It can differ from the last {@code doneFiles} if the source changes. -1 for
 *     a purge, a restore and a list of names
 * @param doneBytes bytes of the files that have ended, and those that were sent of the others
 * @param totalBytes bytes of all files, or -1 as for {@code totalFiles}
 */
public record FolderProgress(long doneFiles, long totalFiles, long doneBytes, long totalBytes) {}
