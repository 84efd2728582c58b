package io.keplerfs.files.commit;

import io.keplerfs.cluster.register.Terms;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;

/**
 * A put or a delete that is to become the newest version of its file.
 *
 * @param manifest of a marker for a delete
 */
public record CommitRequest(
        RegisterKey key, VersionId version, Manifest manifest, WriteCondition condition, Terms terms) {
    public CommitRequest with(Terms other) {
        return new CommitRequest(key, version, manifest, condition, other);
    }
}
