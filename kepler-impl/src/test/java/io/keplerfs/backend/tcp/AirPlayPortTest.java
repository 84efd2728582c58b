package io.keplerfs.backend.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AirPlayPortTest {
    @Test
    void onlyMacOsBlamesAirPlayForTheDefaultPort() {
        assertThat(ConnectionAcceptor.knownHolder(5000, "Mac OS X")).contains("AirPlay");
        assertThat(ConnectionAcceptor.knownHolder(5001, "Mac OS X")).isEmpty();
        assertThat(ConnectionAcceptor.knownHolder(5000, "Linux")).isEmpty();
    }
}
