package io.keplerfs.files.write;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;

/**
 * A range of one stored version, from which a {@link Join} takes chunks.
 *
 * @param end first byte after the range
 */
record StoredRange(RegisterKey register, VersionId version, Manifest manifest, long offset, long end) {
    static StoredRange whole(RegisterKey register, RegisterValue value) {
        Manifest manifest = Manifest.of(value);
        return new StoredRange(register, value.id(), manifest, 0, manifest.sizeBytes());
    }

    boolean isWhole() {
        return offset == 0 && end == manifest.sizeBytes();
    }

    long length() {
        return end - offset;
    }

    /** Whether it is a whole file in chunks, which a join shares. */
    boolean isShared() {
        return isWhole() && manifest.hasChunks();
    }

    Pin pin() {
        return new Pin(manifest.upload(), register.bucket(), register.key());
    }

    /** The content of a copy of a small file. A whole one keeps its hash, which was just checked. */
    CompletableFuture<Manifest.Inline> copyOf(Manifest.Inline inline) {
        return isWhole() && inline.hash().isPresent()
                ? inline.withoutCrc().verified(manifest.info(register, version, false))
                : bytesOf(inline).thenApply(Manifest.Inline::new);
    }

    /** The bytes of a range of a small file. Fails if they are damaged. */
    CompletableFuture<byte[]> bytesOf(Manifest.Inline inline) {
        return inline.read(manifest.info(register, version, false), (int) offset, (int) (end - offset));
    }
}
