package io.keplerfs.sim.pool;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Sets;
import io.keplerfs.history.Linearizability;
import io.keplerfs.history.Operation;
import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Says what each kind of call does to a file, whichever way it takes, and searches for one order of all calls of a {@link FilePair} that
 * explains their results. If there is one, nothing acknowledged has disappeared, each change has happened once, and each success is true.
 *
 * <p>A call takes effect at one moment between its beginning and its end. A fast write does so by the time of its delivery, unless it
 * has lost and is kept, or its own node has replaced it before that. A move has three such moments: it takes the source, writes the
 * target, and deletes the source. If a node runs the move and its caller dies, it can take the source until the node has answered.
 */
final class FileModel {
    private static final int UNKNOWN = -1;

    private final FilePair pair;
    private final Records records;
    private final List<Operation<State>> operations = new ArrayList<>();
    private final Set<Call> unexplained = new HashSet<>();

    /**
     * @param records null if the file is absent
     * @param isVague whether an older version has come back that no read has found yet. The records are then those appended since
     * @param maker the number of the call that has made this version, or 0
     * @param mark the number of the last change of its notes, 0 for none, or {@link #UNKNOWN}
     * @param date the number of the call that has last set the date of this version, or {@link #UNKNOWN}
     */
    private record File(@Nullable List<Integer> records, boolean isVague, int maker, int mark, long token, int date) {
        static final File NEW = new File(null, false, 0, 0, 0);

        File(@Nullable List<Integer> records, boolean isVague, int maker, int mark, long token) {
            this(records, isVague, maker, mark, token, UNKNOWN);
        }

        File withNotes(int newMark, int newDate) {
            return new File(records, isVague, maker, newMark, token, newDate);
        }

        boolean mayExist() {
            return records != null;
        }

        boolean mayBeAbsent() {
            return records == null || (isVague && records.isEmpty());
        }

        File replaced(Call by, @Nullable List<Integer> content, int newMark) {
            return new File(content, false, by.number, newMark, Math.max(token, by.token));
        }
    }

    /** A move or copy that has taken its source. */
    private record Transfer(File taken, boolean hasArrived) {}

    /**
     * @param transfers by the numbers of their calls
     * @param delivered the numbers of the fast writes that have taken effect, as far as that matters
     * @param passedNanos fast writes that end by this time can no longer take effect
     */
    private record State(List<File> files, Map<Integer, Transfer> transfers, Set<Integer> delivered, long passedNanos) {
        State withDelivered(Call call) {
            return new State(
                    files, transfers, Sets.union(delivered, Set.of(call.number)).immutableCopy(), passedNanos);
        }

        State at(long nanos) {
            return new State(files, transfers, delivered, nanos);
        }

        File of(Call call) {
            return files.get(call.file);
        }

        State with(int file, File next) {
            return new State(
                    file == 0 ? List.of(next, files.get(1)) : List.of(files.get(0), next),
                    transfers,
                    delivered,
                    passedNanos);
        }

        State with(Call call, @Nullable Transfer transfer) {
            Map<Integer, Transfer> next = new HashMap<>(transfers);
            next.compute(call.number, (same, before) -> transfer);
            return new State(files, next, delivered, passedNanos);
        }
    }

    private FileModel(FilePair pair, Records records) {
        this.pair = pair;
        this.records = records;
    }

    /** Names the first call that no order explains. The fault may lie in a call that overlaps it or comes before. */
    static Optional<String> violation(FilePair pair, Records records) {
        FileModel model = new FileModel(pair, records);
        pair.calls.forEach(model::add);
        if (Linearizability.holds(
                new State(List.of(File.NEW, File.NEW), Map.of(), Set.of(), Long.MIN_VALUE), model.operations)) {
            return Optional.empty();
        }
        return Optional.of("not linearizable: " + pair + " at "
                + model.unexplained.stream()
                        .min(Comparator.<Call>comparingLong(call -> call.returnedNanos)
                                .thenComparing(call -> call.number))
                        .map(Call::toString)
                        .orElse("its calls together")
                + pair.history());
    }

    private void add(Call call) {
        if (call.kind == Kind.APPEND && call.way == Way.PATH) {
            // The open creates a missing file, even if the close then fails.
            add(call, call.outcome == Outcome.DONE, state -> {
                File file = state.of(call);
                return file.mayExist() ? state : state.with(call.file, file.replaced(call, List.of(), 0));
            });
        }
        if (call.isBlocked && !hasRival(call)) {
            add(call, true, state -> hasObstacle(call, state) ? state : null);
        } else if (call.outcome == Outcome.NOTHING || (call.isListing && isRaced(call)) || hasLeftNoTrace(call)) {
            return;
        } else if (call.outcome == Outcome.REFUSED) {
            add(call, true, state -> mayRefuse(call, state) ? state : null);
        } else if (call.transfers) {
            boolean isDone = call.outcome == Outcome.DONE;
            add(call, true, state -> take(call, state));
            add(call, isDone, state -> arrive(call, state));
            if (!call.keepsSource) {
                add(call, isDone && !(call.isTroubled && call.way == Way.PATH), state -> leave(call, state));
            }
        } else if (call.kind.isFast()) {
            addFast(call);
        } else {
            add(call, call.outcome == Outcome.DONE, state -> after(call, state));
        }
    }

    private void add(Call call, boolean isCertain, Operation.Effect<State> effect) {
        if (!isCertain) {
            operations.add(Operation.maybe("", call.calledNanos, effect));
            return;
        }
        unexplained.add(call);
        long end = call.kind.isFast() ? call.endNanos() : Math.max(call.returnedNanos, call.abandonedUntilNanos);
        operations.add(Operation.certain("", call.calledNanos, end, state -> {
            State next = effect.on(state);
            if (next != null) {
                unexplained.remove(call);
            }
            return next;
        }));
    }

    /** In a log that only grows, an append of unknown outcome whose record nobody has read can explain no result. */
    private boolean hasLeftNoTrace(Call call) {
        return call.kind == Kind.APPEND
                && call.outcome == Outcome.MAYBE
                && !records.wasRead(call.records.get(0))
                && pair.calls.stream()
                        .allMatch(any -> any.kind == Kind.READ || (any.kind == Kind.APPEND && any.way != Way.PATH));
    }

    /** A rival need not succeed to be in the way, and one that had trouble may have left its claim or its reservation. */
    private boolean hasRival(Call call) {
        return call.isTroubled
                || pair.calls(other ->
                                other != call && other.kind != Kind.READ && other.calledNanos <= call.returnedNanos)
                        .anyMatch(other -> other.isTroubled || other.endNanos() >= call.baseNanos);
    }

    /** Whether the files alone explain that a call was blocked. */
    private static boolean hasObstacle(Call call, State state) {
        if (call.way != Way.PATH) {
            return state.of(call).mayBeAbsent();
        }
        return call.createsTarget
                ? state.files.get(1 - call.file).mayExist()
                : call.kind == Kind.CONDITIONAL_PUT && state.of(call).mayExist();
    }

    private boolean isRaced(Call call) {
        return pair.calls(Call::mayHaveChanged).anyMatch(call::races);
    }

    /**
     * A fast write need never have been the current version if it is kept, or if its node has replaced it. Its delivery may then be under
     * way until the calls that replace it have ended. Of writes that may have replaced each other, one remains.
     */
    private void addFast(Call call) {
        Set<Call> chain = new HashSet<>();
        collectReplacements(call, chain);
        boolean mayAllLose = chain.stream()
                .anyMatch(any -> !any.kind.isFast() || any.outcome != Outcome.DONE || pair.kept.contains(any.version));
        long end = chain.stream().mapToLong(Call::endNanos).max().orElseThrow();
        boolean isCertain = chain.size() == 1 && !mayAllLose;
        add(call, isCertain, state -> {
            State next = state.passedNanos < end ? after(call, state) : null;
            return next == null || mayAllLose ? next : next.withDelivered(call);
        });
        if (!isCertain && end != Operation.NEVER) {
            operations.add(Operation.certain(
                    "",
                    end,
                    end,
                    state -> mayAllLose || chain.stream().anyMatch(any -> state.delivered.contains(any.number))
                            ? state.at(end)
                            : null));
        }
    }

    /** A delete through the node of a fast write discards it, and does not count it as a file. */
    private void collectReplacements(Call call, Set<Call> chain) {
        if (chain.add(call) && call.kind.isFast()) {
            pair.calls(other -> other.kind.isFast() || (other.kind == Kind.DELETE && other.way != Way.PATH))
                    .filter(Call::mayHaveChanged)
                    .filter(other -> other.through == call.through
                            && other.races(call)
                            && other.returnedNanos >= call.calledNanos)
                    .forEach(other -> collectReplacements(other, chain));
        }
    }

    /** Returns the state after a call that has one step, or null if the call cannot succeed in this state. */
    private @Nullable State after(Call call, State state) {
        File file = state.of(call);
        if (call.kind == Kind.READ) {
            return read(call, state);
        } else if (!file.mayExist() && mayEndReservation(call)) {
            return state;
        } else if (!mayMatch(call.seen, file) || (call.token > 0 && call.token < file.token)) {
            return null;
        } else if (respectsClaims(call) && isClaimed(call.file, state)) {
            return null;
        }
        File next = switch (call.kind) {
            case PUT, CONDITIONAL_PUT, FENCED_PUT, FAST_PUT, MULTIPART -> file.replaced(call, call.records, 0);
            case COPY, JOIN, RESTORE -> file.replaced(call, call.records, UNKNOWN);
            case BACKUP_RESTORE -> call.findsEqual ? file : file.replaced(call, call.records, UNKNOWN);
            case PATCH, TRUNCATE -> file.replaced(call, call.records, file.mark);
            case APPEND, CONDITIONAL_APPEND -> appended(call, file);
            case DELETE, FAST_DELETE, EXPIRY -> file.replaced(call, null, 0);
            case NOTES ->
                call.way == Way.PATH ? file.withNotes(file.mark, call.number) : file.withNotes(call.number, file.date);
            case REMOVAL -> call.removesNewest ? new File(List.of(), true, 0, UNKNOWN, file.token) : file;
            case HOLD -> file;
            case MOVE, READ -> throw new IllegalArgumentException(call.toString());
        };
        return next == null ? null : state.with(call.file, next);
    }

    /** A delete of a path also succeeds if a {@code CREATE_NEW} has only reserved the name. One that had trouble may leave it reserved. */
    private boolean mayEndReservation(Call call) {
        return call.kind == Kind.DELETE
                && call.way == Way.PATH
                && pair.calls(other -> other.kind == Kind.CONDITIONAL_PUT && other.way == Way.PATH)
                        .filter(writer -> writer.file == call.file && writer.calledNanos <= call.returnedNanos)
                        .anyMatch(writer -> writer.isTroubled || writer.endNanos() >= call.calledNanos);
    }

    private @Nullable File appended(Call call, File file) {
        List<Integer> before = Objects.requireNonNullElse(file.records, List.of());
        if (!records.wasRead(call.records.get(0))) {
            // No read can find this content, so the order of its records does not matter.
            return new File(List.of(UNKNOWN), false, call.number, file.mark, file.token);
        } else if (!(file.isVague && before.isEmpty()) && !records.mayFollow(before, call.records.get(0))) {
            return null;
        }
        List<Integer> after = ImmutableList.<Integer>builder()
                .addAll(before)
                .addAll(call.records)
                .build();
        return new File(after, file.isVague, call.number, file.mark, file.token);
    }

    private @Nullable State read(Call call, State state) {
        Seen seen = Objects.requireNonNull(call.seen);
        File file = state.of(call);
        if (!seen.exists() && call.way == Way.PATH && hasMovedAway(call.file, state)) {
            return state;
        } else if (!mayMatch(seen, file)) {
            return null;
        }
        int mark = !seen.exists() ? 0 : Objects.requireNonNullElse(seen.mark(), file.mark);
        if (mark != file.mark && file.mark != UNKNOWN) {
            return null;
        }
        boolean hasOtherDate = call.dateMillis != 0 && file.date != UNKNOWN && call.dateMillis != file.date;
        return hasOtherDate
                ? null
                : state.with(call.file, new File(seen.records(), false, file.maker, mark, file.token, file.date));
    }

    /** Whether the file can be what somebody has seen. */
    private boolean mayMatch(@Nullable Seen seen, File file) {
        if (seen == null || !seen.exists()) {
            return seen == null || file.mayBeAbsent();
        }
        List<Integer> found = seen.records();
        VersionId version = versionOf(file);
        if (file.records == null || (version != null && seen.version() != null && !version.equals(seen.version()))) {
            return false;
        }
        return found == null
                || file.records.equals(
                        file.isVague
                                ? found.subList(Math.max(0, found.size() - file.records.size()), found.size())
                                : found);
    }

    private boolean mayRefuse(Call call, State state) {
        File file = state.of(call);
        Seen expected = call.seen;
        if (call.token > 0 && call.token < file.token) {
            return true;
        } else if (expected == null) {
            return false;
        } else if (!expected.exists()) {
            return file.mayExist();
        }
        boolean mayBeOtherVersion =
                expected.version() != null && !expected.version().equals(versionOf(file));
        return file.mayBeAbsent() || mayBeOtherVersion || (respectsClaims(call) && isClaimed(call.file, state));
    }

    private @Nullable VersionId versionOf(File file) {
        return file.maker == 0 ? null : callOf(file.maker).version;
    }

    private Call callOf(int number) {
        return pair.calls.get(number - 1);
    }

    // Moves

    private @Nullable State take(Call call, State state) {
        boolean isFree = !respectsClaims(call) || !isClaimed(call.file, state);
        if (state.of(call).mayExist() && isFree) {
            return state.with(call, new Transfer(state.of(call), false));
        }
        return call.outcome == Outcome.MAYBE ? state : null;
    }

    private @Nullable State arrive(Call call, State state) {
        Transfer transfer = state.transfers.get(call.number);
        File target = state.files.get(1 - call.file);
        if (transfer == null || (call.createsTarget && !target.mayBeAbsent())) {
            return null;
        }
        // An unfinished move may take its notes later than its content.
        boolean keepsMark = call.kind == Kind.MOVE && call.way == Way.PATH && call.outcome == Outcome.DONE;
        int mark = keepsMark ? transfer.taken.mark : UNKNOWN;
        File copy = new File(transfer.taken.records, transfer.taken.isVague, call.number, mark, target.token);
        return state.with(1 - call.file, copy).with(call, call.keepsSource ? null : new Transfer(transfer.taken, true));
    }

    /** A source that somebody has replaced meanwhile stays. The move of a wrapper, which claims nothing, then fails. */
    private @Nullable State leave(Call call, State state) {
        Transfer transfer = state.transfers.get(call.number);
        if (transfer == null || !transfer.hasArrived) {
            return null;
        }
        File source = state.of(call);
        State ended = state.with(call, null);
        if (source.maker == transfer.taken.maker) {
            return ended.with(call.file, source.replaced(call, null, 0));
        }
        return call.way == Way.WRAPPER ? null : ended;
    }

    /** Such a call must not act on content that is moving away. The rows of "Differences from a disk" let all others replace it. */
    private boolean respectsClaims(Call call) {
        if (call.way == Way.PATH) {
            return call.kind.edits() || call.kind == Kind.DELETE || call.kind == Kind.MOVE;
        }
        return call.kind.appends() || call.kind == Kind.NOTES;
    }

    /**
     * A move of unknown outcome need not have claimed its source before its copy. The source of an unfinished move is free again once the
     * copy was replaced, because nobody may be able to tell that it was made.
     */
    private boolean isClaimed(int file, State state) {
        return claimsOn(file, state).stream()
                .anyMatch(move -> move.endNanos() != Operation.NEVER
                        || (hasArrived(move, state)
                                ? state.files.get(1 - file).maker == move.number
                                : move.outcome == Outcome.DONE));
    }

    private boolean hasMovedAway(int file, State state) {
        return claimsOn(file, state).stream().anyMatch(move -> hasArrived(move, state));
    }

    private static boolean hasArrived(Call move, State state) {
        return Objects.requireNonNull(state.transfers.get(move.number)).hasArrived;
    }

    private List<Call> claimsOn(int file, State state) {
        return state.transfers.entrySet().stream()
                .filter(transfer -> transfer.getValue().taken.maker == state.files.get(file).maker)
                .map(transfer -> callOf(transfer.getKey()))
                .filter(move -> move.kind == Kind.MOVE && move.way == Way.PATH && move.file == file)
                .toList();
    }
}
