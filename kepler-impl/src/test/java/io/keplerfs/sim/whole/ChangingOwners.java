package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A cluster of whole nodes whose owners change at a moment that a story chooses. */
public final class ChangingOwners {
    public enum Change {
        FOUR_SHRINK_TO_ONE(3, 4, 0, 3),
        THREE_REPLACE_THREE(3, 3, 3, 3),
        ONE_GROWS_TO_THREE(3, 1, 2, 0),
        ONE_REPLICA_IS_REPLACED(1, 1, 1, 1),
        ONE_REPLICA_SPREADS(1, 1, 2, 0);

        private final int replication;
        private final int founders;
        private final int joining;
        private final int leaving;

        Change(int replication, int founders, int joining, int leaving) {
            this.replication = replication;
            this.founders = founders;
            this.joining = joining;
            this.leaving = leaving;
        }
    }

    public final ClustersApart world = new ClustersApart(1, List.of());
    public final FaultyNetwork network = world.world.network();
    public final List<WholeNode> members = new ArrayList<>();
    public final List<WholeNode> leaving;
    private final Change change;

    public ChangingOwners(Change change) {
        this(change, node -> {});
    }

    public ChangingOwners(Change change, Consumer<WholeNode> beforeStart) {
        this.change = change;
        for (int i = 0; i < change.founders; i++) {
            members.add(start(beforeStart));
        }
        leaving = List.copyOf(members.subList(0, change.leaving));
        world.awaitOne(members);
        world.await(members.get(0).cluster().createBucketAsync(World.BUCKET));
    }

    private WholeNode start(Consumer<WholeNode> beforeStart) {
        WholeNode node = world.newNode(world.nodes.isEmpty());
        node.replication = change.replication;
        beforeStart.accept(node);
        node.start();
        return node;
    }

    public WholeNode startNonOwner() {
        WholeNode node = start(fresh -> fresh.ownsData = false);
        world.pass(Duration.ofSeconds(5));
        return node;
    }

    /** A member that stays. */
    public WholeNode survivor() {
        return members.get(members.size() - 1);
    }

    /** Returns when the leaving nodes may be stopped. They still run. */
    public void change() {
        for (int i = 0; i < change.joining; i++) {
            members.add(start(node -> {}));
        }
        awaitMembers();
        members.removeAll(leaving);
        if (!leaving.isEmpty()) {
            List<NodeId> kept = members.stream().map(WholeNode::id).toList();
            world.await(survivor().cluster().admin().views().drainAllButAsync(kept));
            awaitMembers();
        }
        // The new owners end their first comparisons.
        world.pass(Duration.ofSeconds(5));
    }

    private void awaitMembers() {
        world.until(() -> members.stream()
                .map(WholeNode::ownership)
                .allMatch(now ->
                        now != null && now.next().isEmpty() && now.allMembers().size() == members.size()));
    }

    public void stopLeavingNodes() {
        leaving.forEach(WholeNode::crash);
    }

    public static boolean isOneOf(int code, MessageKind... kinds) {
        return Arrays.stream(kinds).anyMatch(kind -> kind.code() == code);
    }

    public static boolean storesChunks(int code) {
        return isOneOf(code, MessageKind.PIN, MessageKind.PIN_STORED, MessageKind.CHUNK_PUT, MessageKind.CHUNK_CHAIN);
    }

    public static boolean commits(int code) {
        return isOneOf(code, MessageKind.PREPARE, MessageKind.ACCEPT, MessageKind.FORWARD);
    }

    /** Of the chunks that these uploads have pinned on any node, those that no majority of the present owners has pinned and stored. */
    public List<ChunkId> misplaced(Predicate<Pin> uploads) {
        List<Reference> references = world.nodes.stream()
                .flatMap(node -> node
                        .onDisk(tables -> tables.chunksAfter(null, 10_000).stream()
                                .map(ChunkRow::id)
                                .flatMap(chunk -> tables.references(chunk, 10).stream())
                                .toList())
                        .stream())
                .filter(reference -> reference.isLive() && uploads.test(reference.pin()))
                .toList();
        assertThat(references).isNotEmpty();
        return references.stream()
                .filter(reference -> !isAtMajority(reference))
                .map(Reference::chunk)
                .distinct()
                .toList();
    }

    private boolean isAtMajority(Reference reference) {
        Ownership now = Objects.requireNonNull(survivor().ownership());
        Ring ring = now.newest().ring();
        List<NodeId> owners = ring.owners(ring.partitionOf(reference.chunk()));
        long holders = members.stream()
                .filter(node -> owners.contains(node.id()))
                .filter(node -> node.onDisk(tables -> tables.isLive(reference.chunk())
                        && tables.reference(reference.chunk(), reference.pin().upload())
                                .isPresent()))
                .count();
        return holders >= Ring.majority(owners.size());
    }
}
