package io.keplerfs.cluster.view.release;

import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The format level of the cluster, and what keeps it from rising.
 *
 * @param level number of the level of the cluster
 * @param held whether an operator keeps the level from rising by itself
 * @param members the members of the newest view, by label
 */
public record LevelStatus(int level, boolean held, List<Member> members) {
    /** The level rises by itself when every member has run a release for this time that knows a higher one. */
    public static final Duration RISES_AFTER = Duration.ofDays(1);

    /**
     * @param release what it has announced last. Empty if this node has not heard from it since its own start
     * @param answers whether it has just answered. A silent member may come back with another release
     * @param ran how long it has run a release with this newest level. It counts up to {@link #RISES_AFTER}, while a rise waits
     */
    public record Member(NodeId id, String label, Optional<Release> release, boolean answers, Duration ran) {
        private boolean isReadyFor(int level) {
            return answers && release.filter(known -> known.knows(level)).isPresent();
        }
    }

    public LevelStatus {
        members = members.stream()
                .sorted(Comparator.comparing(Member::label).thenComparing(Member::id))
                .toList();
    }

    /** The highest level that any member knows. The cluster rises to this one. */
    public int target() {
        return members.stream()
                .flatMap(member -> member.release().stream())
                .mapToInt(Release::newestLevel)
                .reduce(level, Math::max);
    }

    /** The members that keep the cluster from the target, because they do not know it or do not answer. */
    public List<Member> holdingUp() {
        return holdingUp(target());
    }

    private List<Member> holdingUp(int wanted) {
        return members.stream()
                .filter(member -> wanted > level && !member.isReadyFor(wanted))
                .toList();
    }

    /** When the level rises by itself. Empty if it is at the target, is held, or members hold it up. */
    public Optional<Duration> risesIn() {
        return members.stream()
                .filter(member -> target() > level && !held && holdingUp().isEmpty())
                .map(member -> RISES_AFTER.minus(member.ran()))
                .map(left -> left.isNegative() ? Duration.ZERO : left)
                .max(Comparator.naturalOrder());
    }

    /** Tells an operator why the cluster is below this level, and what to do. */
    public String obstacle(int wanted) {
        List<Member> late = holdingUp(wanted);
        if (late.isEmpty()) {
            return (held ? "An operator holds the level" : "The level rises a day after the update of the last node")
                    + ". 'kepler upgrade finish' raises it now";
        }
        return late.stream()
                        .map(member -> member.label()
                                + member.release()
                                        .filter(release -> member.answers())
                                        .map(release -> " runs release " + release)
                                        .orElse(" does not answer"))
                        .collect(Collectors.joining(", ", "These nodes hold it up: ", ". "))
                + "Start each with a release that knows level " + wanted
                + ", or remove it from the cluster. Then run 'kepler upgrade finish'";
    }
}
