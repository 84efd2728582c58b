import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.spi.Store;
import io.keplerfs.values.MemberState;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Writes the data directories of a cluster that is killed in the middle of a join, a drain or a merge, and files.tsv with every version
 * that it has acknowledged. make-cluster.sh runs it with the jars of eb7be69e and 161394af.
 *
 * <p>Each node has the disk store of its release. A wrapper around that store changes no data. It only delays reads, and ends the process
 * when a chosen transaction is durable.
 */
public final class MakeUnfinishedCluster {
    static final BucketSettings VERSIONED = BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
    static final String LABELS = "abcdxy";
    static final Map<String, KeplerNode> RUNNING = new ConcurrentHashMap<>();
    static final Map<String, Store> STORES = new ConcurrentHashMap<>();
    /** Bucket, key, size, and the text that the content repeats. The versions of a key are in the order of their writes. */
    static final List<String> FILES = new ArrayList<>();
    /** For each node of the smaller cluster, how many pages of its former registers it may hand over. */
    static final Map<String, Integer> ALLOWED_PAGES = new ConcurrentHashMap<>();

    static volatile BiPredicate<String, Store.Snapshot> isLastTransaction = (label, tables) -> false;
    static Path home;

    public static void main(String[] args) {
        try {
            home = Files.createDirectory(Path.of(args[0]));
            switch (args[1]) {
                case "join" -> join();
                case "drain" -> drain();
                case "merge" -> merge(false);
                case "late-merge" -> merge(true);
                default -> throw new IllegalArgumentException("unknown work: " + args[1]);
            }
            Thread.sleep(90_000);
            throw new IllegalStateException("the last transaction has not come");
        } catch (Exception failed) {
            failed.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    /** Ends when d has its first registers of files. */
    static void join() throws Exception {
        fillOne(found("abc"));
        isLastTransaction = (label, tables) -> label.equals("d") && fileRegisters(tables) > 0;
        start("d", "a");
    }

    /** Ends when a node has the first registers that it takes from d. */
    static void drain() throws Exception {
        fillOne(found("abcd"));
        until("each register has three copies", () -> {
            long copies = 0;
            for (Store store : STORES.values()) {
                copies += store.read(MakeUnfinishedCluster::fileRegisters).get();
            }
            return copies % 3 == 0;
        });
        Map<String, Long> before = new ConcurrentHashMap<>();
        STORES.forEach((label, store) ->
                before.put(label, store.read(MakeUnfinishedCluster::fileRegisters).join()));
        isLastTransaction = (label, tables) -> fileRegisters(tables) > before.get(label);
        RUNNING.get("d").drain(left -> {});
    }

    static void fillOne(KeplerCluster cluster) throws Exception {
        fill(cluster.createBucket("plain"), "one");
        fillVersions(cluster, "versioned");
        fill(madeAnew(cluster, "anew"), "one");
        deleted(cluster, "deleted");
        Files.write(home.resolve("files.tsv"), FILES);
    }

    /**
     * The cluster of x and y joins that of a, b and c. Each of the two has two pages. At level 1 only one of them has the records of the
     * buckets in its first page.
     *
     * @param isLate if false, it ends when the other node has made pending writes of its first page. If true, it ends when both have handed
     *     over the records, and one page is left
     */
    static void merge(boolean isLate) throws Exception {
        KeplerCluster larger = found("abc");
        KeplerCluster smaller = found("xy");
        fill(larger.createBucket("only-larger"), "larger");
        fill(smaller.createBucket("only-smaller"), "smaller");
        fillVersions(smaller, "versioned");
        fill(larger.createBucket("both"), "larger");
        fill(smaller.createBucket("both"), "smaller");
        put(larger.bucket("both"), "conflict", 70_000, "loser");
        put(smaller.bucket("both"), "conflict", 70_000, "winner");
        fill(madeAnew(smaller, "anew-in-smaller"), "smaller");
        fill(madeAnew(larger, "anew-in-larger"), "larger");
        fill(smaller.createBucket("anew-in-larger"), "smaller");
        fill(madeAnew(larger, "anew-in-both"), "larger");
        fill(madeAnew(smaller, "anew-in-both"), "smaller");
        deleted(larger, "deleted-in-larger");
        fill(smaller.createBucket("deleted-in-larger"), "smaller");
        deleted(smaller, "deleted-in-smaller");
        Files.write(home.resolve("files.tsv"), FILES);

        for (String label : List.of("x", "y")) {
            RUNNING.remove(label).close();
            ALLOWED_PAGES.put(label, 0);
        }
        start("x", "ay");
        start("y", "ax");
        awaitOwners("abcxy");
        boolean xHasRecords = STORES.get("x")
                .read(tables -> new String(tables.setting("former rows/0").orElseThrow(), ISO_8859_1))
                .get()
                .contains("$buckets");
        String first = xHasRecords ? "x" : "y";
        String other = xHasRecords ? "y" : "x";
        if (isLate) {
            ALLOWED_PAGES.put(first, 1);
            until(first + " has handed over a page", () -> STORES.get(first)
                            .read(MakeUnfinishedCluster::pagesDone)
                            .get()
                    == 1);
        }
        isLastTransaction = (label, tables) -> label.equals(other) && pagesDone(tables) >= (isLate ? 2 : 1);
        ALLOWED_PAGES.put(other, Integer.MAX_VALUE);
    }

    static long pagesDone(Store.Snapshot tables) {
        ByteBuffer range = ByteBuffer.wrap(tables.setting("former rows").orElse(new byte[16]));
        long first = range.getLong();
        return first == range.getLong() ? Long.MAX_VALUE : first;
    }

    static long fileRegisters(Store.Snapshot tables) {
        return tables.registersAfter(null, 10_000).stream()
                .filter(row -> !row.key().bucket().startsWith("$") && row.live())
                .count();
    }

    /** Enough keys for every node to come first for some of them. */
    static void fill(Bucket bucket, String origin) throws Exception {
        for (int number = 0; number < 16; number++) {
            put(bucket, origin + "-" + number, number % 4 == 0 ? 70_000 : 100 + number, "only");
        }
        bucket.put(origin + "-deleted", new byte[1]);
        bucket.delete(origin + "-deleted");
    }

    static void fillVersions(KeplerCluster cluster, String name) throws Exception {
        cluster.createBucket(name, VERSIONED);
        for (int number = 0; number < 16; number++) {
            put(cluster.bucket(name), "file-" + number, number % 4 == 0 ? 70_000 : 100, "older");
            put(cluster.bucket(name), "file-" + number, 200, "newer");
        }
    }

    static Bucket madeAnew(KeplerCluster cluster, String name) throws Exception {
        deleted(cluster, name);
        return cluster.createBucket(name);
    }

    static void deleted(KeplerCluster cluster, String name) throws Exception {
        Bucket bucket = cluster.createBucket(name);
        for (int number = 0; number < 8; number++) {
            bucket.put("former-" + number, new byte[1]);
            bucket.delete("former-" + number);
        }
        cluster.deleteBucket(name);
    }

    static void put(Bucket bucket, String key, int size, String version) throws Exception {
        String text = version + " version of " + bucket.name() + "/" + key + ".";
        bucket.put(key, Arrays.copyOf(text.repeat(size / text.length() + 1).getBytes(UTF_8), size));
        FILES.add(String.join("\t", bucket.name(), key, "" + size, text));
    }

    static KeplerCluster found(String labels) throws Exception {
        String founder = labels.substring(0, 1);
        for (String label : labels.split("")) {
            start(label, label.equals(founder) ? "" : founder);
            RUNNING.get(label).awaitReady(Duration.ofMinutes(1));
        }
        awaitOwners(labels);
        return RUNNING.get(founder).cluster();
    }

    static void awaitOwners(String labels) throws Exception {
        for (String label : labels.split("")) {
            KeplerCluster cluster = RUNNING.get(label).cluster();
            until(
                    label + " sees the owners " + labels,
                    () -> cluster.status().settled()
                            && cluster.members().stream()
                                            .filter(member -> member.owner() && member.state() == MemberState.ALIVE)
                                            .count()
                                    == labels.length());
        }
    }

    /** The nodes remember these ports. They are below the ports that other tests get from the system. */
    static void start(String label, String seeds) throws Exception {
        Store store = openDiskStore(label);
        STORES.put(label, store);
        RUNNING.put(
                label,
                KeplerNode.start(KeplerOptions.local(label, home.resolve(label))
                        .store(() -> watched(label, store))
                        .httpPort(KeplerOptions.NO_HTTP)
                        .gossipPort(23400 + LABELS.indexOf(label))
                        .transferPort(23500 + LABELS.indexOf(label))
                        .seeds(seeds.chars()
                                .mapToObj(seed -> "127.0.0.1:" + (23400 + LABELS.indexOf(seed)))
                                .toList())
                        .clusterSecret("correct horse battery staple")
                        .chunkSizeBytes(64 * 1024)
                        .evictAfter(Duration.ofHours(1))
                        .build()));
    }

    /** The two releases have these classes in different packages. */
    static Store openDiskStore(String label) throws Exception {
        boolean isFirstRelease = ClassLoader.getSystemResource("io/keplerfs/disk/DiskStore.class") != null;
        Class<?> store = Class.forName("io.keplerfs." + (isFirstRelease ? "disk" : "backend.disk") + ".DiskStore");
        Class<?> options =
                Class.forName("io.keplerfs." + (isFirstRelease ? "disk" : "backend.disk.directory") + ".DiskOptions");
        ThreadFactory threads = Executors.defaultThreadFactory();
        Supplier<UUID> ids = UUID::randomUUID;
        LongSupplier clock = System::currentTimeMillis;
        Object chosen = options.getConstructors()[0].newInstance(home.resolve(label), label, true, threads, 4, ids, clock);
        return (Store) store.getMethod("open", options).invoke(null, chosen);
    }

    @SuppressWarnings("unchecked")
    static Store watched(String label, Store store) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("write")) {
                        return write(label, store, (Function<Store.Transaction, Object>) arguments[0]);
                    } else if (method.getName().equals("read")
                            && arguments[0].getClass().getName().contains(".FormerClusterFiles$")) {
                        return readNextPage(label, store, (Function<Store.Snapshot, Object>) arguments[0]);
                    }
                    try {
                        return method.invoke(store, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
    }

    static CompletableFuture<Object> write(String label, Store store, Function<Store.Transaction, Object> transaction) {
        AtomicBoolean isLast = new AtomicBoolean();
        return store.write(tables -> {
                    Object result = transaction.apply(tables);
                    isLast.set(isLastTransaction.test(label, tables));
                    return result;
                })
                .thenApply(result -> {
                    if (isLast.get()) {
                        Runtime.getRuntime().halt(0);
                    }
                    return result;
                });
    }

    static CompletableFuture<Object> readNextPage(String label, Store store, Function<Store.Snapshot, Object> query) {
        return CompletableFuture.runAsync(
                        () -> until(
                                label + " may hand over a page",
                                () -> store.read(MakeUnfinishedCluster::pagesDone).get() < ALLOWED_PAGES.get(label)),
                        work -> new Thread(work).start())
                .thenCompose(allowed -> store.read(query));
    }

    static void until(String what, Callable<Boolean> condition) {
        Exception last = null;
        for (int attempt = 0; attempt < 900; attempt++) {
            try {
                Thread.sleep(100);
                if (condition.call()) {
                    System.out.println(what);
                    return;
                }
            } catch (Exception notYet) {
                last = notYet;
            }
        }
        throw new IllegalStateException("not in time: " + what, last);
    }
}
