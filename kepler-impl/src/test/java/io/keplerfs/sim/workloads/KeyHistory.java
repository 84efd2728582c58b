package io.keplerfs.sim.workloads;

import io.keplerfs.FileInfo;
import io.keplerfs.history.Linearizability;
import io.keplerfs.history.Operation;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.ChunkId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Records all calls for one key and their results. The state of a key is the number of its last write, 0 for none. */
public final class KeyHistory {
    static final int ABSENT = 0;
    /** The cost of the check doubles with each write whose outcome is unknown. */
    private static final int FULL = 24;

    enum Kind {
        PUT,
        DELETE,
        GET
    }

    enum Result {
        OPEN,
        DONE,
        NOTHING,
        MAYBE
    }

    public static final class Call {
        final KeyHistory file;
        final Kind kind;
        final int op;
        public final WholeNode through;
        final Optional<UUID> cluster;
        final byte[] content;
        public final long called;

        boolean isFast;
        boolean isCopy;
        boolean isInParts;
        /** Whether no other write has its chunks. */
        boolean isUnique;
        /** Whether it waits for a majority longer than any pause lasts. */
        boolean isPatient;

        long returned = Operation.NEVER;
        Result result = Result.OPEN;
        /** The write that a get has found. */
        int seen = -1;

        @Nullable
        FileInfo receipt;
        /** The chunks of an acknowledged put, as far as they follow from its content. */
        List<ChunkId> chunks = List.of();
        /** Whether it must stay as a version when it is replaced. */
        boolean isKept;
        /** Whether it has ended before the clusters met. */
        boolean wasApart;

        Call(KeyHistory file, Kind kind, int op, WholeNode through, byte[] content, long called) {
            this.file = file;
            this.kind = kind;
            this.op = op;
            this.through = through;
            this.cluster = Simulation.clusterOf(through);
            this.content = content;
            this.called = called;
        }

        boolean changes() {
            return kind != Kind.GET;
        }

        /** Whether the call may have changed the key. */
        boolean mayCount() {
            return changes() && result != Result.NOTHING;
        }

        @Override
        public String toString() {
            return "%s %s%s #%d of %d bytes seen=%d %s [%.6f, %s]"
                    .formatted(
                            through.name(),
                            isFast ? "fast " : isCopy ? "copying " : "",
                            kind,
                            op,
                            content.length,
                            seen,
                            result,
                            called / 1e9,
                            returned == Operation.NEVER ? "never" : "%.6f".formatted(returned / 1e9));
        }
    }

    final String key;
    /** The cluster in which the key was first written. */
    final UUID home;

    final List<Call> calls = new ArrayList<>();
    /** The keys from which it was copied. */
    final List<KeyHistory> sources = new ArrayList<>();

    @Nullable
    FileInfo lastSeen;
    /** Whether its writers cannot know of each other, so that the history need not be linearizable. */
    boolean hasRivals;

    KeyHistory(String key, UUID home) {
        this.key = key;
        this.home = home;
    }

    boolean is(String role) {
        return key.startsWith(role);
    }

    boolean isFull() {
        return calls.size() >= FULL;
    }

    boolean isBusy() {
        return calls.stream().anyMatch(call -> call.result == Result.OPEN || call.result == Result.MAYBE);
    }

    boolean isLinearizable() {
        List<Operation<Integer>> operations = new ArrayList<>();
        for (Call call : calls) {
            boolean says = call.changes() || call.result == Result.DONE;
            if (says && call.result != Result.NOTHING) {
                boolean certain = call.result == Result.DONE;
                operations.add(new Operation<>(
                        call.toString(),
                        call.called,
                        certain ? call.returned : Operation.NEVER,
                        certain,
                        state -> after(call, state)));
            }
        }
        return Linearizability.holds(ABSENT, operations);
    }

    private static @Nullable Integer after(Call call, Integer state) {
        return switch (call.kind) {
            case PUT -> call.op;
            case DELETE -> ABSENT;
            case GET -> state == call.seen ? state : null;
        };
    }

    /** Whether a quorum put was acknowledged before this time, and no delete can have followed it. */
    boolean mustExistFrom(long nanos) {
        return !hasRivals
                && calls.stream()
                        .filter(put -> put.receipt != null && !put.isFast && put.returned < nanos)
                        .anyMatch(put -> calls.stream()
                                .filter(other -> other.kind == Kind.DELETE && other.mayCount())
                                .allMatch(delete -> delete.result == Result.DONE && delete.returned < put.called));
    }

    /**
     * Checks a key that several clusters have written while they were apart. The last put of each must be kept, and nothing that its own
     * cluster has replaced may be the current version.
     *
     * @param kept the writes that are the current version, an older one or a conflict
     */
    Optional<String> checkMerged(Set<Integer> kept) {
        List<Call> changes = calls.stream().filter(Call::mayCount).toList();
        if (!changes.stream().allMatch(call -> call.result == Result.DONE && call.wasApart)) {
            return Optional.empty();
        }
        for (Call call : changes) {
            List<Call> others = changes.stream()
                    .filter(other -> other != call && other.cluster.equals(call.cluster))
                    .toList();
            if (call.kind == Kind.PUT
                    && !kept.contains(call.op)
                    && others.stream().allMatch(other -> other.returned < call.called)) {
                return Optional.of("a file is lost");
            } else if (call.op == calls.get(calls.size() - 1).seen
                    && others.stream().anyMatch(other -> other.called > call.returned)) {
                return Optional.of("a replaced version is back");
            }
        }
        return Optional.empty();
    }

    @Override
    public String toString() {
        return key + ":\n  " + calls.stream().map(Call::toString).collect(Collectors.joining("\n  "));
    }
}
