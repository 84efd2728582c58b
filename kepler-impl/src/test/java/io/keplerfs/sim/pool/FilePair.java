package io.keplerfs.sim.pool;

import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Two files of the pool, like a log and its rotated copy, with all their calls. Files move only within a pair, so each has its own check. */
final class FilePair {
    /** The directory of all pairs, as a {@link Tenant} sees it. */
    static final String DIRECTORY = "in/";

    /** Begins the name of each file. */
    static final String STEM = "pair-";

    static final List<String> NAMES = List.of("a", "b");

    /** The cost of the check doubles with each call whose outcome is unknown. */
    private static final int MOST_UNKNOWN = 5;

    final String bucket;
    /** The cluster in which it is written. */
    final UUID home;
    /**
     * Whether its file systems lie on a {@link Tenant}. All must have the same root, because the claim of a move names its keys as the
     * mover sees them.
     */
    final boolean hasWrappedPaths;

    final List<Call> calls = new ArrayList<>();
    /** The pairs from which it has copied. A copy shares the chunks of its source without reading them. */
    final Set<FilePair> sources = new LinkedHashSet<>();
    /** The versions that were found as a conflict or in the history. */
    final Set<VersionId> kept = new HashSet<>();

    /** Describes each copy of a request that the proxy has sent. */
    final List<String> copies = new ArrayList<>();

    /** Describes each definite answer to a request that was not its first one. */
    final List<String> otherAnswers = new ArrayList<>();

    /** For each id, the last request that has declared it to be a new write. */
    final Map<VersionId, Request> lastDeclared = new HashMap<>();

    /** The ids that another call than a move has declared to be new writes. */
    final Set<VersionId> idsOfOtherCalls = new HashSet<>();

    /** The ids of moves whose copies must no longer succeed. */
    final Set<VersionId> ruledOut = new HashSet<>();

    /** Whether a change has run while its cluster joined another one, so that its writers need not have seen each other. */
    boolean hasRivals;

    /** Whether a read has found a version that its bucket keeps. */
    boolean hasVersions;

    private final String stem;
    private final Set<Long> timesOfRestores = new HashSet<>();

    FilePair(int number, String bucket, UUID home, boolean hasWrappedPaths) {
        this.stem = STEM + "%03d-".formatted(number);
        this.bucket = bucket;
        this.home = home;
        this.hasWrappedPaths = hasWrappedPaths;
    }

    String name(int file) {
        return stem + NAMES.get(file);
    }

    /** The key in the bucket itself. */
    String key(int file) {
        return key(file, Way.BUCKET);
    }

    String key(int file, Way way) {
        return (isWrapped(way) ? "" : Tenant.FOLDER) + DIRECTORY + name(file);
    }

    boolean isWrapped(Way way) {
        return way == Way.WRAPPER || (way == Way.PATH && hasWrappedPaths);
    }

    Stream<Call> calls(Predicate<Call> which) {
        return calls.stream().filter(which);
    }

    /** Whether another pair should take its place. */
    boolean isFull() {
        return calls(call -> call.outcome == Outcome.MAYBE).count() >= MOST_UNKNOWN;
    }

    /** Whether this key belongs to its files, or to those from which it copies. */
    boolean needs(String key) {
        return key.contains(stem) || sources.stream().anyMatch(source -> key.contains(source.stem));
    }

    /** The id of a restored file follows from this time and the date of its backup. All backups of the pool have the same date. */
    long timeOfRestore(long clusterMillis) {
        return timesOfRestores.add(clusterMillis) ? clusterMillis : timeOfRestore(clusterMillis - 1);
    }

    Stream<Call> removals() {
        return calls(call -> call.kind == Kind.REMOVAL && call.mayHaveChanged());
    }

    boolean isForgotten(Surroundings plan) {
        return plan.isForgotten(bucket, stem);
    }

    boolean isDestroyed(Surroundings plan) {
        return isDestroyed(plan, new HashSet<>());
    }

    private boolean isDestroyed(Surroundings plan, Set<FilePair> visited) {
        return plan.isUnreadable(bucket, stem)
                || (visited.add(this) && sources.stream().anyMatch(source -> source.isDestroyed(plan, visited)));
    }

    String history() {
        return Stream.concat(calls.stream().map(Call::toString), copies.stream())
                .collect(Collectors.joining("\n  ", "\n  ", ""));
    }

    @Override
    public String toString() {
        return bucket + "/" + stem + "*";
    }
}
