package io.keplerfs.sim.paths;

import static io.keplerfs.nio.AllowedDifference.ATOMIC_MOVE_OF_DIRECTORY;
import static io.keplerfs.nio.AllowedDifference.BELOW_A_FILE;
import static io.keplerfs.nio.AllowedDifference.DELETED_AT_CLOSE;
import static io.keplerfs.nio.AllowedDifference.DIRECTORY_RACE;
import static io.keplerfs.nio.AllowedDifference.DIRECTORY_WITH_ENTRIES;
import static io.keplerfs.nio.AllowedDifference.DOTS;
import static io.keplerfs.nio.AllowedDifference.MOVE_RACE;
import static io.keplerfs.nio.AllowedDifference.NO_MARKER;
import static io.keplerfs.nio.AllowedDifference.REPLACED_WHILE_OPEN;
import static io.keplerfs.nio.AllowedDifference.RESERVED_NAME;
import static io.keplerfs.nio.AllowedDifference.SECOND_WRITER;
import static io.keplerfs.nio.AllowedDifference.SHARED_LOCKS;
import static io.keplerfs.nio.AllowedDifference.STALLED_PROCESS;
import static io.keplerfs.nio.AllowedDifference.UNSTORED_WRITES;
import static io.keplerfs.sim.paths.Call.Outcome.CONFLICT;
import static io.keplerfs.sim.paths.Call.Outcome.EXISTS;
import static io.keplerfs.sim.paths.Call.Outcome.MISSING;
import static io.keplerfs.sim.paths.Call.Outcome.NOT_EMPTY;
import static io.keplerfs.sim.paths.Call.Outcome.NOT_SUPPORTED;
import static io.keplerfs.sim.paths.Call.Outcome.OK;
import static io.keplerfs.sim.paths.ModelState.parentOf;

import io.keplerfs.nio.AllowedDifference;
import io.keplerfs.sim.paths.Call.Kind;
import io.keplerfs.sim.paths.Call.Outcome;
import io.keplerfs.sim.paths.Call.Result;
import io.keplerfs.sim.paths.ModelState.File;
import io.keplerfs.sim.paths.ModelState.Marker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what each call may do in a directory. A rule has one or more steps, which happen in their order, each at one moment during the
 * call. Every outcome that a disk does not have goes through {@link #by}, which names its row of "Differences from a disk".
 */
final class DirectoryModel {
    private static final List<Next> NONE = List.of();

    private final List<Call> calls;
    private final Set<AllowedDifference> allowed;
    private final boolean mayRefuseWrites;

    /** @param result null if the rule goes on with its next step */
    record Next(ModelState state, @Nullable Result result) {}

    interface Step {
        List<Next> from(ModelState state);
    }

    /** @param last runs after the steps, whatever their result */
    record Rule(List<Step> steps, @Nullable UnaryOperator<ModelState> last, boolean changes) {
        int size() {
            return steps.size() + (last == null ? 0 : 1);
        }

        List<Next> take(int index, ModelState state, boolean hasEnded) {
            if (index == steps.size()) {
                return goOn(Objects.requireNonNull(last).apply(state));
            }
            return hasEnded ? goOn(state) : steps.get(index).from(state);
        }
    }

    /** @param mayRefuseWrites whether a failing node may refuse a write, such as that of a marker */
    DirectoryModel(List<Call> calls, Set<AllowedDifference> allowed, boolean mayRefuseWrites) {
        this.mayRefuseWrites = mayRefuseWrites;
        this.calls = calls;
        this.allowed = allowed;
    }

    // Reading

    List<Rule> read(Call call) {
        return look(state -> contentOf(state, state.file(call.name)));
    }

    List<Rule> readThroughMissingDirectory(Call call) {
        return look(state -> either(
                end(state, MISSING).stream()
                        .filter(any -> !state.has(call.name))
                        .toList(),
                by(DOTS, contentOf(state, state.file(call.name)))));
    }

    List<Rule> readBelowFile(Call call) {
        return look(state -> state.has(call.name) ? by(BELOW_A_FILE, end(state, MISSING)) : end(state, MISSING));
    }

    List<Rule> size(Call call) {
        return look(state -> {
            File file = state.file(call.name);
            return state.has(call.name)
                    ? value(
                            state,
                            file == null ? "directory" : "" + file.content().length())
                    : end(state, MISSING);
        });
    }

    /** As on a disk, a listing is no snapshot. So each name is looked at by itself. */
    List<Rule> list(Call call, List<String> entries) {
        List<Rule> rules = new ArrayList<>(
                look(state -> state.has(call.name) ? value(state, call.result.value()) : end(state, MISSING)));
        List<String> shown = List.of(call.result.value().split(" ", -1));
        for (String entry : call.is(OK) ? entries : List.<String>of()) {
            rules.addAll(look(state -> state.has(entry) == shown.contains(entry) ? goOn(state) : NONE));
        }
        boolean knowsAll = shown.stream().allMatch(entry -> entry.isEmpty() || entries.contains(entry));
        return knowsAll ? rules : look(state -> NONE);
    }

    /** A channel reads the version that it has opened. */
    List<Rule> readOpened(Call open) {
        return look(state -> {
            List<Next> content = contentOf(state, state.seen().get(open.number));
            return isCurrent(state, open) ? content : by(REPLACED_WHILE_OPEN, content);
        });
    }

    private static List<Next> contentOf(ModelState state, @Nullable File file) {
        return file == null ? end(state, MISSING) : value(state, file.content());
    }

    // Opening

    List<Rule> open(Call call) {
        return change(state -> state.has(call.name) ? opened(state, call) : end(state, MISSING));
    }

    /** An open with {@code CREATE} that is no plain writer. */
    List<Rule> openOrCreate(Call call) {
        return change(
                state -> requireParent(state, call.name),
                state -> state.has(call.name) ? opened(state, call) : createEmpty(state, call));
    }

    /**
     * A plain writer neither creates nor truncates its file before the close. It may find no file, and then the directory that a put of
     * this file has just brought. It reads nothing, so its close has the same result as on a disk.
     */
    List<Rule> openPlain(Call call) {
        Step open =
                state -> state.hasParentOf(call.name) ? by(UNSTORED_WRITES, opened(state, call)) : end(state, MISSING);
        if (parentOf(call.name).isEmpty()
                || !anyBeside(call, other -> other.name.equals(call.name) || other.kind == Kind.MOVES)) {
            return change(open); // a second step would only lengthen the search
        }
        return change(
                state -> state.hasParentOf(call.name) ? open.from(state) : goOn(state),
                state -> state.hasParentOf(call.name) ? by(UNSTORED_WRITES, end(state, OK)) : end(state, MISSING));
    }

    /** An open with {@code CREATE_NEW}. A plain writer reserves the name, and any other creates the file. */
    List<Rule> openNew(Call call, boolean isPlain) {
        String reservation = reservationOf(call.name);
        return change(
                state -> either(requireParent(state, call.name), refusedAsReserved(state, call, call.name)), state -> {
                    if (state.has(call.name)) {
                        return end(state, EXISTS);
                    }
                    List<Next> taken =
                            isPlain ? end(state.withHolder(reservation, call), OK) : createEmpty(state, call);
                    return either(takeOver(state, reservation, taken), refusedAsReserved(state, call, call.name));
                });
    }

    private static List<Next> opened(ModelState state, Call call) {
        return end(state.withSeen(call, state.file(call.name)), OK);
    }

    private List<Next> createEmpty(ModelState state, Call call) {
        File empty = new File(call.number, "");
        return put(state.withSeen(call, empty), call.name, empty);
    }

    private static List<Next> requireParent(ModelState state, String name) {
        return state.hasParentOf(name) ? goOn(state) : end(state, MISSING);
    }

    // Closing

    List<Rule> closeUnchanged(Call open) {
        return closing(open, state -> end(state, OK));
    }

    /** The last writer that truncates wins. A stalled one is refused if it would cut off what others have added. */
    List<Rule> closeReplacing(Call open, Call call, String content) {
        return closing(open, state -> {
            File now = state.file(open.name);
            boolean cutsOthers =
                    now != null && !isCurrent(state, open) && now.content().length() > content.length();
            List<Next> stored = put(overwriteByWrite(state, open.name), open.name, new File(call.number, content));
            return either(
                    unlessOvertaken(state, open, stored), cutsOthers ? by(SECOND_WRITER, end(state, CONFLICT)) : NONE);
        });
    }

    List<Rule> closeNew(Call open, Call call, String content) {
        String reservation = reservationOf(open.name);
        boolean mayMissDelete = anyBeside(call, other -> other.kind == Kind.DELETES && other.name.equals(open.name));
        return closing(open, state -> {
            List<Next> stored = state.has(open.name)
                    ? by(SECOND_WRITER, end(state, EXISTS))
                    : put(state, open.name, new File(call.number, content));
            List<Next> lost = end(state, CONFLICT);
            if (mayLapse(open)) {
                return either(
                        open.equals(state.holders().get(reservation)) ? stored : NONE,
                        by(STALLED_PROCESS, either(stored, lost)));
            }
            return open.equals(state.holders().get(reservation))
                    ? stored
                    : by(RESERVED_NAME, either(lost, mayMissDelete || state.has(open.name) ? stored : NONE));
        });
    }

    /** The bytes go to whichever file has the name by then. */
    List<Rule> closeAppending(Call open, Call call, String added, boolean creates) {
        UnaryOperator<String> append = remembered(old -> old + added);
        return closing(open, state -> {
            File old = state.file(open.name);
            List<Next> stored = old == null && !creates
                    ? end(state, MISSING)
                    : put(state, open.name, new File(call.number, append.apply(old == null ? "" : old.content())));
            return unlessOvertaken(state, open, stored);
        });
    }

    /** A change of a part is stored only over the version that the channel has seen. */
    List<Rule> closeEdited(Call open, Call call, UnaryOperator<String> change) {
        UnaryOperator<String> edit = remembered(change);
        return closing(open, state -> storeEdit(state, open, call, edit));
    }

    private List<Next> storeEdit(ModelState state, Call open, Call call, UnaryOperator<String> edit) {
        File seen = state.seen().get(open.number);
        File now = state.file(open.name);
        String edited = edit.apply(now == null ? "" : now.content());
        List<Next> stored = put(state, open.name, new File(call.number, edited));
        if (seen != null
                && edit.apply(seen.content()).equals(seen.content())
                && (now == null || edited.equals(now.content()))) {
            // Even a truncation that would cut nothing is refused if the name has another file, or none.
            return either(end(state, OK), isCurrent(state, open) ? NONE : by(SECOND_WRITER, end(state, CONFLICT)));
        } else if (isCurrent(state, open)) {
            boolean mayMeetClaim = anyBeside(
                    call, other -> other.kind == Kind.MOVES && other.name.equals(open.name) && mayReleaseClaim(other));
            return either(stored, mayMeetClaim ? by(SECOND_WRITER, end(state, CONFLICT)) : NONE);
        }
        // A writer that has found no file writes over the one that somebody has created meanwhile.
        return either(seen == null ? stored : NONE, by(SECOND_WRITER, end(state, CONFLICT)));
    }

    /** A move that succeeds may have needed a second claim, because its target had changed. */
    private boolean mayReleaseClaim(Call move) {
        return !move.is(OK) || calls.stream().anyMatch(move::sharesTargetWith);
    }

    /** The file stays until the close, which deletes only the version that was opened. */
    List<Rule> closeDeleting(Call open, Call call) {
        Step delete =
                state -> by(DELETED_AT_CLOSE, isCurrent(state, open) ? remove(state, open.name, true) : end(state, OK));
        return keepingParent(call, closing(open, delete));
    }

    private static List<Rule> closing(Call open, Step step) {
        return List.of(new Rule(
                List.of(step), state -> release(state.withSeen(open, null), reservationOf(open.name), open), true));
    }

    private List<Next> unlessOvertaken(ModelState state, Call open, List<Next> stored) {
        return isCurrent(state, open) ? stored : by(SECOND_WRITER, stored);
    }

    private static boolean isCurrent(ModelState state, Call open) {
        return Objects.equals(state.seen().get(open.number), state.file(open.name));
    }

    // Deleting and moving

    List<Rule> delete(Call call) {
        String reservation = reservationOf(call.name);
        return keepingParent(call, change(state -> {
            if (state.has(call.name)) {
                return remove(state, call.name, true);
            }
            Call holder = state.holders().get(reservation);
            if (holder != null) {
                return either(
                        end(state.withHolder(reservation, null), OK),
                        isHeldForSure(holder, call) ? NONE : end(state, MISSING));
            }
            return either(end(state, MISSING), mayLookReserved(call, call.name, end(state, OK)));
        }));
    }

    /** Either kind of move takes one step, unless somebody overwrites the source. A move does that only in a ring of three or more, below format level 7. */
    List<Rule> move(Call call, String target, boolean replaces) {
        boolean mayBeInLongRing = anyBeside(
                call, other -> other.kind == Kind.MOVES && !other.name.equals(call.name) && !other.name.equals(target));
        UnaryOperator<ModelState> replace = state -> mayBeInLongRing ? overwriteByWrite(state, target) : state;
        Step look = state -> {
            if (!state.has(call.name) || !state.hasParentOf(target)) {
                return end(state, MISSING);
            }
            List<Next> looked = goOn(state.withSeen(call, state.file(call.name)));
            return replaces || state.has(target) ? looked : either(looked, refusedAsReserved(state, call, target));
        };
        Step rename = before -> {
            File seen = Objects.requireNonNull(before.seen().get(call.number));
            ModelState state = before.withSeen(call, null);
            File source = state.file(call.name);
            if (!replaces && state.has(target)) {
                return either(end(state, EXISTS), source == null ? end(state, MISSING) : NONE);
            }
            List<Next> late = state.overwritten().contains(seen.version())
                    ? by(
                            MOVE_RACE,
                            put(
                                    replace.apply(state.withOverwritten(seen, false)),
                                    target,
                                    new File(call.number, seen.content())))
                    : NONE;
            return either(
                    late,
                    source == null
                            ? end(state, MISSING)
                            : then(
                                    put(replace.apply(state), target, new File(call.number, source.content())),
                                    copied -> remove(copied, call.name, true)));
        };
        return keepingParent(call, List.of(new Rule(List.of(look, rename), null, true)));
    }

    // Directories

    List<Rule> createDirectory(Call call) {
        return change(
                state -> state.has(call.name) ? end(state, EXISTS) : requireParent(state, call.name),
                state -> mark(state, call.name));
    }

    /** The JDK creates one directory after the other, and fails, also on a disk, if one is deleted meanwhile. */
    List<Rule> createDirectories(Call call) {
        String parent = parentOf(call.name);
        return change(
                state -> either(goOn(ensure(state, parent)), state.has(call.name) ? goOn(state) : NONE),
                state -> state.has(parent)
                        ? goOn(ensure(state, call.name))
                        : either(
                                either(end(state, MISSING), end(state, EXISTS)),
                                by(DIRECTORY_RACE, goOn(ensure(state, call.name)))),
                state -> either(end(state, OK), state.has(call.name) ? NONE : end(state, EXISTS)));
    }

    List<Rule> deleteDirectory(Call call) {
        return keepingParent(
                call,
                change(
                        state -> !state.has(call.name)
                                ? end(state, MISSING)
                                : state.hasEntries(call.name) ? end(state, NOT_EMPTY) : goOn(state),
                        state -> state.has(call.name) ? unmark(state, call.name, true) : end(state, MISSING)));
    }

    /** An empty directory is created under its new name, and then deleted. */
    List<Rule> moveDirectory(Call call, String target) {
        return keepingParent(
                call,
                change(
                        state -> !state.has(call.name)
                                ? end(state, MISSING)
                                : state.hasEntries(call.name)
                                        ? by(DIRECTORY_WITH_ENTRIES, end(state, NOT_EMPTY))
                                        : goOn(state),
                        state -> state.has(target) ? end(state, EXISTS) : requireParent(state, target),
                        state -> then(mark(state, target), DirectoryModel::goOn),
                        state -> either(
                                state.has(call.name)
                                        ? unmark(state, call.name, true)
                                        : by(DIRECTORY_RACE, end(state, MISSING)),
                                mayLoseDirectory(call) ? by(DIRECTORY_RACE, end(state, CONFLICT)) : NONE)));
    }

    List<Rule> moveDirectoryAtomically(Call call) {
        return look(state ->
                state.has(call.name) ? by(ATOMIC_MOVE_OF_DIRECTORY, end(state, NOT_SUPPORTED)) : end(state, MISSING));
    }

    private static ModelState ensure(ModelState state, String directory) {
        return state.has(directory) ? state : state.withParentsOf(directory).withDirectory(directory, Marker.PRESENT);
    }

    private List<Next> mark(ModelState state, String directory) {
        List<Next> marked = end(state.withParentsOf(directory).withDirectory(directory, Marker.PRESENT), OK);
        if (!state.has(directory)) {
            return state.hasParentOf(directory) ? marked : by(DIRECTORY_RACE, marked);
        }
        return either(
                end(state, EXISTS),
                state.directories().get(directory) == Marker.PRESENT ? NONE : by(NO_MARKER, marked));
    }

    private List<Next> unmark(ModelState state, String directory, boolean keepsParent) {
        return state.hasEntries(directory)
                ? by(keepsParent ? DIRECTORY_RACE : NO_MARKER, end(state.withDirectory(directory, Marker.DELETED), OK))
                : remove(state, directory, keepsParent);
    }

    /** Stores a file. Its caller has seen the directory, which comes back if somebody has deleted it since. */
    private List<Next> put(ModelState state, String name, File file) {
        List<Next> stored = end(state.withParentsOf(name).withFile(name, file), OK);
        return state.hasParentOf(name) ? stored : by(DIRECTORY_RACE, stored);
    }

    /** @param keepsParent whether a file system does it */
    private List<Next> remove(ModelState before, String name, boolean keepsParent) {
        ModelState state = before.without(name);
        String parent = parentOf(name);
        Marker marker = state.directories().get(parent);
        if (marker == Marker.PRESENT || state.hasEntries(parent)) {
            return end(state, OK);
        }
        List<Next> kept = end(state.withDirectory(parent, Marker.PRESENT), OK);
        if (!keepsParent || mayRefuseWrites) {
            return either(kept, by(NO_MARKER, remove(state, parent, false)));
        }
        return either(kept, marker == Marker.DELETED ? by(DIRECTORY_RACE, remove(state, parent, false)) : NONE);
    }

    /** A call that removes an entry writes the marker of its directory, and so brings back one that was just deleted. */
    private List<Rule> keepingParent(Call call, List<Rule> rules) {
        String parent = parentOf(call.name);
        if (parent.isEmpty() || !(mayRefuseWrites || mayLoseDirectory(call))) {
            return rules;
        }
        return Stream.concat(rules.stream(), bringBack(parent).stream()).toList();
    }

    /** A call that meets the source of an unfinished move completes that move, and so removes an entry too. */
    List<Rule> completingMoves(Call call, List<Rule> rules) {
        Stream<Rule> keeps = calls.stream()
                .filter(move -> move.kind == Kind.MOVES && !move.equals(call) && move.overlaps(call))
                .filter(move -> move.is(OK) || move.is(Outcome.UNKNOWN))
                .filter(move -> call.name.equals(move.name)
                        || move.name.equals(call.target)
                        || call.name.equals(parentOf(move.name)))
                .map(move -> parentOf(move.name))
                .filter(parent -> !parent.isEmpty() && mayLoseDirectory(call))
                .distinct()
                .flatMap(parent -> bringBack(parent).stream());
        return Stream.concat(rules.stream(), keeps).toList();
    }

    private List<Rule> bringBack(String directory) {
        return change(state ->
                either(goOn(state), state.has(directory) ? NONE : by(DIRECTORY_RACE, goOn(ensure(state, directory)))));
    }

    private boolean mayLoseDirectory(Call call) {
        return anyBeside(
                call, other -> other.kind == Kind.REMOVES_DIRECTORY && !other.is(MISSING) && !other.is(NOT_EMPTY));
    }

    // Locks and reservations

    /** Every lock excludes every other one of that name. The channel then shows what the last holder has stored. */
    List<Rule> lock(Call open, Call call, boolean isWhole) {
        String lock = lockOf(call.name);
        Step take = state -> {
            List<Next> refused = value(state, "held");
            List<Next> held =
                    state.holders().containsKey(lock) ? refused : mayBeLeft(call, call.name, Kind.LOCKS, refused);
            return either(
                    takeOver(state, lock, goOn(state.withHolder(lock, call))), isWhole ? held : by(SHARED_LOCKS, held));
        };
        Step reload = state -> end(state.has(call.name) ? state.withSeen(open, state.file(call.name)) : state, OK);
        return change(take, reload);
    }

    /** A lock that calls itself valid is the only one. It is lost only after a fault. */
    List<Rule> isValid(Call lock) {
        return look(state -> either(
                lock.equals(state.holders().get(lockOf(lock.name))) ? value(state, "true") : NONE,
                lock.isTroubled ? by(STALLED_PROCESS, value(state, "false")) : NONE));
    }

    /** The changes are stored before the lock is released. */
    List<Rule> closeLocked(Call open, Call lock, Call call, UnaryOperator<String> edit) {
        Step store = state -> either(
                storeEdit(state, open, call, edit), lock.isTroubled ? by(STALLED_PROCESS, end(state, CONFLICT)) : NONE);
        return List.of(
                new Rule(List.of(store), state -> release(state.withSeen(open, null), lockOf(lock.name), lock), true));
    }

    private static String lockOf(String name) {
        return "lock " + name;
    }

    private static String reservationOf(String name) {
        return "reservation " + name;
    }

    private static ModelState release(ModelState state, String held, Call holder) {
        return holder.equals(state.holders().get(held)) ? state.withHolder(held, null) : state;
    }

    private List<Next> takeOver(ModelState state, String held, List<Next> taken) {
        Call holder = state.holders().get(held);
        if (holder == null) {
            return taken;
        }
        return mayLapse(holder) ? by(STALLED_PROCESS, taken) : NONE;
    }

    /** A client that deletes unknown keys ends a reservation, as it would delete the new file on a disk. It ends no lock. */
    private boolean mayLapse(Call holder) {
        Call release = holder.release;
        return holder.isTroubled
                || (holder.kind == Kind.RESERVES
                        && calls.stream()
                                .anyMatch(other -> other.kind == Kind.SWEEPS
                                        && other.end() > holder.called
                                        && (release == null || other.called < release.end())));
    }

    private boolean isHeldForSure(Call holder, Call during) {
        return !mayLapse(holder)
                && !during.overlaps(holder)
                && (holder.release == null || !during.overlaps(holder.release));
    }

    private List<Next> refusedAsReserved(ModelState state, Call call, String name) {
        List<Next> refused = end(state, EXISTS);
        return state.holders().containsKey(reservationOf(name)) ? refused : mayLookReserved(call, name, refused);
    }

    /** Each {@code CREATE_NEW} reserves its name while it runs, even one that fails. */
    private List<Next> mayLookReserved(Call call, String name, List<Next> result) {
        boolean isBusy = anyBeside(call, other -> other.kind == Kind.RESERVES && other.name.equals(name));
        return either(isBusy ? by(RESERVED_NAME, result) : NONE, mayBeLeft(call, name, Kind.RESERVES, result));
    }

    /** A lease stays for a while after a fault of its holder, and a lock also after the delete of its key. */
    private List<Next> mayBeLeft(Call call, String name, Kind kind, List<Next> result) {
        boolean isLeft = calls.stream()
                .filter(other -> other.called < call.returned)
                .anyMatch(other -> (other.isTroubled && other.kind == kind && other.name.equals(name))
                        || (other.kind == Kind.SWEEPS && kind == Kind.LOCKS));
        return isLeft ? by(STALLED_PROCESS, result) : NONE;
    }

    // Callers without a file system

    List<Rule> putKey(Call call, String content) {
        return change(state -> end(
                overwriteByWrite(state, call.name)
                        .withParentsOf(call.name)
                        .withFile(call.name, new File(call.number, content)),
                OK));
    }

    /** A delete through the bucket, or by an expiry rule. */
    List<Rule> deleteKey(Call call) {
        return change(state ->
                state.has(call.name) ? remove(overwriteByWrite(state, call.name), call.name, false) : end(state, OK));
    }

    List<Rule> deleteMarkerOfDirectory(Call call) {
        return change(state -> state.has(call.name) ? unmark(state, call.name, false) : end(state, OK));
    }

    /** The removal of a delete marker brings the file back. A channel that has seen that version can go on. */
    List<Rule> undelete(Call call, String content) {
        return change(state -> {
            File last = state.deleted().get(call.name);
            File back = last != null && last.content().equals(content) ? last : new File(call.number, content);
            return state.has(call.name)
                    ? NONE
                    : end(state.withParentsOf(call.name).withFile(call.name, back), OK);
        });
    }

    /** Notes that the present version of a name is about to be replaced by somebody who does not see the claim of a move. */
    private ModelState overwrite(ModelState state, String name) {
        File old = state.file(name);
        boolean isMoving = old != null
                && calls.stream()
                        .anyMatch(move -> move.kind == Kind.MOVES
                                && old.equals(state.seen().get(move.number)));
        return old != null && isMoving ? state.withOverwritten(old, true) : state;
    }

    /** A put or a delete sees the claim from format level 7 on. Only a plan, which also has failing nodes, may run at a lower level. */
    private ModelState overwriteByWrite(ModelState state, String name) {
        return mayRefuseWrites ? overwrite(state, name) : state;
    }

    // Building blocks

    /** Lets these outcomes pass only if the manual has that row. */
    private List<Next> by(AllowedDifference row, List<Next> outcomes) {
        return allowed.contains(row) ? outcomes : NONE;
    }

    /** The search repeats a step very often. One string for each content spares it copying, hashing and comparing large ones. */
    private static UnaryOperator<String> remembered(UnaryOperator<String> edit) {
        Map<String, String> results = new HashMap<>();
        return old -> results.computeIfAbsent(old, edit);
    }

    private boolean anyBeside(Call call, Predicate<Call> which) {
        return calls.stream().anyMatch(other -> !other.equals(call) && other.overlaps(call) && which.test(other));
    }

    private static List<Rule> look(Step step) {
        return List.of(new Rule(List.of(step), null, false));
    }

    private static List<Rule> change(Step... steps) {
        return List.of(new Rule(List.of(steps), null, true));
    }

    private static List<Next> goOn(ModelState state) {
        return List.of(new Next(state, null));
    }

    private static List<Next> end(ModelState state, Outcome outcome) {
        return List.of(new Next(state, Result.of(outcome)));
    }

    private static List<Next> value(ModelState state, String value) {
        return List.of(new Next(state, new Result(OK, value)));
    }

    private static List<Next> either(List<Next> some, List<Next> others) {
        return Stream.concat(some.stream(), others.stream()).toList();
    }

    /** Goes on from the successful outcomes, within the same moment. */
    private static List<Next> then(List<Next> outcomes, Step step) {
        return outcomes.stream()
                .flatMap(next ->
                        Result.of(OK).equals(next.result()) ? step.from(next.state()).stream() : Stream.of(next))
                .toList();
    }
}
