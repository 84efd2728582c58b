package io.keplerfs.base.encryption;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.wire.HeldContent;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the content of an encrypted file. Thread-safe.
 *
 * @param saltedParts those of the stored file
 */
public record DecryptedSnapshot(FileSnapshot stored, DataKey key, List<PartInfo> saltedParts)
        implements FileSnapshot, HeldContent {
    @Override
    public boolean hasContent() {
        return HeldContent.isHeld(stored);
    }

    /** The held bytes are encrypted, so there is no view of the content. */
    @Override
    public Optional<CompletableFuture<ByteBuffer>> held(long offset, int length) {
        return Optional.empty();
    }

    @Override
    public FileInfo info() {
        return stored.info();
    }

    @Override
    public InputStream stream(long offset, long length) {
        return Keystream.of(key, saltedParts, offset, length).apply(stored.stream(offset, length));
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        CompletableFuture<byte[]> content = new CompletableFuture<>();
        stored.readAsync(offset, length)
                .thenApply(
                        bytes -> Keystream.of(key, saltedParts, offset, length).apply(bytes))
                .whenComplete((bytes, failure) -> {
                    // Callers get the failure itself, as from a file that is not encrypted.
                    if (failure == null) {
                        content.complete(bytes);
                    } else {
                        content.completeExceptionally(Objects.requireNonNull(CompletionFailures.unwrap(failure)));
                    }
                });
        return content;
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return stored.partsAsync();
    }

    @Override
    public String toString() {
        return stored.toString();
    }
}
