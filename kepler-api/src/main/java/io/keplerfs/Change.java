package io.keplerfs;

import io.keplerfs.values.VersionId;

/**
 * Says that a file was written or deleted, see {@link Bucket#changes}.
 *
 * @param key the file
 * @param version the id of the put or of the delete
 * @param deleted whether it was a delete
 * @param cursor continues the feed behind this change. Store it when you have handled this change and all before it
 */
public record Change(String key, VersionId version, boolean deleted, String cursor) {}
