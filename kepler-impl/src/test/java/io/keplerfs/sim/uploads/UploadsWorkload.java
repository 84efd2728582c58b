package io.keplerfs.sim.uploads;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.uploads.ShopDatabase.Query;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.BlockingClient;
import io.keplerfs.sim.workloads.BlockingClient.Call;
import io.keplerfs.spring.KeplerTemplate;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Plays an application whose rows name files, while two instances sweep. It draws uploads, replacements, lost updates, cascades,
 * rollbacks, crashes, restores of the database and wrong queries. {@link UploadLaws} judges the files.
 */
public final class UploadsWorkload implements Workload {
    static final String BUCKET = "shop";
    static final String PATH = BUCKET + "/documents/";

    /** With so many files, a query that hides them trips the guard. */
    private static final int ARCHIVED = 22;

    private static final int ROWS = 6;

    final World world;
    final ShopDatabase database = new ShopDatabase();
    final Duration after;
    final Duration keep;
    final int faultRate;
    final long longestStallMillis;

    private final BucketSettings settings;
    private final BooleanSupplier isOneCluster;
    private final BooleanSupplier isExcused;
    private final boolean hasTrueClocks;
    private final UploadLaws laws;
    private final List<SweepingInstance> sweepers = new ArrayList<>();
    private final List<CompletableFuture<?>> open = new ArrayList<>();
    private final Set<String> writtenAgain = new TreeSet<>();
    private int numbers;
    private long archivedNanos;
    private boolean hasFaults = true;
    private boolean isSweeping = true;

    /** Runs alone, where only the application and its sweepers have faults. */
    UploadsWorkload(World world) {
        this(world, Duration.ofSeconds(20), Duration.ofMinutes(4), drawSettings(world), () -> true, () -> false, true);
    }

    /** Runs in a plan, beside the faults of nodes. Clusters that merge are two stores for one database, which no sweep can know. */
    public UploadsWorkload(Simulation run) {
        this(
                run.world,
                Duration.ofSeconds(3),
                Duration.ofSeconds(40),
                run.plan.has(Feature.ENCRYPTION) && !run.plan.has(Feature.OLD_RELEASE)
                        ? BucketSettings.DEFAULTS.withEncryption()
                        : BucketSettings.DEFAULTS,
                run.invariants::isOneCluster,
                () -> run.losses.any() || run.plan.clusters.size() > 1,
                !run.plan.has(Fault.CLOCK_JUMP));
    }

    private UploadsWorkload(
            World world,
            Duration after,
            Duration keep,
            BucketSettings settings,
            BooleanSupplier isOneCluster,
            BooleanSupplier isExcused,
            boolean hasTrueClocks) {
        this.world = world;
        this.after = after;
        this.keep = keep;
        this.settings = settings;
        this.isOneCluster = isOneCluster;
        this.isExcused = isExcused;
        this.hasTrueClocks = hasTrueClocks;
        this.faultRate = world.anyOf(List.of(0, 6, 20));
        this.longestStallMillis = keep.toMillis() * 3 / 8;
        this.laws = new UploadLaws(world, database, hasTrueClocks ? keep.toNanos() : 0, isExcused);
    }

    private static BucketSettings drawSettings(World world) {
        BucketSettings plain = world.oneIn(3) ? BucketSettings.DEFAULTS.withEncryption() : BucketSettings.DEFAULTS;
        return world.oneIn(3)
                ? plain.withVersioning(BucketSettings.Versioning.ON).withHolds()
                : plain;
    }

    boolean hasFaults() {
        return hasFaults;
    }

    boolean isSweeping() {
        return isSweeping;
    }

    @Override
    public void begin() {
        insist(cluster -> cluster.createBucket(BUCKET, settings));
        for (String key : List.of("documents-old/a", "documents", "documents/folder/", "other/documents/a")) {
            laws.mustStay(insist(cluster -> put(cluster, key, PutOptions.defaults())));
        }
        if (settings.holds()) {
            PutOptions held = PutOptions.defaults().withNotes(Notes.NONE.withHold(Hold.NONE.withLegal(true)));
            laws.mustStay(insist(cluster -> put(cluster, "documents/held", held)));
        }
        for (int number = 0; number < ARCHIVED; number++) {
            String key = "documents/archive/" + number;
            laws.mustStay(insist(cluster -> put(cluster, key, PutOptions.defaults())));
            database.archive.add(key);
        }
        archivedNanos = laws.now();
        for (int number = 0; number < 2; number++) {
            SweepingInstance instance = new SweepingInstance(this);
            sweepers.add(instance);
            open.add(world.threads.start(world.outside(), instance::run));
        }
    }

    /** Requests overlap, so the result does not wait for them. */
    @Override
    public CompletableFuture<?> step() {
        if (!isOneCluster.getAsBoolean()) {
            return CompletableFuture.completedFuture(true);
        }
        int id = world.random.nextInt(ROWS);
        switch (world.random.nextInt(16)) {
            case 0, 1 -> Stream.of(0, 1).forEach(column -> open.add(attempt(cluster -> replace(cluster, id, column))));
            case 2 -> change("cascade", () -> database.rows.keySet().removeIf(row -> row % 3 == id % 3));
            case 3 -> database.backups.add(new TreeMap<>(database.rows));
            case 4 -> restoreDatabase();
            case 5 -> spoilQuery(id);
            case 6 -> open.add(attempt(cluster -> deleteRow(cluster, id)));
            case 7, 8 -> open.add(attempt(cluster -> download(cluster, id)));
            default -> open.add(attempt(cluster -> replace(cluster, id, world.random.nextInt(2))));
        }
        return attempt(laws::look);
    }

    /** It reads the row first and writes all of it last, as Hibernate does. So it can bring back what another request has replaced. */
    private boolean replace(KeplerCluster cluster, int id, int column) throws KeplerException {
        List<String> row = new ArrayList<>(database.rows.getOrDefault(id, List.of()));
        String key = "documents/" + numbers++;
        long began = laws.now();
        put(cluster, key, PutOptions.defaults());
        world.threads.sleep(world.upTo(world.oneIn(6) ? 2 * after.toMillis() : 500));
        if (world.oneIn(5)) {
            world.count("rollback or crash before the commit");
            return false;
        }
        String old = column < row.size() ? row.set(column, key) : null;
        if (old == null) {
            row.add(key);
        }
        laws.isSafeSince(key, began);
        change("replacement", () -> database.rows.put(id, List.copyOf(row)));
        deleteAfterCommit(cluster, old);
        return true;
    }

    private boolean deleteRow(KeplerCluster cluster, int id) {
        List<String> keys = database.rows.getOrDefault(id, List.of());
        change("delete", () -> database.rows.remove(id));
        keys.forEach(key -> deleteAfterCommit(cluster, key));
        return true;
    }

    /** An application that was written before the setting still makes this call. */
    private void deleteAfterCommit(KeplerCluster cluster, String key) {
        SweptPath setting = SweptPath.reserve(cluster, UploadPath.parse(PATH));
        try (setting) {
            new KeplerTemplate(cluster).deleteAfterCommit(cluster.bucket(BUCKET), key);
        } catch (UncheckedIOException failure) {
            world.count("failed deleteAfterCommit");
        }
    }

    private boolean download(KeplerCluster cluster, int id) throws KeplerException {
        for (String key : database.rows.getOrDefault(id, List.of())) {
            if (!cluster.bucket(BUCKET).exists(key)) {
                world.count("download without a file");
                world.anyOf(sweepers).miss(key);
            }
        }
        return true;
    }

    private void restoreDatabase() {
        if (!database.backups.isEmpty()) {
            change("restore of the database", () -> {
                database.rows.clear();
                database.rows.putAll(world.anyOf(database.backups));
            });
        }
    }

    /** The guard counts only files that are older than {@code after}, and wrong clocks hide the age. */
    private void spoilQuery(int id) {
        Query query = world.anyOf(List.of(Query.values()));
        boolean canJudge = hasTrueClocks && laws.now() - archivedNanos > 2 * after.toNanos();
        if (database.query != Query.RIGHT || (query.name().startsWith("HIDES") && !canJudge)) {
            return;
        }
        world.note("wrong query", query);
        database.query = query;
        Duration time = world.upTo(query == Query.HIDES_ONE_ROW ? keep.toMillis() / 4 : keep.toMillis() * 3 / 2);
        database.hidden = database.rows.getOrDefault(id, List.of()).stream()
                .filter(key -> laws.isSafeFor(key, time))
                .toList();
        world.loop.after(time, () -> database.query = Query.RIGHT);
    }

    /** Lets the application write one of its own keys again, and name it, just when a sweep is about to delete the file. */
    void beforeBatch(List<?> batch) {
        if (!(batch.get(0) instanceof Deletion deletion) || !world.oneIn(4) || !writtenAgain.add(deletion.key())) {
            return;
        }
        try {
            long began = laws.now();
            put(connect(), deletion.key(), PutOptions.defaults());
            laws.isSafeSince(deletion.key(), began);
            change("put beside a sweep", () -> database.rows.put(world.random.nextInt(ROWS), List.of(deletion.key())));
        } catch (KeplerException failure) {
            world.count("failed put beside a sweep");
        }
    }

    private void change(String event, Runnable commit) {
        commit.run();
        world.note(event, database.rows);
        laws.rowsHaveChanged();
    }

    private FileInfo put(KeplerCluster cluster, String key, PutOptions options) throws KeplerException {
        String content = "content " + numbers++ + " x".repeat(world.oneIn(4) ? WholeNode.CHUNK : 0);
        laws.mayHave(key, content);
        Bucket files = cluster.bucket(BUCKET);
        FileInfo file = files.put(
                key,
                content.getBytes(UTF_8),
                options.withContentType(UploadLaws.TYPE).withMetadata("of", key));
        laws.has(key, content);
        return file;
    }

    @Override
    public void check() {
        hasFaults = false;
        database.query = Query.RIGHT;
        if (hasTrueClocks && !isExcused.getAsBoolean()) {
            checkEnd();
        }
        isSweeping = false;
        for (CompletableFuture<?> call : open) {
            world.failureOf(call).ifPresent(bug -> world.violation("a call has ended with " + bug));
        }
        if (!isExcused.getAsBoolean()) {
            insist(laws::look);
        }
    }

    /** Nobody helps, unless so many files are unused that the sweep asks for its confirmation. */
    private void checkEnd() {
        Duration round = keep.dividedBy(4);
        Set<String> left = Set.of();
        for (int rounds = 0; rounds < 24; rounds++) {
            world.pass(round);
            insist(laws::look);
            left = insist(laws::unused);
            if (left.isEmpty()) {
                break;
            }
            sweepers.get(0).confirmIfAsked();
        }
        laws.require(left.isEmpty(), "unused files stay: " + left);
        insist(laws::eachRowHasItsFile);
    }

    private KeplerCluster connect() throws UnavailableException {
        WholeNode node = world.someNode();
        if (!node.isServing()) {
            throw new UnavailableException(node.name() + " is down");
        }
        return world.threads.blocking(node.cluster());
    }

    /** The result fails only for a bug. */
    private CompletableFuture<Boolean> attempt(Call<?> call) {
        return world.threads.start(world.outside(), () -> {
            try {
                call.on(connect());
                return true;
            } catch (KeplerException refused) {
                return false;
            }
        });
    }

    private <T> T insist(Call<T> call) {
        return BlockingClient.insist(world, () -> call.on(connect()));
    }
}
