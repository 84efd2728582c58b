package io.keplerfs.backend.disk;

import java.io.IOException;

/**
 * This node's copy of a live chunk is lost: its file is missing, has the wrong length or fails a check. Other copies may be
 * good.
 */
final class DamagedCopyException extends IOException {
    DamagedCopyException(String how) {
        super(how);
    }
}
