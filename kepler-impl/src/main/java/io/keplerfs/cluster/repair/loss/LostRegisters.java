package io.keplerfs.cluster.repair.loss;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.DamagedRegisters;
import io.keplerfs.cluster.register.DamagedRegisters.Outcome;
import io.keplerfs.cluster.register.RegisterCopyCensus;
import io.keplerfs.cluster.register.RegisterSurvey;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the damage of registers that no majority of owners can write again. Confined to the loop, except for {@link #keys}.
 *
 * <p>If a readable row is certainly the newest, this node takes it. Otherwise the value is lost, and a {@linkplain StandIns stand-in}
 * takes its place under a higher ballot. A stand-in is an ordinary value. So it moves to new owners, is listed and can be replaced, while
 * reads of its file fail. See docs/internals/protocol.md#damaged-registers.
 */
public final class LostRegisters implements DamagedRegisters.LastResort {
    /** A row must stay unreadable for so long, so that a passing read error costs no file. */
    private static final Duration CONFIRMED_AFTER = Duration.ofSeconds(9);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.LostRegisters");

    private final Loop loop;
    private final Store store;
    private final Registers registers;
    private final Supplier<StandIns> standIns;
    private final RegisterSurvey survey;
    private final LostRegisterIndex index;
    private final Map<RegisterKey, Damage> damaged = new ConcurrentSkipListMap<>();

    /** @param hasNoGoodCopy whether a repair has been tried, and has found no copy */
    private record Damage(RegisterRow replacement, long firstSeenNanos, boolean hasNoGoodCopy) {}

    /** @param standIns is not called before {@link #start} */
    public LostRegisters(RepairContext node, Registers registers, Supplier<StandIns> standIns) {
        this.loop = node.loop();
        this.store = node.store();
        this.registers = registers;
        this.standIns = standIns;
        this.survey = new RegisterSurvey(
                loop,
                node.rpc(),
                store,
                node.views()::holdersOf,
                key -> Optional.ofNullable(damaged.get(key)).map(Damage::replacement));
        this.index = new LostRegisterIndex(node, registers, standIns);
    }

    /** Starts to answer other nodes, and to watch the stand-ins. Call it once, on the loop. */
    public void start() {
        survey.start();
        index.start();
    }

    /**
     * The registers of which this node knows no good copy, in the order of their keys. These are its own damaged rows, and files and
     * buckets with a stand-in. Several nodes may name the same register. Thread-safe and cheap.
     */
    public List<RegisterKey> keys() {
        Stream<RegisterKey> unreadable = damaged.values().stream()
                .filter(Damage::hasNoGoodCopy)
                .map(damage -> damage.replacement().key());
        return Stream.concat(unreadable, index.keys().stream())
                .distinct()
                .sorted()
                .toList();
    }

    @Override
    public void found(List<RegisterRow> replacements) {
        Map<RegisterKey, Damage> now = new TreeMap<>();
        for (RegisterRow row : replacements) {
            Damage known = damaged.getOrDefault(row.key(), new Damage(row, loop.nanoTime(), false));
            now.put(row.key(), new Damage(row, known.firstSeenNanos(), known.hasNoGoodCopy()));
        }
        damaged.putAll(now);
        damaged.keySet().retainAll(now.keySet());
    }

    @Override
    public void tried(RegisterKey key, boolean isRepaired) {
        damaged.computeIfPresent(
                key,
                (same, damage) -> isRepaired ? null : new Damage(damage.replacement(), damage.firstSeenNanos(), true));
    }

    @Override
    public CompletableFuture<Outcome> repair(RegisterRow replacement) {
        Damage damage = damaged.get(replacement.key());
        if (damage == null || loop.nanoTime() - damage.firstSeenNanos() < CONFIRMED_AFTER.toNanos()) {
            return completedFuture(Outcome.LEFT_TO_OWNERS);
        }
        return survey.run(replacement.key()).thenCompose(finding -> {
            if (finding instanceof RegisterSurvey.Complete complete) {
                return repair(replacement, complete.census());
            } else if (finding instanceof RegisterSurvey.Unneeded) {
                return replace(replacement, "no other node relies on it");
            }
            return completedFuture(
                    finding instanceof RegisterSurvey.LeftToOwners ? Outcome.LEFT_TO_OWNERS : Outcome.STILL_DAMAGED);
        });
    }

    private CompletableFuture<Outcome> repair(RegisterRow replacement, RegisterCopyCensus census) {
        if (census.sound().containsKey(store.nodeId())) {
            return completedFuture(Outcome.REPAIRED);
        }
        CompletableFuture<Outcome> outcome = census.mayHaveLostValue()
                ? giveUp(replacement, census)
                : replace(census.newest(replacement), "another owner has the newest value");
        // The new row counts for no majority until a round has written its value again.
        return outcome.whenComplete(
                (ended, failure) -> registers.writeAgain(replacement.key(), BallotWindow.ANY, TIMEOUT));
    }

    private CompletableFuture<Outcome> replace(RegisterRow row, String why) {
        return store.replaceDamaged(row).thenApply(replaced -> {
            if (replaced) {
                log.warn("replaced the damaged row of register {}, because {}; check the disk", row.key(), why);
            }
            return replaced ? Outcome.REPAIRED : Outcome.STILL_DAMAGED;
        });
    }

    private CompletableFuture<Outcome> giveUp(RegisterRow replacement, RegisterCopyCensus census) {
        RegisterKey key = replacement.key();
        NodeId unique =
                new NodeId(new UUID(loop.random().nextLong(), loop.random().nextLong()));
        Ballot ballot = new Ballot(census.timeAboveAll(), unique);
        long nowMillis = loop.time().millis();
        // The time of the lost write is lost with it. It lies before both of these.
        long writtenMillis = Math.min(nowMillis, HybridClock.upperBoundMillis(ballot.time()));
        VersionId id = VersionId.notBefore(writtenMillis, loop.random().nextLong());
        Ledger ledger = Ledger.EMPTY
                .with(new Ledger.Entry(id, writtenMillis, Ledger.Verdict.DONE))
                .forgetting(nowMillis);
        return standIns.get()
                .make(
                        key,
                        census.newestValue(replacement),
                        new RegisterValue.PastWrite(id, ballot.time()),
                        writtenMillis)
                .thenApply(standIn ->
                        registers.hasLedgers() ? standIn.withLedger(ledger).writtenAt(writtenMillis) : standIn)
                .thenCompose(standIn -> index.add(
                        key, standIn, () -> store.replaceDamaged(census.withStandIn(replacement, standIn, unique))))
                .thenApply(replaced -> {
                    if (replaced) {
                        log.error(
                                "no node has a good copy of {}/{}, so its value is lost. A file fails to read until you delete it "
                                        + "or put it again. Check the disk, and see docs/operating/failures.md#damaged-rows",
                                BucketNames.bucketOf(key.bucket()),
                                Escapes.visible(key.key()));
                    }
                    return replaced ? Outcome.REPAIRED : Outcome.STILL_DAMAGED;
                });
    }
}
