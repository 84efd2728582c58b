package io.keplerfs.spi;

import io.keplerfs.values.ChunkId;
import java.io.IOException;

/**
 * A copy has the bytes that were stored, but they do not hash to the id of its chunk. The node that took the upload may have
 * miscalculated the id, and then the bytes are right. So the copy stays, and a read that verifies no hash still gets it.
 */
public final class WrongHashException extends IOException {
    /** @param chunk the id under which the copy is stored */
    public WrongHashException(ChunkId chunk) {
        super("chunk " + chunk + ": its SHA-256 does not match although every CRC-32C does");
    }
}
