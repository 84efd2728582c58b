/**
 * Decides when a call may start, and how much memory it may hold. {@code NodeBudget} has the table of all limits.
 *
 * <h2>Overload</h2>
 *
 * <p>A write that times out in an inner queue is repeated, and its outcome is unknown. So calls wait in the
 * {@code AdmissionQueue}, before they have an id or a buffer. Once that queue is full, further calls are refused. While
 * refusals outnumber served calls, the queue also refuses waiting calls, because they keep the garbage collector busy.
 * Calls that have waited start in small groups, so that the disk writes one group while the node prepares the next.
 * After 5 s a running call no longer counts towards the limit, so stuck or nested calls cannot block all others. Each
 * node admits only its own callers, and bounds the requests of other nodes by memory.
 *
 * <p>The commit of a put must begin within 24 s after its last byte was read, so few chunks may still be queued by
 * then. The {@code UploadWindow} therefore reads only as much as the owners store in 4 s. It does not know the length
 * of a stream, and cannot predict a wait. So while uploads make progress, a waiting put stays in line beyond its
 * timeout, and only new puts are refused.
 *
 * <p>The queues for workers and chunk buffers follow the same rule ({@code UploadWait}). The window cannot keep the queue for
 * buffers short, because it counts neither fast writes nor slow streams, and on a busy machine every stream is slow. In that
 * queue, the last chunk of a request that has ended goes first.
 *
 * <h2>Slow peers</h2>
 *
 * <p>Slow readers and senders give their buffers back. So a reader may fetch a chunk twice, and a sender needs disk
 * space. Once a majority has a chunk, a put waits only a moment for the other owners. The slow send keeps its buffer,
 * so uploads may use twice their share of memory.
 */
@NullMarked
package io.keplerfs.files.admission;

import org.jspecify.annotations.NullMarked;
