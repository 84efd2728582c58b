package io.keplerfs.client;

import static io.keplerfs.DefaultWait.PATIENCE;

import io.keplerfs.Credentials;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Accepts one upload on a plain socket and records its bytes. */
final class OneUpload implements AutoCloseable {
    private final ServerSocket listening = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
    private final CompletableFuture<String> received = new CompletableFuture<>();

    private final int bodyBytes;

    /** @param bodyBytes number of body bytes after which the socket closes */
    OneUpload(int bodyBytes) throws IOException {
        this.bodyBytes = bodyBytes;
        Thread server = new Thread(this::serve, "one-upload");
        server.setDaemon(true);
        server.start();
    }

    RemoteCluster client() {
        GatewayClock clock = GatewaysOnLoopback.informedClock(System::nanoTime);
        List<Gateway> only = List.of(Gateway.of(URI.create("http://127.0.0.1:" + listening.getLocalPort())));
        GatewayClient client = new GatewayClient(
                new Connections(clock, Optional.empty()),
                new GatewaySelector(only, System::nanoTime),
                Thread::new,
                Thread::new);
        return new RemoteCluster(
                new RequestFactory(Credentials.NONE, clock, new Random(1)),
                client,
                RemoteCluster.POLL_PERIOD,
                Thread::new);
    }

    /** Waits for the end of the connection and returns all that was received. */
    String received() throws Exception {
        return received.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private void serve() {
        try (Socket socket = listening.accept()) {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            InputStream in = socket.getInputStream();
            while (!all.toString(StandardCharsets.ISO_8859_1).endsWith("\r\n\r\n")) {
                all.write(in.read());
            }
            socket.getOutputStream().write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            try {
                all.write(in.readNBytes(bodyBytes));
            } catch (SocketException reset) {
                // the client has cut the connection
            }
            received.complete(all.toString(StandardCharsets.ISO_8859_1));
        } catch (IOException failure) {
            received.completeExceptionally(failure);
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
    }
}
