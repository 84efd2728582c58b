package io.keplerfs.client;

import static io.keplerfs.client.GatewaysOnLoopback.ETAG;
import static io.keplerfs.client.GatewaysOnLoopback.head;
import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static io.keplerfs.client.GatewaysOnLoopback.request;
import static io.keplerfs.client.GatewaysOnLoopback.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import mockwebserver3.Dispatcher;
import mockwebserver3.MockResponse;
import mockwebserver3.MockWebServer;
import mockwebserver3.RecordedRequest;
import mockwebserver3.SocketEffect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HedgedCallTest {
    private static final PutOptions PATIENT =
            PutOptions.defaults().withIfMatch(ETAG).withHedging();
    private static final PutOptions QUICK = PATIENT.withTimeout(Duration.ofSeconds(1));

    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(2);
    private final CountDownLatch end = new CountDownLatch(1);

    private interface Answers {
        MockResponse.Builder next() throws InterruptedException;
    }

    @AfterEach
    void close() {
        end.countDown();
        gateways.close();
    }

    private static void answer(MockWebServer gateway, Answers answers) {
        gateway.setDispatcher(new Dispatcher() {
            @Override
            public MockResponse dispatch(RecordedRequest request) throws InterruptedException {
                return answers.next().build();
            }
        });
    }

    private MockResponse.Builder silence() throws InterruptedException {
        end.await();
        return problem(503, "unavailable", "closing");
    }

    private void put(PutOptions options) throws KeplerException {
        gateways.reports().put("q3", new byte[0], options);
    }

    @Test
    void aGatewayThatAnswersIsTheOnlyOneThatIsAsked() throws Exception {
        answer(gateways.a(), GatewaysOnLoopback::stored);

        put(PATIENT);

        assertThat(request(gateways.a()).getHeaders().get(GatewayRequest.FIRST_ATTEMPT))
                .isEqualTo("true");
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void theNextGatewayGetsARepetitionOfTheSameWriteAndThenComesFirst() throws Exception {
        answer(gateways.a(), this::silence);
        answer(gateways.b(), GatewaysOnLoopback::stored);

        put(QUICK);

        RecordedRequest second = request(gateways.b());
        assertThat(second.getHeaders().get(GatewayRequest.FIRST_ATTEMPT)).isNull();
        assertThat(second.getHeaders().get(GatewayRequest.VERSION))
                .isEqualTo(request(gateways.a()).getHeaders().get(GatewayRequest.VERSION));
        gateways.reports().put("q3", new byte[0], PutOptions.defaults());
        assertThat(gateways.b().getRequestCount()).isGreaterThan(1);
    }

    @Test
    void aSlowGatewayIsNotGivenUp() throws Exception {
        answer(gateways.b(), this::silence);
        answer(gateways.a(), () -> {
            if (gateways.a().getRequestCount() > 1) {
                return silence();
            }
            request(gateways.b());
            return stored();
        });

        put(QUICK);

        assertThat(gateways.b().getRequestCount()).isPositive();
    }

    @Test
    void aGatewayThatWasUnavailableIsAskedAgainWhileTheOtherIsSilent() throws Exception {
        answer(gateways.a(), this::silence);
        answer(gateways.b(), () -> gateways.b().getRequestCount() == 1 ? problem(503, "unavailable", "no") : stored());

        put(QUICK);

        assertThat(gateways.b().getRequestCount()).isGreaterThan(1);
    }

    @Test
    void aHeadPassesASilentGateway() throws Exception {
        answer(gateways.a(), this::silence);
        answer(gateways.b(), () -> head(0));
        GetOptions quick = GetOptions.defaults().withHedging().withTimeout(QUICK.timeout());

        assertThat(gateways.reports().head("q3", quick).etag()).isEqualTo(ETAG);
    }

    @Test
    void aFailedConditionEndsTheCall() {
        answer(gateways.a(), this::silence);
        answer(gateways.b(), () -> problem(412, "precondition-failed", "another version"));

        assertThatThrownBy(() -> put(QUICK)).isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void aRefusedKeyIsNotTriedElsewhere() {
        answer(gateways.a(), () -> problem(403, "forbidden", "no permission"));

        assertThatThrownBy(() -> put(PATIENT)).isInstanceOf(ForbiddenException.class);
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void theCallIsUnavailableOnlyIfNoAttemptMayHaveHappened() {
        answer(gateways.a(), () -> problem(503, "unavailable", "no majority"));
        answer(gateways.b(), () -> problem(503, "unavailable", "no majority"));
        assertThatThrownBy(() -> put(PATIENT)).isInstanceOf(UnavailableException.class);

        answer(gateways.a(), () -> stored().onResponseStart(SocketEffect.ShutdownConnection.INSTANCE));
        assertThatThrownBy(() -> put(QUICK)).isInstanceOf(IndeterminateException.class);
    }

    @Test
    void anInterruptLeavesTheWriteInDoubt() {
        Thread caller = Thread.currentThread();
        answer(gateways.a(), () -> {
            caller.interrupt();
            return silence();
        });

        assertThatThrownBy(() -> put(PATIENT)).isInstanceOf(IndeterminateException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}
