package io.keplerfs.sim.whole;

import io.keplerfs.KeplerCluster;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Starts some owners of a {@link MembersSimulation} with older snapshots of their directories. The operator keeps the newer directories,
 * and then does just what the nodes advise. The cluster must serve again, and lose nothing.
 */
final class MemberRollback {
    private static final Pattern NEWER_DIRECTORIES = Pattern.compile("newer copies of their data directories");
    /** A forced view that is offered as an alternative is not for an operator who has the newer directories. */
    private static final Pattern THEN_FORCE =
            Pattern.compile("(?<!or )go on with [^:]*: kepler force-view --survivors (\\S+)");

    /** Nodes that have started find each other, and compare their runs within this time. */
    private static final Duration NOTICED_AFTER = Duration.ofSeconds(10);

    private static final int PATIENCE_SECONDS = 120;

    private final MembersSimulation world;
    private final List<WholeNode> restored;

    /** @param restored not all owners, because only another member can notice a rollback */
    MemberRollback(MembersSimulation world, List<WholeNode> restored) {
        this.world = world;
        this.restored = restored;
    }

    void run() {
        Map<WholeNode, DiskContent> older = snapshots();
        world.client.burst();
        world.pass(world.upTo(5_000));
        if (!world.becomesTrue(() -> wouldBeNoticed(older), NOTICED_AFTER)) {
            world.count("no rollback would be noticed");
            return;
        }
        world.note("rollback", MembersSimulation.names(restored));
        restored.forEach(world::crash);
        restored.forEach(world.client::forgetUndelivered);
        Map<WholeNode, DiskContent> newer = snapshots();
        restartWith(older);
        Optional<String> advice = complaint().filter(NEWER_DIRECTORIES.asPredicate());
        if (advice.isPresent()) {
            world.note("restart with the newer directories", advice.get());
            restartWith(newer);
            forceIfAdvised(advice.get());
        }
        for (int seconds = 0; seconds < PATIENCE_SECONDS && complaint().isPresent(); seconds++) {
            world.pass(Duration.ofSeconds(1));
        }
        complaint().ifPresent(why -> world.violation("nodes stay locked out after a rollback: " + why));
    }

    private Map<WholeNode, DiskContent> snapshots() {
        Map<WholeNode, DiskContent> copies = new LinkedHashMap<>();
        for (WholeNode node : restored) {
            DiskContent copy = new DiskContent();
            copy.restore(node.diskContent);
            copies.put(node, copy);
        }
        return copies;
    }

    private boolean wouldBeNoticed(Map<WholeNode, DiskContent> snapshots) {
        return snapshots.entrySet().stream()
                .allMatch(snapshot -> CopyFaults.allKnowMore(world.owners(), snapshot.getKey(), snapshot.getValue()));
    }

    private void restartWith(Map<WholeNode, DiskContent> directories) {
        directories.forEach((node, directory) -> {
            world.crash(node);
            node.diskContent.restore(directory);
        });
        restored.forEach(WholeNode::start);
        world.pass(NOTICED_AFTER);
    }

    /** Why a restored node is not ready. Empty if all are. */
    private Optional<String> complaint() {
        for (WholeNode node : restored) {
            var health = world.call(node, KeplerCluster::statusAsync).thenApply(status -> status.health());
            Optional<String> complaint = world.await(health)
                    .map(Throwable::toString)
                    .or(() -> health.join().ready()
                            ? Optional.empty()
                            : Optional.of(health.join().reason()));
            if (complaint.isPresent()) {
                return complaint;
            }
        }
        return Optional.empty();
    }

    private void forceIfAdvised(String advice) {
        Matcher command = THEN_FORCE.matcher(advice);
        if (command.find()) {
            List<String> labels = List.of(command.group(1).split(",", -1));
            List<NodeId> survivors = world.nodes(node -> labels.contains(node.labelOf.name())).stream()
                    .map(WholeNode::id)
                    .toList();
            WholeNode through = world.anyOf(world.nodes(node -> node.ownsData));
            world.note("forced view", labels + " through " + through.name());
            CompletableFuture<Void> forced =
                    world.call(through, cluster -> cluster.admin().views().forceAsync(survivors));
            world.await(forced).ifPresent(why -> world.violation("the advised command fails: " + why));
        }
    }
}
