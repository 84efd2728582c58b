package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Receivers that answer badly. */
class ReceiverTest {
    private final ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    private final TargetLink link = new TargetLink(
            Target.webhook("hook", "http://127.0.0.1:" + server.getLocalPort() + "/hidden", "secret"),
            new StoppedClock(),
            Thread::new,
            new Random(1));

    private static final class StoppedClock implements FollowClock {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public long clusterMillis() {
            return 0;
        }

        @Override
        public Instant wall() {
            return Instant.EPOCH;
        }

        @Override
        public void pause(Duration time) {}
    }

    ReceiverTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        link.close();
        server.close();
    }

    @Test
    void eachEventHasTheAuthorizationOfItsTimeAndNoErrorShowsIt() throws IOException {
        List<String> seen = new CopyOnWriteArrayList<>();
        HttpServer strict = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        strict.createContext("/", exchange -> {
            seen.add(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(seen.size() == 1 ? 401 : 204, -1);
            exchange.close();
        });
        strict.start();
        Iterator<String> values =
                List.of("Bearer old", "Bearer new", "Bearer hid\nden").iterator();
        Target target = Target.webhook(
                        "hook", "http://127.0.0.1:" + strict.getAddress().getPort(), "secret")
                .withCredentials(() -> TargetCredentials.webhook("secret", values.next()));
        try (TargetLink rotating = new TargetLink(target, new StoppedClock(), Thread::new, new Random(1))) {
            Receiver receiver = new Receiver(rotating, Duration.ofMinutes(1));

            assertThat(List.of(receiver.post("{}"), receiver.post("{}"))).containsExactly(401, 204);
            assertThat(seen).containsExactly("Bearer old", "Bearer new");
            assertThatThrownBy(() -> receiver.post("{}"))
                    .isInstanceOf(TargetDownException.class)
                    .hasMessageNotContaining("Bearer");
        } finally {
            strict.stop(0);
        }
    }

    /** Gives each connection one answer. After an answer that is not empty, it waits until the client closes the connection. */
    private FutureTask<Boolean> answer(List<String> answers) {
        FutureTask<Boolean> served = new FutureTask<>(() -> {
            for (String answer : answers) {
                try (Socket socket = server.accept()) {
                    InputStream in = socket.getInputStream();
                    int read;
                    do {
                        read = in.read();
                    } while (read >= 0 && read != '}');
                    socket.getOutputStream().write(answer.getBytes(US_ASCII));
                    if (!answer.isEmpty()) {
                        in.readAllBytes();
                    }
                }
            }
            return true;
        });
        new Thread(served).start();
        return served;
    }

    @Test
    void aBodyThatNeverEndsIsCutOffAndItsStatusCounts() throws Exception {
        FutureTask<Boolean> served = answer(List.of("HTTP/1.1 202 OK\r\nContent-Length: 999999999999\r\n\r\nsome"));

        assertThat(new Receiver(link, Receiver.TIMEOUT).post("{}")).isEqualTo(202);
        assertThat(served.get(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    void aConnectionThatEndsWithoutAnAnswerIsReplacedAtOnce() throws Exception {
        FutureTask<Boolean> unused = answer(List.of("", "", "HTTP/1.1 204 OK\r\n\r\n"));

        assertThat(new Receiver(link, Receiver.TIMEOUT).post("{}")).isEqualTo(204);
    }

    @Test
    void aSilentReceiverIsDown() {
        assertThatThrownBy(() -> new Receiver(link, Duration.ofMillis(50)).post("{}"))
                .isInstanceOf(TargetDownException.class)
                .hasMessageContaining("has not answered in time")
                .hasMessageNotContaining("hidden");
    }
}
