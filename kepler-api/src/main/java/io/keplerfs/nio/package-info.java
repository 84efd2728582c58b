/**
 * Shows a bucket as a {@link java.nio.file.FileSystem}, for code that works with paths. Start with {@link
 * io.keplerfs.nio.KeplerFileSystems}.
 *
 * <p>The provider hands each call to one class: {@code FileTree} finds, creates and deletes, {@code FileCopy} copies and moves,
 * {@code OpenRequest} opens a {@code ReadChannel} or a {@code WriteChannel}, and {@code DirectoryListing} lists. They use only the
 * public calls of {@link io.keplerfs.Bucket}.
 */
@NullMarked
package io.keplerfs.nio;

import org.jspecify.annotations.NullMarked;
