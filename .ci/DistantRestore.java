import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The programs of {@code .ci/distant-restores}:
 *
 * <pre>
 * relay PORT MILLISECONDS                 delays each answer of that port, and prints its own URL
 * back-up URL KEY SECRET FILES DIRECTORY  returns when the target has the files
 * restore URL KEY SECRET FILES DIRECTORY  fills two empty nodes in turn, and prints the seconds of each
 * </pre>
 */
public final class DistantRestore {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final int FILE_BYTES = 4096;
    private static final int PUTS_AT_ONCE = 32;

    private DistantRestore() {}

    public static void main(String[] arguments) throws Exception {
        if (arguments[0].equals("relay")) {
            relay(Integer.parseInt(arguments[1]), Long.parseLong(arguments[2]));
            return;
        }
        Target target = Target.s3("offsite", arguments[1], arguments[2], arguments[3]);
        int files = Integer.parseInt(arguments[4]);
        if (arguments[0].equals("back-up")) {
            backUp(options(target, arguments[5]).backup(target.name()).build(), files);
        } else {
            for (String turn : List.of("-new", "-warm")) {
                restore(
                        options(target, arguments[5] + turn)
                                .restoreFrom(target.name())
                                .build(),
                        files);
            }
        }
    }

    private static KeplerOptions.Builder options(Target target, String directory) {
        return KeplerOptions.local("application", Path.of(directory))
                .clusterSecret("only for this benchmark, and no other cluster")
                .gossipPort(0)
                .transferPort(0)
                .buckets(List.of("files"))
                .targets(List.of(target));
    }

    private static void backUp(KeplerOptions options, int files) throws Exception {
        try (KeplerNode node = KeplerNode.start(options)) {
            Bucket bucket = awaitFiles(node);
            Random random = new Random(1);
            List<CompletableFuture<?>> puts = new ArrayList<>();
            for (int number = 0; number < files; number++) {
                byte[] content = new byte[FILE_BYTES];
                random.nextBytes(content);
                puts.add(bucket.putAsync("documents/" + number + ".bin", content));
                if (puts.size() == PUTS_AT_ONCE || number == files - 1) {
                    puts.forEach(CompletableFuture::join);
                    puts.clear();
                }
            }
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            while (node.cluster().admin().mirrors().list().stream().noneMatch(mirror -> mirror.changes() >= files)) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException("the backup does not end: " + node.health());
                }
                Thread.sleep(200);
            }
        }
    }

    private static void restore(KeplerOptions options, int files) throws Exception {
        try (KeplerNode node = KeplerNode.start(options)) {
            long beganNanos = System.nanoTime();
            Bucket bucket = awaitFiles(node);
            System.out.println("seconds " + (System.nanoTime() - beganNanos) / 1e9);
            if (bucket.stream("").count() != files) {
                throw new IOException("the restore lacks files");
            }
        }
    }

    private static Bucket awaitFiles(KeplerNode node) throws Exception {
        if (!node.awaitReady(PATIENCE)) {
            throw new IOException("the node is not ready: " + node.health());
        }
        return node.cluster().bucket("files");
    }

    private static void relay(int port, long delayMillis) throws IOException {
        try (ServerSocket relay = new ServerSocket(0, 500, LOOPBACK)) {
            System.out.println("http://127.0.0.1:" + relay.getLocalPort());
            while (true) {
                Socket client = relay.accept();
                Socket target = new Socket(LOOPBACK, port);
                AtomicBoolean hasAsked = new AtomicBoolean();
                forward(client, target, () -> hasAsked.getAndSet(true));
                forward(target, client, () -> {
                    Thread.sleep(hasAsked.getAndSet(false) ? delayMillis : 0);
                    return true;
                });
            }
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
                // Either side may end an idle connection.
            }
        };
        new Thread(copy).start();
    }
}
