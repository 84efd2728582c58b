package io.keplerfs.spi;

import io.keplerfs.values.ChunkId;
import java.io.IOException;

/** The disk reported an error instead of a chunk's bytes. The copy may be readable later. */
public final class UnreadableChunkException extends IOException {
    /** @param error what the disk reported */
    public UnreadableChunkException(ChunkId chunk, IOException error) {
        super("chunk " + chunk + " cannot be read: " + error.getMessage(), error);
    }
}
