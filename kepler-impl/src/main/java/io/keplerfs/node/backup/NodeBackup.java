package io.keplerfs.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.cluster.BackupEnvironment;
import io.keplerfs.backup.cluster.BackupKeeper;
import io.keplerfs.backup.cluster.BackupPlan;
import io.keplerfs.backup.cluster.BackupSetup;
import io.keplerfs.backup.cluster.OwnCluster;
import io.keplerfs.backup.cluster.RestoreRecord;
import io.keplerfs.backup.site.SourceNode.BackupOwner;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.context.CallGate;
import io.keplerfs.spi.Store;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the calls of a node out until its {@link BackupSetup} lets them in, and holds what that has found. Thread-safe. */
public final class NodeBackup {
    /** This setting is true once the node has served its present cluster. It may then serve local calls after a restart without a majority. */
    private static final String HAS_SERVED = "backup/served";

    /** This setting has a hash of the target with which the node has served. Without it, any target counts as that one. */
    private static final String SERVED_TARGET = "backup/target";

    private static final String UNDECIDED = "this node has yet to learn whether its cluster must restore the backup";

    private static final Logger log = LoggerFactory.getLogger(NodeBackup.class);

    /** What discovery knows of the clusters before this one. Thread-safe. */
    public interface Predecessors {
        /** For a node without a registry. */
        Predecessors UNKNOWN = new Predecessors() {};

        /** See {@link OwnCluster#memory}. */
        default Optional<OwnCluster.Memory> memory() {
            return Optional.empty();
        }

        default List<UUID> withFiles() {
            return List.of();
        }

        default String wayToForget() {
            return "";
        }
    }

    private final BackupPlan plan;
    private final Store store;
    private final RestoreTurn turn;
    private final CallGate gate;
    private final Optional<String> servedTarget;
    private volatile Optional<RestoreRecord> restore = Optional.empty();
    private final ClusterFacts facts;
    private final BackupKeeper keeper;
    private volatile Predecessors predecessors = Predecessors.UNKNOWN;
    private volatile boolean hasOrderToAdopt;

    /** Whether no restore is due. */
    private volatile boolean isSetUp;

    @GuardedBy("this")
    private Stay stay;

    /**
     * The time of this node in one cluster.
     *
     * @param hasServed whether an earlier run on this disk has served that cluster
     * @param left completes when the node leaves it
     */
    private record Stay(boolean hasServed, CompletableFuture<Boolean> left) {}

    /** Reads the store, so do not call it on the loop. */
    public NodeBackup(BackupPlan plan, Loop loop, Store store, RestoreTurn turn) {
        this.turn = turn;
        this.plan = plan;
        this.store = store;
        boolean hasServed = store.read(tables -> tables.setting(HAS_SERVED)
                        .filter(value -> Boolean.parseBoolean(new String(value, UTF_8)))
                        .isPresent())
                .join();
        this.stay = new Stay(hasServed, new CompletableFuture<>());
        this.servedTarget = store.read(tables -> tables.setting(SERVED_TARGET).map(value -> new String(value, UTF_8)))
                .join();
        this.isSetUp = hasServed && !hasOtherTarget();
        this.gate = new CallGate(isSetUp ? Optional.empty() : Optional.of(UNDECIDED));
        this.facts = new ClusterFacts(turn.self(), turn.members(), turn.views()) {
            @Override
            public boolean isOpen() {
                return isSetUp;
            }

            @Override
            public void successorChanged() {
                setGate();
            }

            @Override
            public Optional<Memory> memory() {
                return predecessors.memory();
            }

            @Override
            public boolean hasOrderToAdopt() {
                return hasOrderToAdopt;
            }
        };
        this.keeper = new BackupKeeper(plan, facts, loop.time()::millis);
    }

    /** Discovery is built after the backup, because it asks the backup whether a cluster may be founded. Call it before the node starts. */
    public void follow(Predecessors known) {
        predecessors = known;
    }

    public BackupKeeper keeper() {
        return keeper;
    }

    /** See {@link io.keplerfs.admin.NodeAdmin#adoptBackup}. */
    public void orderAdoption() throws PreconditionFailedException {
        if (plan.backup().isEmpty() || isSetUp) {
            throw new PreconditionFailedException(
                    "this node waits for no backup. A cluster that has files adopts one with 'kepler mirror adopt'");
        }
        log.info(
                "an operator has told this node to adopt the backup at {}",
                plan.backup().get().name());
        hasOrderToAdopt = true;
    }

    public BackupPlan plan() {
        return plan;
    }

    public CallGate gate() {
        return gate;
    }

    /** Whether calls must wait, because a restore runs or may be due. */
    public boolean keepsCallsOut() {
        return gate.obstacle().isPresent();
    }

    /** Whether a restore runs or may be due. */
    boolean awaitsRestore() {
        return !isSetUp;
    }

    ClusterFacts facts() {
        return facts;
    }

    /** Empty if the node only restores. */
    public Optional<BackupOwner> owner() {
        return plan.backup()
                .map(target -> new BackupOwner(
                        target.name(),
                        plan::ownerTags,
                        keeper::refusal,
                        keeper::keepsCatalog,
                        RestoreRecord::keptCopies));
    }

    /** Whether this cluster has restored the backup of that one. */
    public boolean hasReplaced(UUID cluster) {
        return keeper.succeeds(cluster)
                || restore.filter(record -> record.replaces().contains(cluster)).isPresent();
    }

    /** What health says besides the state of the mirrors. Without the causes, it names no file. */
    public List<String> problems(boolean withCauses) {
        List<String> problems =
                Stream.of(keeper.problem()).filter(text -> !text.isEmpty()).toList();
        return withCauses || problems.isEmpty()
                ? problems
                : List.of("the backup or its restore has a problem, which the log names");
    }

    /**
     * Blocks until the node serves.
     *
     * @return completes when the node has {@linkplain #leaveCluster left its cluster}. Then call this method again
     */
    public CompletableFuture<Boolean> setUp(BackupEnvironment environment) throws InterruptedException {
        Stay own = currentStay();
        new BackupSetup(
                        plan,
                        environment,
                        new BackupSetup.Host() {
                            @Override
                            public void waitsBecause(String reason) {
                                during(own, () -> gate.explain(reason));
                            }

                            @Override
                            public void open(Optional<RestoreRecord> ended) {
                                during(own, () -> {
                                    restore = ended;
                                    isSetUp = true;
                                    setGate();
                                    keeper.wake();
                                    if (!own.hasServed || !servedTarget.equals(Optional.of(hashOfTarget()))) {
                                        rememberServing(true);
                                    }
                                });
                            }

                            @Override
                            public boolean isNewToTarget() {
                                return !own.hasServed || hasOtherTarget();
                            }

                            @Override
                            public boolean hasLeftCluster() {
                                return own.left.isDone();
                            }

                            @Override
                            public boolean isClusterForming() {
                                return turn.isClusterForming();
                            }

                            @Override
                            public BooleanSupplier announceRestore() {
                                return turn.views().announceRestore();
                            }

                            @Override
                            public List<UUID> formerClusters() {
                                return predecessors.withFiles();
                            }

                            @Override
                            public String wayToForget() {
                                return predecessors.wayToForget();
                            }
                        },
                        facts,
                        keeper)
                .run(own.hasServed);
        return own.left;
    }

    /**
     * Keeps calls out again. A node that stores no file can outlive its cluster, and the next one may be empty. A single write of that node
     * would then prevent the restore.
     */
    public void leaveCluster() {
        Stay ended;
        synchronized (this) {
            ended = stay;
            stay = new Stay(false, new CompletableFuture<>());
            isSetUp = false;
            gate.close(UNDECIDED);
            restore = Optional.empty();
            hasOrderToAdopt = false;
            rememberServing(false);
        }
        ended.left.complete(true);
        keeper.wake();
    }

    private synchronized void setGate() {
        if (isSetUp) {
            keeper.successor().ifPresentOrElse(gate::close, gate::open);
        }
    }

    private boolean hasOtherTarget() {
        return servedTarget.filter(hash -> !hash.equals(hashOfTarget())).isPresent();
    }

    /** The hash of texts is the same in every run, and its 32 bits do not give the access key away. */
    private String hashOfTarget() {
        return Integer.toString(plan.backup().hashCode());
    }

    private synchronized Stay currentStay() {
        return stay;
    }

    /** What the setup has found in one cluster must not open the gate to the next one. */
    private synchronized void during(Stay expected, Runnable change) {
        if (stay.equals(expected)) {
            change.run();
        }
    }

    private void rememberServing(boolean hasServed) {
        var unused = store.write(tables -> {
                    tables.putSetting(HAS_SERVED, String.valueOf(hasServed).getBytes(UTF_8));
                    tables.putSetting(SERVED_TARGET, hashOfTarget().getBytes(UTF_8));
                    return true;
                })
                .exceptionally(failure -> {
                    log.debug("the disk has not noted whether this node serves its cluster", failure);
                    return false;
                });
    }
}
