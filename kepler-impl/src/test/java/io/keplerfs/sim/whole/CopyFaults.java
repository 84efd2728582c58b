package io.keplerfs.sim.whole;

import io.keplerfs.cluster.identity.StoredLedger;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.ViewMember;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Starts copies of disks in a {@link WholeSimulation}: in the place of their node, or beside it. It stays out of the window that no
 * member can know of, so that every loss is a bug. {@link CopyStoriesTest} has copies that start while their original is away.
 */
final class CopyFaults {
    private static final Duration LEAST_AGE = Duration.ofSeconds(3);
    private static final Duration TRY_AGAIN = Duration.ofSeconds(1);
    private static final Duration TWIN_RUNS = Duration.ofSeconds(10);

    private final WholeSimulation world;
    private final SplittableRandom random;
    private final Predicate<WholeNode> mayLoseDisk;
    private int nextMachine = 100;
    private @Nullable WholeNode restored;
    private long restoredSince;

    CopyFaults(WholeSimulation world, SplittableRandom random, Predicate<WholeNode> mayLoseDisk) {
        this.world = world;
        this.random = random;
        this.mayLoseDisk = mayLoseDisk;
    }

    /** Takes a snapshot now. It comes back when the other nodes hold all of this node, and know that it has gone on. */
    boolean restoreLater(WholeNode node) {
        DiskContent snapshot = new DiskContent();
        snapshot.restore(node.diskContent);
        world.loop().after(LEAST_AGE, () -> restore(node, snapshot));
        return true;
    }

    private void restore(WholeNode node, DiskContent snapshot) {
        if (world.isOver() || node.destroyed) {
            return;
        }
        if (allKnowMore(world.members(), node, snapshot) && mayLoseDisk.test(node)) {
            world.faults().count("snapshots put back");
            world.trace().note("restore " + node.name());
            restored = node;
            restoredSince = memberSince(node);
            node.spoilStarts(random);
            world.restore(node, snapshot);
        } else {
            world.loop().after(TRY_AGAIN, () -> restore(node, snapshot));
        }
    }

    /** Whether all other members have stored a mark of the node that the snapshot lacks. */
    static boolean allKnowMore(List<WholeNode> members, WholeNode node, DiskContent snapshot) {
        return members.stream()
                .filter(other -> other != node)
                .allMatch(other -> other.onDisk(
                        tables -> snapshot.tables.read(copy -> StoredLedger.knowsMore(tables, node.id(), copy))));
    }

    /** The node that was restored and has not become a new member yet. */
    Optional<WholeNode> unhealed() {
        return Optional.ofNullable(restored).filter(node -> !node.destroyed && memberSince(node) <= restoredSince);
    }

    static long memberSince(WholeNode node) {
        return Optional.ofNullable(node.ownership())
                .map(Ownership::current)
                .flatMap(view -> view.member(node.id()))
                .map(ViewMember::joinedEpoch)
                .orElse(0L);
    }

    /** The twin must find an original that answers. One that does not find it is stopped before it takes its place. */
    boolean startTwin(WholeNode original) {
        if (!answers(original) || memberSince(original) == 0) {
            return false;
        }
        int lives = original.lives();
        WholeNode twin = original.copyTo(nextMachine++);
        twin.goesOnAlone = () -> {
            if (answers(original) && original.lives() == lives) {
                world.violation("a twin of " + original.name() + " has not found it");
            }
            twin.crash();
            return false;
        };
        twin.start();
        world.loop().after(TWIN_RUNS, () -> {
            if (twin.isTwin()) {
                world.faults().count("twins kept out");
                if (!twin.cluster().bucketsAsync().isCompletedExceptionally()) {
                    world.violation("a twin of " + original.name() + " serves");
                }
            }
            twin.crash();
        });
        return true;
    }

    private boolean answers(WholeNode node) {
        return node.isServing()
                && !node.isPaused()
                && !node.diskFaults.hangs
                && !node.hasFailedDisk()
                && world.network().isCalm(node.machine());
    }
}
