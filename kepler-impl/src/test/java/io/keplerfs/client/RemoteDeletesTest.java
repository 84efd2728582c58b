package io.keplerfs.client;

import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Deletion;
import io.keplerfs.IndeterminateException;
import java.time.Duration;
import java.util.List;
import mockwebserver3.Dispatcher;
import mockwebserver3.MockResponse;
import mockwebserver3.RecordedRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a bulk delete sends to a gateway. */
class RemoteDeletesTest {
    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(1);

    @AfterEach
    void close() {
        gateways.close();
    }

    /** Each response uses up the time of the call, so that no further attempt waits for a real timeout. */
    private void answer(String results) {
        gateways.a().setDispatcher(new Dispatcher() {
            @Override
            public MockResponse dispatch(RecordedRequest request) {
                gateways.nanos.addAndGet(Duration.ofMinutes(1).toNanos());
                return new MockResponse.Builder()
                        .addHeader("Content-Type", "application/json")
                        .body("{\"results\":[" + results + "]}")
                        .build();
            }
        });
    }

    @Test
    void manyKeysShareOneRequest() throws Exception {
        answer("{\"deleted\":true},{\"deleted\":false},{\"deleted\":true}");

        assertThat(gateways.reports().deleteAll(List.of("a", "b", "c"))).isEqualTo(2);
        assertThat(gateways.a().getRequestCount()).isOne();
    }

    @Test
    void aGatewayWithoutTheRouteFailsTheDeletes() {
        gateways.a().enqueue(problem(404, "no-such-route", "there is no route").build());

        assertThatThrownBy(() -> gateways.reports().deleteAll(List.of("a", "b")))
                .hasMessageContaining("update that node");
        assertThat(gateways.a().getRequestCount()).isOne();
    }

    @Test
    void anAnswerThatLacksAResultLeavesEachDeletionInDoubtUnderItsOwnId() throws Exception {
        answer("{\"deleted\":true}");

        assertThat(gateways.reports().deleteBatch(List.of(Deletion.of("a"), Deletion.of("b"))))
                .map(result -> ((IndeterminateException) result.failure().orElseThrow()).version())
                .hasSize(2)
                .doesNotHaveDuplicates();
    }
}
