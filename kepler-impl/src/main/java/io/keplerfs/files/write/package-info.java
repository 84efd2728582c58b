/**
 * Puts, joins and uploads in parts: stores the content, and then commits it.
 *
 * <h2>Appends</h2>
 *
 * <p>Bytes that do not fit into a manifest are first <i>staged</i> under an upload of their own, so a repeated attempt
 * only pins them. An append into the tail pins the last chunk again, and so notices a released upload. New references
 * stay intents until their check after a day, because a confirmation rewrites all references of an upload.
 *
 * <p>An encrypted file keeps its data key, which each append wraps anew, so a rewrap misses nothing. An encrypted file
 * consists of parts, each with its own salt and keystream. Changed bytes must not reuse a keystream, and a new one can
 * begin only at the start of a part. Mirrors and restores can send only parts that have a salt. So a change within a
 * part encrypts the rest of that part again. A file from a single put has no salt, so its first change encrypts all of
 * it again.
 *
 * <h2>Multipart uploads</h2>
 *
 * <p>A completion may commit only under ballots from a window of 15 seconds. Another node takes over by resolving the
 * register with a later ballot, so a paused node can only fail. The next completion is a retry of the same version.
 *
 * <h2>Changes for a file system</h2>
 *
 * <p>A file system first offers each move, delete and change of attributes to its node
 * ({@code InnerBucket.changePath}). The node waits in the file's queue, makes the lookups, and changes the current
 * version ({@code PathCall}). It declines if the name is no file, if the call would fail, if it meets a claim, or if a
 * directory needs a marker. The file system then takes the steps itself, as it does if the application has wrapped the
 * {@code Bucket}.
 *
 * <p>A repeated request finds its first attempt in the ledger of the file, even if that attempt was declined.
 *
 * <p>A caller that reads a busy file and then changes it could lose every race. {@code RightOfWay} then holds the other
 * writers back for a short time.
 */
@NullMarked
package io.keplerfs.files.write;

import org.jspecify.annotations.NullMarked;
