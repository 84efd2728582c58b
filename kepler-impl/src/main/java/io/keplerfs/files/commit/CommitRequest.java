package io.keplerfs.files.commit;

import io.keplerfs.cluster.register.Terms;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;

/**
 * A put or a delete that is to become the newest version of its file.
 *
 * @param manifest of a marker for a delete
 * @param mayBeRepeated whether a client may have chosen the id, so that a proxy can send the request twice
 */
public record CommitRequest(
        RegisterKey key,
        VersionId version,
        Manifest manifest,
        WriteCondition condition,
        FileChange.Origin origin,
        boolean mayBeRepeated,
        Terms terms) {
    public CommitRequest with(Terms other) {
        return new CommitRequest(key, version, manifest, condition, origin, mayBeRepeated, other);
    }

    CommitRequest with(FileChange.Origin other) {
        return new CommitRequest(key, version, manifest, condition, other, mayBeRepeated, terms);
    }

    public FileChange.Write change() {
        return new FileChange.Write(version, manifest, condition, origin);
    }
}
