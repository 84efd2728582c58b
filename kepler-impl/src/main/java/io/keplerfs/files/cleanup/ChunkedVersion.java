package io.keplerfs.files.cleanup;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A version that is stored in chunks: a file, a part, a page of older versions, or the loser of a conflict.
 *
 * @param file the file that its references name. For a loser the shard is unknown
 */
record ChunkedVersion(RegisterKey file, History.Item item, boolean isLoser) {
    /** Those that the value of any register names itself. Throws {@code MalformedMessageException} if it cannot be read. */
    static List<ChunkedVersion> in(RegisterKey key, RegisterValue value) {
        boolean isLoser = key.bucket().equals(ConflictRecord.CONFLICTS);
        if (value.absent() || (!BucketRecord.holdsManifest(key) && !isLoser)) {
            return List.of();
        }
        RegisterValue version =
                isLoser ? ConflictRecord.fromBytes(value.payload()).loser() : value;
        RegisterKey file = isLoser ? ConflictRecord.fileOf(key.key()) : key;
        return History.of(version).items().stream()
                .filter(item -> item.manifest().hasChunks())
                .map(item -> new ChunkedVersion(file, item, isLoser))
                .toList();
    }

    /** Those that the first value names and the second does not. They were removed, or have moved into a page. */
    static List<ChunkedVersion> missingIn(RegisterKey key, RegisterValue before, RegisterValue after) {
        List<ChunkedVersion> old = in(key, before);
        Set<Pin> kept = old.isEmpty()
                ? Set.of()
                : in(key, after).stream().map(ChunkedVersion::pin).collect(Collectors.toSet());
        return old.stream().filter(version -> !kept.contains(version.pin())).toList();
    }

    VersionId id() {
        return item.id();
    }

    Manifest manifest() {
        return item.manifest();
    }

    Pin pin() {
        return new Pin(manifest().upload(), file.bucket(), file.key());
    }
}
