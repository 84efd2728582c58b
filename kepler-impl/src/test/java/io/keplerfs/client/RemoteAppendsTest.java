package io.keplerfs.client;

import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import java.util.List;
import mockwebserver3.MockResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What appends and the changes of file systems do if their routes lead to no node. */
class RemoteAppendsTest {
    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(1);

    @AfterEach
    void close() {
        gateways.close();
    }

    @Test
    void aGatewayWithoutTheRouteFailsTheAppendAndIsNamedAsTheCause() {
        gateways.a().enqueue(problem(404, "no-such-route", "there is no route").build());

        assertThatThrownBy(() -> gateways.reports().append("log", new byte[4]))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("update that node");
        assertThat(gateways.a().getRequestCount()).isOne();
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
                gateways.a().enqueue(new MockResponse.Builder().code(502).build());
                assertThatThrownBy(() -> bucket.changePath("log", change, retry))
                        .isInstanceOf(IndeterminateException.class);
            }
        }
        assertThat(gateways.a().getRequestCount()).isEqualTo(10);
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
                .matches(PathChange::isBlocked);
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
