package io.keplerfs.node.discovery;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.backup.cluster.BackupKeeper;
import io.keplerfs.backup.cluster.Lineage;
import io.keplerfs.backup.cluster.OwnCluster;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.net.SeedHistory;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.cluster.repair.context.RegisterPage;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.node.backup.NodeBackup;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the cluster of this node with those that its registry of seeds remembers. A remembered cluster keeps an empty
 * node from founding another one. Thread-safe. See docs/java/discovery.md#the-database-remembers-the-cluster.
 */
final class ClusterMemory implements SeedHistory.Node, ClusterFounding.Registry, NodeBackup.Predecessors {
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** Every new instance of a deploy is without a cluster for a moment, which deserves no error. */
    private static final Duration JOINS_WITHIN = Duration.ofSeconds(15);

    /** The names of internal buckets begin with a dollar sign, and all others sort after this key. */
    private static final RegisterKey BEFORE_FILES = new RegisterKey("%", 0, "");

    /** An environment whose disks do not last leaves a cluster behind with each deploy. */
    private static final int MOST_NAMED = 3;

    private static final int PAGE = 64;
    private static final Logger log = LoggerFactory.getLogger(ClusterMemory.class);

    private final Loop loop;
    private final Store store;
    private final Views views;
    private final SeedHistory history;
    private final boolean choosesFounder;
    private final Optional<Succession> succession;
    private volatile boolean hasFiles;
    private volatile RegisterKey cursor = BEFORE_FILES;

    /** The statement that lets an empty cluster restore also deletes the proof that the backup belongs to this environment. */
    private final Set<UUID> everRemembered = ConcurrentHashMap.newKeySet();

    /** Confined to the loop. */
    private String logged = "";

    /**
     * What a node with a backup knows besides.
     *
     * @param isAutomatic whether an empty cluster takes the place of a remembered one without an operator
     */
    record Succession(NodeBackup backup, boolean isAutomatic) {}

    ClusterMemory(
            Loop loop,
            Store store,
            Views views,
            SeedHistory history,
            boolean choosesFounder,
            Optional<Succession> succession) {
        this.succession = succession;
        this.choosesFounder = choosesFounder;
        this.loop = loop;
        this.store = store;
        this.views = views;
        this.history = history;
    }

    /** Call it on the loop, once. */
    void start() {
        look(loop.nanoTime());
    }

    private void look(long startedNanos) {
        boolean isStuck = views.ownsData()
                && views.clusterId().isEmpty()
                && loop.nanoTime() - startedNanos >= JOINS_WITHIN.toNanos();
        String problem = isStuck ? veto().orElse("") : warning();
        if (!problem.isEmpty() && !problem.equals(logged)) {
            log.error("{}", problem);
        }
        logged = problem;
        everRemembered.addAll(history.last().clusters());
        loop.when(lookForFiles(), (done, failure) -> loop.schedule(LOOK_EVERY, () -> look(startedNanos)));
    }

    /** Looks for a file now. A disk that fails or hangs holds the caller for a second at most. Not on the loop. */
    void lookOnceMore() {
        try {
            Uninterruptibles.getUninterruptibly(lookForFiles(), 1, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException unknown) {
            log.debug("the store has not told whether it has files", unknown);
        }
    }

    /** Reads one page of registers, unless a file was found before. Empty buckets do not count, because each start creates them again. */
    private CompletableFuture<Boolean> lookForFiles() {
        if (hasFiles || !views.ownsData()) {
            return CompletableFuture.completedFuture(hasFiles);
        }
        return store.read(tables -> {
            RegisterPage page = RegisterPage.read(tables, cursor, PAGE);
            cursor = Objects.requireNonNullElse(page.last(), BEFORE_FILES);
            if (page.rows().stream().anyMatch(row -> row.live() && isFileOfApplication(row.key()))) {
                hasFiles = true;
            }
            return hasFiles;
        });
    }

    private static boolean isFileOfApplication(RegisterKey file) {
        return !file.bucket().equals(ReservedNotes.SYSTEM_BUCKET) && !file.key().startsWith(UploadPath.STATES);
    }

    private Optional<UUID> cluster() {
        return views.ownership().map(known -> known.current().clusterId());
    }

    @Override
    public boolean hasView() {
        return cluster().isPresent();
    }

    @Override
    public Optional<UUID> clusterWithFiles() {
        return hasFiles ? cluster() : Optional.empty();
    }

    @Override
    public boolean hasLeft(UUID cluster) {
        return views.former().contains(cluster)
                || succession
                        .filter(known -> known.backup().hasReplaced(cluster))
                        .isPresent();
    }

    @Override
    public List<String> furtherAddresses() {
        return outlook().addresses();
    }

    @Override
    public Optional<String> backupToRemember(Optional<String> remembered) {
        Optional<Lineage> known = remembered.flatMap(Lineage::parse);
        return succession
                .flatMap(own -> own.backup().keeper().lineage())
                .filter(own -> known.filter(other -> other.continues(own)).isEmpty())
                .map(Lineage::toString);
    }

    private BackupKeeper.Outlook outlook() {
        return succession.map(known -> known.backup().keeper().outlook()).orElse(BackupKeeper.Outlook.CLEAR);
    }

    @Override
    public boolean isOutdated(String address) {
        return history.last().otherAddresses().contains(address)
                || furtherAddresses().contains(address);
    }

    @Override
    public boolean choosesFounder() {
        return choosesFounder;
    }

    @Override
    public boolean restoresBackup() {
        return succession.isPresent() && !withFiles().isEmpty();
    }

    @Override
    public CompletableFuture<Boolean> claim() {
        return history.claimBootstrap();
    }

    @Override
    public Optional<String> veto() {
        BackupKeeper.Outlook outlook = outlook();
        if (succession.filter(Succession::isAutomatic).isPresent()
                || outlook.copied().containsAll(withFiles())) {
            return outlook.reasonToWait();
        }
        return others().map(
                        others -> "this node has an empty data directory, and founds no cluster, because " + others);
    }

    /** Names the remembered clusters other than that of this node. Empty if there is none, or if this node has no cluster. */
    String warning() {
        return cluster()
                .filter(own -> succession
                        .flatMap(known -> known.backup().gate().obstacle())
                        .isEmpty())
                .flatMap(own -> others().map(others ->
                        "files may be missing: this node is in the cluster " + own + ", but " + others))
                .orElse("");
    }

    @Override
    public Optional<OwnCluster.Memory> memory() {
        everRemembered.addAll(history.last().clusters());
        return Optional.of(new OwnCluster.Memory(history.backup().flatMap(Lineage::parse), Set.copyOf(everRemembered)));
    }

    @Override
    public List<UUID> withFiles() {
        return history.last().clusters().stream()
                .filter(id -> !cluster().equals(Optional.of(id)) && !hasLeft(id))
                .sorted(Comparator.comparing(UUID::toString))
                .toList();
    }

    @Override
    public String wayToForget() {
        return history.last().remedy();
    }

    private Optional<String> others() {
        List<String> ids = withFiles().stream().map(UUID::toString).toList();
        String named = ids.stream().limit(MOST_NAMED).collect(Collectors.joining(" and "))
                + (ids.size() > MOST_NAMED ? " and " + (ids.size() - MOST_NAMED) + " more" : "");
        return ids.isEmpty()
                ? Optional.empty()
                : Optional.of("discovery remembers the cluster " + named
                        + ", which has files. If its nodes run in this environment, check the network and whether the cluster secret has changed."
                        + " If they are down, start them with their data directories. "
                        + (succession.isPresent()
                                ? "If their disks are lost, and the files should come from the backup, "
                                : "If those files are not needed, ")
                        + wayToForget());
    }
}
