package io.keplerfs.cluster.autopilot;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.redundancy.UniqueData;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the data of a node with an autopilot over before it is closed. SIGTERM does not say whether the disk returns, so an owner drains
 * whenever enough others remain. Confined to the loop, except for {@link #begin}.
 *
 * <pre>
 * this node                                    waits until
 * is outside the view                          no view with it can be under way
 * lacks a living majority                      nothing, because all nodes are probably stopping
 * owns data, and enough owners remain          its drain is agreed
 * owns data, and new nodes would be enough     they have joined, for a minute at most
 * owns data, and too few remain                its fast writes and their chunks are delivered, for five seconds at most
 * drains                                       it has left the view, or only dead owners hold that up
 * </pre>
 */
public final class Departure {
    /** Platforms end the process earlier. The limit is for a drain that is stuck, in a process that nobody kills. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration LOOK_EVERY = Duration.ofMillis(100);
    private static final Duration NEW_NODES_WITHIN = Duration.ofMinutes(1);
    private static final Duration DELIVERY_WITHIN = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger(Departure.class);

    private final Loop loop;
    private final NodeId self;
    private final Views views;
    private final ViewAdmin admin;
    private final DrainOfStop drainOfStop;
    private final Function<Ownership, CompletableFuture<Void>> requireRoom;
    private final AntiEntropy antiEntropy;
    private final UniqueData unique;
    private final AtomicBoolean hasBegun = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private long beganNanos;
    private int ownersAtStop;
    private boolean asking;
    private boolean hasDrained;
    private boolean lacksRoom;

    /** @param requireRoom fails unless the other owners have room for the data of this node */
    public Departure(
            ViewAdmin admin,
            DrainOfStop drainOfStop,
            Function<Ownership, CompletableFuture<Void>> requireRoom,
            AntiEntropy antiEntropy,
            UniqueData unique) {
        this.loop = admin.loop();
        this.self = admin.rpc().self();
        this.views = admin.views();
        this.admin = admin;
        this.drainOfStop = drainOfStop;
        this.requireRoom = requireRoom;
        this.antiEntropy = antiEntropy;
        this.unique = unique;
    }

    /** Keeps this node from joining, and completes when it may be closed. Never fails. A second call waits for the first. Thread-safe. */
    public CompletableFuture<Void> begin(Duration timeout) {
        views.candidacy().close();
        if (!views.candidacy().autopilot().handsOver()) {
            return completedFuture(null);
        }
        if (hasBegun.compareAndSet(false, true)) {
            loop.execute(() -> {
                beganNanos = loop.nanoTime();
                ownersAtStop = views.ownership()
                        .map(now -> now.current().owners().size())
                        .orElse(Integer.MAX_VALUE);
                look(timeout);
            });
        }
        return ended.copy();
    }

    private void look(Duration timeout) {
        loop.when(hasUndeliveredWrites(), (hasWrites, failure) -> {
            if (hasWrites == null) {
                log.warn("this node hands nothing over, because it cannot read its store: {}", String.valueOf(failure));
                ended.complete(null);
            } else if (mayStop(hasWrites)) {
                ended.complete(null);
            } else if (hasWaited(timeout)) {
                log.warn(
                        "this node stops after {} s without a complete hand-over. Keep its disk if you can",
                        timeout.toSeconds());
                ended.complete(null);
            } else {
                loop.schedule(LOOK_EVERY, () -> look(timeout));
            }
        });
    }

    private CompletableFuture<Boolean> hasUndeliveredWrites() {
        Set<NodeId> receivers = views.ownership().stream()
                .flatMap(now -> now.newest().owners().stream())
                .filter(owner -> !owner.equals(self) && admin.rpc().reachable(owner))
                .collect(Collectors.toSet());
        return unique.hasUndeliveredWrites(receivers);
    }

    private boolean mayStop(boolean hasUndeliveredWrites) {
        Ownership now = views.ownership().orElse(null);
        if (now == null || !now.newest().has(self)) {
            return !views.candidacy().mayBeJoining() && (now == null || !hasDrained || stopsAfterDrain(now));
        } else if (!admin.hasLivingMajorities(now)) {
            return stops("too few other owners run to take its data");
        } else if (now.newest().isDraining(self)) {
            hasDrained = true;
            return !hasUndeliveredWrites
                    && antiEntropy.hasGivenAllButTo(admin.deadAmong(now.newest().owners()))
                    && stops("the running owners have its data");
        } else if (hasDrained && views.isAfterCancel(now.newest())) {
            return stops("the other owners could not take its data");
        } else if (!lacksRoom && admin.leavesEnoughOwners(now.newest(), ownersAtStop, /* withNewNodes= */ false)) {
            askForDrain(now);
            return false;
        }
        boolean awaitsNewNodes = !lacksRoom
                && admin.leavesEnoughOwners(now.newest(), ownersAtStop, /* withNewNodes= */ true)
                && !hasWaited(NEW_NODES_WITHIN);
        if (awaitsNewNodes || (hasUndeliveredWrites && !hasWaited(DELIVERY_WITHIN))) {
            return false;
        } else if (hasUndeliveredWrites) {
            log.warn("this node stops with data that other owners lack, such as fast writes. Keep its disk if you can");
        }
        Set<NodeId> dead = admin.deadAmong(now.newest().owners());
        if (!dead.isEmpty() && now.lacksMajority(Sets.difference(now.allMembers(), Sets.union(dead, Set.of(self))))) {
            log.warn(
                    "this node stops while another owner is down, so files are unavailable until one of them returns. Keep its disk");
        }
        return stops("it keeps its data, because the cluster needs this owner");
    }

    private boolean stopsAfterDrain(Ownership now) {
        if (now.newest().departed().contains(self)) {
            return stops("it has handed its data over");
        }
        log.warn("this node was evicted before its hand-over had ended. Keep its disk until the cluster is redundant");
        return true;
    }

    /** The next look sees the outcome, and asks again if that is still right. */
    private void askForDrain(Ownership now) {
        if (asking) {
            return;
        }
        asking = true;
        loop.when(requireRoom.apply(now), (fits, refused) -> {
            if (refused instanceof PreconditionFailedException) {
                log.warn("this node cannot hand its data over, so keep its disk: {}", refused.getMessage());
                lacksRoom = true;
            } else {
                loop.when(
                        drainOfStop
                                .remember()
                                .thenCompose(stored -> admin.drainForStop(ownersAtStop, () -> !ended.isDone())),
                        (agreed, failure) -> asking = false);
            }
        });
    }

    private boolean hasWaited(Duration time) {
        return Duration.ofNanos(loop.nanoTime() - beganNanos).compareTo(time) >= 0;
    }

    private boolean stops(String reason) {
        log.info("this node stops after {} ms: {}", (loop.nanoTime() - beganNanos) / 1_000_000, reason);
        return true;
    }
}
