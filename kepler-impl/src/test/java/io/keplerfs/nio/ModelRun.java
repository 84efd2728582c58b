package io.keplerfs.nio;

import static io.keplerfs.nio.FileCall.COPIES;
import static io.keplerfs.nio.FileCall.MODES;
import static io.keplerfs.nio.FileCall.MOVES;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.collect.Streams;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.FileCall.Api;
import io.keplerfs.nio.FileCall.Op;
import io.keplerfs.nio.OpenFilesModel.Outcome;
import io.keplerfs.nio.OpenFilesModel.Seen;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes one sequence of calls on one thread. After each call, it compares content, permissions and time of every name with the model.
 *
 * <p>In a run with overlaps, a call on a name happens within the store before it: after its lookups, and before its request.
 */
final class ModelRun {
    private static final AtomicLong RUNS = new AtomicLong();

    /** More than a sequence writes. */
    private static final int MOST_BYTES = 1000;

    private static final Set<String> STORES = Set.of("put", "join", "append");

    private final String directory = "run" + RUNS.incrementAndGet();
    private final AtomicLong nanos = new AtomicLong();
    private final @Nullable Bucket bucket;
    private final List<Path> roots;
    private final boolean overlaps;
    private final Map<Integer, Closeable> open = new HashMap<>();
    private final Map<Integer, FileCall> opens = new HashMap<>();
    private final Map<FileInfo, Seen> known = new HashMap<>();

    /** The call that happens before the next write of content. */
    private @Nullable FileCall rival;

    private @Nullable Outcome ofRival;

    /** @param best the world with the fewest excuses and refusals. Empty if none fits, so that a result is silently wrong */
    record Result(List<FileCall> ran, Optional<OpenFilesModel> best, String story) {}

    ModelRun(Bucket bucket, boolean overlaps) {
        this.bucket = bucket;
        this.overlaps = overlaps;
        Intercepted network = (name, arguments, call) -> {
            FileCall due = rival;
            if (due != null && STORES.contains(name)) {
                rival = null;
                ofRival = attempt(due);
            }
            return call.run();
        };
        roots = IntStream.range(0, 4)
                .mapToObj(seed -> new VirtualEnvironment(4 * RUNS.get() + seed, nanos)
                        .fileSystem(overlaps ? network.wrapInner(bucket) : bucket)
                        .getPath("/", directory))
                .toList();
    }

    ModelRun(Path disk) {
        bucket = null;
        overlaps = false;
        roots = Collections.nCopies(4, disk.resolve(directory));
    }

    Result judge(List<FileCall> steps) {
        try {
            Files.createDirectory(roots.get(0));
            return makeCalls(steps);
        } catch (IOException noVerdict) {
            throw new UncheckedIOException(noVerdict);
        } finally {
            open.values().forEach(ModelRun::closeQuietly);
            if (bucket != null) {
                roots.forEach(root -> closeQuietly(root.getFileSystem()));
            }
        }
    }

    private Result makeCalls(List<FileCall> steps) throws IOException {
        List<OpenFilesModel> worlds = List.of(new OpenFilesModel());
        List<FileCall> ran = new ArrayList<>();
        StringBuilder story = new StringBuilder();
        for (int at = 0; at < steps.size(); at++) {
            FileCall step = steps.get(at);
            if (!applies(step)) {
                continue;
            }
            ran.add(step);
            rival = at + 1 < steps.size() && mayOverlap(step, steps.get(at + 1)) ? steps.get(at + 1) : null;
            ofRival = null;
            Outcome outcome = attempt(step);
            rival = null;
            Outcome within = ofRival;
            story.append("%n%s -> %s".formatted(step, outcome));
            Stream<OpenFilesModel> possible = after(worlds.stream(), step, outcome);
            if (within != null) {
                FileCall other = steps.get(++at);
                ran.add(other);
                worlds.forEach(world -> world.noteLookup(step));
                story.append(", and within it %s -> %s".formatted(other, within));
                List<OpenFilesModel> rivalLast = after(possible, other, within).toList();
                // An appender cuts its draft at once, and stores the rest of it in a second step.
                FileCall store =
                        new FileCall(Op.FORCE, step.fs(), step.slot(), 0, 0, 0, "", step.api(), step.options());
                possible = Streams.concat(
                        rivalLast.stream(),
                        step.op() == Op.TRUNCATE && outcome.failure() == null
                                ? after(rivalLast.stream(), store, outcome)
                                : Stream.empty(),
                        after(after(worlds.stream(), other, within), step, outcome));
            }
            List<Seen> seen = List.of(look(0), look(1), look(2));
            story.append(' ').append(seen);
            List<OpenFilesModel> next = possible.sorted(Comparator.comparingInt(OpenFilesModel::cost))
                    .toList();
            Set<Object> distinct = new HashSet<>();
            worlds = next.stream()
                    .filter(w -> w.visible().equals(seen) && distinct.add(w.key()))
                    .toList();
            if (worlds.isEmpty()) {
                story.append(", but the model allows ")
                        .append(next.stream()
                                .map(OpenFilesModel::visible)
                                .distinct()
                                .toList());
                break;
            }
        }
        return new Result(ran, worlds.stream().findFirst(), story.toString());
    }

    private static Stream<OpenFilesModel> after(Stream<OpenFilesModel> worlds, FileCall step, Outcome outcome) {
        return worlds.flatMap(world -> world.after(step, outcome).stream());
    }

    /** The model takes each call for one step. On a disk, a write of a whole file is one only for its permissions. */
    private boolean mayOverlap(FileCall step, FileCall next) {
        if (!overlaps || next.usesHandle() || next.op() == Op.OPEN || next.op() == Op.STALL) {
            return false;
        } else if (step.usesHandle()) {
            return opens.get(step.slot()).fs() != next.fs();
        }
        return step.op() == Op.WRITE_FILE && next.op() == Op.CHMOD && step.fs() != next.fs();
    }

    private static void closeQuietly(Closeable any) {
        try {
            any.close();
        } catch (IOException reportedBefore) {
            // The call that has failed was judged.
        }
    }

    private boolean applies(FileCall step) {
        if (!step.usesHandle()) {
            return step.op() != Op.OPEN || !open.containsKey(step.slot());
        }
        FileCall how = opens.get(step.slot());
        return open.containsKey(step.slot())
                && switch (step.op()) {
                    case WRITE -> how.options().contains(WRITE);
                    case TRUNCATE -> how.options().contains(WRITE) && how.api() != Api.STREAM;
                    case FORCE -> how.api() == Api.FILE_CHANNEL;
                    case READ -> how.options().contains(READ);
                    default -> true;
                };
    }

    private Outcome attempt(FileCall step) throws IOException {
        try {
            return new Outcome(null, call(step));
        } catch (UnavailableException | IndeterminateException noVerdict) {
            throw noVerdict;
        } catch (IOException failure) {
            if (step.usesHandle() && step.op() != Op.READ && open.containsKey(step.slot())) {
                closeQuietly(open.remove(step.slot()));
            }
            return new Outcome(failure, "");
        }
    }

    private String call(FileCall step) throws IOException {
        Path root = roots.get(step.fs());
        Path file = root.resolve("f" + step.name());
        Path to = root.resolve("f" + step.to());
        byte[] bytes = step.text().getBytes(ISO_8859_1);
        SeekableByteChannel channel = open.get(step.slot()) instanceof SeekableByteChannel seekable ? seekable : null;
        switch (step.op()) {
            case OPEN -> {
                open.put(
                        step.slot(),
                        step.api() == Api.STREAM
                                ? Files.newOutputStream(file, step.options().toArray(OpenOption[]::new))
                                : step.api() == Api.BYTE_CHANNEL
                                        ? Files.newByteChannel(file, step.options())
                                        : FileChannel.open(file, step.options()));
                opens.put(step.slot(), step);
            }
            case WRITE -> {
                if (channel == null) {
                    ((OutputStream) open.get(step.slot())).write(bytes);
                } else {
                    (step.number() < 0 ? channel : channel.position(step.number())).write(ByteBuffer.wrap(bytes));
                }
            }
            case TRUNCATE -> channel.truncate(step.number());
            case FORCE -> ((FileChannel) channel).force(true);
            case READ -> {
                long position = channel.position();
                try {
                    // Newer JDKs would ask for the size in readAllBytes, after which a truncation to it cuts nothing.
                    ByteBuffer all = ByteBuffer.allocate(MOST_BYTES);
                    channel.position(0).read(all);
                    return text(Arrays.copyOf(all.array(), all.position()));
                } finally {
                    channel.position(position);
                }
            }
            case CLOSE -> open.remove(step.slot()).close();
            case MOVE -> Files.move(file, to, MOVES.get(step.number()).toArray(CopyOption[]::new));
            case COPY -> {
                Files.copy(file, to, COPIES.get(step.number()).toArray(CopyOption[]::new));
                // This undoes the umask.
                if (bucket == null) {
                    Files.setPosixFilePermissions(to, Files.getPosixFilePermissions(file));
                }
            }
            case STALL -> nanos.addAndGet(Duration.ofSeconds(2).toNanos());
            case DELETE -> Files.delete(file);
            case CHMOD ->
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(MODES.get(step.number())));
            case TOUCH -> Files.setLastModifiedTime(file, FileTime.fromMillis(1000L * (step.number() + 1)));
            case WRITE_FILE -> Files.write(file, bytes);
            case APPEND_FILE -> Files.write(file, bytes, CREATE, APPEND);
            case PUT -> {
                if (bucket == null) {
                    Files.move(Files.write(root.resolve("put"), bytes), file, ATOMIC_MOVE);
                } else {
                    bucket.put(directory + "/f" + step.name(), bytes);
                }
            }
        }
        return "";
    }

    private static String text(byte[] bytes) {
        return new String(bytes, ISO_8859_1).replace('\0', '.');
    }

    /** Looks through a file system that makes no other calls. */
    private Seen look(int name) throws IOException {
        Path file = roots.get(3).resolve("f" + name);
        FileInfo version =
                bucket == null ? null : bucket.find(directory + "/f" + name).orElse(null);
        if (bucket == null ? Files.notExists(file) : version == null) {
            return Seen.MISSING;
        }
        if (version == null || !known.containsKey(version)) {
            PosixFileAttributes found = Files.readAttributes(file, PosixFileAttributes.class);
            long seconds = found.lastModifiedTime().toMillis() / 1000;
            known.put(
                    version,
                    new Seen(
                            text(Files.readAllBytes(file)),
                            MODES.indexOf(PosixFilePermissions.toString(found.permissions())),
                            seconds < 9 ? (int) seconds : 0));
        }
        return known.get(version);
    }
}
