package io.keplerfs.nio;

import static io.keplerfs.nio.FileCall.MODES;
import static io.keplerfs.nio.FileCall.NAMES;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.nio.FileCall.Api;
import io.keplerfs.nio.FileCall.Op;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One world that may lie behind a sequence of calls: files with identities, their names, and the handles that are open.
 *
 * <p>The model allows every moment of storing between a write and its force or close, so one call leads to several worlds. A call may be
 * refused if that changes nothing. A real disk fits the model without any {@link Excuse}.
 */
final class OpenFilesModel {
    /**
     * The differences from a disk that the manual names. A wrong result is mended in the product, and gets no entry here. All but the last
     * are what a disk gives if the writer opens its file only when it stores.
     */
    enum Excuse {
        /** After a rotation, the lines are in the next log. None is lost. */
        APPEND_GOES_BY_NAME,
        /** A writer that replaces or creates a file stores under its name, although others have moved, replaced or deleted the file. */
        WHOLE_WRITE_GOES_BY_NAME,
        /** Of two overlapping whole writes, the later one stays complete. A disk mixes their bytes. */
        LAST_CLOSE_WINS,
        /** A whole write replaces what others have appended or edited since its open. If it has stalled, it covers all those bytes. */
        LATE_TRUNCATION_ERASES_CHANGES,
        /** A copy gets the complete old file while a stream or a whole write is open. A disk gives it half of the new one. */
        COPY_MISSES_OWN_WRITES,
        /** A file that others have written or moved outlasts {@code DELETE_ON_CLOSE}. Linux keeps their bytes too, in a new file. */
        SCRATCH_FILE_STAYS
    }

    record Outcome(@Nullable Exception failure, String read) {
        @Override
        public String toString() {
            return failure == null ? "ok " + read : failure.getClass().getSimpleName();
        }
    }

    record Seen(String bytes, int mode, int time) {
        static final Seen MISSING = new Seen("-", -1, 0);

        @Override
        public String toString() {
            return (bytes.isEmpty() ? "''" : bytes)
                    + (mode < 0 ? "" : " " + MODES.get(mode))
                    + (time == 0 ? "" : " t" + time);
        }
    }

    /** A mode of -1 is the default, and a time of 0 is that of a write. The fields that end in At count calls. */
    record Inode(String bytes, int mode, int time, int writtenAt, int editedAt, int modeAt, int timeAt) {
        static final Inode EMPTY = new Inode("", -1, 0, 0, 0, 0, 0);

        Inode withBytes(String next, boolean whole, int now) {
            return new Inode(next, mode, 0, now, whole ? 0 : now, modeAt, now);
        }

        /** Under its new name, nobody has edited it yet. */
        Inode moved() {
            return new Inode(bytes, mode, time, writtenAt, 0, modeAt, timeAt);
        }

        Inode withMode(int next, int now) {
            return new Inode(bytes, next, time, writtenAt, editedAt, now, timeAt);
        }

        Inode withTime(int next, int now) {
            return new Inode(bytes, mode, next, writtenAt, editedAt, modeAt, now);
        }
    }

    /** Without a text it cuts, and with a negative offset it appends. A dot stands for a zero. */
    record Edit(int at, @Nullable String text) {
        String on(String old) {
            if (text == null) {
                return old.substring(0, Math.min(at, old.length()));
            }
            if (at < 0) {
                return old + text;
            }
            String padded = old + ".".repeat(Math.max(0, at + text.length() - old.length()));
            return padded.substring(0, at) + text + padded.substring(at + text.length());
        }
    }

    private static final class Handle implements Cloneable {
        final FileCall open;
        int name;

        /** It is -1 until a store finds or creates the file. */
        int inode = -1;

        int position;
        int openedAt;
        int wroteAt;
        int mode = -1;
        int modeAt;
        int time;

        /** The size of the file when the handle came to it by its name. */
        int foreignBytes;

        /** Whether the truncation of the open has yet to happen. */
        boolean whole;

        boolean dirty;

        /** Whether it has left its file, and goes by the name. */
        boolean strayed;

        /** Whether a disk would have had its file under the name, when somebody has moved, replaced or deleted that. */
        boolean isLate;

        /** Whether somebody else has written or moved its file. */
        boolean isShared;

        /** Whether a copy has missed its edits, so that they must be refused. */
        boolean isDoomed;

        boolean missedByCopy;
        boolean stalled;
        List<Edit> pending = List.of();
        /** What a read may show, and which permissions a file may have that the handle creates again. */
        Set<String> views = Set.of();

        Set<Integer> modes = Set.of(-1);

        Handle(FileCall open) {
            this.open = open;
        }

        boolean has(StandardOpenOption option) {
            return open.options().contains(option);
        }

        boolean creates() {
            return has(CREATE) || has(CREATE_NEW);
        }

        boolean cuts() {
            return pending.stream().anyMatch(edit -> edit.text == null);
        }

        String over(String old) {
            for (Edit edit : pending) {
                old = edit.on(old);
            }
            return old;
        }

        Handle copy() {
            try {
                return (Handle) clone();
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }

        List<Object> key() {
            return List.of(
                    name,
                    inode,
                    position,
                    wroteAt,
                    mode,
                    modeAt,
                    time,
                    foreignBytes,
                    whole,
                    dirty,
                    strayed,
                    isLate,
                    isShared,
                    isDoomed,
                    missedByCopy,
                    pending,
                    views,
                    modes);
        }
    }

    /** Ends a world that does not fit what was seen. */
    private static final class Impossible extends RuntimeException {
        private static final long serialVersionUID = 1;

        Impossible() {
            super(null, null, false, false);
        }
    }

    static void require(boolean holds) {
        if (!holds) {
            throw new Impossible();
        }
    }

    static <T> Stream<T> plus(Collection<T> some, T more) {
        return Stream.concat(some.stream(), Stream.of(more));
    }

    List<Inode> inodes = new ArrayList<>();
    int[] names = {-1, -1, -1};
    Map<Integer, Handle> handles = new TreeMap<>();
    EnumSet<Excuse> excuses = EnumSet.noneOf(Excuse.class);
    int now;
    int refusals;
    int asked;
    List<Boolean> choices = new ArrayList<>();

    /** Runs a call once for each combination of answers to {@link #may}. */
    List<OpenFilesModel> after(FileCall step, Outcome outcome) {
        List<OpenFilesModel> all = new ArrayList<>();
        for (List<Boolean> answers = new ArrayList<>(); ; answers.set(answers.size() - 1, true)) {
            OpenFilesModel next = new OpenFilesModel();
            next.inodes.addAll(inodes);
            next.names = names.clone();
            handles.forEach((slot, handle) -> next.handles.put(slot, handle.copy()));
            next.excuses.addAll(excuses);
            next.now = now + 1;
            next.refusals = refusals;
            next.choices = answers;
            try {
                next.call(step, outcome);
                all.add(next);
            } catch (Impossible ruledOut) {
                // Other answers may fit.
            }
            while (!answers.isEmpty() && answers.get(answers.size() - 1)) {
                answers.remove(answers.size() - 1);
            }
            if (answers.isEmpty()) {
                return all;
            }
        }
    }

    boolean may() {
        if (asked == choices.size()) {
            choices.add(false);
        }
        return choices.get(asked++);
    }

    void excuse(Excuse excuse) {
        excuses.add(excuse);
    }

    int add(Inode inode) {
        inodes.add(inode);
        return inodes.size() - 1;
    }

    Inode get(int inode) {
        return inode < 0 ? Inode.EMPTY : inodes.get(inode);
    }

    boolean hasName(int inode) {
        return Arrays.stream(names).anyMatch(any -> any == inode);
    }

    int cost() {
        return 100 * excuses.size() + refusals;
    }

    List<Handle> own(int fs, int name) {
        return handles.values().stream()
                .filter(h -> h.open.fs() == fs && h.name == name && h.has(WRITE))
                .toList();
    }

    List<Handle> unborn(int fs, int name) {
        return own(fs, name).stream().filter(h -> h.inode < 0).toList();
    }

    boolean isReserved(int name) {
        return handles.values().stream()
                .anyMatch(h -> h.name == name && h.inode < 0 && !h.strayed && h.has(CREATE_NEW));
    }

    Object key() {
        return List.of(
                inodes,
                Arrays.toString(names),
                handles.values().stream().map(Handle::key).toList());
    }

    List<Seen> visible() {
        return Arrays.stream(names)
                .mapToObj(i -> i < 0 ? Seen.MISSING : new Seen(get(i).bytes, get(i).mode, get(i).time))
                .toList();
    }

    /** A store has looked its name up. If that file is gone by the commit, the manual lets the new one have its permissions. */
    void noteLookup(FileCall store) {
        if (store.usesHandle() && handles.containsKey(store.slot())) {
            Handle h = handles.get(store.slot());
            h.modes = plus(h.modes, get(names[h.name]).mode).collect(Collectors.toSet());
        }
    }

    void call(FileCall step, Outcome outcome) {
        if (step.op() == Op.STALL) {
            handles.values().forEach(h -> h.stalled = true);
            return;
        }
        Handle handle = step.usesHandle() ? handles.get(step.slot()) : null;
        List<Handle> near =
                new ArrayList<>(handle != null ? own(handle.open.fs(), handle.name) : own(step.fs(), step.name()));
        if (step.op() == Op.MOVE || step.op() == Op.COPY) {
            near.addAll(own(step.fs(), step.to()));
        }
        (handle == null || step.op() == Op.TRUNCATE ? near : List.of(handle)).forEach(this::mayGoByName);
        while (step.op() != Op.WRITE && near.stream().anyMatch(h -> h.dirty) && may()) {
            store(near.stream().filter(h -> h.dirty && may()).findFirst().orElseThrow(Impossible::new));
        }
        if (handle == null) {
            onName(step, outcome);
        } else if (outcome.failure == null) {
            onHandle(handle, step, outcome);
        } else {
            refusals++;
            if (step.op() != Op.READ) {
                end(handles.remove(step.slot()));
            }
        }
        for (Handle h : handles.values()) {
            if (h.has(READ)) {
                h.views = plus(h.views, get(h.inode).bytes).collect(Collectors.toSet());
            }
            h.modes = plus(h.modes, get(h.inode).mode).collect(Collectors.toSet());
        }
    }

    /** The manual lets appends and whole writes go to the name once their file has left it. */
    void mayGoByName(Handle h) {
        if (h.inode >= 0 && h.inode != names[h.name] && (h.has(APPEND) ? !h.cuts() : h.whole) && may()) {
            excuse(h.whole ? Excuse.WHOLE_WRITE_GOES_BY_NAME : Excuse.APPEND_GOES_BY_NAME);
            h.isDoomed = false;
            h.inode = -1;
            h.strayed = true;
        }
    }

    void store(Handle h) {
        if (!h.dirty) {
            return;
        }
        boolean isOther = h.inode < 0 && names[h.name] >= 0;
        boolean isEdit = !h.whole && (h.inode >= 0 || isOther) && !(h.has(CREATE_NEW) && h.has(TRUNCATE_EXISTING));
        if (h.inode < 0) {
            bind(h);
        }
        require(!h.isDoomed || !hasName(h.inode));
        share(h.inode, h);
        Inode old = get(h.inode);
        String bytes = h.over(h.whole ? "" : old.bytes);
        boolean isOvertaken = h.whole && hasName(h.inode) && (isOther || old.writtenAt > h.openedAt);
        // A writer that may be a fragment spares its retry, so it cannot succeed.
        require(!(isOvertaken && h.stalled && old.bytes.length() > bytes.length() && old.bytes.startsWith(bytes)));
        if (isOvertaken && !bytes.equals(h.over(old.bytes))) {
            // Zeros that nobody has written must not replace bytes that somebody has stored since the open.
            for (int i = 0; i < Math.min(bytes.length(), old.bytes.length()); i++) {
                require(bytes.charAt(i) != '.' || old.bytes.charAt(i) == '.');
            }
            require(!(h.stalled && old.editedAt > h.openedAt && old.bytes.length() > bytes.length()));
            excuse(old.editedAt > h.openedAt ? Excuse.LATE_TRUNCATION_ERASES_CHANGES : Excuse.LAST_CLOSE_WINS);
        }
        boolean keepsTime = old.time != h.time && (old.timeAt > h.wroteAt || bytes.equals(old.bytes)) && may();
        inodes.set(
                h.inode,
                (bytes.equals(old.bytes) && !h.whole ? old : old.withBytes(bytes, !isEdit, now))
                        .withTime(keepsTime ? old.time : h.time, now));
        h.pending = List.of();
        h.views = Set.of();
        h.whole = h.dirty = false;
    }

    void bind(Handle h) {
        if (names[h.name] < 0) {
            require(h.creates() || h.whole);
            int mode = new TreeSet<>(h.modes)
                    .stream().filter(any -> !may()).findFirst().orElseThrow(Impossible::new);
            names[h.name] = add(Inode.EMPTY.withMode(mode, 0));
        } else if (!h.strayed) {
            require(!h.has(CREATE_NEW));
        }
        if (h.isLate && !h.strayed) {
            excuse(Excuse.WHOLE_WRITE_GOES_BY_NAME);
        }
        h.inode = names[h.name];
        h.foreignBytes = get(h.inode).bytes.length();
        if (h.modeAt > get(h.inode).modeAt && (!h.strayed || may())) {
            inodes.set(h.inode, get(h.inode).withMode(h.mode, h.modeAt));
        }
    }

    void share(int inode, @Nullable Handle writer) {
        handles.values().forEach(h -> h.isShared |= h.inode == inode && !h.equals(writer));
    }

    void overtakeUnborn(int name) {
        handles.values().forEach(h -> h.isLate |= h.name == name && h.inode < 0);
    }

    void change(Handle h, Edit edit) {
        h.pending = plus(h.pending, edit).toList();
        h.dirty = true;
        h.wroteAt = now;
        h.time = 0;
    }

    void onHandle(Handle h, FileCall step, Outcome outcome) {
        switch (step.op()) {
            case WRITE -> {
                int at = step.number() < 0 || h.open.api() == Api.STREAM ? h.position : step.number();
                change(h, new Edit(h.has(APPEND) ? -1 : at, step.text()));
                h.position = at + step.text().length();
                if (h.has(SYNC) || h.has(DSYNC) || may()) {
                    store(h);
                }
            }
            case TRUNCATE -> truncate(h, step.number());
            case FORCE -> store(h);
            case READ ->
                require(plus(h.views, h.whole ? "" : get(h.inode).bytes)
                        .anyMatch(view -> h.over(view).equals(outcome.read)));
            default -> {
                if (!h.has(DELETE_ON_CLOSE)) {
                    store(h);
                }
                end(handles.remove(step.slot()));
            }
        }
    }

    void truncate(Handle h, int size) {
        h.position = Math.min(h.position, size);
        h.stalled = false;
        int inode = h.inode < 0 ? names[h.name] : h.inode;
        String stored = get(inode).bytes;
        if (h.whole
                && inode == h.inode
                && get(inode).writtenAt < h.openedAt
                && size >= h.over("").length()
                && may()) {
            // The open has already removed those bytes, so a disk does not even change the time.
            return;
        }
        if (h.has(APPEND) && hasName(inode)) {
            // It cuts nothing that the next log had before it came, and a rotation by copy loses no line from before
            // the copy.
            require(!(h.strayed && size < stored.length() && (h.inode < 0 || size < h.foreignBytes))
                    && !(h.missedByCopy && size == 0));
        }
        if (!(h.has(APPEND) && h.inode < 0) && may()) {
            change(h, new Edit(size, null));
        } else {
            if (size < stored.length()) {
                share(inode, h);
                inodes.set(inode, get(inode).withBytes(stored.substring(0, size), false, now));
            }
            h.pending = h.has(APPEND)
                    ? List.of(new Edit(-1, new Edit(Math.max(0, size - stored.length()), null).on(h.over(""))))
                    : h.pending.stream()
                            .map(e -> e.text == null
                                    ? e
                                    : new Edit(
                                            Math.min(e.at, size), new Edit(Math.max(0, size - e.at), null).on(e.text)))
                            .toList();
            if (h.time != 0 && may()) {
                h.time = 0;
            }
        }
        if (h.dirty && may()) {
            store(h);
        }
    }

    void end(Handle h) {
        for (int name = 0; name < NAMES; name++) {
            if (h.has(DELETE_ON_CLOSE) && h.inode >= 0 && names[name] == h.inode) {
                if (h.isShared && may()) {
                    excuse(Excuse.SCRATCH_FILE_STAYS);
                } else {
                    names[name] = -1;
                }
            }
        }
    }

    void onName(FileCall step, Outcome outcome) {
        int name = step.name();
        int inode = names[name];
        boolean exclusive = step.options().contains(CREATE_NEW);
        boolean isPromised = !unborn(step.fs(), name).isEmpty();
        boolean fails = switch (step.op()) {
            case OPEN -> exclusive ? inode >= 0 : inode < 0 && !step.options().contains(CREATE);
            case MOVE, COPY -> inode < 0 || (step.number() == 0 && names[step.to()] >= 0);
            case DELETE -> inode < 0 && !isPromised && !(isReserved(name) && may());
            case CHMOD, TOUCH -> inode < 0 && !isPromised;
            default -> false;
        };
        if (outcome.failure != null) {
            boolean isTaken = outcome.failure instanceof FileAlreadyExistsException
                    && isReserved(step.op() == Op.OPEN ? name : step.to());
            refusals += fails || isTaken ? 0 : 1;
            return;
        }
        require(!fails);
        List<Handle> writers = own(step.fs(), name).stream()
                .filter(h -> h.inode == inode || h.inode < 0)
                .toList();
        switch (step.op()) {
            case OPEN -> open(step);
            case MOVE -> {
                overtakeUnborn(name);
                handles.values().forEach(h -> h.isShared |= h.inode == inode && !writers.contains(h));
                inodes.set(inode, get(inode).moved());
                replace(step.fs(), step.to(), inode);
                names[name] = -1;
                for (Handle h : writers) {
                    boolean isOvertaken = h.inode < 0 || (h.whole && get(inode).timeAt > h.openedAt);
                    if (!isOvertaken || may()) {
                        h.name = step.to();
                    }
                }
            }
            case COPY -> {
                for (Handle h : writers) {
                    boolean isPrivate = h.whole || h.inode < 0 || h.has(DELETE_ON_CLOSE) || h.open.api() == Api.STREAM;
                    if (h.dirty && isPrivate) {
                        excuse(Excuse.COPY_MISSES_OWN_WRITES);
                    }
                    h.isDoomed |= h.dirty && !isPrivate;
                    h.missedByCopy = !h.over("").isEmpty();
                }
                Inode copy = get(inode).moved().withTime(step.number() == 2 ? get(inode).time : 0, now);
                replace(step.fs(), step.to(), add(copy.mode < 0 ? copy : copy.withMode(copy.mode, now)));
            }
            case DELETE -> {
                unborn(step.fs(), name).stream().filter(h -> !h.has(APPEND)).forEach(h -> h.inode = add(Inode.EMPTY));
                overtakeUnborn(name);
                names[name] = -1;
            }
            case CHMOD -> {
                if (inode >= 0) {
                    inodes.set(inode, get(inode).withMode(step.number(), now));
                }
                writers.forEach(h -> {
                    h.mode = step.number();
                    h.modeAt = now;
                });
            }
            case TOUCH -> {
                if (inode >= 0) {
                    inodes.set(inode, get(inode).withTime(step.number() + 1, now));
                }
                writers.forEach(h -> h.time = step.number() + 1);
            }
            default -> {
                if (inode < 0 || step.op() == Op.PUT) {
                    names[name] = add(Inode.EMPTY);
                }
                if (step.op() == Op.PUT) {
                    overtakeUnborn(name);
                }
                share(names[name], null);
                boolean whole = step.op() != Op.APPEND_FILE;
                inodes.set(
                        names[name],
                        get(names[name]).withBytes((whole ? "" : get(inode).bytes) + step.text(), whole, now));
            }
        }
    }

    void replace(int fs, int name, int inode) {
        for (Handle h : unborn(fs, name)) {
            if (may()) {
                h.inode = add(Inode.EMPTY);
            }
        }
        overtakeUnborn(name);
        names[name] = inode;
    }

    void open(FileCall step) {
        Handle h = new Handle(step);
        if (h.has(CREATE_NEW)) {
            overtakeUnborn(step.name());
        }
        handles.put(step.slot(), h);
        h.name = step.name();
        h.inode = names[h.name];
        h.openedAt = now;
        h.wroteAt = now;
        h.whole = h.has(TRUNCATE_EXISTING) && !h.has(CREATE_NEW);
        h.dirty = h.whole || h.inode < 0;
        boolean createsWhole = h.whole && h.inode < 0;
        if (h.dirty && may()) {
            store(h);
            h.whole = createsWhole && may();
        }
        if (h.has(DELETE_ON_CLOSE) && may()) {
            names[h.name] = -1;
        }
    }
}
