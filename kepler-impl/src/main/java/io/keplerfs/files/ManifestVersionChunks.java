package io.keplerfs.files;

import io.keplerfs.GetOptions;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.repair.VersionChunks;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.wire.MalformedMessageException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the chunks of files and of the losers of conflicts, from their manifests. Thread-safe. */
record ManifestVersionChunks(NodeContext node) implements VersionChunks {

    private static final Logger log = LoggerFactory.getLogger(ManifestVersionChunks.class);

    @Override
    public Optional<Version> of(RegisterRow row) {
        RegisterKey key = row.key();
        try {
            RegisterValue value = RegisterValue.decode(row.value());
            return ChunkedVersion.in(key, value).stream().findFirst().map(version -> {
                ChunkOffsets offsets = new ChunkOffsets(node, version.manifest(), version.pin(), GetOptions.defaults());
                return new Version(
                        version.pin(),
                        value.millis(),
                        version.manifest().sizeBytes(),
                        offsets.parts(),
                        offsets::part,
                        () -> isCurrent(key, version.pin()));
            });
        } catch (MalformedMessageException unreadable) {
            log.warn("{} cannot be read here, so its chunks are not audited: {}", key, unreadable.getMessage());
            return Optional.empty();
        }
    }

    private CompletableFuture<Boolean> isCurrent(RegisterKey key, Pin pin) {
        return node.readRegister(key)
                .thenApply(found -> ChunkedVersion.in(key, found.value()).stream()
                        .map(ChunkedVersion::pin)
                        .anyMatch(pin::equals));
    }
}
