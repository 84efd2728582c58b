package io.keplerfs.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UrlHostTest {
    @ParameterizedTest
    @CsvSource({
        "http://app_kepler_1:3000, app_kepler_1, 3000",
        "https://tasks.my_stack_minio./a?b=c, tasks.my_stack_minio., -1",
        "http://user:word@my_host:1/, my_host, 1",
        "http://web.1.3f2a, web.1.3f2a, -1",
        "http://example.com:80, example.com, 80",
        "http://[::1]:3000, [::1], 3000"
    })
    void findsHostAndPort(URI url, String name, int port) {
        assertThat(UrlHost.of(url)).contains(new UrlHost(name, port));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"http:///a", "http://:80", "http://a_b:x", "http://a_b:65536", "http://$HOST", "http://1.2.3.456"
            })
    void findsNoneInAMalformedUrl(URI url) {
        assertThat(UrlHost.of(url)).isEmpty();
    }

    @Test
    void findsALoginBeforeANameWithAnUnderscore() {
        assertThat(UrlHost.hasLogin(URI.create("http://user:word@my_host/"))).isTrue();
        assertThat(UrlHost.hasLogin(URI.create("http://my_host/a@b"))).isFalse();
    }
}
