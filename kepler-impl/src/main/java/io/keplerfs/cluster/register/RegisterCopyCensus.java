package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.level6.AcceptedWrites;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * What the members hold of one damaged register, and what follows from that. It has no disk, clock or thread. See
 * docs/internals/protocol.md#damaged-registers.
 *
 * @param ownerSets see {@link RegisterHolders}
 * @param sound the rows that members can read
 * @param damagedBelow for each member with a damaged row, a time above all that the row has promised or accepted. An owner that is in
 *     neither map was evicted or has forgotten its past, so it may have had any value
 */
public record RegisterCopyCensus(
        List<List<NodeId>> ownerSets, Map<NodeId, RegisterRow> sound, Map<NodeId, Long> damagedBelow) {

    /** The readable rows of the owners. Those of other members may be from an earlier ownership. */
    private List<RegisterRow> soundRows() {
        return ownerSets.stream()
                .flatMap(List::stream)
                .distinct()
                .filter(sound::containsKey)
                .map(sound::get)
                .toList();
    }

    private static boolean isMajority(List<NodeId> owners, Predicate<NodeId> which) {
        return owners.stream().filter(which).count() >= Ring.majority(owners.size());
    }

    /** The replacement of a damaged row, with all that the readable rows of the owners know. */
    public RegisterRow newest(RegisterRow replacement) {
        return soundRows().stream().reduce(replacement, Acceptor::merge);
    }

    /** The value of {@link #newest}, with the highest fencing token that an owner remembers. */
    public RegisterValue newestValue(RegisterRow replacement) {
        RegisterRow newest = newest(replacement);
        return RegisterValue.decode(newest.value())
                .fenced(WriteHistory.decode(newest.memory()).fence());
    }

    /**
     * The row with a stand-in for the lost value. The stand-in has the lowest ballot that hides the older values, and the row refuses
     * all other ballots of that time. So every write wins against it that another owner's stand-in has made possible meanwhile.
     *
     * @param standIn its time is {@link #timeAboveAll}
     * @param unique makes the ballot unique, because two owners may make their stand-ins at once
     */
    public RegisterRow withStandIn(RegisterRow replacement, RegisterValue standIn, NodeId unique) {
        Ballot accepted = new Ballot(standIn.time(), unique);
        Ballot promised = new Ballot(standIn.time() + 1, Ballot.ZERO.node());
        byte[] memory =
                AcceptedWrites.voted(WriteHistory.lost(standIn.time()), standIn).encode();
        return Acceptor.merge(
                newest(replacement), new RegisterRow(replacement.key(), promised, accepted, standIn.encode(), memory));
    }

    /** Whether a majority may have accepted a value that is newer than all readable rows. */
    public boolean mayHaveLostValue() {
        long newestTime = soundRows().stream()
                .mapToLong(row -> row.accepted().time())
                .max()
                .orElse(0);
        Predicate<NodeId> mayHaveHadNewer =
                owner -> !sound.containsKey(owner) && damagedBelow.getOrDefault(owner, Long.MAX_VALUE) > newestTime;
        return ownerSets.stream().anyMatch(owners -> isMajority(owners, mayHaveHadNewer));
    }

    /** A time above every ballot of the owners' damaged rows, and above every value of their readable ones. */
    public long timeAboveAll() {
        return ownerSets.stream()
                .flatMap(List::stream)
                .mapToLong(owner -> sound.containsKey(owner)
                        ? sound.get(owner).accepted().time() + 1
                        : damagedBelow.getOrDefault(owner, 0L))
                .max()
                .orElse(0);
    }
}
