package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.RegisterAnswer.Promised;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import java.util.Map;
import java.util.function.Predicate;

/** What the owners have told in a prepare round. An owner that has not promised is missing. */
record Promises(OwnerSets owners, Map<NodeId, Promised> answers) {
    static Promises of(Round round) {
        return new Promises(round.ownerSets(), round.answers(Promised.class));
    }

    /** The highest ballot that one of them has accepted. */
    Ballot newest() {
        return answers.values().stream()
                .map(Promised::accepted)
                .max(Ballot::compareTo)
                .orElse(Ballot.ZERO);
    }

    /** The value of that ballot, with the highest fencing token of all. */
    RegisterValue current() {
        Ballot newest = Ballot.ZERO;
        RegisterValue current = RegisterValue.NONE;
        long fence = 0;
        for (Promised promise : answers.values()) {
            fence = Math.max(fence, promise.fence());
            if (promise.accepted().compareTo(newest) > 0) {
                newest = promise.accepted();
                current = RegisterValue.decode(promise.value());
            }
        }
        return current.fenced(fence);
    }

    /** Whether a majority has accepted the current value, which is then chosen. */
    boolean agree() {
        Ballot newest = newest();
        return owners.isMajority(
                told(promise -> promise.voted() && promise.accepted().equals(newest)));
    }

    /** Tests whether an owner has made such a promise. */
    Predicate<NodeId> told(Predicate<Promised> test) {
        return owner -> answers.containsKey(owner) && test.test(answers.get(owner));
    }
}
