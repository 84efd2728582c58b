package io.keplerfs.cluster.register;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/**
 * Asks every member what it holds of a register whose row is damaged on this node. Members answer in any stage, because the damaged row
 * may be what keeps a node out of a stage, or inside a cluster that has ended. Confined to the loop.
 *
 * <pre>
 * request  u8 kind | register | list of rows: copies that may repair a damaged row
 * answer   uuid cluster | long stage | bool sound | the row if it is sound, or else the row that may replace it
 * row      register | ballot promised | ballot accepted | bytes value | bytes memory
 * </pre>
 */
public final class RegisterSurvey {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Nobody can evict a silent member from a cluster that has ended, and all other files of this node wait for the damaged row. */
    private static final Duration WAIT_AFTER_END = Duration.ofMinutes(2);

    /** Three of the largest values fit into one message. */
    private static final int MOST_OFFERED = 3;

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Function<RegisterKey, Optional<RegisterHolders>> holders;
    private final Function<RegisterKey, Optional<RegisterRow>> damaged;
    private final Map<UUID, Long> waitingSinceNanos = new TreeMap<>();

    /** What the survey means for the damaged row of this node. */
    public sealed interface Finding {}

    /** A member has not answered, so a good copy may exist. */
    public record Incomplete() implements Finding {}

    /** This node is no owner yet or no longer, so the owners write the register again. */
    public record LeftToOwners() implements Finding {}

    /** Nobody relies on the row. */
    public record Unneeded() implements Finding {}

    /** Enough members have answered to tell the newest value, or it is lost and no further answer is awaited. */
    public record Complete(RegisterCopyCensus census) implements Finding {}

    private record Answer(UUID cluster, long stage, boolean isSound, RegisterRow row) {
        WireWriter write() {
            WireWriter out = new WireWriter().uuid(cluster).int64(stage).bool(isSound);
            writeRow(out, row);
            return out;
        }

        static Answer read(WireReader in) {
            return new Answer(in.uuid(), in.int64(), in.bool(), readRow(in));
        }
    }

    /**
     * Both functions are called on any thread.
     *
     * @param holders is empty for a register that only its owners may repair
     * @param damaged finds the replacement of a row that this node knows to be damaged
     */
    public RegisterSurvey(
            Loop loop,
            Rpc rpc,
            Store store,
            Function<RegisterKey, Optional<RegisterHolders>> holders,
            Function<RegisterKey, Optional<RegisterRow>> damaged) {
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.holders = holders;
        this.damaged = damaged;
    }

    /** Starts to answer. Call it once. */
    public void start() {
        rpc.answer(
                MessageKind.SURVEY,
                (from, head, body) -> answer(head.register(), head.list(RegisterSurvey::readRow))
                        .thenApply(answer -> answer.write().toMessage()));
    }

    private CompletableFuture<Answer> answer(RegisterKey key, List<RegisterRow> offered) {
        RegisterHolders now = holders.apply(key).orElseThrow(() -> new IllegalStateException("this node has no view"));
        UUID cluster = now.cluster();
        List<RegisterRow> copies = damaged.apply(key).isPresent() ? offered : List.of();
        return Futures.all(copies, copy -> store.restoreDamaged(key, copy.accepted(), copy.value()))
                .thenCompose(tried -> store.read(tables -> tables.register(key)))
                .thenApply(row -> new Answer(cluster, now.stage(), true, row))
                .exceptionallyCompose(unreadable -> damaged.apply(key)
                        .map(replacement -> completedFuture(new Answer(cluster, now.stage(), false, replacement)))
                        .orElseGet(() -> CompletableFuture.failedFuture(unreadable)));
    }

    /** Completes on the loop. */
    public CompletableFuture<Finding> run(RegisterKey key) {
        RegisterHolders now = holders.apply(key).orElse(null);
        if (now == null || !now.isOwner(rpc.self())) {
            return completedFuture(now == null || now.takesWrites() ? new LeftToOwners() : new Unneeded());
        }
        // The second round gives each damaged member the copies of the first. So no row counts as damaged that one of
        // them repairs.
        return askAll(now, key, List.of())
                .thenCompose(first -> askAll(now, key, newestCopies(first)))
                .thenApply(answers -> judge(now, answers));
    }

    private CompletableFuture<Map<NodeId, Answer>> askAll(
            RegisterHolders now, RegisterKey key, List<RegisterRow> copies) {
        Map<NodeId, Answer> answers = new ConcurrentSkipListMap<>();
        WireWriter request = MessageKind.SURVEY.request().register(key).list(copies, RegisterSurvey::writeRow);
        return loop.onLoop(Futures.all(
                        now.members().stream().filter(rpc::reachable).toList(),
                        member -> rpc.ask(member, request, TIMEOUT, Answer::read)
                                .thenAccept(answer -> answers.put(member, answer)))
                .handle((all, someAreSilent) -> answers));
    }

    private static List<RegisterRow> newestCopies(Map<NodeId, Answer> answers) {
        Set<RegisterRow> copies =
                new TreeSet<>(Comparator.comparing(RegisterRow::accepted).reversed());
        answers.values().stream().filter(Answer::isSound).map(Answer::row).forEach(copies::add);
        return copies.stream().limit(MOST_OFFERED).toList();
    }

    private Finding judge(RegisterHolders now, Map<NodeId, Answer> answers) {
        Map<NodeId, RegisterRow> sound = new TreeMap<>();
        Map<NodeId, Long> damagedBelow = new TreeMap<>();
        for (Map.Entry<NodeId, Answer> entry : answers.entrySet()) {
            NodeId member = entry.getKey();
            Answer answer = entry.getValue();
            if (!answer.cluster().equals(now.cluster())) {
                // An owner leaves a cluster that has ended only with readable rows, and hands them over.
                if (now.hasEnded() && now.isOwner(member)) {
                    return new Unneeded();
                }
            } else if (answer.stage() > now.stage()) {
                return new Incomplete();
            } else if (!answer.isSound()) {
                damagedBelow.put(member, answer.row().promised().time());
            } else if (!rpc.hasForgotten(member)) {
                sound.put(member, answer.row());
            }
        }
        RegisterCopyCensus census = new RegisterCopyCensus(now.ownerSets(), sound, damagedBelow);
        boolean allHaveAnswered = answers.keySet().containsAll(Sets.difference(now.members(), now.evicted()));
        boolean needsNoMore = allHaveAnswered || !census.mayHaveLostValue() || hasWaitedAfterEnd(now);
        return answers.containsKey(rpc.self()) && needsNoMore ? new Complete(census) : new Incomplete();
    }

    private boolean hasWaitedAfterEnd(RegisterHolders now) {
        long nanos = loop.nanoTime();
        return now.hasEnded()
                && nanos - waitingSinceNanos.computeIfAbsent(now.cluster(), first -> nanos) >= WAIT_AFTER_END.toNanos();
    }

    private static void writeRow(WireWriter out, RegisterRow row) {
        out.register(row.key()).ballot(row.promised()).ballot(row.accepted());
        out.bytes(row.value()).bytes(row.memory());
    }

    private static RegisterRow readRow(WireReader in) {
        return new RegisterRow(in.register(), in.ballot(), in.ballot(), in.bytes(), in.bytes());
    }
}
