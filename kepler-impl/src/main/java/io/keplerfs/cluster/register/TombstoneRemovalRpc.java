package io.keplerfs.cluster.register;

import com.google.common.collect.Maps;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes tombstones from all nodes so that no older write can come back. The caller first asks every member of the
 * view. Then it removes the tombstones that all of them agree to, in the same ownership stage.
 *
 * <ul>
 *   <li>An owner agrees if it has this very tombstone or has removed it already. It also agrees if it has only a
 *       promise for the key and no value was ever accepted.
 *   <li>A member that is no owner agrees and removes the row that an earlier ownership may have left.
 *   <li>Every node refuses while a fast write of the key waits there. An owner refuses if it remembers a fencing token
 *       of the key, or if a change feed may still ask for the tombstone.
 * </ul>
 *
 * <p>Each member also says whether it has anything of the last shard in the request. One that has nothing would agree to all
 * older tombstones of that shard, so the caller need not ask it again in this stage.
 *
 * <p>An owner that removes a row also raises the {@link BallotFloor} of the shard, so that no write from before the
 * delete is accepted later. See docs/internals/protocol.md#tombstones-and-floors.
 *
 * <pre>
 * request     u8 kind | long stage | bool remove | list of (register, ballot accepted)
 * answer      bool same stage | list of bool agreed | bool concerned with the last shard
 * </pre>
 */
public record TombstoneRemovalRpc(
        Loop loop, Rpc rpc, Store store, OwnerLookup ownerLookup, OwnershipStageGate gate, Duration cursorLife) {
    /** Most tombstones in one request. Puts wait for its transaction, which takes a few milliseconds. */
    public static final int MAX_BATCH = 128;

    private static final Logger log = LoggerFactory.getLogger(TombstoneRemovalRpc.class);

    private record Tombstone(RegisterKey key, Ballot accepted) {}

    /**
     * The result of one batch.
     *
     * @param removed number of tombstones, 0 if a member did not answer
     * @param concerned the members that must be asked about further tombstones of the batch's last shard
     */
    public record Removal(int removed, List<NodeId> concerned) {}

    private record Vote(List<Boolean> agreed, boolean concerned) {
        static final Vote NONE = new Vote(List.of(), true);

        boolean agrees(int at) {
            return at < agreed.size() && agreed.get(at);
        }
    }

    /** Starts to answer. Call it once, before any message can arrive. */
    public void start() {
        rpc.answer(MessageKind.TOMBSTONES, (from, head, body) -> answer(head).thenApply(WireWriter::toMessage));
    }

    /** How long an owner keeps a tombstone for change feeds. The additional hour is far more than clocks differ. */
    public Duration keptForFeeds() {
        return cursorLife.plusHours(1);
    }

    /** Whether the row has no value and no fencing token, and was not touched since that time. */
    public static boolean isRemovable(RegisterRow row, long untilMillis) {
        return !row.live()
                && !BallotFloor.isFloor(row.key())
                && !row.key().bucket().equals(OwnerLookup.VIEW_BUCKET)
                && isUnfenced(row)
                && HybridClock.upperBoundMillis(row.promised(), row.accepted()) <= untilMillis;
    }

    /**
     * Removes the tombstones that every member agrees to. Call it on the loop.
     *
     * @param rows rows of this node's store, at most {@link #MAX_BATCH}
     * @param stage the current stage. Ownership must be settled
     * @param members all members of the view, or those that are {@linkplain Removal#concerned concerned}
     * @return completes on the loop, and never fails
     */
    public CompletableFuture<Removal> remove(
            List<RegisterRow> rows, long stage, Collection<NodeId> members, Duration timeout) {
        List<Tombstone> tombstones = rows.stream()
                .map(row -> new Tombstone(row.key(), row.accepted()))
                .toList();
        return ask(tombstones, stage, false, members, timeout).thenCompose(votes -> {
            List<Tombstone> agreed = agreed(tombstones, votes.values());
            Set<NodeId> owners = new TreeSet<>();
            ownersByShard(agreed).values().forEach(sets -> owners.addAll(sets.owners()));
            votes.values().removeIf(vote -> !vote.concerned());
            return ask(agreed, stage, true, owners, timeout)
                    .thenApply(gone -> new Removal(agreed.size(), List.copyOf(votes.keySet())));
        });
    }

    private Map<RegisterKey, OwnerSets> ownersByShard(List<Tombstone> tombstones) {
        Map<RegisterKey, OwnerSets> owners = new HashMap<>();
        tombstones.forEach(one -> owners.computeIfAbsent(shardOf(one.key()), shard -> ownerLookup.ownersOf(one.key())));
        return owners;
    }

    /** The lowest key of the register's shard. */
    public static RegisterKey shardOf(RegisterKey register) {
        return new RegisterKey(register.bucket(), register.shard(), "");
    }

    private CompletableFuture<Map<NodeId, Vote>> ask(
            List<Tombstone> tombstones, long stage, boolean remove, Collection<NodeId> members, Duration timeout) {
        WireWriter request = MessageKind.TOMBSTONES.request().int64(stage).bool(remove);
        request.list(tombstones, (out, one) -> out.register(one.key).ballot(one.accepted));
        Map<NodeId, Vote> votes = new TreeMap<>(Maps.toMap(members, silent -> Vote.NONE));
        Function<NodeId, CompletableFuture<?>> ask =
                member -> loop.onLoop(rpc.call(member, Lane.CONTROL, request.toMessage(), timeout))
                        .thenAccept(answer -> votes.put(member, read(member, answer, tombstones.size())));
        return Futures.all(members, ask).handle((all, someAreSilent) -> votes);
    }

    private static List<Tombstone> agreed(List<Tombstone> tombstones, Collection<Vote> votes) {
        return IntStream.range(0, tombstones.size())
                .filter(at -> votes.stream().allMatch(vote -> vote.agrees(at)))
                .mapToObj(tombstones::get)
                .toList();
    }

    private static Vote read(NodeId member, Message answer, int expected) {
        try {
            WireReader in = new WireReader(answer.head());
            Vote vote = in.bool() ? new Vote(in.list(WireReader::bool), in.bool()) : Vote.NONE;
            return vote.agreed().size() == expected ? vote : Vote.NONE;
        } catch (MalformedMessageException malformed) {
            log.warn("node {} sent an unreadable answer about tombstones: {}", member, malformed.getMessage());
            return Vote.NONE;
        }
    }

    private CompletableFuture<WireWriter> answer(WireReader head) {
        long stage = head.int64();
        boolean remove = head.bool();
        List<Tombstone> tombstones = head.list(in -> new Tombstone(in.register(), in.ballot()));
        head.end();
        var lookup = CompletableFuture.supplyAsync(() -> ownersByShard(tombstones), loop::execute);
        return lookup.thenCompose(shards -> {
            boolean settled = shards.values().stream()
                    .allMatch(owners -> owners.stage() == stage && owners.sets().size() == 1);
            shards.values().removeIf(owners -> !owners.owners().contains(rpc.self()));
            return store.write(tables -> settled && gate.stage(tables) == stage
                    ? decide(tables, remove, tombstones, shards.keySet())
                    : new WireWriter().bool(false));
        });
    }

    private WireWriter decide(
            Store.Transaction tables, boolean remove, List<Tombstone> tombstones, Set<RegisterKey> ownShards) {
        List<Boolean> agreed = new ArrayList<>();
        List<RegisterRow> removable = new ArrayList<>();
        for (Tombstone tombstone : tombstones) {
            boolean agrees = tables.pendingWrites(tombstone.key()).isEmpty();
            if (agrees && ownShards.contains(shardOf(tombstone.key()))) {
                RegisterRow row = tables.register(tombstone.key());
                agrees = hasOrHad(tables, row, tombstone.accepted()) && isBehindAllCursors(tables.stampOf(row.key()));
                if (remove && agrees && !isUntouched(row)) {
                    removable.add(row);
                }
            } else if (agrees) {
                tables.removeRegister(tombstone.key());
            }
            agreed.add(agrees);
        }
        removeRows(tables, removable);
        boolean concerned = tombstones.isEmpty()
                || isConcerned(tables, tombstones.get(tombstones.size() - 1).key(), ownShards);
        return new WireWriter().bool(true).list(agreed, WireWriter::bool).bool(concerned);
    }

    private static boolean isConcerned(Store.Snapshot tables, RegisterKey last, Set<RegisterKey> ownShards) {
        RegisterKey shard = shardOf(last);
        return ownShards.contains(shard)
                || tables.pendingKeysAfter(shard, 1).stream()
                        .anyMatch(key -> shardOf(key).equals(shard))
                || tables.registersAfter(shard, 1).stream()
                        .anyMatch(row -> shardOf(row.key()).equals(shard));
    }

    private static boolean hasOrHad(Store.Snapshot tables, RegisterRow row, Ballot tombstone) {
        return isUntouched(row)
                ? tombstone.isZero() || BallotFloor.of(tables, row.key()).compareTo(tombstone) > 0
                : !row.live() && row.accepted().equals(tombstone) && isUnfenced(row);
    }

    private boolean isBehindAllCursors(long stamp) {
        long oldest = loop.time().millis() - keptForFeeds().toMillis();
        return stamp == 0 || stamp <= StampedRegister.stampAt(oldest);
    }

    private static boolean isUntouched(RegisterRow row) {
        return row.promised().isZero() && row.accepted().isZero();
    }

    /** A row that remembers a fencing token is the only proof that lower tokens have expired. */
    private static boolean isUnfenced(RegisterRow row) {
        return WriteHistory.decode(row.memory()).fence() == 0;
    }

    /** Removes rows without a value from this node alone, which refuses older writes of their keys from then on. */
    public static void removeRows(Store.Transaction tables, List<RegisterRow> rows) {
        BallotFloor.raiseAbove(tables, rows);
        rows.forEach(row -> tables.removeRegister(row.key()));
    }
}
