package io.keplerfs.client;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.FakeCluster;
import io.keplerfs.gateway.http.GatewayFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import okhttp3.Request;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that refuses a write cannot know whether its proxy has sent that write to another node before. */
@NullMarked
@Tag("long")
class ProxiedRefusalsTest {
    private volatile UnavailableException refusal =
            new UnavailableException("too few owners answer", Duration.ofSeconds(7), null);

    private final GatewayFixture refusing = new GatewayFixture(refusingCluster());
    private final DamagingProxy proxy = new DamagingProxy("http://127.0.0.1:" + refusing.port);
    private final KeplerCluster remote = KeplerCluster.connect(proxy.url(), GatewayFixture.ADMIN);
    private final Bucket box = remote.bucket("box");

    ProxiedRefusalsTest() throws IOException {
        proxy.heads = head -> head.header("X-Forwarded-For", "192.0.2.1");
    }

    private KeplerCluster refusingCluster() throws IOException {
        FakeCluster cluster = new FakeCluster(Integer.MAX_VALUE);
        cluster.createBucket("box");
        Bucket bucket = Reflection.newProxy(Bucket.class, (self, method, given) -> {
            if (method.getName().equals("deleteBatchAsync")) {
                return CompletableFuture.completedFuture(List.of(DeleteResult.failed(Deletion.of("a"), refusal)));
            }
            return method.getName().endsWith("Async")
                    ? failedFuture(refusal)
                    : method.invoke(cluster.bucket("box"), given);
        });
        return Reflection.newProxy(
                KeplerCluster.class,
                (self, method, given) -> method.getName().equals("bucket") ? bucket : method.invoke(cluster, given));
    }

    @AfterEach
    void close() {
        remote.close();
        proxy.close();
        refusing.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"X-Forwarded-For", "Forwarded", "Via"})
    void anUnavailableWriteMayHaveHappened(String header) {
        proxy.heads = head -> head.header(header, "unknown");

        assertThatExceptionOfType(IndeterminateException.class)
                .isThrownBy(() -> box.put("a", new byte[1]))
                .havingCause()
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        cause -> assertThat(cause.retryAfter()).hasSeconds(7));
        assertThatExceptionOfType(IndeterminateException.class).isThrownBy(() -> box.delete("a"));
    }

    @Test
    void soMayEachWriteOfABulkRequest() throws IOException {
        assertThat(box.deleteBatch(List.of(Deletion.of("a"))).get(0).failure())
                .containsInstanceOf(IndeterminateException.class);
    }

    @Test
    void theCauseTellsOfFullDisks() {
        refusal = UnavailableException.noSpace("disks are full", null);

        assertThatExceptionOfType(IndeterminateException.class)
                .isThrownBy(() -> box.put("a", new byte[1]))
                .havingCause()
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        cause -> assertThat(cause.isNoSpace()).isTrue());
    }

    @Test
    void aReadAndADirectWriteStayUnavailable() {
        assertThatExceptionOfType(UnavailableException.class).isThrownBy(() -> box.find("a"));
        proxy.heal();
        assertThatExceptionOfType(UnavailableException.class).isThrownBy(() -> box.put("a", new byte[1]));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNextAddressGetsTheWriteAsARetry(boolean isFull) throws IOException {
        if (isFull) {
            refusal = UnavailableException.noSpace("disks are full", null);
        }
        List<Request> puts = new CopyOnWriteArrayList<>();
        try (GatewayFixture healthy = new GatewayFixture();
                DamagingProxy next = new DamagingProxy("http://127.0.0.1:" + refusing.port);
                KeplerCluster both = KeplerCluster.connect(proxy.url() + "," + next.url(), GatewayFixture.ADMIN)) {
            // The client may begin at either address.
            proxy.heads = head -> {
                Request sent = head.header("Via", "1.1 proxy").build();
                return sent.method().equals("PUT") && puts.add(sent) && puts.size() > 1
                        ? head.url(sent.url().newBuilder().port(healthy.port).build())
                        : head;
            };
            next.heads = proxy.heads;

            String version = both.bucket("box").put("a", new byte[1]).version().toString();

            assertThat(puts).map(put -> put.header(GatewayRequest.VERSION)).containsExactly(version, version);
            assertThat(puts)
                    .map(put -> put.header(GatewayRequest.FIRST_ATTEMPT))
                    .containsExactly("true", null);
        }
    }
}
