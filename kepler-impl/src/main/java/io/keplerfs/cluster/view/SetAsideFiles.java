package io.keplerfs.cluster.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.CharMatcher;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Pages;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.AsideKeys;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the files that this node has set aside and that the cluster lacks, and keeps their rows and chunks. Thread-safe.
 *
 * <p>A row is <i>covered</i> if the cluster is known to have had its data since it was last forced or merged. Whatever has happened to
 * the file since then was asked for, so a covered row counts only if its file was lost to damage. The rows of an ordinary return are
 * covered from the start. Any other row counts until a comparison finds its data in the cluster, and that finding is stored. See
 * docs/internals/protocol.md#members-that-return.
 */
public final class SetAsideFiles {
    /** Tells an operator what to do about such files. It follows a sentence that names the node. */
    public static final String ADVICE = "If this lasts, restore them with 'kepler rebuild --set-aside', "
            + "or give them up with 'kepler rebuild --discard-set-aside'. They are kept until then";

    /** The setting that has one byte from {@link #addUnknownToOwners} until all rows are covered. */
    private static final String UNKNOWN_TO_OWNERS = "aside unknown to owners";

    /** The setting with the {@linkplain #historyOf history} in which all registers of this node are covered, set aside or not. */
    private static final String COVERED_IN = "aside covered in";

    /** Registers that are read and compared together. Each has up to 1 MiB. */
    private static final int PAGE = 32;

    /** How many of the lacking files the log names. The status names none, because health probes show it without a key. */
    private static final int MOST_NAMED = 20;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(5);

    /** A node that hands over the files of its former cluster may set more of them aside. */
    private static final Duration PAUSE_IF_NONE_IS_MISSING = Duration.ofMinutes(30);

    private static final Duration PAUSE_IF_ALL_ARE_COVERED = Duration.ofDays(1);

    /** A pause is so many times as long as the work before it, which leaves the disks to the clients. */
    private static final int PAUSE_FACTOR = 10;

    private static final Logger log = LoggerFactory.getLogger(SetAsideFiles.class);

    private final Loop loop;
    private final Store store;
    private final Views views;
    private final Registers registers;
    private final Contents contents;

    /** Counts the rows that were set aside within a stage. Each one outdates the comparisons that began before. */
    private final AtomicLong additions = new AtomicLong();

    private volatile Optional<Result> last = Optional.empty();

    /** The chunks of the files that the cluster lacks. */
    private volatile Set<ChunkId> kept = ConcurrentHashMap.newKeySet();

    // Confined to the loop.
    private CompletableFuture<Void> running = completedFuture(null);
    private long retryNanos;

    /** Compares what is in a register. The layer that knows files implements it. */
    public interface Contents {
        /**
         * Completes with whether the cluster lacks data of this value, and fails if that is not known yet.
         *
         * @param isCovered whether only damage can have taken the data from the cluster
         * @param keep is told each chunk of the lacking data, before that chunk is brought to this node
         */
        CompletableFuture<Boolean> isLacking(
                RegisterKey key, RegisterValue aside, boolean isCovered, Consumer<ChunkId> keep);
    }

    private record Result(long stage, long additions, long missing, List<String> named, long repeatNanos) {}

    public SetAsideFiles(Loop loop, Store store, Views views, Registers registers, Contents contents) {
        this.loop = loop;
        this.store = store;
        this.views = views;
        this.registers = registers;
        this.contents = contents;
        this.retryNanos = loop.nanoTime();
    }

    /** Sets a register aside that none of its owners has, so that it counts in any cluster. */
    void addUnknownToOwners(Store.Transaction tables, RegisterKey key) {
        additions.incrementAndGet();
        tables.setAsideRegister(key);
        tables.putSetting(UNKNOWN_TO_OWNERS, new byte[] {1});
    }

    /**
     * Returns the number of files that the cluster lacks, as the last comparison has found it, and reads at most one register. It starts
     * a comparison in the background if one is due. Until the first one of this stage has ended, the number is 1 unless all rows are
     * covered.
     */
    public long count(Store.Snapshot tables) {
        if (isEmpty(tables)) {
            return 0;
        }
        loop.execute(this::compareIfDue);
        return valid().map(Result::missing)
                .orElseGet(
                        () -> allAreCovered(tables) ? last.map(Result::missing).orElse(0L) : 1L);
    }

    /** As {@link Store#collect}, but spares the chunks of lacking files. While those are unknown, it collects nothing. */
    public CompletableFuture<Integer> collect(List<ChunkId> chunks) {
        return loop.onLoop(store.read(tables -> valid().isEmpty() && count(tables) > 0))
                .thenCompose(isUnknown -> isUnknown
                        ? completedFuture(0)
                        : store.collect(chunks.stream()
                                .filter(chunk -> !kept.contains(chunk))
                                .toList()));
    }

    /** Whether a recent comparison has found that the cluster lacks nothing. Starts one if it is due. Call it on the loop. */
    boolean mayPurge() {
        compareIfDue();
        return valid().filter(known -> known.missing() == 0 && !isOver(known.repeatNanos()))
                .isPresent();
    }

    private static boolean isEmpty(Store.Snapshot tables) {
        return tables.setAsideAfter(null, 1).isEmpty();
    }

    private boolean allAreCovered(Store.Snapshot tables) {
        return views.ownership()
                .filter(now -> coversAll(now, views.former().latest().isPresent(), tables::setting))
                .isPresent();
    }

    /** Tells by the mark of a row whether it is covered, for a store that no node runs. */
    public static Predicate<byte[]> coverageIn(Function<String, Optional<byte[]>> settings) {
        Function<String, Optional<byte[]>> filled = settings.andThen(found -> found.filter(bytes -> bytes.length > 0));
        Ownership last = filled.apply(StoredOwnership.OWNERSHIP)
                .map(bytes -> Ownership.read(new WireReader(bytes)))
                .orElse(null);
        if (last == null) {
            return mark -> false;
        }
        boolean areAll = coversAll(last, filled.apply(FormerClusters.SETTING).isPresent(), settings);
        return mark -> areAll || Arrays.equals(mark, historyOf(last));
    }

    /** In a cluster that was never forced or merged, the owners have had every acknowledged write that a node has set aside. */
    private static boolean coversAll(Ownership now, boolean hasMerged, Function<String, Optional<byte[]>> settings) {
        if (settings.apply(UNKNOWN_TO_OWNERS).filter(flag -> flag.length > 0).isPresent()) {
            return false;
        }
        return (now.lineage() == 0 && !hasMerged)
                || Arrays.equals(historyOf(now), settings.apply(COVERED_IN).orElse(null));
    }

    /** Names the cluster and its last forced view. */
    private static byte[] historyOf(Ownership ownership) {
        return new WireWriter()
                .uuid(ownership.current().clusterId())
                .int64(ownership.lineage())
                .toBytes();
    }

    private Optional<Result> valid() {
        long stage = views.ownership().map(Ownership::stage).orElse(0L);
        return last.filter(result -> result.stage() == stage && result.additions() == additions.get());
    }

    private boolean isOver(long nanos) {
        return loop.nanoTime() - nanos >= 0;
    }

    private void compareIfDue() {
        boolean isDue = isOver(retryNanos)
                && valid().map(known -> isOver(known.repeatNanos())).orElse(true);
        if (isDue && running.isDone()) {
            views.ownership().ifPresent(now -> running = new Comparison(now).run());
        }
    }

    /** One walk over the rows. Each step waits for the one before. */
    private final class Comparison {
        private final Ownership ownership;
        private final byte[] history;
        private final long beganNanos = loop.nanoTime();
        private final long additionsBefore = additions.get();
        private final Set<ChunkId> chunks = ConcurrentHashMap.newKeySet();
        private final List<String> named = new ArrayList<>();
        private boolean wereAllCovered;
        private long missing;

        Comparison(Ownership ownership) {
            this.ownership = ownership;
            this.history = historyOf(ownership);
        }

        /** Never fails. */
        CompletableFuture<Void> run() {
            // A write comes after each addition that was counted. A query could miss one.
            CompletableFuture<Boolean> covered = additionsBefore == 0
                    ? store.read(SetAsideFiles.this::allAreCovered)
                    : store.write(SetAsideFiles.this::allAreCovered);
            return loop.onLoop(loop.onLoop(covered).thenCompose(this::walk)).handle((areAllCovered, failure) -> {
                Duration rest = Times.max(
                        SHORTEST_PAUSE,
                        Duration.ofNanos(loop.nanoTime() - beganNanos).multipliedBy(wereAllCovered ? 1 : PAUSE_FACTOR));
                if (failure == null) {
                    Duration idle = areAllCovered ? PAUSE_IF_ALL_ARE_COVERED : PAUSE_IF_NONE_IS_MISSING;
                    record(missing > 0 ? rest : Times.max(rest, idle));
                } else {
                    log.debug("the files that are set aside cannot be compared yet: {}", failure.toString());
                    retryNanos = loop.nanoTime() + SHORTEST_PAUSE.toNanos();
                }
                return null;
            });
        }

        /** Completes with whether all rows are covered afterwards. */
        private CompletableFuture<Boolean> walk(boolean areAllCovered) {
            wereAllCovered = areAllCovered;
            if (areAllCovered && ownership.next().isPresent()) {
                return CompletableFuture.failedFuture(new IllegalStateException("the move of ownership comes first"));
            }
            return Pages.forEach(
                            loop,
                            PAGE,
                            RegisterRow::key,
                            cursor -> store.read(tables -> tables.setAsideAfter(cursor, PAGE)),
                            this::comparePage)
                    .thenCompose(done -> wereAllCovered || missing > 0
                            ? completedFuture(wereAllCovered)
                            : store.write(this::coverAll));
        }

        /** A node that is no member yet may still set registers of another history aside. */
        private boolean coverAll(Store.Transaction tables) {
            boolean isFinal = ownership.current().has(store.nodeId())
                    && views.isIn(ownership.stage(), tables)
                    && additions.get() == additionsBefore
                    && !views.former().isHandingOver()
                    && !FormerClusterRows.exist(tables);
            if (isFinal) {
                tables.putSetting(COVERED_IN, history);
                tables.setting(UNKNOWN_TO_OWNERS).ifPresent(flag -> tables.putSetting(UNKNOWN_TO_OWNERS, new byte[0]));
            }
            return isFinal;
        }

        private void record(Duration pause) {
            if (missing > 0
                    && last.filter(before -> before.named().equals(named)).isEmpty()) {
                log.warn(
                        "this node has set aside {} files that the cluster may lack: {}{}. {}",
                        missing,
                        String.join(", ", named),
                        missing > named.size() ? ", and more" : "",
                        ADVICE);
            }
            kept = chunks;
            last = Optional.of(
                    new Result(ownership.stage(), additionsBefore, missing, named, loop.nanoTime() + pause.toNanos()));
        }

        /** Compares contents one file at a time, because that may need the memory of two chunks. */
        private CompletableFuture<?> comparePage(List<RegisterRow> page) {
            long pageBeganNanos = loop.nanoTime();
            // Reserved names begin with $. They hold no files.
            List<RegisterRow> rows = page.stream()
                    .filter(row -> !row.key().bucket().startsWith("$") || isBucketRecord(row.key()))
                    .filter(row -> RegisterValue.isLive(row.value()))
                    .toList();
            Map<RegisterKey, Boolean> isThere = new ConcurrentHashMap<>();
            return loop.onLoop(Futures.all(rows, row -> isUnchanged(row).thenAccept(is -> isThere.put(row.key(), is))))
                    .thenCompose(done -> loop.forEach(
                            rows.stream()
                                    .filter(row -> !isThere.getOrDefault(row.key(), false))
                                    .toList(),
                            row -> loop.onLoop(isLacking(row)).thenAccept(lacks -> {
                                if (lacks) {
                                    addMissing(row.key());
                                }
                                isThere.put(row.key(), !lacks);
                            })))
                    .thenCompose(done -> cover(rows.stream()
                            .filter(row -> isThere.getOrDefault(row.key(), false) && !isCovered(row))
                            .toList()))
                    // Nothing waits for a walk over covered rows.
                    .thenCompose(done -> loop.elapsed(Duration.ofNanos(loop.nanoTime() - pageBeganNanos)
                            .multipliedBy(wereAllCovered ? PAUSE_FACTOR : 0)));
        }

        private static boolean isBucketRecord(RegisterKey key) {
            return key.bucket().equals(OwnerLookup.BUCKET_RECORDS);
        }

        private void addMissing(RegisterKey key) {
            missing++;
            if (named.size() < MOST_NAMED) {
                String name = isBucketRecord(key)
                        ? "the settings of bucket " + key.key()
                        : BucketNames.bucketOf(key.bucket()) + "/" + key.key();
                named.add(CharMatcher.javaIsoControl().replaceFrom(name, '?'));
            }
        }

        private boolean isCovered(RegisterRow row) {
            return wereAllCovered || Arrays.equals(row.memory(), history);
        }

        /** Single rows are marked only if the cluster lacks some file. Otherwise one setting covers them all. */
        private CompletableFuture<?> cover(List<RegisterRow> rows) {
            boolean someLack =
                    missing > 0 || last.filter(before -> before.missing() > 0).isPresent();
            return rows.isEmpty() || !someLack
                    ? completedFuture(null)
                    : store.write(tables -> {
                        rows.forEach(row -> tables.markSetAside(row.key(), row.accepted(), history));
                        return true;
                    });
        }

        /** Whether the register still has this very write. For a covered row, this node's own replica is proof enough. */
        private CompletableFuture<Boolean> isUnchanged(RegisterRow row) {
            RegisterKey key = AsideKeys.registerOf(row.key());
            CompletableFuture<Boolean> here = isCovered(row)
                    ? store.readSummary(
                                    key, tables -> isWrite(tables.register(key).value(), row))
                            .exceptionally(damaged -> false)
                    : completedFuture(false);
            return here.thenCompose(is -> is
                    ? completedFuture(true)
                    : registers
                            .readSummary(key, TIMEOUT)
                            .thenApply(found -> isWrite(found.value().encode(), row)));
        }

        private static boolean isWrite(byte[] present, RegisterRow row) {
            try {
                return RegisterValue.writeOf(present).equals(RegisterValue.writeOf(row.value()));
            } catch (MalformedMessageException damaged) {
                return false;
            }
        }

        private CompletableFuture<Boolean> isLacking(RegisterRow row) {
            RegisterValue aside;
            try {
                aside = RegisterValue.decode(row.value());
            } catch (MalformedMessageException damaged) {
                // A rebuild names the file to the operator.
                return completedFuture(!isCovered(row));
            }
            return contents.isLacking(AsideKeys.registerOf(row.key()), aside, isCovered(row), chunk -> {
                chunks.add(chunk);
                kept.add(chunk);
            });
        }
    }
}
