import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * The programs of {@code .ci/distant-restores}:
 *
 * <pre>
 * back-up URL KEY SECRET FILES DIRECTORY  returns when the target has the files
 * restore URL KEY SECRET FILES DIRECTORY  fills two empty nodes in turn, and prints the seconds of each
 * </pre>
 */
public final class DistantRestore {
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final int FILE_BYTES = 4096;
    private static final int PUTS_AT_ONCE = 32;

    private DistantRestore() {}

    public static void main(String[] arguments) throws Exception {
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
}
