package io.keplerfs.cluster.register;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.RegisterAnswer.Behind;
import io.keplerfs.cluster.register.RegisterAnswer.Recalled;
import io.keplerfs.cluster.register.RegisterAnswer.Stale;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the owners of a register whether a write may have happened. It has not if a majority is sure that it has never accepted the write.
 * An owner of an older release does not answer. So without such a majority, the write counts as new unless an owner objects, and the
 * prepare round of its commit is the only check. Confined to the loop.
 */
final class WriteRecall {
    private static final Recalled NEVER = new Recalled(false);
    private static final Recalled PERHAPS = new Recalled(true);

    private final AcceptorClient acceptors;
    private final RegisterKey key;
    private final VersionId write;
    private final long deadline;
    private final CompletableFuture<Boolean> mayHaveHappened = new CompletableFuture<>();
    private int pauses;

    WriteRecall(AcceptorClient acceptors, RegisterKey key, VersionId write, long deadline) {
        this.acceptors = acceptors;
        this.key = key;
        this.write = write;
        this.deadline = deadline;
    }

    CompletableFuture<Boolean> start() {
        ask();
        return mayHaveHappened;
    }

    private void ask() {
        OwnerSets owners = acceptors.ownersOf(key);
        if (owners.sets().isEmpty()) {
            askLater();
            return;
        }
        Message request = new RegisterRequest.Recall(owners.stage(), key, write).encode();
        Map<NodeId, Optional<RegisterAnswer>> answers = new HashMap<>();
        for (NodeId owner : owners.owners()) {
            acceptors.ask(owner, request, deadline, (answer, failure) -> {
                answers.put(owner, Optional.ofNullable(answer));
                if (owners.isMajority(one -> Optional.of(NEVER).equals(answers.get(one)))) {
                    mayHaveHappened.complete(false);
                } else if (answers.size() == owners.owners().size()) {
                    concludeWithoutMajority(answers.values());
                }
            });
        }
    }

    private void concludeWithoutMajority(Collection<Optional<RegisterAnswer>> answers) {
        if (answers.stream().flatMap(Optional::stream).anyMatch(one -> one instanceof Stale || one instanceof Behind)) {
            askLater();
        } else {
            mayHaveHappened.complete(answers.contains(Optional.of(PERHAPS)));
        }
    }

    private void askLater() {
        if (!acceptors.pause(pauses++, deadline, this::ask)) {
            mayHaveHappened.completeExceptionally(new UnavailableException("the owners of '" + key.key()
                    + "' are changing, and cannot tell whether version " + write + " is new"));
        }
    }
}
