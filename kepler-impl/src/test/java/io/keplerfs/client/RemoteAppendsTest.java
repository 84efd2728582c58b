package io.keplerfs.client;

import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static io.keplerfs.client.GatewaysOnLoopback.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.KeyCheck;
import io.keplerfs.inner.OldReleases;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Optional;
import mockwebserver3.MockResponse;
import mockwebserver3.RecordedRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an append sends to a gateway of an earlier release. */
class RemoteAppendsTest {
    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(1);

    @AfterEach
    void close() {
        gateways.close();
    }

    @Test
    void aGatewayWithoutTheRouteGetsALookupAndAConditionalPutWithAllBytes() throws Exception {
        gateways.a().enqueue(problem(404, "no-such-route", "there is no route").build());
        gateways.a().enqueue(problem(404, "not-found", "").body("").build());
        gateways.a().enqueue(problem(403, "forbidden", "the end of the test").build());

        assertThatThrownBy(() -> gateways.reports()
                        .append("log", new ByteArrayInputStream("line".getBytes(UTF_8)), PutOptions.defaults()))
                .isInstanceOf(ForbiddenException.class);

        assertThat(request(gateways.a()).getUrl().encodedPath()).isEqualTo("/v1/appends/reports/log");
        assertThat(request(gateways.a()).getUrl().encodedPath()).isEqualTo("/v1/files/reports/log");
        RecordedRequest put = request(gateways.a());
        assertThat(put.getHeaders().get("If-None-Match")).isEqualTo("*");
        assertThat(put.getBodySize()).isEqualTo(4);
    }

    @Test
    void eachRouteIsProbedOnceAndALaterErrorOfAProxyLeavesTheChangeOpen() throws Exception {
        InnerBucket bucket = InnerBucket.of(gateways.reports()).orElseThrow();
        PutOptions retry = PutOptions.defaults().retryOf(VersionId.notBefore(1, 1));
        for (PathChange change : List.of(new PathChange.Delete(), new PathChange.Move("to", false))) {
            gateways.a()
                    .enqueue(problem(400, "invalid-request", "unknown field").build());
            for (int call = 0; call < 2; call++) {
                gateways.a().enqueue(new MockResponse.Builder().code(502).build());
                assertThatThrownBy(() -> bucket.changePath("log", change, retry))
                        .isInstanceOf(IndeterminateException.class);
            }
        }
        assertThat(gateways.a().getRequestCount()).isEqualTo(6);
    }

    @Test
    void aChangeInDoubtThatNoOtherGatewayCanRepeatNamesTheGatewayThatGotIt() {
        try (GatewaysOnLoopback two = new GatewaysOnLoopback(2)) {
            two.a().enqueue(problem(400, "invalid-request", "unknown field").build());
            two.a().enqueue(new MockResponse.Builder().code(503).build());
            two.b().enqueue(problem(404, "no-such-route", "there is no route").build());
            InnerBucket bucket = InnerBucket.of(two.reports()).orElseThrow();
            PutOptions retry = PutOptions.defaults().retryOf(VersionId.notBefore(1, 1));

            assertThatThrownBy(() -> bucket.changePath("log", new PathChange.Delete(), retry))
                    .isInstanceOf(IndeterminateException.class)
                    .matches(failure -> !PathChange.isDeclined(failure))
                    .hasMessageContaining(":" + two.a().getPort());
            assertThat(two.b().getRequestCount()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 302, 400, 404, 503})
    void aRouteThatAProxyDoesNotPassCountsAsMissing(int status) throws Exception {
        gateways.a()
                .enqueue(GatewaysOnLoopback.stored()
                        .addHeader("X-Kepler-Features", "paths")
                        .build());
        gateways.reports().put("q3", new byte[5]);
        gateways.a()
                .enqueue(new MockResponse.Builder().code(status).body("<html>").build());

        assertThatThrownBy(() -> InnerBucket.of(gateways.reports())
                        .orElseThrow()
                        .changePath("log", new PathChange.Delete(), PutOptions.defaults()))
                .matches(OldReleases::lacksRoute);
    }

    @Test
    void aStreamThatAProxyHasTakenForSuchAGatewayIsSentAgain() throws Exception {
        gateways.a()
                .enqueue(problem(404, "no-such-route", "there is no route")
                        .add100Continue()
                        .build());
        gateways.a().enqueue(problem(404, "not-found", "").body("").build());
        gateways.a().enqueue(problem(403, "forbidden", "the end of the test").build());

        assertThatThrownBy(() -> gateways.reports().append("log", new byte[100_000]))
                .isInstanceOf(ForbiddenException.class);

        assertThat(request(gateways.a()).getBodySize()).isEqualTo(100_000);
        request(gateways.a());
        assertThat(request(gateways.a()).getBodySize()).isEqualTo(100_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 400, 403, 404, 405, 503})
    void aKeyCheckThatAProxyDoesNotPassCountsAsMissing(int status) {
        gateways.a()
                .enqueue(new MockResponse.Builder().code(status).body("<html>").build());

        assertThatThrownBy(() -> InnerBucket.of(gateways.reports())
                        .orElseThrow()
                        .checkKeyAsync(new KeyCheck("key", Optional.empty()))
                        .join())
                .matches(OldReleases::lacksRoute);
    }

    @Test
    void aGatewayThatHasNotOfferedToChangePathsIsNotAsked() throws Exception {
        gateways.a().enqueue(GatewaysOnLoopback.stored().build());
        gateways.a().enqueue(new MockResponse.Builder().code(502).build());
        InnerBucket bucket = InnerBucket.of(gateways.reports()).orElseThrow();
        bucket.put("q3", new byte[5]);

        assertThatThrownBy(() -> bucket.changePath("q3", new PathChange.Delete(), PutOptions.defaults()))
                .matches(PathChange::isDeclined);
        assertThat(gateways.a().getRequestCount()).isOne();
    }
}
