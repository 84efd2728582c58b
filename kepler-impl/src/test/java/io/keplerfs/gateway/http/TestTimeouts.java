package io.keplerfs.gateway.http;

import io.keplerfs.gateway.web.message.GatewayLimits.Timeouts;
import java.time.Duration;

/** Varies the {@link Timeouts} of a gateway under test. */
public record TestTimeouts(Timeouts chosen) {
    public static TestTimeouts defaults() {
        return new TestTimeouts(Timeouts.defaults());
    }

    public TestTimeouts withHead(Duration value) {
        return new TestTimeouts(new Timeouts(
                value,
                chosen.bodyGrace(),
                chosen.bodySilence(),
                chosen.keepAlive(),
                chosen.writeStall(),
                chosen.linger(),
                chosen.drain()));
    }

    public TestTimeouts withBodyGrace(Duration value) {
        return new TestTimeouts(new Timeouts(
                chosen.head(),
                value,
                chosen.bodySilence(),
                chosen.keepAlive(),
                chosen.writeStall(),
                chosen.linger(),
                chosen.drain()));
    }

    public TestTimeouts withBodySilence(Duration value) {
        return new TestTimeouts(new Timeouts(
                chosen.head(),
                chosen.bodyGrace(),
                value,
                chosen.keepAlive(),
                chosen.writeStall(),
                chosen.linger(),
                chosen.drain()));
    }

    public TestTimeouts withKeepAlive(Duration value) {
        return new TestTimeouts(new Timeouts(
                chosen.head(),
                chosen.bodyGrace(),
                chosen.bodySilence(),
                value,
                chosen.writeStall(),
                chosen.linger(),
                chosen.drain()));
    }

    public TestTimeouts withWriteStall(Duration value) {
        return new TestTimeouts(new Timeouts(
                chosen.head(),
                chosen.bodyGrace(),
                chosen.bodySilence(),
                chosen.keepAlive(),
                value,
                chosen.linger(),
                chosen.drain()));
    }

    public TestTimeouts withDrain(Duration value) {
        return new TestTimeouts(new Timeouts(
                chosen.head(),
                chosen.bodyGrace(),
                chosen.bodySilence(),
                chosen.keepAlive(),
                chosen.writeStall(),
                chosen.linger(),
                value));
    }
}
