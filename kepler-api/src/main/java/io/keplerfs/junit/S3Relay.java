package io.keplerfs.junit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.keplerfs.work.IsolatedThreads;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Holds a port on loopback, and passes each S3 request to a node. So the port outlives the node, and no other program can take it
 * during a restart. Thread-safe.
 *
 * <p>A connection carries one request. A client then has no pooled connection to a node that has failed meanwhile, and this class need
 * not know where a body ends.
 */
final class S3Relay implements AutoCloseable {
    static final String HOST = "127.0.0.1";

    /** The request line of PutObject, CopyObject or CompleteMultipartUpload. */
    private static final Pattern WRITE_OF_OBJECT = Pattern.compile(
            "PUT (?!\\S*[?&](?:partNumber|tagging|acl|retention|legal-hold)[=& ])/[^/? ]+/[^? ]|POST \\S*[?&]uploadId=");

    /** A node refuses longer lines itself. */
    private static final int MAX_LINE_BYTES = 64 << 10;

    private static final int BACKLOG = 1024;
    private static final int END_SECONDS = 5;

    private final ServerSocket listener;
    private final Supplier<Optional<URI>> node;
    private final BooleanSupplier losesAnswer;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final IsolatedThreads isolated = new IsolatedThreads();
    private final ExecutorService threads =
            Executors.newCachedThreadPool(work -> isolated.newThread("kepler-test-s3", work));

    private S3Relay(ServerSocket listener, Supplier<Optional<URI>> node, BooleanSupplier losesAnswer) {
        this.listener = listener;
        this.node = node;
        this.losesAnswer = losesAnswer;
    }

    /**
     * @param node the S3 endpoint for the next request. Empty while it is stopped
     * @param losesAnswer asked once for each successful write of an object
     */
    static S3Relay start(Supplier<Optional<URI>> node, BooleanSupplier losesAnswer) throws IOException {
        S3Relay relay = new S3Relay(new ServerSocket(0, BACKLOG, InetAddress.getAllByName(HOST)[0]), node, losesAnswer);
        relay.threads.execute(relay::acceptAll);
        return relay;
    }

    URI endpoint() {
        return URI.create("http://" + HOST + ":" + listener.getLocalPort());
    }

    private void acceptAll() {
        try {
            while (true) {
                Socket client = listener.accept();
                sockets.add(client);
                threads.execute(() -> serve(client));
            }
        } catch (IOException | RejectedExecutionException closed) {
            sockets.forEach(S3Relay::end);
        }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            InputStream request = new BufferedInputStream(client.getInputStream());
            String line = line(request);
            Optional<URI> endpoint = node.get();
            if (endpoint.isEmpty()) {
                return;
            }
            try (Socket server =
                    new Socket(listener.getInetAddress(), endpoint.get().getPort())) {
                server.setTcpNoDelay(true);
                server.getOutputStream().write((line + "Connection: close\r\n").getBytes(ISO_8859_1));
                threads.execute(() -> passRequest(request, server));
                passAnswer(server, client, WRITE_OF_OBJECT.matcher(line).lookingAt());
            }
        } catch (IOException | RejectedExecutionException broken) {
            // The client sees its connection end, as it would without this class.
        } finally {
            sockets.remove(client);
        }
    }

    private static void passRequest(InputStream request, Socket server) {
        try {
            request.transferTo(server.getOutputStream());
        } catch (IOException broken) {
            // A node that has refused the request may have sent its reason, which the other thread still passes on.
        }
        try {
            server.shutdownOutput();
        } catch (IOException ended) {
            // The answer is through.
        }
    }

    private void passAnswer(Socket server, Socket client, boolean writesObject) throws IOException {
        InputStream answer = new BufferedInputStream(server.getInputStream());
        String line = line(answer);
        while (line.startsWith("HTTP/1.1 100")) {
            StringBuilder head = new StringBuilder(line);
            while (!line.isBlank()) {
                line = line(answer);
                head.append(line);
            }
            client.getOutputStream().write(head.toString().getBytes(ISO_8859_1));
            line = line(answer);
        }
        if (writesObject && line.startsWith("HTTP/1.1 200") && losesAnswer.getAsBoolean()) {
            answer.readAllBytes(); // a slow completion sends its status before it has written the object
            return;
        }
        client.getOutputStream().write(line.getBytes(ISO_8859_1));
        answer.transferTo(client.getOutputStream());
    }

    /** With its line break. */
    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        int next;
        do {
            next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        } while (next != '\n' && line.length() < MAX_LINE_BYTES);
        return line.toString();
    }

    private static void end(Closeable socket) {
        try {
            socket.close();
        } catch (IOException alreadyBroken) {
            // It is closed all the same.
        }
    }

    /** The nodes must have stopped, which ends the connections to them. */
    @Override
    public void close() {
        end(listener);
        threads.shutdown();
        try {
            threads.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
