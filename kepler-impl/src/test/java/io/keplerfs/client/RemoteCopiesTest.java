package io.keplerfs.client;

import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import mockwebserver3.MockResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a bulk copy sends to a gateway. */
class RemoteCopiesTest {
    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(1);

    @AfterEach
    void close() {
        gateways.close();
    }

    @Test
    void aGatewayWithoutTheRouteFailsEachCopy() throws Exception {
        gateways.a().enqueue(problem(404, "no-such-route", "there is no route").build());

        assertThat(gateways.reports()
                        .copyBatch(List.of(Copy.of(Piece.of("reports", "a"), "b")))
                        .get(0)
                        .failure()
                        .orElseThrow())
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("update that node");
        assertThat(gateways.a().getRequestCount()).isOne();
    }

    @Test
    void manyCopiesShareOneRequest() throws Exception {
        VersionId id = VersionId.notBefore(1, 2);
        String result = "{\"id\":\"" + id + "\"}";
        gateways.a()
                .enqueue(new MockResponse.Builder()
                        .addHeader("Content-Type", "application/json")
                        .body("{\"results\":[" + result + "," + result + "]}")
                        .build());
        Piece source = Piece.of("reports", "a");

        assertThat(gateways.reports()
                        .copyBatch(List.of(
                                new Copy(source, "a", PutOptions.ifMatch("seen").withVersion(id)),
                                new Copy(source, "b", PutOptions.ifAbsent()))))
                .map(CopyResult::version)
                .containsExactly(Optional.of(id), Optional.of(id));
        assertThat(gateways.a().getRequestCount()).isOne();
    }
}
