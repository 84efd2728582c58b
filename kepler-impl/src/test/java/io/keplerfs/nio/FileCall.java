package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SPARSE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.nio.file.CopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * One call in a sequence by which several file systems compete for three names.
 *
 * @param fs the number of the file system
 * @param slot the number of the channel or stream
 * @param to the target of a move or a copy
 * @param number an offset, a size, a time, or an index into one of the lists
 */
record FileCall(
        Op op, int fs, int slot, int name, int to, int number, String text, Api api, Set<StandardOpenOption> options) {
    static final int NAMES = 3;
    static final List<String> MODES = List.of("rw-------", "rw-rw----", "rwx------");
    static final List<List<CopyOption>> MOVES = List.of(List.of(), List.of(REPLACE_EXISTING), List.of(ATOMIC_MOVE));
    static final List<List<CopyOption>> COPIES =
            List.of(List.of(), List.of(REPLACE_EXISTING), List.of(REPLACE_EXISTING, COPY_ATTRIBUTES));

    private static final int SLOTS = 4;

    enum Op {
        OPEN(16),
        WRITE(24),
        TRUNCATE(9),
        FORCE(6),
        READ(2),
        CLOSE(9),
        MOVE(8),
        COPY(4),
        DELETE(4),
        CHMOD(5),
        TOUCH(3),
        WRITE_FILE(4),
        APPEND_FILE(5),
        PUT(1),
        /** Lets so much time pass that all open writers count as stalled. */
        STALL(0);

        private final int percent;

        Op(int percent) {
            this.percent = percent;
        }
    }

    enum Api {
        FILE_CHANNEL,
        BYTE_CHANNEL,
        STREAM
    }

    boolean usesHandle() {
        return op != Op.OPEN && op.compareTo(Op.CLOSE) <= 0;
    }

    @Override
    public String toString() {
        String call = (usesHandle() ? "h" + slot : "" + (char) ('A' + fs)) + "." + op;
        String file = "f" + name;
        return switch (op) {
            case OPEN -> "h" + slot + "=" + call + "(" + file + " " + api + " " + options + ")";
            case WRITE -> call + "(" + text + (number < 0 ? "" : " at " + number) + ")";
            case TRUNCATE -> call + "(" + number + ")";
            case FORCE, READ, CLOSE -> call;
            case MOVE, COPY -> call + "(" + file + " f" + to + " " + (op == Op.MOVE ? MOVES : COPIES).get(number) + ")";
            case STALL -> "STALL";
            case DELETE -> call + "(" + file + ")";
            case CHMOD -> call + "(" + file + " " + MODES.get(number) + ")";
            case TOUCH -> call + "(" + file + " " + (number + 1) + ")";
            default -> call + "(" + file + " " + text + ")";
        };
    }

    static List<FileCall> draw(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int systems = 2 + random.nextInt(2);
        List<FileCall> steps = new ArrayList<>();
        Set<Integer> open = new TreeSet<>();
        int length = 8 + random.nextInt(17);
        while (steps.size() < length) {
            Op op = steps.isEmpty() && random.nextInt(3) == 0 ? Op.WRITE_FILE : drawOp(random);
            int slot = op == Op.OPEN || open.isEmpty()
                    ? random.nextInt(SLOTS)
                    : List.copyOf(open).get(random.nextInt(open.size()));
            int name = random.nextInt(3) > 0 ? 0 : random.nextInt(NAMES);
            Api api = Api.values()[Math.max(0, random.nextInt(4) - 1)];
            int number = switch (op) {
                case WRITE -> Math.max(-1, random.nextInt(14) - 7);
                case TRUNCATE -> Math.max(0, random.nextInt(8) - 2);
                default -> random.nextInt(3);
            };
            String text = ("" + (char) ('a' + steps.size())).repeat(1 + random.nextInt(4));
            FileCall step = new FileCall(
                    op,
                    random.nextInt(systems),
                    slot,
                    name,
                    (name + 1 + random.nextInt(NAMES - 1)) % NAMES,
                    number,
                    text,
                    api,
                    drawOptions(random, api));
            if (op == Op.OPEN
                    ? open.add(slot)
                    : op == Op.CLOSE ? open.remove(slot) : !step.usesHandle() || open.contains(slot)) {
                steps.add(step);
            }
        }
        open.forEach(slot -> steps.add(new FileCall(Op.CLOSE, 0, slot, 0, 0, 0, "", Api.STREAM, Set.of())));
        if (random.nextInt(3) == 0) {
            addStalledUpload(steps, random, systems);
        }
        return steps;
    }

    private static Op drawOp(SplittableRandom random) {
        return Stream.of(Op.values())
                .flatMap(op -> Collections.nCopies(op.percent, op).stream())
                .toList()
                .get(random.nextInt(100));
    }

    private static Set<StandardOpenOption> drawOptions(SplittableRandom random, Api api) {
        Set<StandardOpenOption> options = EnumSet.of(WRITE);
        options.add(List.of(WRITE, APPEND, TRUNCATE_EXISTING).get(random.nextInt(3)));
        options.add(List.of(WRITE, CREATE, CREATE, CREATE, CREATE, CREATE_NEW).get(random.nextInt(6)));
        if (api != Api.STREAM && !options.contains(APPEND) && random.nextInt(3) == 0) {
            options.add(READ);
        }
        if (random.nextInt(5) == 0) {
            options.add(List.of(SYNC, DSYNC, SPARSE, DELETE_ON_CLOSE).get(random.nextInt(4)));
        }
        if (api != Api.STREAM && random.nextInt(20) == 0) {
            options = EnumSet.of(READ);
        }
        return options;
    }

    /** Mixes in an upload that stops halfway, and a second writer that is mostly its retry. */
    private static void addStalledUpload(List<FileCall> steps, SplittableRandom random, int systems) {
        int name = random.nextInt(NAMES);
        Api api = Api.values()[random.nextInt(3)];
        Set<StandardOpenOption> options = EnumSet.of(WRITE, CREATE, random.nextInt(5) > 0 ? TRUNCATE_EXISTING : WRITE);
        String second = List.of("XYZZZ", "XYZZZ", "XZZZZ", "X").get(random.nextInt(4));
        int at = 0;
        for (Op op : List.of(Op.OPEN, Op.WRITE, Op.STALL, random.nextInt(4) > 0 ? Op.WRITE_FILE : Op.PUT, Op.CLOSE)) {
            at += random.nextInt(steps.size() - at + 1);
            steps.add(
                    at++,
                    new FileCall(
                            op,
                            random.nextInt(systems),
                            SLOTS,
                            name,
                            0,
                            -1,
                            op == Op.WRITE ? "XY" : second,
                            api,
                            options));
        }
    }

    /** The calls that shrinking tries in the place of this one. */
    List<FileCall> simpler() {
        List<FileCall> all = new ArrayList<>();
        if (op == Op.OPEN) {
            for (StandardOpenOption option : options) {
                Set<StandardOpenOption> fewer = EnumSet.copyOf(options);
                if (option != WRITE && fewer.remove(option) && !fewer.isEmpty()) {
                    all.add(new FileCall(op, fs, slot, name, to, number, text, api, fewer));
                }
            }
        }
        if (!usesHandle() && op != Op.WRITE_FILE) {
            all.add(new FileCall(
                    Op.WRITE_FILE, fs, 0, op == Op.COPY || op == Op.MOVE ? to : name, 0, 0, text, api, options));
        }
        return all;
    }
}
