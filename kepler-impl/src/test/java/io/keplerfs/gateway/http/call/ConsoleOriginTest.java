package io.keplerfs.gateway.http.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.KeyCache;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.NodeAddress;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which nodes accept the web console that node-a has served, while members come and go. */
class ConsoleOriginTest {
    private static final String PAGE = "http://node-a:3000";

    /** The guard of a node that knows these members. Clusters with different numbers have different ids and secrets. */
    private static BrowserGuard guard(int cluster, boolean hasSecret, String... members) {
        Authenticator authenticator = new Authenticator(
                new KeyCache(new SimProcess(new SimLoop(0), 0), CompletableFuture::new),
                () -> Instant.EPOCH,
                () -> Optional.of(new UUID(0, cluster)),
                !hasSecret);
        authenticator.useSecrets(hasSecret ? List.of("correct horse battery staple " + cluster) : List.of());
        List<NodeAddress> addresses = List.of(members).stream()
                .map(host -> new NodeAddress(host, 3000, 4000, 5000))
                .toList();
        return new BrowserGuard(new GatewayAccess(
                HttpAccess.DEFAULT, authenticator, "http", "node-b", addresses::stream, addresses::stream));
    }

    private static HttpHeaders request(String origin, String pass) {
        return new DefaultHttpHeaders()
                .set("Host", "node-b:3000")
                .set("Origin", origin)
                .set("X-Kepler-Page", pass);
    }

    private static boolean accepts(BrowserGuard guard, HttpHeaders request) {
        try {
            guard.check(request);
            return true;
        } catch (RefusedRequestException foreign) {
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPassOutlivesItsNodeAndCountsOnlyForItsOriginAndItsCluster(boolean hasSecret) {
        String pass = guard(1, hasSecret, "node-a", "node-b")
                .describePage(request(PAGE, "none"))
                .orElseThrow()
                .get("pass")
                .getAsString();
        BrowserGuard later = guard(1, hasSecret, "node-b", "node-c");

        assertThat(accepts(later, request(PAGE, pass))).isTrue();
        JsonObject told = later.describePage(request(PAGE, pass)).orElseThrow();
        assertThat(told.getAsJsonArray("fallbacks"))
                .extracting(JsonElement::getAsString)
                .containsExactly("http://node-b:3000", "http://node-c:3000");

        assertThat(accepts(later, request(PAGE, "none"))).isFalse();
        assertThat(later.describePage(request(PAGE, "none"))).isEmpty();
        assertThat(accepts(later, request("http://node-a:3001", pass))).isFalse();
        assertThat(accepts(guard(2, hasSecret, "node-b"), request(PAGE, pass))).isFalse();
    }
}
