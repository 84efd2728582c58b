/**
 * Sends the changes of buckets to targets outside the cluster. It reaches files through the public API, and its calls block.
 *
 * <pre>
 * {@link io.keplerfs.follow.Followers} → TargetFollower, with the lease of one target → a follower for each bucket → Deliveries
 * {@link io.keplerfs.follow.MirrorAdmin} changes the rules, and StatusReader shows them with their states
 *
 * feed     reads the change feed of one bucket, and hands each key to a {@link io.keplerfs.follow.feed.Delivery}
 * targets  the file of targets, the way to one target, and how a target fails
 * imports  copies a plain bucket of an S3 server into the cluster
 * webhook  the delivery that posts events
 * </pre>
 */
@NullMarked
package io.keplerfs.follow;

import org.jspecify.annotations.NullMarked;
