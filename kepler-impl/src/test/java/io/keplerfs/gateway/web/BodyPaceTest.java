package io.keplerfs.gateway.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.web.message.GatewayLimits.Timeouts;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BodyPaceTest {
    @Test
    void eachKibibyteEarnsASecondAndASlowClusterCostsNone() {
        BodyPace pace = new BodyPace();
        pace.waits(true, 0);
        pace.received(50 << 10, TimeUnit.SECONDS.toNanos(10));
        pace.waits(true, TimeUnit.HOURS.toNanos(1));

        assertThat(pace.timeLeft(Timeouts.defaults())).hasSeconds(40);
    }
}
