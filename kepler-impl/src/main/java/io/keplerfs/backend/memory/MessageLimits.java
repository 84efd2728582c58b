package io.keplerfs.backend.memory;

import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Transport;

/** Refuses messages that are too large for a real {@link Transport}. */
final class MessageLimits {
    private MessageLimits() {}

    static boolean allow(Lane lane, long head, long body) {
        return head <= Transport.MAX_HEAD_BYTES
                && body <= Transport.MAX_BODY_BYTES
                && (lane == Lane.BULK || head + body <= Transport.MAX_CONTROL_BYTES);
    }
}
