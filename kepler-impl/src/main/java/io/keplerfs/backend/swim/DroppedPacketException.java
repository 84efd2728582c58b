package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.DropLog.Reason;
import java.io.Serial;

/** Says why a received packet must be dropped. Has no stack trace, because strangers decide how often it is thrown. */
final class DroppedPacketException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    private final Reason reason;

    DroppedPacketException(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    Reason reason() {
        return reason;
    }
}
