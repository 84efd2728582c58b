package io.keplerfs.sim.paths;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.sim.paths.Call.Kind;
import io.keplerfs.sim.paths.Call.Outcome;
import io.keplerfs.sim.paths.DirectoryModel.Rule;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes random calls through a file system of its own. The open and the close of a channel are two calls, with a pause between them. */
final class PathCaller extends Caller {
    /** A lease ends after 16.5 seconds of silence, and a caller looks once a second. */
    private static final int TAKES_OVER_WITHIN_SECONDS = 18;

    enum Job {
        CREATE_NEW,
        WRITE,
        OVERWRITE,
        APPEND,
        TRUNCATE,
        MOVE,
        ATOMIC_MOVE,
        DELETE,
        DELETE_ON_CLOSE,
        LIST,
        READ,
        CREATE_DIRECTORIES,
        DELETE_DIRECTORY,
        MOVE_DIRECTORY,
        LOCK
    }

    private final Path root;

    /** The same directory in a second file system of the process. */
    private final Path twin;

    private @Nullable SeekableByteChannel channel;
    private @Nullable FileLock lock;

    private interface Use {
        void of(SeekableByteChannel channel) throws IOException;
    }

    PathCaller(String name, Round round, CallerProcess process, SplittableRandom random) {
        super(name, round, process, random);
        root = process.fileSystem(process.bucket).getPath("/" + round.directory);
        twin = process.fileSystem(process.bucket).getPath("/" + round.directory);
    }

    @Override
    void act() {
        String file = anyOf(round.files);
        String directory = anyOf(round.directories);
        switch (anyOf(round.jobs)) {
            case CREATE_NEW -> createSomehow(file);
            case WRITE -> write(file);
            case OVERWRITE -> overwrite(file);
            case APPEND -> append(file, random.nextInt(4) > 0);
            case TRUNCATE -> truncate(file, random.nextInt(8));
            case MOVE -> move(file, random.nextBoolean() ? List.of(REPLACE_EXISTING) : List.of());
            case ATOMIC_MOVE -> move(file, List.of(ATOMIC_MOVE));
            case DELETE -> delete(file);
            case DELETE_ON_CLOSE -> readOpen(file, true);
            case LIST -> list(random.nextBoolean() ? directory : ModelState.parentOf(file));
            case READ -> readSomehow(file, directory);
            case CREATE_DIRECTORIES -> createDirectory(directory, random.nextInt(3) > 0);
            case DELETE_DIRECTORY -> deleteDirectory(directory);
            case MOVE_DIRECTORY -> moveDirectory(directory);
            case LOCK -> editLocked(round.files.get(0));
        }
    }

    private Path at(String name) {
        return root.resolve(name);
    }

    // Reading

    private void readSomehow(String file, String directory) {
        switch (random.nextInt(12)) {
            case 0, 1 -> readOpen(file, false);
            case 2 -> size(file);
            case 3, 4 -> size(directory);
            case 5 ->
                record(
                        Kind.READS,
                        file,
                        "read " + file + "/below",
                        DirectoryModel::readBelowFile,
                        () -> Files.readString(at(file + "/below")));
            case 6 ->
                record(
                        Kind.READS,
                        file,
                        "read missing/../" + file,
                        DirectoryModel::readThroughMissingDirectory,
                        () -> Files.readString(at("missing/../" + file)));
            default -> read(file);
        }
    }

    Call read(String file) {
        return record(Kind.READS, file, "read " + file, DirectoryModel::read, () -> Files.readString(at(file)));
    }

    private void size(String name) {
        record(Kind.READS, name, "size of " + name, DirectoryModel::size, () -> {
            BasicFileAttributes found = Files.readAttributes(at(name), BasicFileAttributes.class);
            return found.isDirectory() ? "directory" : "" + found.size();
        });
    }

    Call list(String directory) {
        return record(
                Kind.READS,
                directory,
                "list /" + directory,
                (model, call) -> model.list(call, round.entriesOf(directory)),
                () -> {
                    try (Stream<Path> entries = Files.list(at(directory))) {
                        return entries.map(entry -> root.relativize(entry).toString())
                                .sorted()
                                .collect(Collectors.joining(" "));
                    }
                });
    }

    private void readOpen(String file, boolean deletes) {
        Call open = deletes
                ? open(Kind.OTHER, file, false, DirectoryModel::open, READ, DELETE_ON_CLOSE)
                : open(Kind.READS, file, false, DirectoryModel::open, READ);
        if (open.is(Outcome.OK)) {
            readAll(open);
            close(
                    open,
                    "",
                    (model, call) -> deletes ? model.closeDeleting(open, call) : model.closeUnchanged(open),
                    unchanged -> {});
        }
    }

    private Call readAll(Call open) {
        return record(Kind.READS, open.name, "read #" + open.number, (model, call) -> model.readOpened(open), () -> {
            SeekableByteChannel source = Objects.requireNonNull(channel);
            ByteBuffer content = ByteBuffer.allocate((int) source.size());
            source.read(content);
            return UTF_8.decode(content.flip()).toString();
        });
    }

    // Writing

    private Call open(
            Kind kind,
            String file,
            boolean isFileChannel,
            BiFunction<DirectoryModel, Call, List<Rule>> rules,
            OpenOption... options) {
        Call open = change(
                kind,
                file,
                (isFileChannel ? "open a FileChannel of " : "open ") + file + " " + List.of(options),
                rules,
                () -> {
                    channel = isFileChannel
                            ? FileChannel.open(at(file), options)
                            : Files.newByteChannel(at(file), options);
                });
        if (open.is(Outcome.OK)) {
            think();
        }
        return open;
    }

    private Call close(Call open, String text, BiFunction<DirectoryModel, Call, List<Rule>> rules, Use use) {
        return change(open.kind, open.name, text + "close #" + open.number, rules, () -> {
            try (SeekableByteChannel closed = Objects.requireNonNull(channel)) {
                use.of(closed);
            }
        });
    }

    private Call writeAndClose(Call open, String content, BiFunction<DirectoryModel, Call, List<Rule>> rules) {
        return close(open, "write " + content + " and ", rules, target -> target.write(UTF_8.encode(content)));
    }

    private void createSomehow(String file) {
        if (random.nextInt(6) == 0) {
            change(
                    Kind.RESERVES,
                    file,
                    "createFile " + file,
                    (model, call) -> model.openNew(call, false),
                    () -> Files.createFile(at(file)));
        } else {
            createNew(file, random.nextInt(4) > 0);
        }
    }

    private Call createNew(String file, boolean isPlain) {
        int faults = process.faults();
        String content = round.newContent();
        Call open =
                open(Kind.RESERVES, file, !isPlain, (model, call) -> model.openNew(call, isPlain), CREATE_NEW, WRITE);
        if (open.is(Outcome.OK)) {
            holdOn(isPlain);
            open.release = writeAndClose(
                    open,
                    content,
                    (model, call) -> isPlain
                            ? model.closeNew(open, call, content)
                            : model.closeEdited(open, call, old -> content));
        }
        open.isTroubled = process.hadFaultSince(faults);
        return open;
    }

    /** Some work takes several renewals of its lease. */
    private void holdOn(boolean hasLease) {
        for (int seconds = hasLease && round.hasLongWork && random.nextInt(4) == 0 ? 20 : 0; seconds > 0; seconds--) {
            pause(Duration.ofSeconds(1));
        }
    }

    void write(String file) {
        String content = round.newContent();
        Call open = open(Kind.OTHER, file, false, DirectoryModel::openPlain, CREATE, TRUNCATE_EXISTING, WRITE);
        if (open.is(Outcome.OK)) {
            writeAndClose(open, content, (model, call) -> model.closeReplacing(open, call, content));
        }
    }

    void overwrite(String file) {
        String content = round.newContent();
        Call open = open(Kind.OTHER, file, false, DirectoryModel::openPlain, CREATE, WRITE);
        UnaryOperator<String> edit = old -> content + old.substring(Math.min(old.length(), content.length()));
        if (open.is(Outcome.OK)) {
            writeAndClose(open, content, (model, call) -> model.closeEdited(open, call, edit));
        }
    }

    private void append(String file, boolean creates) {
        String added = round.newContent();
        Call open = creates
                ? open(Kind.OTHER, file, false, DirectoryModel::openOrCreate, CREATE, APPEND)
                : open(Kind.OTHER, file, false, DirectoryModel::open, APPEND);
        if (open.is(Outcome.OK)) {
            writeAndClose(open, added, (model, call) -> model.closeAppending(open, call, added, creates));
            // Until somebody reads the file, the search must keep every order of its appends.
            read(file);
        }
    }

    private void truncate(String file, int size) {
        Call open = open(Kind.OTHER, file, true, DirectoryModel::open, WRITE);
        UnaryOperator<String> edit = old -> old.substring(0, Math.min(size, old.length()));
        if (open.is(Outcome.OK)) {
            close(
                    open,
                    "truncate to " + size + " and ",
                    (model, call) -> model.closeEdited(open, call, edit),
                    target -> target.truncate(size));
        }
    }

    // Deleting, moving and directories

    Call delete(String file) {
        return change(Kind.DELETES, file, "delete " + file, DirectoryModel::delete, () -> Files.delete(at(file)));
    }

    void move(String file, List<CopyOption> options) {
        String target =
                anyOf(round.files.stream().filter(other -> !other.equals(file)).toList());
        Path to = (round.history.calls().size() % 4 == 0 ? twin : root).resolve(target);
        Call move = change(
                Kind.MOVES,
                file,
                "move " + file + " to " + target + " " + options,
                (model, call) -> model.move(call, target, !options.isEmpty()),
                () -> Files.move(at(file), to, options.toArray(CopyOption[]::new)));
        move.target = target;
        if (move.is(Outcome.UNKNOWN)
                && !move.isTroubled
                && round.history.calls().stream().noneMatch(move::sharesTargetWith)) {
            round.fail("neither a fault nor a race explains " + move);
        }
    }

    void createDirectory(String directory, boolean withParents) {
        if (!withParents) {
            change(
                    Kind.OTHER,
                    directory,
                    "createDirectory " + directory,
                    DirectoryModel::createDirectory,
                    () -> Files.createDirectory(at(directory)));
            return;
        }
        Call call = change(
                Kind.OTHER,
                directory,
                "createDirectories " + directory,
                DirectoryModel::createDirectories,
                () -> Files.createDirectories(at(directory)));
        // The JDK may have created the parent before a failure, and takes a failed lookup for a file of that name.
        if (call.is(Outcome.REFUSED) || (call.isTroubled && !call.is(Outcome.OK))) {
            call.result = Call.Result.of(Outcome.UNKNOWN);
        }
    }

    void deleteDirectory(String directory) {
        change(
                Kind.REMOVES_DIRECTORY,
                directory,
                "delete " + directory,
                DirectoryModel::deleteDirectory,
                () -> Files.delete(at(directory)));
    }

    private void moveDirectory(String directory) {
        String target = directory.equals("f") ? "d/e" : "f";
        if (random.nextInt(4) == 0) {
            change(
                    Kind.OTHER,
                    directory,
                    "move " + directory + " atomically",
                    DirectoryModel::moveDirectoryAtomically,
                    () -> Files.move(at(directory), at(target), ATOMIC_MOVE));
        } else {
            change(
                    Kind.REMOVES_DIRECTORY,
                    directory,
                    "move " + directory + " to " + target,
                    (model, call) -> model.moveDirectory(call, target),
                    () -> Files.move(at(directory), at(target)));
        }
    }

    // Locks

    /** Locks a file, reads it, and writes it back with more content. Returns false if somebody else has kept the lock. */
    private boolean editLocked(String file) {
        Call open = open(Kind.OTHER, file, true, DirectoryModel::openOrCreate, CREATE, READ, WRITE);
        if (!open.is(Outcome.OK)) {
            return true;
        }
        boolean waits = random.nextBoolean() && !round.isOver();
        int attempts = round.isOver() || random.nextBoolean() ? TAKES_OVER_WITHIN_SECONDS : 1;
        for (int attempt = 1; ; attempt++) {
            int faults = process.faults();
            Call taking = lock(open, waits);
            FileLock taken = lock;
            if (taken != null) {
                editAndRelease(open, taking, taken);
                taking.isTroubled = process.hadFaultSince(faults);
                return true;
            } else if (!taking.is(Outcome.OK) || attempt > attempts) {
                close(open, "", (model, call) -> model.closeUnchanged(open), unchanged -> {});
                return !taking.is(Outcome.OK);
            }
            pause(Duration.ofSeconds(1));
        }
    }

    private Call lock(Call open, boolean waits) {
        FileChannel file = (FileChannel) Objects.requireNonNull(channel);
        boolean isWhole = random.nextInt(4) > 0;
        long size = isWhole ? Long.MAX_VALUE : 1;
        lock = null;
        return record(
                Kind.LOCKS,
                open.name,
                (waits ? "lock #" : "tryLock #") + open.number + (isWhole ? "" : " shared"),
                (model, call) -> model.lock(open, call, isWhole),
                () -> {
                    lock = waits ? file.lock(0, size, !isWhole) : file.tryLock(0, size, !isWhole);
                    return lock == null ? "held" : "";
                });
    }

    private void editAndRelease(Call open, Call taking, FileLock taken) {
        round.locks.put(taking, taken);
        round.locks.forEach((holder, other) -> record(
                Kind.READS,
                holder.name,
                "isValid #" + holder.number,
                (model, call) -> model.isValid(holder),
                () -> "" + other.isValid()));
        round.locks.values().removeIf(other -> !other.isValid());
        Call read = readAll(open);
        holdOn(true);
        think();
        String content = read.result.value() + round.newContent();
        boolean writes = read.is(Outcome.OK);
        boolean releases = random.nextBoolean();
        round.locks.remove(taking);
        taking.release = close(
                open,
                writes ? "write " + content + " and " : "",
                (model, call) -> model.closeLocked(open, taking, call, old -> writes ? content : old),
                target -> {
                    if (writes) {
                        target.truncate(0).write(UTF_8.encode(content));
                    }
                    if (releases) {
                        taken.release();
                    }
                });
    }

    /** Checks that no lock or reservation outlives its holder. All other callers have ended. */
    void takeOverFrom(Call holder) {
        if (!ModelState.parentOf(holder.name).isEmpty()) {
            createDirectory(ModelState.parentOf(holder.name), true);
        }
        if (holder.kind == Kind.LOCKS) {
            if (!editLocked(holder.name)) {
                round.fail("the lock of a dead process stays: " + holder);
            }
            return;
        }
        if (read(holder.name).is(Outcome.OK) && !delete(holder.name).is(Outcome.OK)) {
            return;
        }
        for (int attempt = 1;
                createNew(holder.name, true).is(Outcome.EXISTS)
                        && read(holder.name).is(Outcome.MISSING);
                attempt++) {
            if (attempt > TAKES_OVER_WITHIN_SECONDS) {
                round.fail("the reservation of a dead process stays: " + holder);
                return;
            }
            pause(Duration.ofSeconds(1));
        }
    }
}
