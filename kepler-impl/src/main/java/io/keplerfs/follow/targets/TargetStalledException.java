package io.keplerfs.follow.targets;

import java.io.IOException;
import java.time.Duration;

/** A request has timed out. OkHttp reports that as an InterruptedIOException, which a follower would take for its own end. */
public final class TargetStalledException extends IOException {
    private static final long serialVersionUID = 1;

    TargetStalledException(Duration time, Throwable cause) {
        super("nothing has moved for " + time.toSeconds() + " s", cause);
    }
}
