package io.keplerfs;

import java.time.Instant;

/**
 * Describes a bucket.
 *
 * @param name 3 to 63 characters
 * @param createdAt time of creation, by the clocks of the nodes
 * @param settings what the bucket keeps
 */
public record BucketInfo(String name, Instant createdAt, BucketSettings settings) {}
