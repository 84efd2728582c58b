/**
 * Copies a cluster to a target, and brings it back. It reaches files through the public API, and its calls block. See
 * docs/internals/protocol.md#the-backup-of-an-application.
 *
 * <ol>
 *   <li>A <i>mirror</i> sends the changes of one bucket to its <i>site</i> at the target, and keeps an index of what should be there.
 *   <li>The <i>catalog</i> lists the buckets with their sites, and has the settings and access keys. Its lineage says whose backup it is.
 *   <li>The <i>lease</i> at the target says that the owner runs, and where. An empty node joins that owner, or waits until the lease ends.
 *   <li>An empty cluster then adopts the backup, and <i>restores</i> each bucket. It serves calls only when the index proves it whole.
 * </ol>
 *
 * <pre>
 * cluster   catalog, lease, and what an empty cluster does
 * restore   brings the copies of one bucket back, and compares them
 * mirror    sends them
 * site      what a target stores. s3 does that at any S3 server
 *
 * {@link io.keplerfs.backup.Followers} → TargetFollower, on one node for each target → a follower for each bucket → Deliveries
 * {@link io.keplerfs.backup.MirrorAdmin} changes the rules, and StatusReader shows them with their states
 * </pre>
 *
 * <p>Webhooks use the same followers. The feed and the targets that they share with mirrors lie below this package, in {@code follow}.
 */
@NullMarked
package io.keplerfs.backup;

import org.jspecify.annotations.NullMarked;
