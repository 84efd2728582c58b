package io.keplerfs.cluster.register;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.RegisterAnswer.Stamped;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.values.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Asks every owner of a bucket which registers it has stamped since its position in a cursor. The scan succeeds if a majority of
 * the owners of each shard answers, because every write that has happened is on one of them. Confined to the loop.
 */
final class ChangeScan {
    private final AcceptorClient acceptors;
    private final String bucket;
    private final int shardCount;
    private final Optional<ChangeCursor> given;
    private final long deadline;
    private final CompletableFuture<ChangeBatch> result = new CompletableFuture<>();
    private int attempts;

    /** @param given empty from the beginning */
    ChangeScan(AcceptorClient acceptors, String bucket, int shardCount, Optional<ChangeCursor> given, long deadline) {
        this.acceptors = acceptors;
        this.bucket = bucket;
        this.shardCount = shardCount;
        this.given = given;
        this.deadline = deadline;
    }

    CompletableFuture<ChangeBatch> start() {
        List<OwnerSets> shards = IntStream.range(0, shardCount)
                .mapToObj(shard -> acceptors.ownersOf(new RegisterKey(bucket, shard, "")))
                .toList();
        for (OwnerSets shard : shards) {
            String unavailable = acceptors.whyUnavailable(shard, false);
            if (unavailable != null) {
                fail(unavailable);
                return result;
            }
        }
        new Attempt(shards).ask();
        return result;
    }

    private void fail(String why) {
        result.completeExceptionally(new UnavailableException("changes of " + bucket + ": " + why));
    }

    /** One request to each owner that can be reached, and the answers. */
    private final class Attempt {
        private final List<OwnerSets> shards;
        private final List<NodeId> owners;
        private final long began =
                StampedRegister.stampAt(acceptors.loop().time().millis());
        private final ChangeCursor cursor;
        private final Map<NodeId, Stamped> answers = new HashMap<>();
        private int waiting;
        private String problem = "";

        Attempt(List<OwnerSets> shards) {
            this.shards = shards;
            owners = shards.stream()
                    .flatMap(shard -> shard.owners().stream())
                    .distinct()
                    .sorted()
                    .toList();
            OwnerSets any = shards.get(0);
            cursor = given.orElseGet(() -> ChangeCursor.beginning(any.cluster(), began))
                    .in(any.stage(), owners.size());
        }

        void ask() {
            List<NodeId> reachable =
                    owners.stream().filter(acceptors::reachable).toList();
            waiting = reachable.size();
            if (waiting == 0) {
                fail("no owner can be reached");
            }
            for (NodeId owner : reachable) {
                long position = cursor.positions().get(owners.indexOf(owner));
                var request = new RegisterRequest.StampedAfter(cursor.stage(), bucket, position);
                acceptors.ask(owner, request.encode(), deadline, (answer, failure) -> {
                    if (answer instanceof Stamped stamped) {
                        answers.put(owner, stamped);
                    } else {
                        problem = acceptors.nameOf(owner) + " answered " + (answer == null ? failure : answer);
                    }
                    if (--waiting == 0) {
                        end();
                    }
                });
            }
        }

        private void end() {
            if (shards.stream().allMatch(shard -> shard.isMajority(answers.keySet()))) {
                List<Stamped> pages = owners.stream()
                        .map(owner -> answers.getOrDefault(owner, Stamped.NONE))
                        .toList();
                result.complete(new ChangeBatch(shards.get(0).cluster(), cursor, began, pages));
            } else if (!acceptors.pause(attempts++, deadline, ChangeScan.this::start)) {
                fail(problem);
            }
        }
    }
}
