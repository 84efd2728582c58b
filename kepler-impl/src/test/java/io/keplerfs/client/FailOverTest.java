package io.keplerfs.client;

import static io.keplerfs.client.GatewaysOnLoopback.ETAG;
import static io.keplerfs.client.GatewaysOnLoopback.file;
import static io.keplerfs.client.GatewaysOnLoopback.head;
import static io.keplerfs.client.GatewaysOnLoopback.problem;
import static io.keplerfs.client.GatewaysOnLoopback.request;
import static io.keplerfs.client.GatewaysOnLoopback.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.FakeUpgrade;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import mockwebserver3.MockResponse;
import mockwebserver3.MockWebServer;
import mockwebserver3.RecordedRequest;
import mockwebserver3.SocketEffect;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which calls move on to another gateway, and how they fail if none is left. */
class FailOverTest {
    /** The whole request arrives, but the connection is cut before the response. */
    private static final MockResponse RESPONSE_LOST = new MockResponse.Builder()
            .onResponseStart(new SocketEffect.CloseSocket())
            .build();

    private static final MockResponse AGAIN_AT_ONCE =
            new MockResponse.Builder().code(503).addHeader("Retry-After", 0).build();

    private final GatewaysOnLoopback gateways = new GatewaysOnLoopback(2);

    @AfterEach
    void close() {
        gateways.close();
    }

    @Test
    void aGatewayThatRefusesTheConnectionIsPassedOver() throws Exception {
        gateways.a().close();
        gateways.b().enqueue(stored().build());
        gateways.b().enqueue(head(5).build());

        gateways.reports().put("q3", new byte[5]);
        gateways.reports().find("q3");

        assertThat(gateways.b().getRequestCount()).isEqualTo(2);
    }

    @Test
    @Tag("long")
    void aGatewayThatAcceptsNoConnectionIsPassedOverEvenWithAShortTimeout() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket first = new Socket();
                Socket second = new Socket()) {
            // These fill its backlog, so it ignores further connections as a dead host does.
            first.connect(silent.getLocalSocketAddress(), 10_000);
            second.connect(silent.getLocalSocketAddress(), 10_000);
            List<Gateway> both = List.of(
                    Gateway.of(URI.create("http://127.0.0.1:" + silent.getLocalPort())),
                    Gateway.of(GatewaysOnLoopback.address(gateways.b())));
            GatewayClock clock = GatewaysOnLoopback.informedClock(System::nanoTime);
            GatewayClient client = new GatewayClient(
                    new Connections(clock, Optional.empty()),
                    new GatewaySelector(both, System::nanoTime),
                    Thread::new,
                    Thread::new);
            RequestFactory requests = new RequestFactory(Credentials.NONE, clock, new Random(1));
            gateways.b().enqueue(stored().build());

            try (RemoteCluster cluster = new RemoteCluster(requests, client, Duration.ofSeconds(1), Thread::new)) {
                cluster.bucket("reports")
                        .put("q3", new byte[5], PutOptions.defaults().withTimeout(Duration.ofSeconds(1)));
            }

            assertThat(gateways.b().getRequestCount()).isOne();
        }
    }

    @Test
    void aGatewayOfAnOlderReleaseIsPassedOverAndNamedIfItIsTheLast() throws Exception {
        ClusterUpgrade upgrade = ClusterAdmin.of(gateways.cluster).upgrade();
        MockResponse unknown =
                problem(404, "no-such-route", "there is no route").build();
        gateways.a().enqueue(unknown);
        gateways.b()
                .enqueue(new MockResponse.Builder()
                        .body(ClusterJson.UPGRADE.write(FakeUpgrade.MIXED))
                        .build());

        assertThat(upgrade.hold()).isEqualTo(FakeUpgrade.MIXED);

        gateways.a().enqueue(unknown);
        gateways.b().enqueue(unknown);
        assertThatThrownBy(upgrade::finish)
                .isInstanceOf(UnavailableException.class)
                .hasMessageContainingAll("raise the format level", "release is older");
    }

    @Test
    void aGatewayThatIsNotReadyIsTriedLastForASecond() throws Exception {
        gateways.a().enqueue(problem(503, "unavailable", "joining").build());
        gateways.b().enqueue(stored().build());
        gateways.reports().put("q3", new byte[5]);

        gateways.b().enqueue(problem(503, "unavailable", "no quorum").build());
        gateways.a().enqueue(stored().build());
        gateways.nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        gateways.reports().put("q3", new byte[5]);

        assertThat(gateways.a().getRequestCount()).isEqualTo(2);
        assertThat(gateways.b().getRequestCount()).isEqualTo(2);
    }

    private void refuseAfter(MockWebServer gateway, int seconds) {
        gateway.setDispatcher(new mockwebserver3.Dispatcher() {
            @Override
            public MockResponse dispatch(RecordedRequest request) {
                gateways.nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
                return problem(503, "unavailable", "overloaded").build();
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"5, 10000", "100000, 30000"})
    void theNextGatewayGetsTheTimeThatIsLeftUnlessTheUploadIsLong(int bytes, String millis) throws Exception {
        refuseAfter(gateways.a(), 20);
        gateways.b().enqueue(stored().build());

        gateways.reports().put("q3", new byte[bytes]);

        assertThat(request(gateways.b()).getHeaders().get(GatewayRequest.TIMEOUT))
                .isEqualTo(millis);
    }

    @Test
    void noAttemptBeginsAfterTheTimeout() {
        refuseAfter(gateways.a(), 30);
        refuseAfter(gateways.b(), 30);

        assertThatThrownBy(() -> gateways.reports().get("q3")).isInstanceOf(UnavailableException.class);
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void theGatewayThatAnsweredLastIsTriedFirst() throws Exception {
        gateways.a().enqueue(problem(503, "unavailable", "joining").build());
        gateways.b().enqueue(head(5).build());
        gateways.b().enqueue(head(5).build());

        gateways.reports().find("q3");
        gateways.nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        gateways.reports().find("q3");

        assertThat(gateways.a().getRequestCount()).isEqualTo(1);
    }

    @Test
    void afterADefiniteErrorNoOtherGatewayIsTried() {
        gateways.a().enqueue(problem(404, "not-found", "no such file").body("").build());

        assertThatThrownBy(() -> gateways.reports().head("q3", GetOptions.defaults()))
                .isInstanceOf(NotFoundException.class);
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void ifAllGatewaysAreUnavailableEachIsTriedOnce() {
        gateways.a().enqueue(problem(503, "unavailable", "first").build());
        gateways.b().enqueue(problem(503, "unavailable", "second").build());

        assertThatThrownBy(() -> gateways.reports().put("q3", new byte[5]))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("second");
        assertThat(gateways.a().getRequestCount()).isEqualTo(1);
        assertThat(gateways.b().getRequestCount()).isEqualTo(1);
    }

    @Test
    void aPutThatOneFullNodeRefusesGoesToTheNextGateway(@TempDir Path directory) throws Exception {
        Path file = Files.write(directory.resolve("q3"), new byte[5]);
        gateways.a().enqueue(problem(507, "no-space", "the disk of a is full").build());
        gateways.b().enqueue(stored().build());

        gateways.reports().put("q3", file);

        assertThat(gateways.b().getRequestCount()).isEqualTo(1);
    }

    @Test
    void ifAllDisksAreFullEachGatewayIsTriedOnce() {
        gateways.servers.forEach(
                gateway -> gateway.enqueue(problem(507, "no-space", "the disks of 3 of its 3 owners are full")
                        .build()));

        assertThatThrownBy(() -> gateways.reports().put("q3", new byte[5]))
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        refused -> assertThat(refused.isNoSpace()).isTrue());
        assertThat(gateways.a().getRequestCount()).isEqualTo(1);
        assertThat(gateways.b().getRequestCount()).isEqualTo(1);
    }

    @Test
    void theAnswerOfAGatewayCountsMoreThanThatAnotherIsDown() throws Exception {
        gateways.a()
                .enqueue(problem(503, "unavailable", "2 of 3 owners are needed").build());
        gateways.b().close();

        assertThatThrownBy(() -> gateways.reports().put("q3", new byte[5]))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("2 of 3 owners are needed");
    }

    @Test
    void aCallWithoutAnyGatewayIsUnavailableAndNamesOne() {
        gateways.servers.forEach(MockWebServer::close);

        assertThatThrownBy(() -> gateways.reports().put("q3", new byte[5]))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(
                        "could not connect to http://127.0.0.1:" + gateways.b().getPort());
    }

    @Test
    void aReadWhoseResponseIsLostMovesOnToAnotherGateway() throws Exception {
        gateways.a().enqueue(RESPONSE_LOST);
        gateways.b().enqueue(head(5).build());

        assertThat(gateways.reports().find("q3").orElseThrow().sizeBytes()).isEqualTo(5);
    }

    @Test
    void anOldConnectionThatBreaksIsReplaced() throws Exception {
        try (GatewaysOnLoopback one = new GatewaysOnLoopback(1)) {
            one.a().enqueue(RESPONSE_LOST);
            one.a().enqueue(head(5).build());

            assertThat(one.reports().find("q3").orElseThrow().sizeBytes()).isEqualTo(5);
        }
    }

    @Test
    void theSecondAttemptMeetsNoFurtherOldConnection() throws Exception {
        try (GatewaysOnLoopback one = new GatewaysOnLoopback(1)) {
            List<InputStream> readLate = new ArrayList<>();
            while (readLate.size() < 3) {
                one.a()
                        .enqueue(file("hello")
                                .onResponseEnd(new SocketEffect.CloseSocket())
                                .build());
                readLate.add(one.reports().open("q3"));
            }
            for (InputStream in : readLate) {
                assertThat(in).hasContent("hello");
            }
            assertThat(one.connections.idle()).isEqualTo(3);
            one.a().enqueue(head(5).build());

            assertThat(one.reports().find("q3").orElseThrow().sizeBytes()).isEqualTo(5);
        }
    }

    @Test
    void aPutFromMemoryWhoseAnswerIsLostIsRepeatedUnderTheSameVersion() throws Exception {
        gateways.a().enqueue(RESPONSE_LOST);
        gateways.b().enqueue(stored().build());

        gateways.reports().put("q3", "hello".getBytes(), PutOptions.ifAbsent());

        RecordedRequest first = request(gateways.a());
        RecordedRequest second = request(gateways.b());
        assertThat(second.getHeaders().get("X-Kepler-Version-Id"))
                .isEqualTo(first.getHeaders().get("X-Kepler-Version-Id"))
                .isNotNull();
        assertThat(first.getHeaders().get("X-Kepler-First-Attempt")).isEqualTo("true");
        assertThat(second.getHeaders().get("X-Kepler-First-Attempt")).isNull();
        assertThat(second.getHeaders().get("If-None-Match")).isEqualTo("*");
        assertThat(second.getBody().utf8()).isEqualTo("hello");
    }

    /** OkHttp would repeat the request by itself, and the second one would claim to be the first too. */
    @Test
    void anAppendThatAProxyWantsAgainAtOnceIsRepeatedAsARetry() throws Exception {
        gateways.b().close();
        gateways.a().enqueue(AGAIN_AT_ONCE);
        gateways.a().enqueue(stored().build());

        gateways.reports().append("q3", new ByteArrayInputStream(new byte[5]), PutOptions.defaults());

        RecordedRequest first = request(gateways.a());
        RecordedRequest second = request(gateways.a());
        assertThat(second.getHeaders().get("X-Kepler-Version-Id"))
                .isEqualTo(first.getHeaders().get("X-Kepler-Version-Id"));
        assertThat(second.getHeaders().get("X-Kepler-First-Attempt")).isNull();
    }

    @Test
    void aRequestThatMustNotBeRepeatedIsSentOnceAlthoughAProxyWantsItAgain() {
        gateways.a().enqueue(AGAIN_AT_ONCE);
        gateways.a().enqueue(new MockResponse.Builder().code(204).build());

        assertThatThrownBy(() -> gateways.cluster.deleteBucket("reports")).isInstanceOf(IndeterminateException.class);
        assertThat(gateways.a().getRequestCount()).isOne();
    }

    @Test
    void aPutThatWasRefusedIsStillNewAtTheNextGateway() throws Exception {
        gateways.a().enqueue(problem(503, "unavailable", "joining").build());
        gateways.b().enqueue(stored().build());

        gateways.reports().put("q3", "hello".getBytes());

        assertThat(request(gateways.b()).getHeaders().get("X-Kepler-First-Attempt"))
                .isEqualTo("true");
    }

    @Test
    void aVersionIdHasTheLatestTimeOfTheClusterThatAnAnswerHasTold() throws Exception {
        Instant now = Instant.parse("2026-01-02T03:04:05Z");
        gateways.a().enqueue(dated(stored(), now.minusSeconds(60)));
        gateways.reports().put("q3", new byte[1]);
        gateways.a().enqueue(dated(problem(503, "unavailable", "joining"), now.plusSeconds(3_600)));
        gateways.b().enqueue(dated(stored(), now));
        gateways.reports().put("q3", new byte[1]);
        request(gateways.b());
        // An answer that was under way for long.
        gateways.b().enqueue(dated(stored(), now.minusSeconds(5)));
        gateways.reports().put("q3", new byte[1]);
        gateways.nanos.addAndGet(Duration.ofMinutes(2).toNanos());
        gateways.b().enqueue(stored().build());
        request(gateways.b());

        gateways.reports().put("q3", new byte[1]);

        VersionId version = VersionId.parse(request(gateways.b()).getHeaders().get("X-Kepler-Version-Id"));
        assertThat(version.notBeforeMillis()).hasValue(now.plusSeconds(120).toEpochMilli());
    }

    private static MockResponse dated(MockResponse.Builder answer, Instant date) {
        return answer.addHeader("X-Kepler-Time", Long.toString(date.toEpochMilli()))
                .build();
    }

    @Test
    void aRetryByTheCallerIsNotMarkedAsNew() throws Exception {
        gateways.a().enqueue(stored().build());
        VersionId version = VersionId.parse(GatewaysOnLoopback.ETAG);

        gateways.reports().put("q3", new byte[5], PutOptions.defaults().retryOf(version));

        assertThat(request(gateways.a()).getHeaders().get("X-Kepler-First-Attempt"))
                .isNull();
    }

    @Test
    void afterALostResponseAWriteIsIndeterminateEvenIfOtherGatewaysAreUnavailable() throws Exception {
        gateways.a().enqueue(RESPONSE_LOST);
        gateways.b().enqueue(problem(503, "unavailable", "no quorum").build());
        gateways.a().enqueue(problem(503, "unavailable", "no quorum").build());

        VersionId version = VersionId.parse(GatewaysOnLoopback.ETAG);
        assertThatThrownBy(() -> gateways.reports()
                        .put("q3", new byte[5], PutOptions.defaults().retryOf(version)))
                .hasMessageContaining("may still appear")
                .asInstanceOf(InstanceOfAssertFactories.type(IndeterminateException.class))
                .returns(version, IndeterminateException::version);
    }

    /** The two constants are in packages that do not know each other. */
    @Test
    void noWriteIsRepeatedWhileANodeWouldTakeTheFirstAttemptForNew() {
        assertThat(FailoverCall.REPEATED_AFTER).isGreaterThanOrEqualTo(Registers.NEW.multipliedBy(2));
    }

    /** Envoy answers 503 when it loses the node after it has sent the request. */
    @ParameterizedTest
    @CsvSource({
        "503, text/plain",
        "503, application/problem+json",
        "408, text/plain",
        "404, text/html",
        "429, text/plain"
    })
    void onlyAGatewayCanSayThatAWriteHasChangedNothing(int status, String contentType) throws Exception {
        gateways.a().enqueue(ofProxy(status, contentType));
        gateways.b().enqueue(problem(503, "unavailable", "no quorum").build());

        assertThatThrownBy(() -> gateways.reports()
                        .put("q3", new byte[5], PutOptions.defaults().retryOf(VersionId.parse(ETAG))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(request(gateways.b()).getHeaders().get("X-Kepler-Version-Id"))
                .isEqualTo(ETAG);
    }

    @Test
    void aProxyThatHasMetADeadNodeGetsASecondRequest() throws Exception {
        gateways.a().enqueue(ofProxy(502, "text/html"));
        gateways.b().enqueue(ofProxy(502, "text/html"));
        gateways.a().enqueue(problem(404, "not-found", "there is no bucket").build());

        assertThatThrownBy(() -> gateways.reports().listPage(ListOptions.prefix("")))
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void aWriteIsRepeatedUnderItsIdAfterAProxyHasMetADeadNode() throws Exception {
        gateways.a().enqueue(ofProxy(502, "text/html"));
        gateways.b().enqueue(GatewaysOnLoopback.stored().build());

        gateways.reports().put("q3", new byte[5], PutOptions.defaults().retryOf(VersionId.parse(ETAG)));

        assertThat(request(gateways.b()).getHeaders().get("X-Kepler-Version-Id"))
                .isEqualTo(ETAG);
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 400, 403, 409, 412, 415, 416, 500, 502, 503, 504, 507})
    void aProxyMayHavePassedOnAWriteThatItAnswersWith(int status) {
        gateways.a().enqueue(ofProxy(status, "application/problem+json"));
        gateways.b().enqueue(ofProxy(status, "text/html"));
        // Only 502 gets a second request.
        gateways.a().enqueue(ofProxy(status, "application/problem+json"));
        gateways.b().enqueue(ofProxy(status, "text/html"));

        assertThatThrownBy(() ->
                        gateways.reports().delete("q3", DeleteOptions.defaults().retryOf(VersionId.parse(ETAG))))
                .isInstanceOf(IndeterminateException.class)
                .hasMessageContaining("a proxy")
                .hasMessageNotContaining("too few nodes");
    }

    @ParameterizedTest
    @CsvSource({"401, ForbiddenException", "413, InvalidRequestException", "431, InvalidRequestException"})
    void aProxyThatRefusesTheHeadOrTheSizeHasPassedNothingOn(int status, String outcome) {
        gateways.a().enqueue(ofProxy(status, "text/html"));

        assertThatThrownBy(() -> gateways.reports().put("q3", new byte[5]))
                .extracting(failure -> failure.getClass().getSimpleName())
                .isEqualTo(outcome);
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void theRefusalOfAProxySaysNothingAboutAnEarlierAttempt() {
        gateways.a().enqueue(ofProxy(503, "text/html"));
        gateways.b().enqueue(ofProxy(413, "text/html"));

        assertThatThrownBy(() -> gateways.reports()
                        .put("q3", new byte[5], PutOptions.defaults().retryOf(VersionId.parse(ETAG))))
                .isInstanceOf(IndeterminateException.class);
    }

    @Test
    void anAbortMayHaveHappenedBehindAProxy() {
        gateways.a().enqueue(ofProxy(503, "text/html"));
        gateways.b().enqueue(ofProxy(503, "text/html"));

        assertThatThrownBy(gateways.reports().partUploads().get("q3", ETAG)::abort)
                .isInstanceOf(IndeterminateException.class);
    }

    @Test
    void aWriteWhoseCallerIsInterruptedClosesItsConnectionAndIsNotRepeated() throws Exception {
        gateways.a()
                .enqueue(new MockResponse.Builder()
                        .onResponseStart(SocketEffect.Stall.INSTANCE)
                        .build());
        CompletableFuture<Boolean> delete = gateways.reports().deleteAsync("q3");
        request(gateways.a());

        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> Waiting.forResult(delete)).isInstanceOf(IndeterminateException.class);
        assertThat(Thread.interrupted()).isTrue();

        assertThat(delete)
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(IndeterminateException.class);
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void aWriteThatCannotBeRepeatedEndsAtTheErrorOfAProxy() {
        gateways.a()
                .enqueue(
                        ofProxy(503, "text/plain").newBuilder().add100Continue().build());
        gateways.b().enqueue(stored().add100Continue().build());

        assertThatThrownBy(() -> gateways.reports().put("q3", new ByteArrayInputStream(new byte[5])))
                .isInstanceOf(IndeterminateException.class);
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    private static MockResponse ofProxy(int status, String contentType) {
        return new MockResponse.Builder()
                .code(status)
                .addHeader("Content-Type", contentType)
                .body("{\"type\":\"about:blank\"}")
                .build();
    }

    @Test
    void aDeleteWhoseAnswerIsLostIsRepeatedUnderTheSameVersionId() throws Exception {
        gateways.a().enqueue(RESPONSE_LOST);
        gateways.b()
                .enqueue(new MockResponse.Builder()
                        .code(204)
                        .addHeader("X-Kepler-Deleted", true)
                        .build());

        assertThat(gateways.reports().delete("q3", DeleteOptions.ifMatch("abc")))
                .isTrue();

        RecordedRequest first = request(gateways.a());
        RecordedRequest second = request(gateways.b());
        assertThat(second.getHeaders().get("X-Kepler-Version-Id"))
                .isEqualTo(first.getHeaders().get("X-Kepler-Version-Id"))
                .isNotNull();
        assertThat(first.getHeaders().get("X-Kepler-First-Attempt")).isEqualTo("true");
        assertThat(second.getHeaders().get("X-Kepler-First-Attempt")).isNull();
        assertThat(second.getHeaders().get("If-Match")).isEqualTo("\"abc\"");
    }

    @Test
    void aConditionalDeleteMovesOnIfNothingWasChanged() throws Exception {
        gateways.a().enqueue(problem(503, "unavailable", "joining").build());
        gateways.b()
                .enqueue(new MockResponse.Builder()
                        .code(204)
                        .addHeader("X-Kepler-Deleted", true)
                        .build());

        assertThat(gateways.reports().delete("q3", DeleteOptions.defaults().withIfMatch("abc")))
                .isTrue();
    }

    @Test
    void anInterruptedCallerEndsTheCallAndNoGatewayIsBlamed() throws Exception {
        gateways.a().enqueue(head(5).build());
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> gateways.reports().put("q3", InputStream.nullInputStream()))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("interrupted");
        assertThat(Thread.interrupted()).isTrue();

        gateways.reports().find("q3");
        assertThat(gateways.b().getRequestCount()).isZero();
    }

    @Test
    void aStreamThatWasReadIsNotSentAgainButTheNextCallGoesElsewhere() throws Exception {
        gateways.a()
                .enqueue(problem(503, "unavailable", "no quorum")
                        .add100Continue()
                        .build());
        gateways.b().enqueue(head(5).build());

        assertThatThrownBy(() -> gateways.reports().put("q3", new ByteArrayInputStream(new byte[5])))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("no quorum");
        assertThat(gateways.b().getRequestCount()).isZero();

        gateways.reports().find("q3");
        assertThat(gateways.b().getRequestCount()).isEqualTo(1);
        assertThat(gateways.a().getRequestCount()).isEqualTo(1);
    }
}
