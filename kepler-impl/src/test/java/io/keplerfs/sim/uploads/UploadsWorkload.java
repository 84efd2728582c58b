package io.keplerfs.sim.uploads;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Copy;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.OutboxNote;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.uploads.ShopDatabase.Query;
import io.keplerfs.sim.uploads.ShopDatabase.Release;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.BlockingClient;
import io.keplerfs.sim.workloads.BlockingClient.Call;
import io.keplerfs.spring.EmptyTransactions;
import io.keplerfs.spring.KeplerTemplate;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Plays an application whose rows name files, while two instances sweep. It draws uploads, replacements, lost updates, cascades,
 * rollbacks, commits that Spring does not see, crashes, restores of the database, a second table, variants, erasures, reused keys, late relays, wrong queries, and releases with other
 * queries that come and are rolled back. {@link UploadLaws} and {@link LedgerLaws} judge the files.
 */
public final class UploadsWorkload implements Workload {
    static final String BUCKET = "shop";
    static final String PATH = BUCKET + "/documents/";

    /** With so many files, a query that hides them trips the guard. */
    private static final int ARCHIVED = 22;

    private static final int ROWS = 6;

    final World world;
    final ShopDatabase database = new ShopDatabase();
    final LedgerLaws ledgers = new LedgerLaws();
    final Duration after;
    final Duration keep;
    final int faultRate;
    final long longestStallMillis;

    private final BucketSettings settings;
    private final BooleanSupplier isOneCluster;
    private final BooleanSupplier isExcused;
    private final boolean hasTrueClocks;

    /** Nodes of earlier releases, which a plan may have, note neither a reused key nor the put of an outbox. */
    private final boolean hasOnlyThisRelease;

    private final UploadLaws laws;
    private final List<SweepingInstance> sweepers = new ArrayList<>();
    private final List<CompletableFuture<?>> open = new ArrayList<>();
    private final Set<String> writtenAgain = new TreeSet<>();
    private final boolean hasDeploys;

    /** In these runs, a query hides the keys of owners only when the sweep can doubt it. */
    private final boolean hasErasures;

    private final Map<String, Set<Release>> erasingReleases = new TreeMap<>();
    private final List<String> formerKeysOfOwners = new ArrayList<>();
    private Release release;
    private int numbers;
    private long archivedNanos;
    private boolean hasFaults = true;
    private boolean isSweeping = true;

    /** Runs alone, where only the application and its sweepers have faults. */
    UploadsWorkload(World world) {
        this(
                world,
                Duration.ofSeconds(world.oneIn(4) ? 100 : 20),
                Duration.ofMinutes(4),
                drawSettings(world),
                () -> true,
                () -> false,
                true,
                true);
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
                !run.plan.has(Fault.CLOCK_JUMP),
                !run.plan.has(Feature.OLD_RELEASE));
    }

    private UploadsWorkload(
            World world,
            Duration after,
            Duration keep,
            BucketSettings settings,
            BooleanSupplier isOneCluster,
            BooleanSupplier isExcused,
            boolean hasTrueClocks,
            boolean hasOnlyThisRelease) {
        this.hasOnlyThisRelease = hasOnlyThisRelease;
        this.world = world;
        this.after = after;
        this.keep = keep;
        this.settings = settings;
        this.isOneCluster = isOneCluster;
        this.isExcused = isExcused;
        this.hasTrueClocks = hasTrueClocks;
        this.faultRate = world.anyOf(List.of(0, 6, 20));
        this.hasErasures = world.oneIn(2) && hasTrueClocks;
        this.hasDeploys = !world.oneIn(3);
        this.release = world.anyOf(List.of(Release.values()));
        this.longestStallMillis = keep.toMillis() * 3 / 8;
        this.laws = new UploadLaws(world, database, hasTrueClocks ? keep.toNanos() : 0, isExcused);
    }

    private static BucketSettings drawSettings(World world) {
        BucketSettings plain = world.oneIn(3) ? BucketSettings.DEFAULTS.withEncryption() : BucketSettings.DEFAULTS;
        return world.oneIn(3)
                ? plain.withVersioning(BucketSettings.Versioning.ON).withHolds()
                : plain;
    }

    Release release() {
        return release;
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
        beginWithoutFiles();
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

    /** A cluster that lacks the files of the rows says so, whatever sweeps have run in it. */
    private void beginWithoutFiles() {
        if (world.oneIn(3)) {
            SweepingInstance early = new SweepingInstance(this);
            boolean isNoticed = insist(cluster -> {
                VirtualSweeper sweeper =
                        early.newSweeper(cluster, Release.COMPLETE, keys -> keys.accept("documents/elsewhere"));
                try {
                    sweeper.sweep();
                    return sweeper.lacksAllFiles();
                } catch (InterruptedException impossible) {
                    throw new AssertionError(impossible);
                }
            });
            laws.require(isNoticed, "an empty cluster passes for the one that has the files");
        }
    }

    void hasStarted(boolean lacksAllFiles) {
        laws.require(!lacksAllFiles, "the cluster that has the files is taken for an empty one");
    }

    /** Requests overlap, so the result does not wait for them. */
    @Override
    public CompletableFuture<?> step() {
        if (!isOneCluster.getAsBoolean()) {
            return CompletableFuture.completedFuture(true);
        }
        int id = world.random.nextInt(ROWS);
        switch (world.random.nextInt(hasErasures ? 31 : 19)) {
            case 0, 1 -> Stream.of(0, 1).forEach(column -> open.add(attempt(cluster -> replace(cluster, id, column))));
            case 2 -> change("cascade", () -> database.rows.keySet().removeIf(row -> row % 3 == id % 3));
            case 3 -> database.backups.add(new TreeMap<>(database.rows));
            case 4 -> restoreDatabase();
            case 5 -> spoilQuery(id);
            case 6 -> open.add(attempt(cluster -> deleteRow(cluster, id)));
            case 7, 8 -> open.add(attempt(cluster -> download(cluster, id)));
            case 9 -> deploy();
            case 10 -> open.add(attempt(cluster -> addInvoice(cluster, "documents/")));
            case 11 ->
                open.add(attempt(world.oneIn(2) ? cluster -> addInvoice(cluster, "documents/") : this::deleteInvoice));
            case 12 -> open.add(attempt(this::reuseKey));
            case 19 -> open.add(attempt(this::addRowForTrashedFile));
            case 20, 21, 22 -> open.add(attempt(cluster -> uploadForOwner(cluster, folderOf(id))));
            case 23, 24 -> open.add(attempt(cluster -> addInvoice(cluster, folderOf(id))));
            case 25, 26 -> deleteRowOfOwner();
            case 27, 28, 29, 30 -> {
                open.add(attempt(cluster -> uploadForOwner(cluster, folderOf(id))));
                open.add(attempt(cluster -> erase(cluster, folderOf(id))));
                showVariant(database.keys().stream().filter(key -> key.startsWith(folderOf(id))));
            }
            default -> open.add(attempt(cluster -> replace(cluster, id, world.random.nextInt(2))));
        }
        if (world.oneIn(3)) {
            showVariant(database.keys().stream().filter(key -> !database.archive.contains(key)));
        }
        return attempt(laws::look);
    }

    private void showVariant(Stream<String> keys) {
        List<String> choice = keys.toList();
        if (!choice.isEmpty()) {
            open.add(world.threads.start(world.outside(), new VariantRequest(this, laws, world.anyOf(choice))::run));
        }
    }

    private void deploy() {
        if (hasDeploys) {
            release = world.anyOf(List.of(Release.values()));
            world.note("deploy", release);
        }
    }

    /** It reads the row first and writes all of it last, as Hibernate does. So it can bring back what another request has replaced. */
    private boolean replace(KeplerCluster cluster, int id, int column) {
        List<String> row = new ArrayList<>(database.rows.getOrDefault(id, List.of()));
        String key = "documents/" + numbers++;
        long began = laws.now();
        Request request = new Request(cluster);
        if (world.oneIn(10)) {
            request.run(kepler -> request.store(kepler, key));
            world.count("crash before the commit");
            return false;
        }
        request.run(kepler -> new TransactionTemplate(new EmptyTransactions()).executeWithoutResult(status -> {
            request.store(kepler, key);
            world.threads.sleep(world.upTo(world.oneIn(6) ? 2 * after.toMillis() : 500));
            boolean rollsBack = world.oneIn(4);
            if (rollsBack) {
                status.setRollbackOnly();
                request.givesUp(key);
                if (world.oneIn(2)) {
                    world.count("rollback");
                    return;
                }
            }
            String old = column < row.size() ? row.set(column, key) : null;
            if (old == null) {
                row.add(key);
            } else if (!rollsBack) {
                request.givesUp(old);
            }
            laws.isSafeSince(key, began);
            change(
                    rollsBack ? "commit that Spring does not see" : "replacement",
                    () -> database.rows.put(id, List.copyOf(row)));
            kepler.deleteAfterCommit(cluster.bucket(BUCKET), old);
        }));
        return true;
    }

    /** Writes a key whose file is in the trash, removes the new file by its version, and lets a row name the key. */
    private boolean reuseKey(KeplerCluster cluster) throws KeplerException {
        Optional<String> former = UploadLaws.list(cluster.bucket(UploadLaws.TRASH), "documents/").keySet().stream()
                .filter(key -> key.matches("documents/\\d+") && !writtenAgain.contains(key))
                .filter(key -> !database.keys().contains(key))
                .findFirst();
        if (former.isEmpty() || !hasOnlyThisRelease) {
            return false;
        }
        String key = former.get();
        writtenAgain.add(key);
        ledgers.isWrittenAgain(key);
        laws.isDeleted(key);
        FileInfo later = put(cluster, key, PutOptions.defaults());
        Bucket files = cluster.bucket(BUCKET);
        if (files.delete(key, DeleteOptions.ifMatch(later.etag()))) {
            laws.hasNoFile(key);
            change("row of a reused key", () -> database.rows.put(world.random.nextInt(ROWS), List.of(key)));
        }
        return true;
    }

    private boolean deleteRow(KeplerCluster cluster, int id) {
        List<String> keys = database.rows.getOrDefault(id, List.of());
        change("delete", () -> database.rows.remove(id));
        keys.forEach(key -> deleteAfterCommit(cluster, key));
        return true;
    }

    private void deleteAfterCommit(KeplerCluster cluster, String key) {
        Request request = new Request(cluster);
        request.givesUp(key);
        request.run(kepler -> kepler.deleteAfterCommit(cluster.bucket(BUCKET), key));
    }

    /** Its transaction may also want the file of another invoice deleted, and roll back. */
    private boolean addInvoice(KeplerCluster cluster, String folder) {
        String key = folder + "invoice-" + numbers++;
        Request request = new Request(cluster);
        request.run(kepler -> {
            laws.erasures.isStoring(key);
            FileInfo file = request.store(kepler, key);
            if (laws.erasures.mayTake(key)) {
                return; // Its owner is gone.
            }
            laws.mustStay(file);
            change("invoice", () -> database.invoices.add(key));
            new TransactionTemplate(new EmptyTransactions()).executeWithoutResult(status -> {
                kepler.deleteAfterCommit(cluster.bucket(BUCKET), key);
                status.setRollbackOnly();
            });
        });
        return true;
    }

    private boolean deleteInvoice(KeplerCluster cluster) {
        if (!database.invoices.isEmpty()) {
            String key = world.anyOf(List.copyOf(database.invoices));
            laws.mayGo(key);
            change("delete of an invoice", () -> database.invoices.remove(key));
            if (world.oneIn(2)) {
                deleteAfterCommit(cluster, key);
            }
        }
        return true;
    }

    private static String folderOf(int id) {
        return "documents/owner-" + id % 2 + "/";
    }

    /** It may write a key again whose row has gone, as an application with keys of its own does. */
    private boolean uploadForOwner(KeplerCluster cluster, String folder) {
        Optional<String> former = formerKeysOfOwners.stream()
                .filter(key -> key.startsWith(folder) && world.oneIn(2))
                .reduce((older, newer) -> newer);
        former.ifPresent(key -> {
            formerKeysOfOwners.remove(key);
            ledgers.isWrittenAgain(key);
            laws.isReplaced(key);
        });
        String key = former.orElse(folder + numbers++);
        long began = laws.now();
        Request request = new Request(cluster);
        request.run(kepler -> {
            laws.erasures.isStoring(key);
            request.store(kepler, key);
            world.threads.sleep(world.upTo(world.oneIn(2) ? after.toMillis() * 3 / 4 : 500));
            if (laws.now() - began < after.toNanos() * 4 / 5) {
                laws.isSafeSince(key, began);
                change("upload of an owner", () -> database.owned.add(key));
            }
        });
        return true;
    }

    /** Gives a new owner a file, and its row only when that file has been in the trash for {@code after}. */
    private boolean addRowForTrashedFile(KeplerCluster cluster) throws KeplerException {
        String key = "documents/guest-" + numbers++ + "/photo";
        laws.erasures.isStoring(key);
        put(cluster, key, PutOptions.defaults());
        deleteAfterCommit(cluster, key);
        boolean wasInTrash = false;
        while (hasFaults && !wasInTrash) {
            wasInTrash = cluster.bucket(UploadLaws.TRASH).exists(key);
            world.threads.sleep(after);
        }
        if (hasFaults) {
            change("row of a file in the trash", () -> database.owned.add(key));
            world.anyOf(sweepers).miss(key);
        }
        return true;
    }

    private void deleteRowOfOwner() {
        if (!database.owned.isEmpty()) {
            deleteRowsOfOwner("delete of an owner's row", List.of(world.anyOf(List.copyOf(database.owned))));
        }
    }

    private void deleteRowsOfOwner(String event, List<String> keys) {
        keys.stream().filter(database.owned::contains).forEach(formerKeysOfOwners::add);
        keys.forEach(laws::mayGo);
        laws.erasures.loseTheirRows(keys);
        change(event, () -> Stream.of(database.owned, database.invoices).forEach(table -> keys.forEach(table::remove)));
    }

    /**
     * The transaction may keep rows that the query of its release returns. It may roll back, and the instance may die just before or after the commit.
     */
    private boolean erase(KeplerCluster cluster, String folder) throws KeplerException {
        Request request = new Request(cluster);
        erasingReleases.computeIfAbsent(folder, first -> new TreeSet<>()).add(request.ofInstance);
        Optional<String> ofOutbox = hasOnlyThisRelease && world.oneIn(2)
                ? Optional.of(handToOutbox(cluster, folder, request.end))
                : Optional.empty();
        world.threads.sleep(world.upTo(500));
        request.run(kepler -> new TransactionTemplate(new EmptyTransactions()).executeWithoutResult(status -> {
            long began = laws.now();
            kepler.erase(cluster.bucket(BUCKET), world.oneIn(3) ? folder.substring(0, folder.length() - 1) : folder);
            world.threads.sleep(world.upTo(world.oneIn(2) ? after.toMillis() * 3 / 4 : 500));
            request.hasDied = world.oneIn(4);
            if (world.oneIn(3) || laws.now() - began > after.toNanos() * 4 / 5) {
                status.setRollbackOnly();
                world.count(request.hasDied ? "crash before an erasure" : "rollback of an erasure");
                return;
            }
            // An order of a release without invoices would rightly take them, so then they go.
            boolean keepsInvoices = world.oneIn(2) && Set.of(Release.COMPLETE).equals(erasingReleases.get(folder));
            List<String> keys = database.keys().stream()
                    .filter(key -> key.startsWith(folder)
                            && (database.invoices.contains(key) ? !keepsInvoices : !world.oneIn(4)))
                    .toList();
            keys.stream()
                    .filter(key -> database.owned.contains(key) && world.oneIn(4))
                    .forEach(this::share);
            deleteRowsOfOwner(request.hasDied ? "erasure and crash" : "erasure", keys);
            request.erasedKeys = Stream.concat(keys.stream(), ofOutbox.stream()).toList();
            if (!request.hasDied) {
                laws.erasures.isCommitted(folder);
            }
            if (hasDeploys && database.invoices.stream().anyMatch(key -> key.startsWith(folder))) {
                release = Release.FIRST;
                world.note("rollback of the release after an erasure", release);
            }
        }));
        return true;
    }

    /** Stores content as an outbox does, and returns its key. No query sees its row, and the relay waits until the erasure has committed. */
    private String handToOutbox(KeplerCluster cluster, String folder, CompletableFuture<?> erasure)
            throws KeplerException {
        String key = folder + "outbox-" + numbers++;
        laws.erasures.isStoring(key);
        PutOptions marked = PutOptions.defaults().withoutExpiry().withNotes(Notes.NONE.with(OutboxNote.NAME, "table"));
        PartUpload upload = cluster.bucket(BUCKET).beginParts(key, marked);
        try {
            upload.put(1, key.getBytes(UTF_8));
        } catch (IOException failure) {
            throw new UnavailableException("the put has failed", failure);
        }
        open.add(attempt(relay -> {
            world.threads.await(erasure);
            world.threads.sleep(world.upTo(world.oneIn(2) ? 2 * after.toMillis() : 500));
            return relay.bucket(BUCKET).partUploads().get(key, upload.id()).complete(PutOptions.defaults());
        }));
        return key;
    }

    /** Lets a node read the entry of a return now, and commit the copy just before its timeout. The owner demands an erasure meanwhile. */
    boolean delaysReturn(Copy copy) {
        String key = copy.key();
        if (!copy.source().bucket().equals(UploadLaws.TRASH) || !database.owned.contains(key) || world.oneIn(4)) {
            return false;
        }
        world.note("slow return", key);
        open.add(attempt(cluster -> erase(cluster, key.substring(0, key.lastIndexOf('/') + 1))));
        open.add(attempt(cluster -> {
            long began = laws.now();
            byte[] content = cluster.bucket(UploadLaws.TRASH).get(key);
            long uploads = laws.erasures.uploadsOf(key);
            world.threads.sleep(PutOptions.DEFAULT_TIMEOUT.minusSeconds(5));
            Duration left = PutOptions.DEFAULT_TIMEOUT.minusNanos(laws.now() - began);
            PutOptions options = copy.options().withContentType(UploadLaws.TYPE).withMetadata("of", key);
            return left.toSeconds() > 0
                    && laws.erasures.uploadsOf(key) == uploads
                    && cluster.bucket(BUCKET).put(key, content, options.withTimeout(left)) != null;
        }));
        return true;
    }

    /** Another transaction has copied the key from a row that is about to go, and commits later. */
    private void share(String key) {
        long began = laws.now();
        long uploads = laws.erasures.uploadsOf(key);
        if (!laws.isSafeFor(key, after) || laws.erasures.mayTake(key)) {
            return;
        }
        world.loop.after(world.upTo(after.toMillis() * 3 / 4), () -> {
            if (laws.erasures.uploadsOf(key) == uploads) {
                formerKeysOfOwners.removeIf(key::equals);
                laws.erasures.getsAnotherRow(key);
                laws.isSafeSince(key, began);
                change("second row of a shared file", () -> database.owned.add(key));
            }
        });
    }

    /** Calls the real template in one of the instances. */
    private final class Request implements SweptPath.Listener {
        private final KeplerCluster cluster;
        private final SweepingInstance instance = world.anyOf(sweepers);
        private final Release ofInstance = instance.release();
        private final List<String> givenUp = new ArrayList<>();
        private boolean hasFailed;
        final CompletableFuture<Boolean> end = new CompletableFuture<>();
        boolean hasDied;
        List<String> erasedKeys = List.of();

        Request(KeplerCluster cluster) {
            this.cluster = cluster;
        }

        /** The ledger gets this key when the request ends. */
        void givesUp(String key) {
            givenUp.add(key);
            ledgers.mayLearn(ofInstance, key);
        }

        void run(Consumer<KeplerTemplate> work) {
            long began = laws.now();
            SweptPath setting = SweptPath.sweep(cluster, UploadPath.parse(PATH), this);
            try (setting) {
                work.accept(new KeplerTemplate(cluster));
                ledgers.hasLearned(ofInstance, hasFailed ? List.of() : givenUp, began);
            } catch (UncheckedIOException failure) {
                world.count("failed request");
            } finally {
                end.complete(true);
            }
        }

        /** The bucket replaces the random key of the template, so that a seed gives one run. */
        FileInfo store(KeplerTemplate kepler, String key) {
            Bucket files = Reflection.newProxy(Bucket.class, (proxy, method, arguments) -> {
                try {
                    return method.getName().equals("put")
                            ? put(cluster, key, PutOptions.defaults())
                            : method.invoke(cluster.bucket(BUCKET), arguments);
                } catch (InvocationTargetException failed) {
                    throw failed.getCause();
                } catch (KeplerException failure) {
                    throw new UnavailableException("the put has failed", failure);
                }
            });
            return kepler.storeStream(files, "documents/", null, null, InputStream.nullInputStream());
        }

        @Override
        public void requestReading() {
            instance.requestReading();
        }

        @Override
        public void addToLedger(Collection<String> keys) throws KeplerException {
            try {
                instance.newSweeper(cluster, ofInstance).addToLedger(keys);
            } catch (KeplerException failure) {
                hasFailed = true;
                throw failure;
            }
        }

        @Override
        public SweptPath.Erasure orderErasure(String keyOrFolder) throws KeplerException {
            SweptPath.Erasure order = instance.newSweeper(cluster, ofInstance).orderErasure(keyOrFolder);
            return isCommit -> {
                if (!hasDied) {
                    order.end(isCommit);
                    laws.erasures.isNoted(erasedKeys);
                }
            };
        }

        @Override
        public boolean isHome() {
            throw new AssertionError("only a start asks for that");
        }

        @Override
        public void markAsHome() {
            throw new AssertionError("no request signs an upload");
        }

        @Override
        public boolean lacksAllFiles() {
            throw new AssertionError("only a start asks for that");
        }

        @Override
        public Optional<UUID> newId() {
            return Optional.empty();
        }

        @Override
        public SweptPath.FirstRows compareFirstRows() {
            throw new AssertionError("only a start asks for that");
        }

        @Override
        public void acceptLoss() {
            throw new AssertionError("only a start does that");
        }

        @Override
        public void noteRow(String key) {
            throw new AssertionError("no request writes through Hibernate");
        }

        @Override
        public boolean awaitReturn(String key, Duration timeout) {
            throw new AssertionError("no request downloads through the template");
        }
    }

    /** A sweep without a confirmation is about to delete this file from the bucket. */
    void isMoving(Release sweeper, String key) {
        laws.require(
                ledgers.mayHave(sweeper, key) || laws.erasures.mayTakeVersionOf(key),
                key + " is moved, although the ledger of " + sweeper + " lacks it");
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
        boolean hidesOwners =
                Set.of(Query.EMPTY, Query.OTHER_PREFIX, Query.HIDES_MOST).contains(query);
        if (database.query != Query.RIGHT
                || (hasErasures && hidesOwners && !canJudge)
                || (query.name().startsWith("HIDES") && !canJudge)) {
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
        if (batch.get(0) instanceof Copy copy && copy.source().bucket().equals(BUCKET) && world.oneIn(6)) {
            deleteBesideMove(copy.key());
        }
        if (!(batch.get(0) instanceof Deletion deletion)
                || !deletion.key().matches("documents/\\d+")
                || !world.oneIn(4)
                || !writtenAgain.add(deletion.key())) {
            return;
        }
        try {
            long began = laws.now();
            ledgers.isWrittenAgain(deletion.key());
            put(connect(), deletion.key(), PutOptions.defaults());
            laws.isSafeSince(deletion.key(), began);
            change("put beside a sweep", () -> database.rows.put(world.random.nextInt(ROWS), List.of(deletion.key())));
        } catch (KeplerException failure) {
            world.count("failed put beside a sweep");
        }
    }

    /** A file that a row names could be on its way back from the trash. */
    private void deleteBesideMove(String key) {
        if (key.matches("documents/\\d+") && !database.keys().contains(key) && writtenAgain.add(key)) {
            try {
                laws.isDeleted(key);
                connect().bucket(BUCKET).delete(key);
                laws.hasNoCopy(key);
                world.count("delete beside a move");
            } catch (KeplerException failure) {
                world.count("failed delete beside a move");
            }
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
            checkEndWithoutConfirmation();
            release = Release.COMPLETE;
            checkEnd();
            checkErasures();
            erasingReleases.clear();
            checkEnd();
        }
        isSweeping = false;
        for (int i = 0; i < open.size(); i++) { // A call may still begin further ones.
            world.failureOf(open.get(i)).ifPresent(bug -> world.violation("a call has ended with " + bug));
        }
        if (!isExcused.getAsBoolean()) {
            insist(laws::look);
        }
    }

    /** Each order ends, at the latest when the application has deleted the rows that it had kept, and has repeated the erasure. */
    private void checkErasures() {
        repeatErasures();
        awaitEndOf(cluster -> ErasureLaws.ordersThatMustEnd(cluster, database.keys()));
        if (insist(ErasureLaws::openOrders).isEmpty()) {
            return;
        }
        List<String> kept = database.keys().stream()
                .filter(key -> erasingReleases.keySet().stream().anyMatch(key::startsWith))
                .toList();
        deleteRowsOfOwner("delete of the rows that erasures have spared", kept);
        repeatErasures();
        laws.erasures.isNoted(kept);
        awaitEndOf(ErasureLaws::openOrders);
    }

    private void repeatErasures() {
        for (String folder : erasingReleases.keySet()) {
            laws.erasures.isCommitted(folder);
            insist(cluster -> {
                sweepers.get(0)
                        .newSweeper(cluster, release)
                        .orderErasure(folder)
                        .end(/* isCommit= */ true);
                return true;
            });
        }
    }

    private void awaitEndOf(Call<List<String>> orders) {
        List<String> left = insist(orders);
        for (int rounds = 0; rounds < 24 && !left.isEmpty(); rounds++) {
            world.pass(keep.dividedBy(4));
            left = insist(orders);
        }
        laws.require(left.isEmpty(), "erasures stay open: " + left);
        insist(laws::look);
    }

    /** The files that the ledger must have leave the bucket, unless so many are unused that the sweep doubts its keys. */
    private void checkEndWithoutConfirmation() {
        List<String> left = List.of();
        for (int rounds = 0; rounds < 24; rounds++) {
            world.pass(keep.dividedBy(4));
            insist(laws::look);
            left = unused().stream()
                    .filter(key -> ledgers.mustHave(release, key))
                    .toList();
            if (left.isEmpty() || sweepers.get(0).doubtsItsKeys()) {
                return;
            }
        }
        laws.require(false, "files of the ledger stay: " + left);
    }

    /** An open order of another release keeps the later uploads of its folder in the bucket, until the application repeats it. */
    private Set<String> unused() {
        Set<String> left = insist(laws::unused);
        List<String> orders = insist(ErasureLaws::openOrders);
        erasingReleases.forEach((folder, releases) -> {
            if (!releases.equals(Set.of(release))) {
                left.removeIf(key -> key.startsWith(folder) && orders.stream().anyMatch(key::startsWith));
            }
        });
        return left;
    }

    /** The query has all tables now, and an operator confirms when the sweep asks for that. */
    private void checkEnd() {
        Duration round = keep.dividedBy(4);
        Set<String> left = Set.of();
        for (int rounds = 0; rounds < 24; rounds++) {
            world.pass(round);
            insist(laws::look);
            left = unused();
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
