/**
 * Follows the change feed of one bucket for one target, and keeps the position in the bucket {@code kepler-system}.
 *
 * <p>Because a follower reads the change feed, no put waits for a target, and a target that is down needs only a cursor
 * and no queue. In return, a mirror may skip a version that is soon replaced, a webhook may repeat an event, and one
 * node's speed limits each target. That node holds the lease of the target, and stores the cursor with its fencing
 * token.
 *
 * <p>The lag is the cluster's time minus the time up to which the stored cursor is complete. Every node computes it, so
 * it grows when no follower runs. A mirror delays the changes of a busy file ({@code Pacing}). That wait shows as lag
 * ({@code DelayedChanges}).
 *
 * <p>With temporary disks, writers do wait for the backup. They ask the holder of the lease, which sends their keys
 * beside the batches of the feed ({@code AwaitedWrites}).
 *
 * <h2>Pausing</h2>
 *
 * <p>A <i>rule</i> in the bucket's record names each target. To pause or remove a follower, a node changes that rule,
 * and then waits for one of these ({@code StopConfirmation}):
 *
 * <ul>
 *   <li>The follower has marked its state as paused, or has deleted it. It does so between two steps, when no request
 *       is in flight.
 *   <li>Nobody holds the lease, it has run out, or it has a new holder.
 *   <li>For a removal: the present holder has stored no state.
 * </ul>
 *
 * <p>That is safe because a follower sends only with a {@code SendPermit}. After it has stored its first state, or has
 * resumed, it reads the newest rule before it sends. While it sends, it reads the cached rule each second and the
 * newest every 5 s, which is less than a lease. So a frozen node begins no request when it wakes. One that it had begun
 * may still arrive.
 */
@NullMarked
package io.keplerfs.follow.feed;

import org.jspecify.annotations.NullMarked;
