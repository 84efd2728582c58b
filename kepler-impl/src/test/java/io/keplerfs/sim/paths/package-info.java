/**
 * Checks concurrent callers of a bucket's file system against a model of a directory. {@code PathsWorkload} runs them in a world.
 *
 * <pre>
 * Round            one directory, a few names in it, and the callers that race there
 *     PathCaller     makes random calls through a file system
 *     BucketCaller   changes the same keys past the file system
 *     CallerProcess  the process of a caller, which loses messages, stalls and dies
 *     PathHistory    records each Call, and searches for an order that explains all results
 *     DirectoryModel says what each call may do to a ModelState
 * </pre>
 *
 * <p>Each round has a directory of its own, and its history must be linearizable against {@code DirectoryModel}. The
 * model allows an outcome that a disk does not have only by naming its row of Differences from a disk. If the product
 * cannot promise something, add a row there and to {@code AllowedDifference}. A failure prints the first call that no
 * order explains, and the whole history.
 *
 * <p>{@code PathsModelTest} runs it in virtual time, {@code PathsOverHttpTest} on real nodes, and {@code PathsFigures}
 * with many seeds. The feature {@code PATHS} adds it to a plan, where a call of unknown outcome may take effect at any
 * later time.
 *
 * <p>Each file system has one thread and one open channel at a time, and no name is used for both a file and a
 * directory. Attributes, copies and watches are drawn only in the pool.
 */
@NullMarked
package io.keplerfs.sim.paths;

import org.jspecify.annotations.NullMarked;
