package io.keplerfs.files.write;

import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Arrays;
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

    /** What the range has of the chunks, as a range of the file without its inline tail. */
    StoredRange beforeTail() {
        long limit = manifest.tailOffset();
        return new StoredRange(
                register, version, manifest.withoutTail(), Math.min(offset, limit), Math.min(end, limit));
    }

    /** What the range has of the inline tail. */
    StoredRange inTail() {
        long limit = manifest.tailOffset();
        return new StoredRange(register, version, manifest, Math.max(offset, limit), Math.max(end, limit));
    }

    /** The stored bytes of {@link #inTail}. Fails if they are damaged. */
    CompletableFuture<byte[]> tailBytes() {
        StoredRange range = inTail();
        int from = (int) (range.offset - manifest.tailOffset());
        return Futures.start(() -> CompletableFuture.completedFuture(Arrays.copyOfRange(
                manifest.tail().verified(register.bucket(), register.key()), from, from + (int) range.length())));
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
