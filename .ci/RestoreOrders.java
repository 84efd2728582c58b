import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.values.Target;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Embeds an empty node for {@code .ci/restores}, and prints its URL. It then answers each line of its input with one line.
 *
 * <pre>
 * back-up BUCKET SIZE...    writes random files of these sizes, and mirrors them to the target offsite
 * restore BUCKET            restores that backup, and prints the number of bytes
 * empty                     replaces the node with an empty one, and prints its URL
 * </pre>
 *
 * <p>With the arguments {@code URL BUCKET FILES}, it restores through that node instead, and prints the most live heap in bytes.
 */
public final class RestoreOrders {
    private static final Path TARGETS = Path.of("targets.json");

    private RestoreOrders() {}

    public static void main(String[] arguments) throws Exception {
        if (arguments.length == 3) {
            System.out.println(mostHeap(arguments[0], arguments[1], Integer.parseInt(arguments[2])));
            return;
        }
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String line = "";
        for (int number = 0; line != null; number++) {
            KeplerOptions options = KeplerOptions.local("a", Path.of(arguments[0], "node-" + number))
                    .httpPort(0)
                    .targetsFile(TARGETS)
                    .build();
            try (KeplerNode node = KeplerNode.start(options)) {
                node.cluster().buckets();
                System.out.println(node.httpUri().orElseThrow());
                for (line = input.readLine(); line != null && !line.equals("empty"); line = input.readLine()) {
                    List<String> words = List.of(line.split(" "));
                    System.out.println(
                            words.get(0).equals("restore")
                                    ? restore(node.cluster(), words.get(1), finding -> {})
                                    : backUp(node.cluster(), words.get(1), words.subList(2, words.size())));
                }
            }
        }
    }

    private static long backUp(KeplerCluster cluster, String name, List<String> sizes) throws Exception {
        Bucket bucket = cluster.createBucket(name);
        for (int first = 0; first < sizes.size(); first += 20) {
            IntStream.range(first, Math.min(first + 20, sizes.size()))
                    .mapToObj(number -> {
                        byte[] content = new byte[Integer.parseInt(sizes.get(number))];
                        new Random(name.hashCode() + number).nextBytes(content);
                        return bucket.putAsync(String.format("%03d/%05d.bin", number / 100, number), content);
                    })
                    .toList()
                    .forEach(put -> put.join());
        }
        Mirrors mirrors = cluster.admin().mirrors();
        mirrors.add(name, "offsite", MirrorOptions.defaults());
        try (MirrorCopy copy = MirrorCopy.open(cluster, name, MirrorCopy.target(TARGETS, "offsite"))) {
            MirrorCopy.RestoreOptions check = MirrorCopy.RestoreOptions.defaults()
                    .withKey("000/00000.bin")
                    .withDryRun(true);
            while (mirrors.list().get(0).lag().isEmpty()
                    || !copy.restore(check, finding -> {}).isClean()) {
                Thread.sleep(500);
            }
        }
        mirrors.remove(name, "offsite");
        return sizes.size();
    }

    /** Collects the garbage after each twentieth of the files. */
    private static long mostHeap(String url, String bucket, int files) throws IOException {
        AtomicLong done = new AtomicLong();
        AtomicLong most = new AtomicLong();
        try (KeplerCluster cluster = KeplerCluster.connect(url)) {
            restore(cluster, bucket, finding -> {
                if (done.incrementAndGet() % (files / 20) == 0) {
                    System.gc();
                    long live = ManagementFactory.getMemoryPoolMXBeans().stream()
                            .filter(pool -> pool.getType() == MemoryType.HEAP)
                            .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                            .sum();
                    most.accumulateAndGet(live, Math::max);
                }
            });
        }
        if (done.get() != files) {
            throw new IOException(done + " of " + files + " files were restored");
        }
        return most.get();
    }

    private static long restore(KeplerCluster cluster, String bucket, Consumer<MirrorCopy.Finding> listener)
            throws IOException {
        Target target = MirrorCopy.target(TARGETS, "offsite");
        try (MirrorCopy copy = MirrorCopy.open(cluster, bucket, target)) {
            MirrorCopy.Report report = copy.restore(MirrorCopy.RestoreOptions.defaults(), listener);
            if (!report.isClean()) {
                throw new IOException("the restore is incomplete: " + report);
            }
            return report.bytes();
        }
    }
}
