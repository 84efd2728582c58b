package io.keplerfs.files;

import io.keplerfs.register.RegisterValue;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * A version that is stored in chunks: a file, a part, or the loser of a conflict.
 *
 * @param file the file that its references name. For a loser the shard is unknown
 */
record ChunkedVersion(RegisterKey file, VersionId id, Manifest manifest, boolean isLoser) {
    /** The version in the value of any register. Throws {@code MalformedMessageException} if it cannot be read. */
    static Optional<ChunkedVersion> in(RegisterKey key, RegisterValue value) {
        boolean isLoser = key.bucket().equals(ConflictRecord.CONFLICTS);
        if (value.absent() || (!BucketRecord.holdsManifest(key) && !isLoser)) {
            return Optional.empty();
        }
        RegisterValue version =
                isLoser ? ConflictRecord.fromBytes(value.payload()).loser() : value;
        RegisterKey file = isLoser ? ConflictRecord.fileOf(key.key()) : key;
        return Manifest.ifChunked(version).map(manifest -> new ChunkedVersion(file, version.id(), manifest, isLoser));
    }

    Pin pin() {
        return new Pin(manifest.upload(), file.bucket(), file.key());
    }
}
