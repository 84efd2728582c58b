import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Makes an HTTP server on loopback seem far away, by delaying each answer. It runs until its JVM ends.
 *
 * <p>It takes the port of the server and the milliseconds of delay, and prints its own port.
 */
public final class DelayingRelay {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ServerSocket listener;
    private final int port;
    private final long delayMillis;

    private DelayingRelay(ServerSocket listener, int port, long delayMillis) {
        this.listener = listener;
        this.port = port;
        this.delayMillis = delayMillis;
    }

    public static void main(String[] arguments) throws IOException {
        ServerSocket listener = new ServerSocket(0, 500, LOOPBACK);
        System.out.println(listener.getLocalPort());
        new DelayingRelay(listener, Integer.parseInt(arguments[0]), Long.parseLong(arguments[1])).accept();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(LOOPBACK, port);
                AtomicBoolean hasAsked = new AtomicBoolean();
                forward(client, server, () -> hasAsked.getAndSet(true));
                forward(server, client, () -> {
                    if (hasAsked.getAndSet(false)) {
                        Thread.sleep(delayMillis);
                    }
                    return true;
                });
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static void forward(Socket from, Socket to, Callable<Boolean> beforeEachBlock) {
        Runnable copy = () -> {
            try (InputStream in = from.getInputStream();
                    OutputStream out = to.getOutputStream()) {
                to.setTcpNoDelay(true);
                byte[] block = new byte[64 << 10];
                for (int count = in.read(block); count > 0; count = in.read(block)) {
                    beforeEachBlock.call();
                    out.write(block, 0, count);
                }
            } catch (Exception closed) {
                // Either side may end an idle connection, and the caller of a request that fails notices that.
            }
        };
        new Thread(copy).start();
    }
}
