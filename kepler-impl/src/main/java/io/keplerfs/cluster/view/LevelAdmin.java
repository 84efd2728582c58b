package io.keplerfs.cluster.view;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.view.release.LevelStatus;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the format level of the cluster, a day after the update of the last member or when an operator asks. Thread-safe. See
 * docs/internals/protocol.md#format-levels.
 */
public final class LevelAdmin {
    private static final Duration TICK = Duration.ofMinutes(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration JOINED_WITHIN = Duration.ofSeconds(2);
    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(250);
    private static final Logger log = LoggerFactory.getLogger(LevelAdmin.class);

    private final Loop loop;
    private final NodeId self;
    private final Views views;
    private final Releases releases;
    private final ViewProposer proposer;
    private final Supplier<List<MemberInfo>> gossiped;

    /** @param gossiped all nodes that gossip knows, with the members without data */
    public LevelAdmin(Loop loop, NodeId self, Views views, ViewProposer proposer, Supplier<List<MemberInfo>> gossiped) {
        this.gossiped = gossiped;
        this.loop = loop;
        this.self = self;
        this.views = views;
        this.releases = views.releases();
        this.proposer = proposer;
    }

    /** Starts to count the time of this release. Call it on the loop, once. */
    public void start() {
        if (views.known().isPresent() && !views.level().has(FormatLevel.NEWEST)) {
            releases.record().count(Duration.ZERO);
        }
        loop.jobs().every("format-level", TICK, this::tick).startAfter(TICK);
    }

    /** A rise needs every member, so it is enough that the first one tries. */
    private void tick() {
        Optional<View> behind = views.ownership()
                .map(Ownership::newest)
                .filter(view -> view.level().number() < releases.own().newestLevel());
        behind.filter(view -> view.ids().get(0).equals(self)).ifPresent(view -> restartDayForOlderNonOwners());
        if (behind.isPresent() && releases.record().ran().compareTo(LevelStatus.RISES_AFTER) < 0) {
            releases.record().count(TICK);
        } else if (behind.isPresent() && behind.get().ids().get(0).equals(self) && !releases.isHeld()) {
            riseIfDue(behind.get());
        }
    }

    /** Members without data count no time themselves. */
    private void restartDayForOlderNonOwners() {
        var unused = nonOwnersWithout(releases.own().newestLevel()).thenAccept(older -> {
            if (!older.isEmpty()) {
                releases.record().restart();
            }
        });
    }

    private void riseIfDue(View view) {
        CompletableFuture<View> risen = releases.status(view)
                .thenCompose(status -> status.risesIn().filter(Duration::isZero).isPresent()
                        ? rise(view, status, false)
                        : CompletableFuture.completedFuture(view));
        loop.when(risen, (after, failure) -> {
            if (failure != null) {
                log.info("the format level does not rise yet: {}", failure.getMessage());
            }
        });
    }

    /** See {@link Releases#status()}. */
    public CompletableFuture<LevelStatus> status() {
        return releases.status();
    }

    /**
     * Keeps the level from rising by itself, until {@link #resume} or {@link #finish}. It also works before an update has begun. Completes when the
     * hold is durable on this node, and the members that answer have heard of it.
     *
     * @return fails with {@link PreconditionFailedException} if this node is no member, or if the level has risen meanwhile
     */
    public CompletableFuture<LevelStatus> hold() {
        return asMember()
                .thenCompose(view -> releases.status(view)
                        .thenCompose(before -> keep(view, view.level().number()))
                        .thenCompose(kept -> promiseEnded(TIMEOUT))
                        .thenCompose(ended -> status())
                        .thenCompose(status -> status.level() == view.level().number()
                                ? CompletableFuture.completedFuture(status)
                                : refuse("the format level has just risen to " + status.level()
                                        + ", so it is not held")));
    }

    /** Lifts a hold, also one that only other members have heard of. Completes when the members that answer know it. */
    public CompletableFuture<LevelStatus> resume() {
        return asMember()
                .thenCompose(view -> releases.status(view).thenCompose(before -> keep(view, 0)))
                .thenCompose(lifted -> status());
    }

    private CompletableFuture<Void> keep(View view, int heldLevel) {
        return releases.record()
                .keep(releases.latestHold(view).next(heldLevel, loop.time().millis()));
    }

    /** A hold does not stop a rise that this node has promised already. Call it on the loop. */
    private CompletableFuture<Void> promiseEnded(Duration timeout) {
        if (!views.promise().isOpen()) {
            return CompletableFuture.completedFuture(null);
        }
        return timeout.isNegative()
                ? CompletableFuture.failedFuture(new UnavailableException("the hold is stored, but a rise of the "
                        + "format level had begun before it, and may still be agreed. See 'kepler upgrade status'"))
                : loop.elapsed(LOOK_AGAIN).thenCompose(later -> promiseEnded(timeout.minus(LOOK_AGAIN)));
    }

    /**
     * Raises the level now to the highest one that a member knows, and ends a hold. Older releases cannot come back after that.
     *
     * @return fails with {@link PreconditionFailedException} that names the members that hold the level up, and with {@link
     *     UnavailableException} if no view was agreed in time. A retry is safe
     */
    public CompletableFuture<LevelStatus> finish() {
        return finish(loop.nanoTime() + TIMEOUT.toNanos());
    }

    private CompletableFuture<LevelStatus> finish(long deadlineNanos) {
        return asMember()
                .thenCompose(view -> releases.status(view).thenCompose(status -> {
                    if (status.target() == status.level()) {
                        return status.held()
                                ? keep(view, 0).thenCompose(lifted -> status())
                                : CompletableFuture.completedFuture(status);
                    }
                    if (!status.holdingUp().isEmpty()) {
                        return refuse("the format level cannot rise from " + status.level() + " to " + status.target()
                                + ". " + status.obstacle(status.target()));
                    }
                    if (loop.nanoTime() - deadlineNanos > 0) {
                        return CompletableFuture.failedFuture(new UnavailableException(
                                "the format level has not risen, because the members keep changing. A retry is safe"));
                    }
                    return rise(view, status, true).thenCompose(after -> goOn(after, status.target(), deadlineNanos));
                }));
    }

    /** A merge may have waited for the rise. It then ends the membership of this node, so the result is that of the agreed view. */
    private CompletableFuture<LevelStatus> goOn(View agreed, int target, long deadlineNanos) {
        return views.await(known -> known.newest().epoch() >= agreed.epoch(), TIMEOUT)
                .thenCompose(entered -> entered.isPresent() && agreed.level().number() >= target
                        ? releases.status(agreed)
                        : finish(deadlineNanos));
    }

    /** Completes with the view after this one, which has the old level if another change came first. Call it on the loop. */
    private CompletableFuture<View> rise(View view, LevelStatus status, boolean despiteHold) {
        FormatLevel level = FormatLevel.of(status.target());
        return sparesNonOwners(level).thenCompose(spared -> promise(view, level, despiteHold));
    }

    /** Members without data are in no view and promise nothing. But one that runs and does not know the level would stop serving. */
    private CompletableFuture<Void> sparesNonOwners(FormatLevel level) {
        return nonOwnersWithout(level.number())
                .thenCompose(older -> older.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : refuse("the format level cannot rise to " + level.number()
                                + ", because members without data would be locked out: " + String.join(", ", older)
                                + ". Update or stop them"));
    }

    /** Describes the members without data that answer, and do not know this level. */
    private CompletableFuture<Set<String>> nonOwnersWithout(int level) {
        Set<String> older = new TreeSet<>();
        List<MemberInfo> nonOwners = gossiped.get().stream()
                .filter(member -> !member.ownsData() && member.state() == MemberState.ALIVE)
                .toList();
        return Futures.all(
                        nonOwners,
                        member -> releases.ask(member.id())
                                .thenAccept(told -> told.filter(release -> !release.knows(level))
                                        .ifPresent(release -> older.add(member.label() + " runs release " + release))))
                .thenApply(all -> older);
    }

    private CompletableFuture<View> promise(View view, FormatLevel level, boolean despiteHold) {
        Set<String> missing = new TreeSet<>();
        return Futures.all(
                        view.members(),
                        member -> loop.onLoop(views.promise().ask(member.id(), view, level, despiteHold))
                                .thenCompose(promised -> promised
                                        ? CompletableFuture.completedFuture(true)
                                        : isInAnotherCluster(member.id(), view))
                                .thenAccept(consents -> {
                                    if (!consents) {
                                        missing.add(member.label());
                                    }
                                }))
                .thenComposeAsync(all -> propose(view, level, missing), loop::execute);
    }

    /**
     * A new node may enter another cluster while this one admits it. It then stores nothing of this cluster, and needs to promise nothing.
     * To wait for it would keep both clusters apart for ever, because they merge only at the same level. Completes on the loop.
     */
    private CompletableFuture<Boolean> isInAnotherCluster(NodeId member, View view) {
        return loop.onLoop(views.gossip()
                .ask(member, ANSWER_WITHIN)
                .thenApply(told -> told.stage() > 0 && !told.clusterId().equals(view.clusterId()))
                .exceptionally(silent -> false));
    }

    private CompletableFuture<View> propose(View view, FormatLevel level, Set<String> missing) {
        return proposer.request(TIMEOUT, current -> {
            if (!current.equals(view)) {
                return current;
            }
            if (!missing.isEmpty()) {
                throw new PreconditionFailedException("the format level cannot rise to " + level.number()
                        + ", because these nodes have not confirmed it: " + String.join(", ", missing)
                        + ". Check that they run and have room on their disks");
            }
            return current.successor(current.members()).at(level);
        });
    }

    private CompletableFuture<View> asMember() {
        return views.awaitView(JOINED_WITHIN)
                .thenCompose(known -> known.newest().has(self)
                        ? CompletableFuture.completedFuture(known.newest())
                        : refuse("this node is not a member of " + known.newest() + ". Ask a member"));
    }

    private static <T> CompletableFuture<T> refuse(String why) {
        return CompletableFuture.failedFuture(new PreconditionFailedException(why));
    }
}
