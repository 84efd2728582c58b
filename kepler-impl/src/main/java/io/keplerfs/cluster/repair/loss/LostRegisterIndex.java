package io.keplerfs.cluster.repair.loss;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers which registers have a {@linkplain StandIns stand-in}, so that no report has to scan all files. Each entry is a register
 * of a reserved bucket, so it outlives the node that has made it. The owners of that bucket remove an entry when its stand-in is gone.
 * Confined to the loop, except for {@link #keys}.
 *
 * <pre>
 * register "$lost"/space "/" shard "/" key   register | long time of the stand-in
 * setting "lost registers"                   list of the same: entries that this node has yet to write
 * </pre>
 */
final class LostRegisterIndex {
    private static final String BUCKET = "$lost";
    private static final String UNWRITTEN = "lost registers";

    private static final Duration CHECK_EVERY = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Each entry costs a read in each check, so many entries are checked less often. */
    private static final Duration PAUSE_PER_ENTRY = Duration.ofMillis(50);

    /** Further entries are reported when earlier ones have ended. */
    private static final int MOST_REPORTED = 10_000;

    /** After a merge of clusters, an entry may arrive this much earlier than its file. */
    private static final Duration ARRIVAL = Duration.ofHours(12);

    private final RepairContext node;
    private final Loop loop;
    private final Registers registers;
    private final Supplier<StandIns> standIns;
    private final Set<RegisterKey> reported = new ConcurrentSkipListSet<>();

    /** Entries whose registers are being replaced. They must not be checked yet. */
    private final Set<RegisterKey> adding = new ConcurrentSkipListSet<>();

    /** After the first check, every unwritten entry is among the reported ones. */
    private boolean hasReadUnwritten;

    private record Entry(RegisterKey lost, long time) {
        static Entry read(WireReader in) {
            return new Entry(in.register(), in.int64());
        }

        WireWriter write(WireWriter out) {
            return out.register(lost).int64(time);
        }

        RegisterKey key() {
            return new RegisterKey(BUCKET, 0, lost.bucket() + "/" + lost.shard() + "/" + lost.key());
        }
    }

    LostRegisterIndex(RepairContext node, Registers registers, Supplier<StandIns> standIns) {
        this.node = node;
        this.loop = node.loop();
        this.registers = registers;
        this.standIns = standIns;
    }

    void start() {
        loop.jobs()
                .selfPaced("lost-registers", failures -> CHECK_EVERY, this::checkAll)
                .start();
    }

    Set<RegisterKey> keys() {
        return reported;
    }

    /**
     * Stores a stand-in, and reports it unless it is a tombstone. The entry is durable first, so that no crash hides a stand-in.
     *
     * @param storeStandIn completes with whether it has stored it, as the result does
     */
    CompletableFuture<Boolean> add(
            RegisterKey key, RegisterValue standIn, Supplier<CompletableFuture<Boolean>> storeStandIn) {
        if (standIn.absent()) {
            return storeStandIn.get();
        }
        Entry entry = new Entry(key, standIn.time());
        adding.add(key);
        return setUnwritten(entry, true)
                .thenCompose(noted -> storeStandIn.get())
                .whenComplete((stored, failure) -> adding.remove(key))
                .thenCompose(stored -> {
                    if (!stored) {
                        return setUnwritten(entry, false).thenApply(removed -> false);
                    }
                    reported.add(key);
                    // A draining node may leave before the next check. That check repeats a write that fails here.
                    var unused = write(entry);
                    return completedFuture(true);
                });
    }

    private static List<Entry> unwritten(Store.Snapshot tables) {
        return tables.setting(UNWRITTEN)
                .map(bytes -> new WireReader(bytes).list(Entry::read))
                .orElse(List.of());
    }

    private CompletableFuture<Boolean> setUnwritten(Entry entry, boolean isUnwritten) {
        return node.store().write(tables -> {
            List<Entry> entries = new ArrayList<>(unwritten(tables));
            entries.remove(entry);
            if (isUnwritten) {
                entries.add(entry);
            }
            tables.putSetting(
                    UNWRITTEN,
                    new WireWriter().list(entries, (out, one) -> one.write(out)).toBytes());
            return true;
        });
    }

    private CompletableFuture<Boolean> write(Entry entry) {
        ChangeFunction put =
                ChangeFunction.overwriteWith(entry.write(new WireWriter()).toBytes());
        return change(entry.key(), put)
                .thenCompose(written -> written ? setUnwritten(entry, false) : completedFuture(false));
    }

    private CompletableFuture<Boolean> change(RegisterKey key, ChangeFunction change) {
        return registers
                .newVersion()
                .thenCompose(id -> registers.change(key, id, false, change, false, TIMEOUT))
                .thenApply(ChangeResult.Done.class::isInstance);
    }

    private record Stored(List<Entry> unwritten, List<RegisterRow> rows) {}

    private CompletableFuture<Duration> checkAll() {
        boolean isOwner =
                node.views().ownersOf(new RegisterKey(BUCKET, 0, "")).owners().contains(node.self());
        boolean readsUnwritten = !hasReadUnwritten || !reported.isEmpty();
        if (!isOwner && !readsUnwritten) {
            return completedFuture(CHECK_EVERY);
        }
        Set<RegisterKey> before = Set.copyOf(reported);
        CompletableFuture<Stored> read = node.store()
                .read(tables -> new Stored(
                        readsUnwritten ? unwritten(tables) : List.of(),
                        isOwner ? tables.registers(BUCKET, 0, "", null, MOST_REPORTED) : List.of()));
        return loop.onLoop(read).thenCompose(stored -> {
            hasReadUnwritten = true;
            List<Entry> unwritten = stored.unwritten().stream()
                    .filter(entry -> !adding.contains(entry.lost()))
                    .toList();
            List<RegisterValue> values = stored.rows().stream()
                    .map(row -> RegisterValue.decode(row.value()))
                    .toList();
            Set<RegisterKey> now = Stream.concat(
                            unwritten.stream(), values.stream().map(LostRegisterIndex::entryIn))
                    .map(Entry::lost)
                    .collect(Collectors.toSet());
            reported.addAll(now);
            reported.removeIf(key -> before.contains(key) && !now.contains(key));
            return loop.forEach(unwritten, this::write)
                    .thenCompose(written -> loop.forEach(values, this::check))
                    .thenApply(checked -> CHECK_EVERY.plus(PAUSE_PER_ENTRY.multipliedBy(values.size())));
        });
    }

    private static Entry entryIn(RegisterValue value) {
        return Entry.read(new WireReader(value.payload()));
    }

    /** An entry stays if its register cannot be read now. */
    private CompletableFuture<?> check(RegisterValue value) {
        Entry entry = entryIn(value);
        ChangeFunction remove = current -> current.id().equals(value.id())
                ? new ChangeFunction.Write(new byte[0], true)
                : new ChangeFunction.Keep();
        return registers
                .read(entry.lost(), TIMEOUT)
                .thenCompose(found -> isStillLost(entry, found.value(), value.writtenMillis())
                        ? completedFuture(false)
                        : change(entry.key(), remove).thenApply(removed -> removed && reported.remove(entry.lost())))
                .exceptionally(unreadable -> false);
    }

    private boolean isStillLost(Entry entry, RegisterValue current, long enteredMillis) {
        return current.isNone()
                ? loop.time().millis() - enteredMillis < ARRIVAL.toMillis()
                : current.time() == entry.time() || standIns.get().isIn(entry.lost(), current);
    }
}
