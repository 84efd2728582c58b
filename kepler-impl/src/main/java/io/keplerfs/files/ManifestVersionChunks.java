package io.keplerfs.files;

import io.keplerfs.GetOptions;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.repair.VersionChunks;
import io.keplerfs.replication.ChunkRef;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.wire.MalformedMessageException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the chunks of files and of the losers of conflicts, from their manifests. Thread-safe. */
final class ManifestVersionChunks implements VersionChunks {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Logger log = LoggerFactory.getLogger(ManifestVersionChunks.class);

    private final NodeContext node;
    private final CurrentVersionReader versions;
    private final ConflictStore conflicts;

    ManifestVersionChunks(NodeContext node, CurrentVersionReader versions, ConflictStore conflicts) {
        this.node = node;
        this.versions = versions;
        this.conflicts = conflicts;
    }

    @Override
    public Optional<Version> of(RegisterRow row) {
        RegisterKey key = row.key();
        boolean conflict = key.bucket().equals(ConflictRecord.CONFLICTS);
        if (!BucketRecord.holdsManifest(key) && !conflict) {
            return Optional.empty();
        }
        try {
            RegisterValue value = RegisterValue.decode(row.value());
            if (value.absent()) {
                return Optional.empty();
            }
            return conflict
                    ? version(
                            ConflictRecord.fileOf(key.key()),
                            key,
                            value,
                            ConflictRecord.fromBytes(value.payload()).manifest())
                    : version(key, key, value, Manifest.of(value));
        } catch (MalformedMessageException unreadable) {
            log.warn("{} cannot be read here, so its chunks are not audited: {}", key, unreadable.getMessage());
            return Optional.empty();
        }
    }

    private Optional<Version> version(RegisterKey file, RegisterKey register, RegisterValue value, Manifest manifest) {
        return manifest.hasChunks() ? Optional.of(new OfManifest(file, register, value, manifest)) : Optional.empty();
    }

    private final class OfManifest implements Version {
        private final RegisterKey register;
        private final RegisterValue value;
        private final Manifest manifest;
        private final Pin pin;
        private final ChunkOffsets offsets;

        OfManifest(RegisterKey file, RegisterKey register, RegisterValue value, Manifest manifest) {
            this.register = register;
            this.value = value;
            this.manifest = manifest;
            this.pin = new Pin(manifest.upload(), file.bucket(), file.key());
            this.offsets = new ChunkOffsets(node, manifest, pin, GetOptions.defaults());
        }

        @Override
        public Pin pin() {
            return pin;
        }

        @Override
        public long writtenMillis() {
            return value.millis();
        }

        @Override
        public long sizeBytes() {
            return manifest.sizeBytes();
        }

        @Override
        public int parts() {
            return offsets.parts();
        }

        @Override
        public CompletableFuture<List<ChunkRef>> part(int part) {
            return offsets.part(part);
        }

        @Override
        public CompletableFuture<Boolean> isNeeded() {
            return versions.newest(register, TIMEOUT).thenCompose(newest -> {
                if (register.bucket().equals(ConflictRecord.CONFLICTS)) {
                    return CompletableFuture.completedFuture(!newest.absent());
                }
                return Manifest.isOf(newest, manifest.upload())
                        ? CompletableFuture.completedFuture(true)
                        : conflicts.keepsUpload(register, manifest.upload());
            });
        }
    }
}
