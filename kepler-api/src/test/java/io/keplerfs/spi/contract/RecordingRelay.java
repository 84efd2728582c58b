package io.keplerfs.spi.contract;

import io.keplerfs.spi.Peer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Passes TCP connections on to a transport of the test, and records the bytes of both directions. */
final class RecordingRelay implements AutoCloseable {
    private final Peer target;
    private final ServerSocket listener;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final List<ByteArrayOutputStream> requests = new CopyOnWriteArrayList<>();
    private final List<ByteArrayOutputStream> answers = new CopyOnWriteArrayList<>();

    RecordingRelay(Peer target) throws IOException {
        this.target = target;
        this.listener = new ServerSocket(0, 50, InetAddress.getByName(target.host()));
    }

    /** Returns the address of the target through this relay. */
    Peer start() {
        threads.execute(this::accept);
        return new Peer(target.id(), target.host(), listener.getLocalPort());
    }

    private void accept() {
        try {
            while (true) {
                Socket caller = listener.accept();
                sockets.add(caller);
                Socket called = connect();
                threads.execute(() -> copy(caller, called, requests));
                threads.execute(() -> copy(called, caller, answers));
            }
        } catch (IOException | RejectedExecutionException closed) {
            // The test has ended.
        }
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(target.host(), target.transferPort());
        sockets.add(socket);
        return socket;
    }

    private static void copy(Socket from, Socket to, List<ByteArrayOutputStream> records) {
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        records.add(record);
        byte[] bytes = new byte[8_192];
        try {
            for (int count; (count = from.getInputStream().read(bytes)) >= 0; ) {
                record.write(bytes, 0, count);
                to.getOutputStream().write(bytes, 0, count);
            }
            to.shutdownOutput();
        } catch (IOException closed) {
            // One side has ended the connection.
        }
    }

    /** All recorded bytes, one character for each. */
    String text() {
        return Stream.concat(requests.stream(), answers.stream())
                .map(record -> record.toString(StandardCharsets.ISO_8859_1))
                .collect(Collectors.joining());
    }

    /** Sends the bytes of each caller once more, on new connections that stay open. */
    void replay() throws IOException {
        for (ByteArrayOutputStream record : requests) {
            Socket socket = connect();
            try {
                record.writeTo(socket.getOutputStream());
            } catch (IOException refused) {
                // The target may hang up at the first wrong byte.
            }
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdown();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
