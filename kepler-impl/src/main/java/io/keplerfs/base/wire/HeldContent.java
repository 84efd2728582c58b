package io.keplerfs.base.wire;

import io.keplerfs.FileSnapshot;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A snapshot that may have its content in memory, as that of a small file has. */
public interface HeldContent {
    /** Checks the content on the caller's thread, and returns a view of the range, which must not be changed. Empty if it is not held. */
    Optional<CompletableFuture<ByteBuffer>> held(long offset, int length);

    /** Whether the file lies within its manifest, so that reading it needs no chunk. */
    boolean hasContent();

    static boolean isHeld(FileSnapshot file) {
        return file instanceof HeldContent content && content.hasContent();
    }

    /** As {@link FileSnapshot#readAsync}, but without a copy where that is possible. The bytes must not be changed. */
    static CompletableFuture<ByteBuffer> view(FileSnapshot file, long offset, int length) {
        Optional<CompletableFuture<ByteBuffer>> held =
                file instanceof HeldContent content ? content.held(offset, length) : Optional.empty();
        return held.orElseGet(() -> file.readAsync(offset, length).thenApply(ByteBuffer::wrap));
    }
}
