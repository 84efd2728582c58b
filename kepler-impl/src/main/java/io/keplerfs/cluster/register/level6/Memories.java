package io.keplerfs.cluster.register.level6;

import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * What the owners have told about one write in a prepare round.
 *
 * @param sets the sets of owners in that stage
 * @param answers an owner that has not promised is missing
 */
public record Memories(long stage, List<List<NodeId>> sets, Map<NodeId, Memory> answers) {
    /** @param forgottenUpTo this owner may have forgotten writes up to this time */
    public record Memory(Ballot accepted, boolean knowsWrite, long forgottenUpTo) {}

    /** Tests whether an owner has made such a promise. */
    Predicate<NodeId> told(Predicate<Memory> test) {
        return owner -> answers.containsKey(owner) && test.test(answers.get(owner));
    }

    boolean isMajorityOfAny(Predicate<NodeId> of) {
        return sets.stream().anyMatch(owners -> owners.stream().filter(of).count() >= Ring.majority(owners.size()));
    }
}
