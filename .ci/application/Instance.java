import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Disks;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One JVM of the benchmark. Its arguments are its number and the seed of the run. It reads orders, each as a line of JSON with an
 * {@link Action}, and answers each with a line that has a {@code result} or a {@code failure}. The end of its input ends it.
 */
final class Instance {
    private enum Action {
        EMBED,
        EMBED_WITH_PORTS,
        EMBED_ON_TEMPORARY_DISK,
        CLOSE,
        PREPARE,
        RUN,
        VERIFY,
        FILL,
        START,
        BACK_UP,
        RESTORE,
        FORM_CLUSTER,
        JOIN_AND_DRAIN,
        STOP_CLUSTER,
        SWEEP,
        WITHOUT_SWEEP
    }

    private enum Kind {
        EMBEDDED,
        REMOTE,
        PATHS,
        SPRING,
        SPRING_WITH_KNOWN_KEYS,
        HTTP,
        S3,
        BYTEA,
        BYTEA_IN_TRANSACTION,
        DISK
    }

    /** {@code cluster} is the first gossip port of the cluster whose embedded node serves the calls. */
    private record Place(Kind kind, int cluster, String address, String bucket) {}

    /** An order has only the fields that its action needs. */
    private record Order(Action action, Place place, Caller.Step step, int[] calls, Background.Job job) {}

    private record Run(double seconds, List<Integer> calls) {}

    private static final int HTTP_PORT_OFFSET = 10;
    private static final int S3_PORT_OFFSET = 20;

    private final int number;
    private final long seed;
    private final Background background;
    private final Map<Integer, KeplerNode> nodes = new HashMap<>();
    private final Map<Place, Storage> storages = new HashMap<>();
    private List<Caller> callers = List.of();
    private List<long[]> latencyNanos = List.of();

    private Instance(int number, long seed) {
        this.number = number;
        this.seed = seed;
        this.background = new Background(seed);
    }

    public static void main(String[] arguments) throws Exception {
        // An unconfigured Logback on the class path would log every byte that the AWS SDK sends.
        System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        System.setProperty("slf4j.internal.verbosity", "WARN");
        Instance instance = new Instance(Integer.parseInt(arguments[0]), Long.parseLong(arguments[1]));
        Gson json = new Gson();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            JsonObject answer = new JsonObject();
            try {
                answer.add("result", json.toJsonTree(instance.carryOut(json.fromJson(line, Order.class))));
            } catch (Exception | LinkageError failure) {
                failure.printStackTrace();
                answer.addProperty("failure", failure.toString());
            }
            System.out.println(answer);
        }
        System.exit(0);
    }

    private Object carryOut(Order order) throws Exception {
        Object result = true;
        switch (order.action()) {
            case EMBED -> embed(order.place(), member(order.place()));
            case EMBED_WITH_PORTS -> embedWithPorts(order.place());
            case EMBED_ON_TEMPORARY_DISK -> embedOnTemporaryDisk(order.place());
            case CLOSE -> close(order.place());
            case PREPARE -> prepare(order.place(), order.step());
            case RUN -> result = run();
            case VERIFY -> result = verify(order.calls());
            case FILL -> background.fill(order.job());
            case START -> nodes.put(order.place().cluster(), background.start(order.job()));
            case BACK_UP -> result = background.backUp(order.job());
            case RESTORE -> result = background.restore(order.job());
            case FORM_CLUSTER -> background.formCluster(order.job());
            case JOIN_AND_DRAIN -> result = background.joinAndDrain(order.job());
            case STOP_CLUSTER -> background.stopCluster();
            case SWEEP -> result = background.sweep(cluster(order.place()), order.job());
            case WITHOUT_SWEEP -> result = background.withoutSweep(cluster(order.place()), order.job());
        }
        return result;
    }

    private KeplerOptions.Builder member(Place place) {
        return Nodes.member(place.cluster(), number);
    }

    private void embed(Place place, KeplerOptions.Builder options) throws Exception {
        nodes.put(place.cluster(), Nodes.join(options, Nodes.OWNERS));
    }

    private void embedWithPorts(Place place) throws Exception {
        embed(
                place,
                member(place)
                        .httpPort(place.cluster() + HTTP_PORT_OFFSET + number)
                        .s3(s3 -> s3.withPort(place.cluster() + S3_PORT_OFFSET + number))
                        .initialKey(Nodes.KEY, Nodes.SECRET)
                        .encryptionKeyFile(Path.of("kepler.keys"))
                        .buckets(List.of(Nodes.BUCKET, "paths", "uploads", "swept")));
        if (number == 0) {
            cluster(place)
                    .createBucket("versioned", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            cluster(place).createBucket("encrypted", BucketSettings.DEFAULTS.withEncryption());
        }
    }

    private void embedOnTemporaryDisk(Place place) throws Exception {
        embed(
                place,
                Nodes.withTarget(member(place), place.address(), place.bucket())
                        .disks(Disks.TEMPORARY)
                        .backup(Nodes.TARGET));
    }

    private KeplerCluster cluster(Place place) {
        return nodes.get(place.cluster()).cluster();
    }

    /** Closes all storages, which open again at their next use, and the node of the place. */
    private void close(Place place) throws Exception {
        for (Storage storage : storages.values()) {
            storage.close();
        }
        storages.clear();
        nodes.remove(place.cluster()).close();
    }

    private Storage open(Place place) {
        return switch (place.kind()) {
            case EMBEDDED -> new BucketStorage(cluster(place).bucket(place.bucket()));
            case REMOTE -> {
                KeplerCluster client = KeplerCluster.connect("http://" + place.address());
                yield new BucketStorage(client.bucket(place.bucket()), client);
            }
            case PATHS -> PathStorage.of(cluster(place).bucket(place.bucket()));
            case SPRING -> SpringStorage.start(cluster(place), place.address(), false);
            case SPRING_WITH_KNOWN_KEYS -> SpringStorage.start(cluster(place), place.address(), true);
            case HTTP -> HttpStorage.connect("http://" + place.address() + "/" + place.bucket() + "/");
            case S3 -> S3Storage.connect(place.address(), place.bucket());
            case BYTEA -> ByteaStorage.connect(place.address(), false);
            case BYTEA_IN_TRANSACTION -> ByteaStorage.connect(place.address(), true);
            case DISK -> new PathStorage(Path.of(place.bucket()), true);
        };
    }

    private void prepare(Place place, Caller.Step step) throws Exception {
        Storage storage = storages.computeIfAbsent(place, this::open);
        storage.prepare(step.fresh().folder());
        callers = Threads.collect(step.threads(), thread -> {
            Contents contents = new Contents(seed, step.fresh().sizeBytes());
            Caller caller = new Caller(storage, contents, step, number * step.threads() + thread);
            caller.prepare();
            return caller;
        });
    }

    private Run run() throws Exception {
        long begun = System.nanoTime();
        latencyNanos =
                Threads.collect(callers.size(), thread -> callers.get(thread).run());
        return new Run(
                Background.secondsSince(begun),
                latencyNanos.stream().map(calls -> calls.length).toList());
    }

    /** Returns the latencies only now, so that sending them does not count as time of the calls. */
    private List<long[]> verify(int[] callsOfEachThread) throws Exception {
        Threads.run(callers.size(), thread -> callers.get(thread).verify(callsOfEachThread));
        callers = List.of();
        return latencyNanos;
    }
}
