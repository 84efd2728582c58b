package io.keplerfs.follow.feed;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.CorruptFileException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.cluster.register.ExpiredCursorException;
import io.keplerfs.follow.feed.AwaitedWrites.Answer;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows one bucket for one target, in steps that block and never wait. One thread at a time calls it, while its node holds the lease
 * of the target.
 *
 * <p>A step takes a {@link Batch} from the feed, from the failed keys or from a comparison, and delivers it. Then it stores the new
 * failed keys, the state with the cursor, and last the list without the keys that have succeeded. So a crash repeats changes and loses none.
 */
public final class BucketFollower implements AutoCloseable {
    /** With the pause between two pages, it keeps the lag of a quiet bucket below 15 s. */
    private static final Duration SAVE_EVERY = Duration.ofSeconds(8);

    private static final Duration TICK_EVERY = Duration.ofSeconds(10);
    private static final Duration LOG_PASS_EVERY = Duration.ofSeconds(30);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(100);
    private static final Duration QUIET_PAUSE = Duration.ofSeconds(1);
    private static final Duration STOPPED_RETRY = Duration.ofSeconds(30);
    private static final Duration RETRY_FAILED_KEYS = Duration.ofHours(1);
    private static final Duration COMPARE_EVERY = Duration.ofDays(7);

    /** A crash repeats the changes of so many pages. */
    private static final int MOST_JOINED_PAGES = 16;

    private static final Answer PAUSED = new Answer(Status.PAUSED, "an operator has paused the mirror");

    private static final Logger log = LoggerFactory.getLogger(BucketFollower.class);

    /**
     * What the followers of one target share.
     *
     * @param newest reads a bucket, never from a cache
     * @param node the label of this node
     * @param token the fencing token of the lease
     * @param awaited brings the requests of writers who wait for the target
     */
    public record Setup(
            KeplerCluster cluster,
            Function<String, CompletableFuture<BucketInfo>> newest,
            String node,
            TargetLink link,
            Delivery.Factory deliveries,
            Crew crew,
            long token,
            AwaitedWrites awaited) {}

    private final Setup setup;
    private final FollowClock clock;
    private final Bucket system;
    private final Bucket feed;
    private final String target;
    private final SendPermit permit;
    private final AwaitedKeys awaited;

    /** Null until the state is read. */
    private volatile @Nullable Run run;

    /** The state that was last given to the cluster, which may have stored it even if the call has failed. */
    private @Nullable FollowerState written;

    private volatile boolean isFenced;

    public BucketFollower(Setup setup, String bucket) {
        this.setup = setup;
        this.clock = setup.link.clock();
        this.system = setup.cluster.bucket(SystemBucket.NAME);
        this.feed = setup.cluster.bucket(bucket);
        this.target = setup.link.target().name();
        this.permit = new SendPermit(clock);
        this.awaited = setup.awaited.follow(bucket);
    }

    /** Does what is due, and returns the pause before the next step. Empty if the rule is gone, or {@link #isFenced}. */
    public Optional<Duration> step() throws InterruptedException {
        try {
            long readNanos = clock.nanoTime();
            Optional<BucketInfo> source = source();
            Optional<FollowRule> rule = source.flatMap(bucket -> FollowRule.in(bucket.settings(), target));
            if (mustEndDeliveries(source, rule)) {
                return Optional.of(SHORTEST_PAUSE);
            } else if (rule.isEmpty()) {
                end(source);
                return Optional.empty();
            }
            permit.beginStep(readNanos, mayUseCache -> stillHolds(source.orElseThrow(), rule.get(), mayUseCache));
            return Optional.of(runOf(source.orElseThrow(), rule.get()).step(source.orElseThrow(), rule.get()));
        } catch (KeplerException unavailable) {
            log.debug("the follower of {} to {} waits for the cluster", feed.name(), target, unavailable);
            return isFenced ? Optional.empty() : Optional.of(Delivery.RETRIES.first());
        }
    }

    /** Whether the keys of writers are still under way for a rule that is gone, paused or replaced. It admits no further ones. */
    private boolean mustEndDeliveries(Optional<BucketInfo> source, Optional<FollowRule> rule) {
        Run current = run;
        if (rule.filter(FollowRule::paused).isPresent()) {
            awaited.close(PAUSED);
        } else if (rule.isEmpty() || (current != null && !current.state.isOf(source.orElseThrow(), rule.get()))) {
            awaited.close(AwaitedKeys.STARTING);
        } else {
            return false;
        }
        return !awaited.isIdle();
    }

    /** Whether a later holder of the lease has written the state. */
    public boolean isFenced() {
        return isFenced;
    }

    private Optional<BucketInfo> source() throws KeplerException {
        try {
            return Optional.of(setup.cluster.bucketInfo(feed.name()));
        } catch (NotFoundException deleted) {
            return Optional.empty();
        }
    }

    private Optional<BucketInfo> newestSource() throws KeplerException {
        try {
            return Optional.of(Waiting.forResult(setup.newest.apply(feed.name())));
        } catch (NotFoundException deleted) {
            return Optional.empty();
        }
    }

    /** A resume of a rule that runs must not break off a large file. */
    private boolean stillHolds(BucketInfo bucket, FollowRule rule, boolean mayUseCache) throws KeplerException {
        return (mayUseCache ? source() : newestSource())
                .filter(now -> now.createdAt().equals(bucket.createdAt()))
                .flatMap(now -> FollowRule.in(now.settings(), target))
                .filter(now -> !now.paused()
                        && now.startMillis() == rule.startMillis()
                        && now.options().equals(rule.options()))
                .isPresent();
    }

    /** The state of a mirror outlives its bucket. So the status tells that a namesake has no backup. */
    private void end(Optional<BucketInfo> source) throws KeplerException {
        closeRun();
        if (written != null
                && (written.kind() == FollowerStatus.Kind.WEBHOOK
                        || source.filter(written::isOf).isPresent())) {
            system.delete(SystemBucket.state(target, feed.name()));
            system.delete(SystemBucket.failed(target, feed.name()));
        }
    }

    private Run runOf(BucketInfo source, FollowRule rule) throws KeplerException {
        if (run == null || !run.state.isOf(source, rule)) {
            closeRun();
            Run loaded = load(source, rule);
            // From here on, the token keeps earlier holders from changing the state that was read.
            loaded.save();
            // Until then, a removal has seen no sign of this follower.
            permit.expire();
            run = loaded;
        }
        return run;
    }

    private Run load(BucketInfo source, FollowRule rule) throws KeplerException {
        Optional<FollowerState> stored = read(SystemBucket.state(target, feed.name()), FollowerState::fromBytes)
                .map(state -> state.takenOver(source, rule))
                .filter(state -> state.isOf(source, rule));
        Optional<FailedChanges> failed =
                stored.filter(state -> state.failedKeys > 0).isPresent()
                        ? read(SystemBucket.failed(target, feed.name()), FailedChanges::fromBytes)
                        : Optional.of(new FailedChanges());
        if (stored.isPresent() && failed.isPresent()) {
            if (failed.get().size() != stored.get().failedKeys) {
                stored.get().retried = 0; // A crash has left keys in the list that have succeeded.
            }
            return new Run(stored.get(), failed.get(), rule);
        }
        Run anew = new Run(new FollowerState(source, rule), new FailedChanges(), rule);
        anew.beginAt(rule.from());
        return anew;
    }

    private <T> Optional<T> read(String key, Function<byte[], Optional<T>> format) throws KeplerException {
        try {
            return format.apply(system.get(key));
        } catch (NotFoundException missing) {
            return Optional.empty();
        } catch (CorruptFileException lost) {
            log.warn(
                    "the follower of {} to {} begins again, because no node has a good copy of {}",
                    feed.name(),
                    target,
                    key);
            return Optional.empty();
        }
    }

    private void write(String key, byte[] content) throws KeplerException {
        try {
            system.put(
                    key,
                    content,
                    PutOptions.defaults().withContentType("application/json").withFencingToken(setup.token));
        } catch (PreconditionFailedException higherToken) {
            isFenced = true;
            throw higherToken;
        }
    }

    /** Up to when a cursor has passed all changes, by the time of the cluster. Empty if the text is no cursor of the bucket. */
    public static Optional<Long> completeMillis(String bucket, String cursor) {
        try {
            return Optional.of(ChangeCursor.parse(bucket, cursor).completeMillis());
        } catch (InvalidRequestException malformed) {
            return Optional.empty();
        }
    }

    /** Any thread may call it, to break off a request that no interrupt ends. */
    @Override
    public void close() {
        setup.awaited.forget(feed.name(), awaited);
        closeRun();
    }

    private void closeRun() {
        Run current = run;
        if (current != null) {
            current.closeDelivery();
        }
    }

    /** The work for one rule of one bucket. */
    private final class Run implements Delivery.Position {
        private final FollowerState state;
        private final FailedChanges failed;
        private FollowRule rule;
        private final AtomicReference<@Nullable Delivery> delivery = new AtomicReference<>();

        /** The batch that has begun. */
        private @Nullable Batch batch;

        private DelayedChanges delayed;

        /** The {@link FollowRule#resumes} for which the delayed changes were last sent. */
        private int servedResumes;

        /** The {@link FollowRule#resumes} after which all changes were last delivered. The state gets it when the index has them too. */
        private int deliveredResumes;

        private @Nullable Object kept;
        private @Nullable BucketSettings ticked;
        private boolean isCaughtUp;
        private boolean isGreeted;
        private boolean isPauseStored = true;
        private boolean isTurnOfComparison;
        private String comparisonProblem = "";
        private Duration pause = SHORTEST_PAUSE;
        private int failuresInARow;
        private int joinedPages = 1;
        private long workAtNanos = clock.nanoTime();
        private long tickAtNanos = workAtNanos;
        private long compareAtNanos = workAtNanos;
        private long saveAtNanos = workAtNanos;
        private long quickUntilNanos = workAtNanos;
        private long logAtNanos = clock.after(LOG_PASS_EVERY);

        Run(FollowerState state, FailedChanges failed, FollowRule rule) {
            this.state = state;
            this.failed = failed;
            this.rule = rule;
            this.delayed = new DelayedChanges(clock, state);
            this.servedResumes = rule.resumes();
        }

        Duration step(BucketInfo source, FollowRule now) throws KeplerException, InterruptedException {
            if (!now.equals(rule)) {
                rule = now;
                closeDelivery(now.paused() ? PAUSED : AwaitedKeys.STARTING);
                workAtNanos = clock.nanoTime();
                compareAtNanos = workAtNanos;
                tickAtNanos = workAtNanos;
            }
            tellWhetherPaused();
            if (rule.paused()) {
                return QUIET_PAUSE;
            } else if (clock.isDue(workAtNanos) || (failuresInARow > 0 && awaited.pollRequest())) {
                // A writer who waits shortens the pause after a failure to that between two steps.
                workAtNanos = clock.after(attempt(source));
            }
            if (clock.isDue(saveAtNanos)) {
                save();
            }
            // Each step looks at the rule, so a pause or a resume needs no longer than this.
            return Times.min(QUIET_PAUSE, Duration.ofNanos(Math.max(0, workAtNanos - clock.nanoTime())));
        }

        /** No request is on its way between two steps. Another pause may have trusted the confirmation until it was taken back. */
        private void tellWhetherPaused() throws KeplerException {
            if (state.paused != rule.paused() || !isPauseStored) {
                state.paused = rule.paused();
                isPauseStored = false;
                save();
                isPauseStored = true;
                permit.expire();
            }
        }

        /** Returns the pause before the next attempt. */
        private Duration attempt(BucketInfo source) throws InterruptedException {
            long changesBefore = state.changes;
            try {
                String ofDelivery = work(source).problem();
                report(comparisonProblem.isEmpty() ? Excerpt.ofMessage(ofDelivery) : comparisonProblem, false);
                failuresInARow = 0;
                return pause;
            } catch (OperatorNeededException stop) {
                closeDelivery(new Answer(Status.STOPPED, "the mirror has stopped: " + describe(stop)));
                report(describe(stop), true);
                failuresInARow = 0;
                return STOPPED_RETRY;
            } catch (IOException | RuntimeException failure) {
                closeDelivery(new Answer(Status.WAITING, describe(failure)));
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedException();
                } else if (permit.isRevoked()) {
                    return Duration.ZERO;
                } else if (hasLostCluster(failure)) {
                    return Delivery.RETRIES.first();
                }
                log.debug("the follower of {} to {} has failed", feed.name(), target, failure);
                report(describe(failure), false);
                failuresInARow = state.changes > changesBefore ? 1 : failuresInARow + 1;
                return Delivery.RETRIES.after(failuresInARow);
            }
        }

        /** With temporary disks, the last owner does not wait for the mirror. Health reports an outage of the cluster by itself. */
        private boolean hasLostCluster(Exception failure) {
            if (!awaited.isWanted() || !(failure instanceof UnavailableException)) {
                return false;
            }
            try {
                var unused = newestSource();
                return false;
            } catch (KeplerException unavailable) {
                log.debug("the follower of {} to {} waits for the cluster", feed.name(), target, unavailable);
                return true;
            }
        }

        private Delivery work(BucketInfo source) throws IOException, InterruptedException {
            permit.require();
            awaited.rethrowFailure();
            Delivery open = open(source);
            admitWriters(open, source);
            if (clock.isDue(tickAtNanos)) {
                tick(open, source);
            }
            Batch current = batch == null ? next(open) : batch;
            batch = current;
            if (current.size() > 0) {
                saveSoon();
            }
            current.deliver(open, setup.crew, permit, state, failed);
            batch = null;
            permit.require();
            if (!source.settings().equals(ticked)) {
                tick(open, source);
            }
            open.afterChanges(
                    state.complete.isPresent(),
                    failed.size() > failed.unacknowledgedKeys().size());
            if (deliveredResumes > state.caughtUp) {
                state.caughtUp = deliveredResumes;
                saveSoon();
            }
            return open;
        }

        private void tick(Delivery open, BucketInfo source) throws IOException {
            open.tick(source);
            ticked = source.settings();
            tickAtNanos = clock.after(TICK_EVERY);
        }

        private void admitWriters(Delivery open, BucketInfo source) throws IOException {
            if (!awaited.needsSender()) {
                return;
            } else if (!open.admitWriters(failed.unacknowledgedKeys())) {
                awaited.close(new Answer(Status.WAITING, "the mirror has not ended its first pass"));
                return;
            }

            FollowRule admitted = rule;
            awaited.open(key -> {
                requireRunning();
                open.deliverNow(key);
                // The permit lasts a second, in which the bucket may have been made anew.
                if (!stillHolds(source, admitted, true)) {
                    throw new IOException("the bucket or its mirror has changed");
                }
            });
        }

        private Delivery open(BucketInfo source) throws IOException {
            Delivery present = delivery.get();
            if (present != null) {
                return present;
            }
            Optional<String> unfit = rule.whyUnfit(feed.name(), setup.link.target());
            if (unfit.isPresent()) {
                throw new OperatorNeededException(unfit.get());
            } else if (rule.hasGap()) {
                throw new OperatorNeededException(
                        "events from before the restore of this cluster may be lost. Run 'kepler webhook resume "
                                + feed.name() + " " + target
                                + "' to send those since, or add '--from all' for an event of each file");
            }
            Delivery opened = setup.deliveries.open(setup.cluster, source, rule, setup.link);
            delivery.set(opened);
            opened.begin(this);
            if (!isGreeted && state.cursor.equals(rule.from())) {
                permit.require();
                opened.greet();
                isGreeted = true;
            }
            return opened;
        }

        private Batch next(Delivery open) throws IOException {
            long nowMillis = clock.clusterMillis();
            if (failed.size() == 0) {
                state.retried = nowMillis;
                state.resumes = rule.resumes();
            } else if (state.resumes != rule.resumes() || nowMillis - state.retried >= RETRY_FAILED_KEYS.toMillis()) {
                return new Batch(failed.changes(), () -> {
                    state.retried = nowMillis;
                    state.resumes = rule.resumes();
                });
            } else if (failed.size() >= FailedChanges.MAX_KEYS) {
                throw new OperatorNeededException("the target has refused " + failed.size() + " keys. See 'kepler "
                        + rule.kind().word() + " list --failed', remove the cause, and run 'kepler "
                        + rule.kind().word() + " resume " + feed.name() + " " + target + "'");
            }
            if (state.comparing.isEmpty() && nowMillis - state.compared >= COMPARE_EVERY.toMillis()) {
                state.comparing = Optional.of("");
            }
            isTurnOfComparison = !isTurnOfComparison && isComparisonDue();
            return isTurnOfComparison ? fromComparison(open) : fromFeed(open);
        }

        private boolean isComparisonDue() {
            return state.comparing.isPresent() && state.complete.isPresent() && clock.isDue(compareAtNanos);
        }

        private Batch fromFeed(Delivery open) throws IOException {
            ChangePage page;
            try {
                page = readPages(open);
            } catch (PreconditionFailedException | InvalidRequestException expired) {
                return afterExpiry(open, expired);
            }
            Delivery.Selection selected = open.select(page, state.memo);
            int resumes = rule.resumes();
            List<Change> due = dueOf(open, selected.changes(), resumes != servedResumes || state.complete.isEmpty());
            return new Batch(due, () -> {
                delayed.remove(due);
                servedResumes = page.more() ? servedResumes : resumes;
                if (!page.more() && delayed.due(true).isEmpty()) {
                    deliveredResumes = resumes;
                }
                state.memo = selected.memo();
                isCaughtUp = !page.more();
                if (state.complete.isEmpty() && !page.more()) {
                    saveSoon();
                }
                logFirstPass(page);
                DelayedChanges.Place delivered = delayed.advance(new DelayedChanges.Place(
                        Optional.of(page.cursor()),
                        state.complete.isPresent() || !page.more()
                                ? BucketFollower.completeMillis(feed.name(), page.cursor())
                                : Optional.empty()));
                state.cursor = delivered.cursor();
                state.complete = delivered.complete();
                pause = pauseAfter(page);
            });
        }

        /**
         * Between two pages, a mirror asks its target several times in a row, and sends no file. So its pass over all files joins more
         * and more pages, as long as the state is still stored in time.
         */
        private ChangePage readPages(Delivery open) throws KeplerException {
            boolean isQuickPass = rule.kind() == FollowerStatus.Kind.MIRROR
                    && state.complete.isEmpty()
                    && !clock.isDue(quickUntilNanos);
            joinedPages = isQuickPass ? Math.min(2 * joinedPages, MOST_JOINED_PAGES) : 1;
            quickUntilNanos = clock.after(SAVE_EVERY.dividedBy(2));

            Map<String, Change> byKey = new LinkedHashMap<>();
            Optional<String> cursor = delayed.cursor();
            for (int pages = 1; ; pages++) {
                ChangePage page = InnerBucket.changePageOf(feed, new FeedQuery(cursor, open.prefixes(), false));
                page.changes().forEach(change -> byKey.put(change.key(), change));
                if (pages == joinedPages || !page.more()) {
                    return new ChangePage(List.copyOf(byKey.values()), page.cursor(), page.more(), page.caughtUpAt());
                }
                cursor = Optional.of(page.cursor());
            }
        }

        /** A short pass logs nothing. */
        private void logFirstPass(ChangePage page) {
            if (state.complete.isEmpty() && clock.isDue(logAtNanos)) {
                logAtNanos = clock.after(LOG_PASS_EVERY);
                log.info(
                        "the first pass of {} to {} {} {} files with {} bytes",
                        feed.name(),
                        target,
                        page.more() ? "has so far sent" : "has ended after",
                        state.changes,
                        state.bytes);
            }
        }

        /** Delays the changes of a page that should wait. Returns the others, and those whose wait is over. */
        private List<Change> dueOf(Delivery open, List<Change> ofPage, boolean isUrgent) throws IOException {
            List<Change> due = new ArrayList<>();
            for (Change change : ofPage) {
                Duration delay = isUrgent ? Duration.ZERO : open.delayOf(change);
                if (delay.isZero()) {
                    due.add(change);
                } else {
                    delayed.add(change, delay);
                }
            }
            Set<String> keys = due.stream().map(Change::key).collect(Collectors.toSet());
            delayed.due(isUrgent).stream()
                    .filter(change -> !keys.contains(change.key()))
                    .forEach(due::add);
            return due;
        }

        private Duration pauseAfter(ChangePage page) {
            if (page.more() || isComparisonDue()) {
                return Duration.ZERO;
            }
            return page.changes().isEmpty()
                    ? Times.min(Times.max(pause.multipliedBy(2), SHORTEST_PAUSE), QUIET_PAUSE)
                    : SHORTEST_PAUSE;
        }

        private Batch afterExpiry(Delivery open, KeplerException expired) throws IOException {
            // The cursor of a deleted bucket expires too. The next step finds that its rule is gone.
            if (source().filter(state::isOf).isPresent()) {
                Optional<ExpiredCursorException> cause = ExpiredCursorException.in(expired);
                boolean isOnlyOld = cause.isPresent() && cause.get().reason() == ExpiredCursorException.Reason.TOO_OLD;
                open.cursorExpired(isOnlyOld, describe(cause.isPresent() ? cause.get() : expired));
                log.warn(
                        "the {} of {} to {} begins again with every file: {}",
                        rule.kind().word(),
                        feed.name(),
                        target,
                        expired.getMessage());
                forget();
            }
            return new Batch(List.of(), () -> pause = SHORTEST_PAUSE);
        }

        /** A target that cannot be listed must still get the changes. So the feed goes on if this fails. */
        private Batch fromComparison(Delivery open) throws IOException {
            Set<String> differing = new LinkedHashSet<>();
            Optional<String> position;
            try {
                position = open.compare(state.comparing.orElseThrow(), differing::add);
            } catch (OperatorNeededException stop) {
                isTurnOfComparison = false;
                throw stop;
            } catch (IOException | UncheckedIOException failure) {
                comparisonProblem = Excerpt.ofMessage("the comparison has failed: " + describe(failure));
                compareAtNanos = clock.after(Delivery.RETRIES.longest());
                return new Batch(List.of(), () -> {});
            }
            comparisonProblem = "";
            List<Change> changes = differing.stream()
                    .map(key -> new Change(key, VersionId.NONE, false, "", Optional.empty(), false))
                    .toList();
            return new Batch(changes, () -> {
                delayed.remove(changes);
                state.comparing = position;
                if (position.isEmpty()) {
                    state.compared = clock.clusterMillis();
                    saveSoon();
                }
            });
        }

        @Override
        public void requireRunning() throws IOException {
            permit.require();
            awaited.requireLease();
        }

        @Override
        public ByteBudget budget() {
            return setup.awaited.budget();
        }

        @Override
        public void forget() throws KeplerException {
            beginAt(Optional.empty());
            save();
        }

        @Override
        public void confirm() throws KeplerException {
            save();
        }

        @Override
        public boolean isAtStart() {
            return state.cursor.isEmpty();
        }

        @Override
        public boolean isCaughtUp() {
            return isCaughtUp;
        }

        @Override
        public Optional<Long> completeMillis() {
            return state.complete;
        }

        @Override
        public boolean isComparing() {
            return state.comparing.isPresent();
        }

        @Override
        public void compareAgain() {
            batch = null;
            state.comparing = Optional.of("");
        }

        @Override
        public boolean isExact() {
            return state.exact;
        }

        @Override
        public void setExact(boolean value) {
            state.exact = value;
        }

        @Override
        public String note() {
            return state.note;
        }

        @Override
        public void note(String text) {
            state.note = text;
        }

        @Override
        public <T> T kept(Class<T> type, Supplier<T> first) {
            kept = kept == null ? first.get() : kept;
            return type.cast(kept);
        }

        private void beginAt(Optional<String> cursor) {
            compareAgain();
            isCaughtUp = false;
            state.note = "";
            state.memo = "";
            state.cursor = cursor;
            state.complete = cursor.flatMap(text -> BucketFollower.completeMillis(feed.name(), text));
            delayed = new DelayedChanges(clock, state);
        }

        /** Changes the problem, and logs the change from one kind of trouble to another. */
        private void report(String problem, boolean stopped) {
            String kind = rule.kind().word();
            if (problem.isEmpty() && !state.problem.isEmpty()) {
                log.info("the {} of {} to {} goes on", kind, feed.name(), target);
            } else if (stopped && !state.stopped) {
                log.warn("the {} of {} to {} has stopped: {}", kind, feed.name(), target, problem);
            } else if (!problem.isEmpty() && !stopped && (state.problem.isEmpty() || state.stopped)) {
                log.warn("the {} of {} to {} has failed, and tries again: {}", kind, feed.name(), target, problem);
            }
            if (!problem.equals(state.problem) || stopped != state.stopped) {
                saveSoon();
            }
            state.problem = problem;
            state.stopped = stopped;
        }

        private void saveSoon() {
            saveAtNanos = clock.nanoTime();
        }

        private void save() throws KeplerException {
            saveFailed(failed.bytesBeforeState());
            if (state.failedKeys == 0 && failed.size() > 0) {
                log.warn(
                        "target {} has refused a key of {}, which is tried again each hour: {}",
                        target,
                        feed.name(),
                        failed.keys().get(0).reason());
            }
            state.failedKeys = failed.size();
            state.node = setup.node;
            state.token = setup.token;
            written = state;
            write(SystemBucket.state(target, feed.name()), state.toBytes());
            saveFailed(failed.bytesAfterState());
            failed.markStored();
            saveAtNanos = clock.after(SAVE_EVERY);
        }

        private void saveFailed(Optional<byte[]> content) throws KeplerException {
            if (content.isPresent()) {
                write(SystemBucket.failed(target, feed.name()), content.get());
            }
        }

        private void closeDelivery() {
            closeDelivery(AwaitedKeys.STARTING);
        }

        private void closeDelivery(Answer forWriters) {
            awaited.close(forWriters);
            Delivery present = delivery.getAndSet(null);
            if (present != null) {
                present.close();
            }
        }
    }

    /** An empty text would mean that there is no problem. */
    static String describe(Exception failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), "");
        return Excerpt.ofMessage(
                message.isEmpty() || failure instanceof RuntimeException ? failure.toString() : message);
    }
}
