package io.keplerfs.cluster.repair.loss;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Iterables;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.audit.VersionChunks;
import io.keplerfs.cluster.repair.context.RegisterPage;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.loss.MissingChunkCheck.Finding;
import io.keplerfs.cluster.repair.loss.MissingFilesRpc.Answer;
import io.keplerfs.cluster.repair.loss.MissingFilesRpc.Question;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the files of this node's registers whose data no member has, and watches them until they are whole or deleted. Confined to
 * the loop, except where a method says so.
 *
 * <p>A search passes all registers that this node owns to a {@link MissingChunkCheck}. It is due when data may have been lost:
 *
 * <ul>
 *   <li>A view has settled in which a member has left for any reason, or of which this node does not know how it came about. That
 *       includes the first start with this release.
 *   <li>A member demands it, see {@link SearchDemands}.
 * </ul>
 *
 * <p>While a search is due or runs, this node does not say that its files are whole. The search holds up nothing else. The
 * registers that it has found are checked again every few seconds. They are kept in memory, and the setting {@value #SETTING} has
 * what a restart must not forget:
 *
 * <pre>
 * bool search is due | long files with missing data | optional view that was last settled
 * </pre>
 */
public final class MissingFileSearch {
    private static final String SETTING = "missing-files";

    /** Registers read at a time, about 4 MB if each has many versions. */
    private static final int PAGE = 50;

    /** Takes a few megabytes. Further registers are only counted, and searches repeat while there are any. */
    private static final int MOST_WATCHED = 10_000;

    /** Between two looks for work, and the shortest rest between two checks of the same registers. */
    private static final Duration PERIOD = Duration.ofSeconds(5);

    /** Work that repeats while data is missing rests so many times as long as it took. */
    private static final int REST_PER_WORK = 10;

    /** For how long a page of the list reads registers, if not all are watched. */
    private static final Duration LISTING_TIME = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.MissingFileSearch");

    /** The content of the setting. */
    private record Saved(boolean due, long count, Optional<View> view) {
        static final Saved NOTHING = new Saved(false, 0, Optional.empty());

        byte[] toBytes() {
            // The setting outlasts an empty cluster that this node gives up for one of a lower level.
            return new WireWriter()
                    .bool(due)
                    .int64(count)
                    .optional(
                            view,
                            (out, known) ->
                                    out.bytes(known.at(FormatLevel.OLDEST).toBytes()))
                    .toBytes();
        }

        static Saved fromBytes(byte[] bytes) {
            try {
                WireReader in = new WireReader(bytes);
                return new Saved(in.bool(), in.int64(), in.optional(view -> View.fromBytes(view.bytes())));
            } catch (MalformedMessageException unknown) {
                return NOTHING;
            }
        }
    }

    /** How far a pass over all registers, or over the watched ones, has come. */
    private static final class Pass {
        final long beganNanos;

        @Nullable
        RegisterKey cursor;

        /** Registers that found no room among the watched ones, and those of them that lack data for certain. */
        long unwatched;

        long unwatchedMissing;

        /** The forced view after which this search restores references, or 0. */
        long lineage;

        Pass(long beganNanos) {
            this.beganNanos = beganNanos;
        }
    }

    /** @param last the last register that was read, null at the end of the table */
    private record Page(
            List<RegisterKey> keys,
            SortedMap<RegisterKey, Finding> findings,
            @Nullable RegisterKey last) {}

    private final RepairContext node;
    private final Loop loop;
    private final VersionChunks versionChunks;
    private final Supplier<List<RegisterKey>> lostRegisters;
    private final SearchDemands demands;
    private final int mostWatched;
    private final Scheduler.Job steps;
    private final NavigableMap<RegisterKey, Finding> watched = new TreeMap<>();

    /** Null until the setting was read. */
    private @Nullable Saved saved;

    private Optional<View> lastSettled = Optional.empty();
    private boolean started;
    private boolean due;
    private @Nullable Pass search;
    private @Nullable Pass recheck;
    private Pass lastSearch = new Pass(0);
    private long nextSearchNanos;
    private long nextRecheckNanos;
    /** The count of the run before. It holds until this run knows better. */
    private long inherited;

    /** The last forced view after which a whole search of this run has restored references. */
    private long auditedLineage;

    private boolean anyInDoubt;
    private volatile long count;

    /** @param lostRegisters see {@code LostRegisters#keys}. They need no search, and are reported with the other files */
    public MissingFileSearch(
            RepairContext node, VersionChunks versionChunks, Supplier<List<RegisterKey>> lostRegisters) {
        this.lostRegisters = lostRegisters;
        this.node = node;
        this.loop = node.loop();
        this.versionChunks = versionChunks;
        this.demands = new SearchDemands(node);
        // A simulation reaches the limit with a few files.
        this.mostWatched = loop.thresholds().pageRows(MOST_WATCHED);
        this.steps = loop.jobs().selfPaced("missing-file-search", failures -> PERIOD, this::step);
        this.nextSearchNanos = loop.nanoTime();
        this.nextRecheckNanos = loop.nanoTime();
    }

    /** Call once, on the loop. */
    public void start() {
        started = true;
        node.handoff().onLostChunk(demands::raise);
        node.views().onChange(ownership -> wakeUp());
        steps.start();
    }

    /** Number of files with missing data among the registers of this node. Thread-safe. */
    public long count() {
        return count + lostRegisters.get().size();
    }

    private void wakeUp() {
        if (started) {
            steps.startAfter(Duration.ZERO);
        }
    }

    private CompletableFuture<Duration> step() {
        if (saved == null) {
            return load().thenApply(loaded -> Duration.ZERO);
        }
        Ownership ownership = node.views().ownership().orElse(null);
        if (ownership == null) {
            return completedFuture(PERIOD);
        }
        followView();
        demands.send();
        save();
        long began = loop.nanoTime();
        // Clients have the disk for as long as each page took.
        return nextPage(ownership, began)
                .map(page -> page.thenApply(done -> {
                    recount();
                    return Duration.ofNanos(loop.nanoTime() - began);
                }))
                .orElseGet(() -> demands.watchQuarantine().thenApply(looked -> PERIOD));
    }

    private CompletableFuture<Void> load() {
        return loop.onLoop(node.store().read(tables -> tables.setting(SETTING))).thenAccept(setting -> {
            Saved stored = setting.map(Saved::fromBytes).orElse(Saved.NOTHING);
            saved = stored;
            due |= stored.due() || stored.count() > 0;
            lastSettled = stored.view();
            inherited = stored.count();
            recount();
        });
    }

    /** After a failure, the next step writes the setting again. */
    private CompletableFuture<?> save() {
        Saved before = saved;
        Saved now = new Saved(!hasSearched(), count, lastSettled);
        if (before == null || now.equals(before) || !node.views().ownsData()) {
            return completedFuture(null);
        }
        saved = now;
        return loop.onLoop(node.store().write(tables -> {
                    tables.putSetting(SETTING, now.toBytes());
                    return true;
                }))
                .whenComplete((done, failure) -> saved = failure == null ? saved : before);
    }

    private void followView() {
        if (saved != null && lastSettled.isEmpty()) {
            // A new node gets all its registers from owners that demand a search if one is needed.
            lastSettled = node.views().ownership().filter(this::isJoining).map(Ownership::current);
        }
        View view = node.settledView().orElse(null);
        if (view == null
                || saved == null
                || lastSettled.filter(last -> isSame(last, view)).isPresent()) {
            return;
        }
        if (lastSettled.filter(last -> keepsAllData(last, view)).isEmpty()) {
            due = true;
            nextSearchNanos = loop.nanoTime();
        } else if (count > 0 || !hasSearched()) {
            // The new owners of this node's registers would see no reason to search.
            demands.raiseNow();
        }
        lastSettled = Optional.of(view);
    }

    private boolean isJoining(Ownership now) {
        return !now.current().has(node.self());
    }

    private static boolean isSame(View one, View other) {
        return sharesHistory(one, other) && one.epoch() == other.epoch();
    }

    private static boolean keepsAllData(View before, View after) {
        return sharesHistory(before, after)
                && after.epoch() == before.epoch() + 1
                && before.ids().stream().allMatch(after::has);
    }

    private static boolean sharesHistory(View one, View other) {
        return one.clusterId().equals(other.clusterId()) && one.lineage() == other.lineage();
    }

    /** Whether every register of this node is known to be whole or to lack data. */
    private boolean hasSearched() {
        return !due && search == null && !anyInDoubt && lastSearch.unwatched == lastSearch.unwatchedMissing;
    }

    /** Works on the next registers. Empty if there is nothing to do now. */
    private Optional<CompletableFuture<Void>> nextPage(Ownership ownership, long nowNanos) {
        if (recheck == null && !watched.isEmpty() && nowNanos - nextRecheckNanos >= 0) {
            recheck = new Pass(nowNanos);
        }
        if (recheck != null) {
            return Optional.of(recheckPage(ownership, recheck));
        }
        // Each read of a lost file demands a search. So searches rest while missing data is reported anyway.
        boolean mayBegin = nowNanos - nextSearchNanos >= 0 || (count == 0 && due);
        if (search == null && (due || lastSearch.unwatched > 0) && mayBegin) {
            due = false;
            search = new Pass(nowNanos);
            search.lineage = ownership.next().isEmpty() ? ownership.current().lineage() : 0;
        }
        return Optional.ofNullable(search).map(pass -> searchPage(ownership, pass));
    }

    private CompletableFuture<Void> searchPage(Ownership ownership, Pass pass) {
        return pageAfter(pass.cursor, ownership).thenAccept(page -> {
            page.keys().forEach(watched::remove);
            page.findings().forEach((key, finding) -> {
                if (watched.size() < mostWatched) {
                    watched.put(key, finding);
                } else {
                    pass.unwatched++;
                    pass.unwatchedMissing += finding.file().isPresent() ? 1 : 0;
                }
            });
            pass.cursor = page.last();
            if (pass.cursor == null) {
                search = null;
                lastSearch = pass;
                auditedLineage = pass.lineage == 0 ? auditedLineage : pass.lineage;
                nextSearchNanos = afterRest(pass);
            }
        });
    }

    private CompletableFuture<Page> pageAfter(@Nullable RegisterKey cursor, Ownership ownership) {
        int limit = loop.thresholds().pageRows(PAGE);
        long lineage = ownership.current().lineage();
        boolean audits = lineage != 0 && lineage != auditedLineage;
        return loop.onLoop(node.store().read(tables -> RegisterPage.read(tables, cursor, limit)))
                .thenCompose(page -> check(page.rows(), ownership, audits).thenApply(findings -> {
                    List<RegisterKey> keys =
                            page.rows().stream().map(RegisterRow::key).toList();
                    return new Page(keys, findings, page.last());
                }));
    }

    private CompletableFuture<Void> recheckPage(Ownership ownership, Pass pass) {
        List<RegisterKey> keys =
                after(pass.cursor).keySet().stream().limit(PAGE).toList();
        pass.cursor = Iterables.getLast(keys, null);
        if (keys.isEmpty()) {
            recheck = null;
            nextRecheckNanos = afterRest(pass);
            return completedFuture(null);
        }
        return loop.onLoop(node.store().read(tables -> rowsOf(tables, keys)))
                .thenCompose(rows -> check(rows, ownership, false))
                .thenAccept(findings -> {
                    keys.forEach(watched::remove);
                    watched.putAll(findings);
                    if (findings.size() < keys.size()) {
                        // Registers that are not watched may have healed too.
                        nextSearchNanos = loop.nanoTime();
                    }
                });
    }

    private static List<RegisterRow> rowsOf(Store.Snapshot tables, List<RegisterKey> keys) {
        return keys.stream().map(tables::register).toList();
    }

    private NavigableMap<RegisterKey, Finding> after(@Nullable RegisterKey cursor) {
        return cursor == null ? watched : watched.tailMap(cursor, false);
    }

    private CompletableFuture<SortedMap<RegisterKey, Finding>> check(
            List<RegisterRow> rows, Ownership ownership, boolean audits) {
        return new MissingChunkCheck(node, versionChunks, ownership, watched, audits).run(rows);
    }

    private long afterRest(Pass pass) {
        long now = loop.nanoTime();
        return now
                + Times.max(PERIOD, Duration.ofNanos(REST_PER_WORK * (now - pass.beganNanos)))
                        .toNanos();
    }

    private void recount() {
        anyInDoubt = watched.values().stream().anyMatch(Finding::inDoubt);
        if (hasSearched()) {
            inherited = 0;
        }
        long found = watched.values().stream()
                        .filter(finding -> finding.file().isPresent())
                        .count()
                + Math.max(lastSearch.unwatchedMissing, search == null ? 0 : search.unwatchedMissing);
        long before = count;
        count = Math.max(inherited, found);
        if (before == 0 && count > 0) {
            log.error(MissingFilesRpc.warning("some files"));
        } else if (before > 0 && count == 0) {
            log.info("none of the files whose metadata this node owns lacks data any more");
        }
    }

    /** Answers a question of {@link MissingFilesRpc}. Thread-safe. */
    public CompletableFuture<Message> answer(WireReader request) {
        Question question = Question.read(request);
        return loop.onLoop(completedFuture(question))
                .thenCompose(this::answer)
                .thenApply(answer -> withLostRegisters(answer, question))
                .thenApply(Answer::toMessage);
    }

    private CompletableFuture<Answer> answer(Question question) {
        followView();
        NavigableMap<RegisterKey, MissingFiles.File> files = new TreeMap<>();
        RegisterKey cursor = question.after().orElse(null);
        Ownership ownership = node.views().ownership().orElse(null);
        if (question.searchAgain()) {
            due = true;
            wakeUp();
            return save().thenApply(durable -> answer(files, null));
        } else if (question.limit() == 0 || ownership == null) {
            return completedFuture(answer(files, null));
        } else if (lastSearch.unwatched > 0 || (search != null && search.unwatched > 0)) {
            return listFromDisk(cursor, ownership, files, question.limit(), loop.nanoTime());
        }
        addFiles(after(cursor), files, question.limit());
        return completedFuture(answer(files, files.size() < question.limit() ? null : files.lastKey()));
    }

    private CompletableFuture<Answer> listFromDisk(
            @Nullable RegisterKey cursor,
            Ownership ownership,
            NavigableMap<RegisterKey, MissingFiles.File> files,
            int limit,
            long beganNanos) {
        return pageAfter(cursor, ownership).thenCompose(page -> {
            addFiles(page.findings(), files, limit);
            if (files.size() == limit) {
                return completedFuture(answer(files, files.lastKey()));
            }
            return page.last() == null || loop.nanoTime() - beganNanos >= LISTING_TIME.toNanos()
                    ? completedFuture(answer(files, page.last()))
                    : listFromDisk(page.last(), ownership, files, limit, beganNanos);
        });
    }

    private Answer withLostRegisters(Answer answer, Question question) {
        if (question.limit() == 0) {
            return answer;
        }
        NavigableMap<RegisterKey, MissingFiles.File> files = new TreeMap<>(answer.files());
        lostRegisters.get().forEach(key -> files.put(key, describeLost(key)));
        question.after().ifPresent(after -> files.headMap(after, true).clear());
        Optional<RegisterKey> until = answer.until();
        until.ifPresent(last -> files.tailMap(last, false).clear());
        while (files.size() > question.limit()) {
            files.pollLastEntry();
            until = Optional.of(files.lastKey());
        }
        return new Answer(answer.count(), answer.checked(), files, until);
    }

    private static MissingFiles.File describeLost(RegisterKey key) {
        String what = key.bucket().startsWith("$") ? "this record of the cluster" : "its metadata";
        return new MissingFiles.File(
                BucketNames.bucketOf(key.bucket()), key.key(), List.of(), "no node has a good copy of " + what);
    }

    private static void addFiles(
            SortedMap<RegisterKey, Finding> findings, Map<RegisterKey, MissingFiles.File> files, int limit) {
        findings.entrySet().stream()
                .filter(entry -> entry.getValue().file().isPresent())
                .limit(limit - files.size())
                .forEach(entry ->
                        files.put(entry.getKey(), entry.getValue().file().orElseThrow()));
    }

    private Answer answer(NavigableMap<RegisterKey, MissingFiles.File> files, @Nullable RegisterKey until) {
        boolean checked = saved != null && node.settledView().isPresent() && hasSearched() && demands.areDelivered();
        return new Answer(count(), checked, files, Optional.ofNullable(until));
    }
}
