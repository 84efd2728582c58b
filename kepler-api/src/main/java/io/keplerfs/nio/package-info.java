/**
 * Shows a bucket as a {@link java.nio.file.FileSystem}, for code that works with paths. Start with {@link
 * io.keplerfs.nio.KeplerFileSystems}.
 *
 * <p>The provider hands each call to one class: {@code FileTree} finds, creates and deletes, {@code FileCopy} copies and moves,
 * {@code DirectoryListing} lists, and {@code AttributeView} sets attributes. {@code ParallelReads} sends the lookups of one call together, as
 * the {@code LookupHints} suggest. {@code OpenRequest} opens an {@code OpenFile}, which all kinds
 * of channels use. The package {@code content} reads and changes bytes, and {@code protocol} has the rules of moves and locks. The
 * {@code WatchFeed} passes changes to each {@code WatchedDirectory}, which makes the events of a {@code BucketWatchKey}. They all use
 * only the public calls of {@link io.keplerfs.Bucket}.
 */
@NullMarked
package io.keplerfs.nio;

import org.jspecify.annotations.NullMarked;
