package io.keplerfs.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.http.GatewayFixture.Raw;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends requests whose end a proxy may see elsewhere than the gateway. The request that hides behind them must never run. */
class SmugglingTest {
    private static final String PUT = "PUT /v1/files/box/k HTTP/1.1\r\nHost: x\r\n";
    private static final String OLD_PUT = "PUT /v1/files/box/k HTTP/1.0\r\nConnection: keep-alive\r\n";
    private static final String CHUNKED = "Transfer-Encoding: chunked\r\n";
    private static final String HIDDEN = "PUT /v1/files/box/hidden HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n";

    private final GatewayFixture http;

    SmugglingTest() throws IOException {
        http = new GatewayFixture();
    }

    @AfterEach
    void close() {
        http.close();
    }

    /** CVE-2026-33870. */
    @Test
    void aLineBreakInAQuotedChunkExtensionIsRefused() throws IOException {
        assertRefused(PUT + CHUNKED + "\r\n1;a=\"\r\nx\r\n0\r\n\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"100000004", "10000000000000004", "80000004", "-4", "+4", "0x4", "4 4", "4 "})
    void aChunkSizeThatOverflowsOrIsNoNumberIsRefused(String size) throws IOException {
        assertRefused(PUT + CHUNKED + "\r\n" + size + "\r\ntest\r\n0\r\n\r\n");
        assertRefused(PUT + CHUNKED + "\r\n2\r\nok\r\n" + size + "\r\ntest\r\n0\r\n\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                PUT + "Content-Length: 70\r\n" + CHUNKED,
                PUT + CHUNKED + "Content-Length: 70\r\n",
                PUT + "Content-Length: 5\r\nTransfer-Encoding: identity\r\n",
                PUT + "Content-Length: 5\r\nTransfer-Encoding : chunked\r\n",
                PUT + "Content-Length: 5\r\nContent-Length: 70\r\n",
                OLD_PUT + "Content-Length: 70\r\n" + CHUNKED,
                OLD_PUT + "Content-Length: 5\r\nContent-Length: 70\r\n",
                OLD_PUT + CHUNKED
            })
    void aBodyWithTwoPossibleLengthsIsRefused(String head) throws IOException {
        assertRefused(head + "\r\n0\r\n\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PUT /v1/files/box/k HTTP/1.1\nHost: x\r\nContent-Length: 0\r\n\r\n",
                PUT + "X: y\nContent-Length: 0\r\n\r\n",
                PUT + "Content-Length: 0\r\n\n",
                PUT + CHUNKED + "\r\n1;a\nx\r\n0\r\n\r\n",
                PUT + CHUNKED + "\r\n1\r\nx\n0\r\n\r\n",
                PUT + CHUNKED + "\r\n1\r\nxyz\r\n0\r\n\r\n",
                PUT + CHUNKED + "\r\n0\r\n\n"
            })
    void aLineThatDoesNotEndWithCrLfIsRefused(String request) throws IOException {
        assertRefused(request);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PUT\0 /v1/files/box/k HTTP/1.1", "PUT /v1/files/box/k \0HTTP/1.1"})
    void aControlCharacterInTheRequestLineIsRefused(String line) throws IOException {
        assertRefused(line + "\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
    }

    @Test
    void theBodyOfAnEarlyWebSocketDraftIsRefused() throws IOException {
        assertRefused(
                "GET /health/live HTTP/1.1\r\nHost: x\r\nSec-WebSocket-Key1: a\r\nSec-WebSocket-Key2: b\r\n\r\n12345678");
    }

    private void assertRefused(String request) throws IOException {
        try (Raw raw = http.raw()) {
            raw.say(request + HIDDEN).socket().shutdownOutput();

            assertThat(raw.answer()).matches("(?s)HTTP/1.1 (400|501) .*connection: close.*");
            assertThat(raw.rest()).isEmpty();
        }
        assertThat(http.bucket.files).isEmpty();
    }
}
