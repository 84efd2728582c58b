package io.keplerfs.files.cleanup;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryPage;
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

    /** Those that the first value names and the second does not. They were removed, or may have moved into a page. */
    static List<ChunkedVersion> missingIn(RegisterKey key, RegisterValue before, RegisterValue after) {
        List<ChunkedVersion> old = in(key, before);
        if (old.isEmpty()) {
            return old;
        }
        Set<Pin> kept = in(key, after).stream().map(ChunkedVersion::pin).collect(Collectors.toSet());
        List<ChunkedVersion> missing =
                old.stream().filter(version -> !kept.contains(version.pin())).toList();
        return !missing.isEmpty() && closesPage(key, before, after)
                ? missing.stream()
                        .filter(version -> version.item instanceof HistoryPage)
                        .toList()
                : missing;
    }

    /** The one write that adds a page removes no version. An owner that has missed writes cannot tell. */
    private static boolean closesPage(RegisterKey key, RegisterValue before, RegisterValue after) {
        if (!BucketRecord.holdsManifest(key)
                || after.ancestors().isEmpty()
                || !after.ancestors().get(0).id().equals(before.id())) {
            return false;
        }
        Set<HistoryPage> earlier = History.of(before).pages().collect(Collectors.toSet());
        return !History.of(after).pages().allMatch(earlier::contains);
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
