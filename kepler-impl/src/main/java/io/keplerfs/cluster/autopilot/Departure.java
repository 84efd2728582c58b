package io.keplerfs.cluster.autopilot;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.redundancy.UniqueData;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs every stop, and hands the data of the node over before it is closed. SIGTERM does not say whether the disk returns, so an owner drains
 * whenever enough others remain. Confined to the loop, except for {@link #begin}.
 *
 * <p>Ten times a second, it finds the {@link StopState} and acts on it, until the state is final.
 */
public final class Departure {
    /** Platforms end the process earlier. The limit is for a drain that is stuck, in a process that nobody kills. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration LOOK_EVERY = Duration.ofMillis(100);
    private static final Duration ASK_FOR_ROOM_EVERY = Duration.ofSeconds(1);
    private static final Duration NEW_NODES_WITHIN = Duration.ofMinutes(1);
    private static final Duration DELIVERY_WITHIN = Duration.ofSeconds(5);

    /** A full owner may get room by giving up its surplus, so the drain waits for it at first. */
    private static final Duration ROOM_WITHIN = Duration.ofSeconds(10);

    /** A platform signals the instances of one step at nearly the same time. */
    private static final Duration SIGNALS_ARRIVE_WITHIN = Duration.ofMillis(200);

    private static final Logger log = LoggerFactory.getLogger(Departure.class);

    private final Loop loop;
    private final NodeId self;
    private final Views views;
    private final ViewAdmin admin;
    private final DrainOfStop drainOfStop;
    private final StoppingOwners stoppingOwners;
    private final BiFunction<Ownership, List<NodeId>, CompletableFuture<Void>> requireRoom;
    private final AntiEntropy antiEntropy;
    private final UniqueData unique;
    private final boolean hasBackup;
    private final AtomicBoolean hasBegun = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private long beganNanos;
    private Optional<Duration> timeout = Optional.empty();
    private boolean asking;
    private boolean hasDrained;
    /** The owners that had no room when they were last asked, if other owners of all their files had. */
    private Set<NodeId> fullOwners = Set.of();

    /** The view whose other owners have no room for the data of this node. */
    private long fullEpoch;

    /**
     * @param requireRoom fails unless the other owners have room for the data of the given ones
     * @param hasBackup whether a backup has every acknowledged write
     */
    public Departure(
            ViewAdmin admin,
            DrainOfStop drainOfStop,
            BiFunction<Ownership, List<NodeId>, CompletableFuture<Void>> requireRoom,
            AntiEntropy antiEntropy,
            UniqueData unique,
            boolean hasBackup) {
        this.hasBackup = hasBackup;
        this.loop = admin.loop();
        this.self = admin.rpc().self();
        this.views = admin.views();
        this.admin = admin;
        this.drainOfStop = drainOfStop;
        this.stoppingOwners = new StoppingOwners(admin.rpc());
        this.requireRoom = requireRoom;
        this.antiEntropy = antiEntropy;
        this.unique = unique;
    }

    /**
     * Keeps this node from joining, and completes when it may be closed. Never fails. A second call waits for the first. Thread-safe.
     *
     * @param drainTimeout empty for the default
     */
    public CompletableFuture<Void> begin(Optional<Duration> drainTimeout) {
        views.candidacy().close();
        if (!views.candidacy().autopilot().handsOver()) {
            return completedFuture(null);
        }
        if (hasBegun.compareAndSet(false, true)) {
            loop.execute(() -> {
                beganNanos = loop.nanoTime();
                timeout = drainTimeout;
                look();
            });
        }
        return ended.copy();
    }

    private void look() {
        loop.when(hasUndeliveredWrites(), (hasWrites, failure) -> {
            if (hasWrites == null) {
                log.warn("this node hands nothing over, because it cannot read its store: {}", String.valueOf(failure));
                end();
                return;
            }
            StopState state = state(hasWrites);
            act(state, hasWrites);
            if (state.isFinal) {
                end();
            } else if (hasWaited(timeout.orElse(DEFAULT_TIMEOUT))) {
                log.warn(
                        "this node stops after {} s without a complete hand-over{}. Keep its disk if you can",
                        timeout.orElse(DEFAULT_TIMEOUT).toSeconds(),
                        state == StopState.AWAITING_SUCCESSOR ? ", because no new node has come" : "");
                end();
            } else {
                loop.schedule(LOOK_EVERY, this::look);
            }
        });
    }

    private void end() {
        stoppingOwners.wantDrain(false);
        ended.complete(null);
    }

    private CompletableFuture<Boolean> hasUndeliveredWrites() {
        Set<NodeId> receivers = views.ownership().stream()
                .flatMap(now -> now.newest().owners().stream())
                .filter(owner -> !owner.equals(self) && admin.rpc().reachable(owner) && !fullOwners.contains(owner))
                .collect(Collectors.toSet());
        return unique.hasUndeliveredWrites(receivers);
    }

    /** Finds the state without changing anything. */
    private StopState state(boolean hasUndeliveredWrites) {
        Ownership now = views.ownership().orElse(null);
        if (now == null || !now.newest().has(self)) {
            if (views.candidacy().mayBeJoining()) {
                return StopState.MAY_BE_JOINING;
            } else if (now == null || !hasDrained) {
                return StopState.OUTSIDE;
            }
            return now.newest().departed().contains(self) ? StopState.HANDED_OVER : StopState.EVICTED;
        }
        View view = now.newest();
        boolean lacksRoom = view.epoch() == fullEpoch;
        if (!admin.hasLivingMajorities(now)) {
            return StopState.NO_MAJORITY;
        } else if (view.isDraining(self)) {
            return !hasUndeliveredWrites
                            && antiEntropy.hasGivenAllButTo(Sets.union(admin.deadAmong(view.owners()), fullOwners))
                    ? StopState.HANDED_TO_LIVING
                    : StopState.DRAINING;
        } else if (hasDrained && views.isAfterCancel(view)) {
            return StopState.DRAIN_CANCELLED;
        } else if (!lacksRoom && admin.leavesEnoughOwners(view, /* withNewNodes= */ false)) {
            return StopState.ASKING_FOR_DRAIN;
        } else if (!lacksRoom
                && admin.leavesEnoughOwners(view, /* withNewNodes= */ true)
                && (admin.policy().isStopFinal(view) || !hasWaited(NEW_NODES_WITHIN))) {
            return StopState.AWAITING_NEW_NODES;
        } else if (insists() && (timeout.isPresent() || !hasWaited(NEW_NODES_WITHIN))) {
            return StopState.AWAITING_SUCCESSOR;
        }
        return hasUndeliveredWrites && !hasWaited(DELIVERY_WITHIN) ? StopState.DELIVERING : StopState.KEEPS_PLACE;
    }

    private boolean insists() {
        return views.candidacy().autopilot().insistsOnDrain();
    }

    private void act(StopState state, boolean hasUndeliveredWrites) {
        switch (state) {
            case MAY_BE_JOINING, AWAITING_NEW_NODES, AWAITING_SUCCESSOR, DELIVERING, OUTSIDE -> {}
            case ASKING_FOR_DRAIN -> askForDrain(views.ownership().orElseThrow());
            case DRAINING -> {
                hasDrained = true;
                lookForFullOwners(views.ownership().orElseThrow());
            }
            case HANDED_OVER -> logStop("it has handed its data over");
            case HANDED_TO_LIVING ->
                logStop(
                        fullOwners.isEmpty()
                                ? "the running owners have its data"
                                : "the owners with room have its data");
            case EVICTED ->
                log.warn(
                        "this node was evicted before its hand-over had ended. Keep its disk until the cluster is redundant");
            case DRAIN_CANCELLED -> logStop("the other owners could not take its data");
            case NO_MAJORITY -> logStop("too few other owners run to take its data");
            case KEEPS_PLACE -> logKeptPlace(views.ownership().orElseThrow(), hasUndeliveredWrites);
        }
    }

    private void logKeptPlace(Ownership now, boolean hasUndeliveredWrites) {
        if (hasBackup) {
            logStop("it has not handed its data over, and leaves the files to the other owners or the backup");
            return;
        } else if (insists()) {
            log.warn("this node stops without a drain, because no new node has come. Keep its disk if you can");
        } else if (hasUndeliveredWrites) {
            log.warn("this node stops with data that other owners lack, such as fast writes. Keep its disk if you can");
        }
        Set<NodeId> dead = admin.deadAmong(now.newest().owners());
        if (!dead.isEmpty() && now.lacksMajority(Sets.difference(now.allMembers(), Sets.union(dead, Set.of(self))))) {
            log.warn(
                    "this node stops while another owner is down, so files are unavailable until one of them returns. Keep its disk");
        } else if (admin.policy().isStopFinal(now.newest())
                && now.newest().owners().size() == 1) {
            log.warn("the last owner stops, and its disk is temporary. All files end with that disk");
        }
        logStop("it keeps its data, because the cluster needs this owner");
    }

    /** The next look sees the outcome, and asks again if that is still right. */
    private void askForDrain(Ownership now) {
        if (asking) {
            return;
        }
        asking = true;
        loop.when(requireRoom.apply(now, List.of(self)), (fits, refused) -> {
            if (refused instanceof PreconditionFailedException) {
                log.warn("this node cannot hand its data over, so keep its disk: {}", refused.getMessage());
                fullEpoch = now.newest().epoch();
                asking = false;
            } else {
                loop.when(
                        drainOfStop.remember().thenCompose(stored -> drain(now)), (agreed, failure) -> asking = false);
            }
        });
    }

    /** The estimate of the room is a low one, so a disk can fill up during the drain. */
    private void lookForFullOwners(Ownership now) {
        if (asking || !hasWaited(ROOM_WITHIN) || now.next().isPresent()) {
            return;
        }
        asking = true;
        List<NodeId> owners = now.current().owners();
        loop.when(new DiskUsageRpc(admin.rpc()).full(owners), (full, never) -> {
            Set<NodeId> lacking = Objects.requireNonNullElse(full, Set.of());
            Set<NodeId> withRoom = Sets.difference(Set.copyOf(owners), Sets.union(lacking, admin.deadAmong(owners)));
            fullOwners = now.isCoveredBy(withRoom) ? lacking : Set.of();
            loop.schedule(ASK_FOR_ROOM_EVERY, () -> asking = false);
        });
    }

    /** A final stop can leave so few owners that each counts, so it first asks how they are. */
    private CompletableFuture<View> drain(Ownership now) {
        BooleanSupplier isWanted = () -> !ended.isDone();
        if (!admin.policy().isStopFinal(now.newest())) {
            return admin.drainForStop(List.of(), Set.of(), isWanted);
        }
        stoppingOwners.wantDrain(isWanted.getAsBoolean());
        return loop.elapsed(SIGNALS_ARRIVE_WITHIN)
                .thenCompose(waited -> alsoStopping(now))
                .thenCompose(others -> stoppingOwners
                        .silentAmong(now.newest().owners())
                        .thenCompose(silent -> admin.drainForStop(others, silent, isWanted)));
    }

    /** The other owners whose stop is final too. Empty if the rest has no room for the data of all. */
    private CompletableFuture<List<NodeId>> alsoStopping(Ownership now) {
        return stoppingOwners
                .among(now.newest().owners())
                .thenCompose(others -> others.isEmpty()
                        ? completedFuture(others)
                        : requireRoom
                                .apply(
                                        now,
                                        Stream.concat(Stream.of(self), others.stream())
                                                .toList())
                                .handle((fits, refused) -> refused == null ? others : List.of()));
    }

    private boolean hasWaited(Duration time) {
        return Duration.ofNanos(loop.nanoTime() - beganNanos).compareTo(time) >= 0;
    }

    private void logStop(String reason) {
        log.info("this node stops after {} ms: {}", (loop.nanoTime() - beganNanos) / 1_000_000, reason);
    }
}
