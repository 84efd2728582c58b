package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes random calls in a real directory and in a bucket, and fails at the first result, exception or file that differs. Wherever it leaves
 * a call out or bends a result, it names the {@link AllowedDifference}.
 */
final class RandomCalls {
    private static final List<String> NAMES = List.of("a", "b", "c.txt", "d", "d/a", "d/e", "d/e/a");
    private static final List<OpenOption> OPTIONS = List.of(
            READ, READ, WRITE, WRITE, WRITE, CREATE, CREATE, CREATE, CREATE_NEW, TRUNCATE_EXISTING, APPEND, SYNC);
    private static final int MOST_OPEN = 3;
    private static final long YEAR_2001_MILLIS = 1_000_000_000_000L;

    /** How often each call has succeeded. */
    final Map<String, Integer> successes = new TreeMap<>();

    private final Random random;
    private final Path disk;
    private final Path bucket;
    private final List<Handle> handles = new ArrayList<>();
    private final List<String> story = new ArrayList<>();

    /** The same channel on both sides. Its name is null once its file is deleted. */
    private static final class Handle {
        @Nullable
        String name;

        final FileChannel onDisk;
        final FileChannel inBucket;
        final Set<OpenOption> options;

        Handle(String name, FileChannel onDisk, FileChannel inBucket, Set<OpenOption> options) {
            this.name = name;
            this.onDisk = onDisk;
            this.inBucket = inBucket;
            this.options = options;
        }
    }

    private interface Call<T> extends SampleTree.Use<T, Object> {}

    RandomCalls(long seed, Path disk, Path bucket) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.disk = disk;
        this.bucket = bucket;
    }

    void run(int steps) throws IOException {
        try {
            for (int step = 0; step < steps; step++) {
                if (!handles.isEmpty() && random.nextInt(5) < 3) {
                    useChannel(pick(handles));
                } else {
                    usePath(pick(NAMES), pick(NAMES));
                }
            }
        } finally {
            for (Handle handle : handles) {
                handle.onDisk.close();
                handle.inBucket.close();
            }
        }
        handles.clear();
        compare("describe all", disk, bucket, RandomCalls::describeTree);
    }

    private void usePath(String name, String other) throws IOException {
        if (allowed(AllowedDifference.BELOW_A_FILE, isBelowFile(name) || isBelowFile(other))) {
            return;
        }
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> open(name);
            case 3 -> writeWhole(name);
            case 4 -> useByteChannel(name);
            case 5 -> onPath("mkdir " + name, root -> Files.createDirectory(root.resolve(name)) != null);
            case 6 -> delete(name);
            case 7, 8 -> move(name, other);
            case 9 -> copy(name, other);
            case 10 -> setAttribute(name);
            default -> {
                forceAll(AllowedDifference.UNSTORED_WRITES);
                onPath("describe all", RandomCalls::describeTree);
            }
        }
    }

    private void open(String name) throws IOException {
        Set<OpenOption> options = someOptions();
        if (handles.size() == MOST_OPEN
                || allowed(AllowedDifference.SECOND_WRITER, isOpen(name))
                || isDirectory(name)) {
            return;
        }
        List<FileChannel> opened = new ArrayList<>();
        if (onPath("open " + name + " " + options, root -> opened.add(FileChannel.open(root.resolve(name), options)))) {
            handles.add(new Handle(name, opened.get(0), opened.get(1), options));
        }
    }

    private Set<OpenOption> someOptions() {
        Set<OpenOption> options = new LinkedHashSet<>();
        for (int count = 1 + random.nextInt(6); count > 0; count--) {
            options.add(pick(OPTIONS));
        }
        return options;
    }

    private void writeWhole(String name) {
        byte[] content = someBytes();
        OpenOption[] options =
                random.nextBoolean() ? new OpenOption[0] : someOptions().toArray(OpenOption[]::new);
        if (!allowed(AllowedDifference.SECOND_WRITER, isOpen(name))) {
            onPath(
                    "write-whole " + name + " " + content.length + " " + List.of(options),
                    root -> Files.write(root.resolve(name), content, options) != null);
        }
    }

    private void useByteChannel(String name) {
        Set<OpenOption> options = someOptions();
        if (random.nextInt(6) == 0) {
            options.add(DELETE_ON_CLOSE);
        }
        byte[] content = someBytes();
        long position = someOffset();
        long size = someOffset();
        if (allowed(AllowedDifference.SECOND_WRITER, isOpen(name)) || isDirectory(name)) {
            return;
        }
        onPath(
                "byte-channel " + name + " " + options + " " + content.length + " at " + position + " to " + size,
                root -> SampleTree.with(Files.newByteChannel(root.resolve(name), options), channel -> {
                    channel.write(ByteBuffer.wrap(content));
                    channel.position(position).write(ByteBuffer.wrap(content));
                    return channel.truncate(size).size();
                }));
    }

    private void delete(String name) {
        boolean isRead = handles.stream().anyMatch(handle -> name.equals(handle.name) && handle.options.contains(READ));
        if (!allowed(
                        AllowedDifference.REPLACED_WHILE_OPEN,
                        isRead
                                && Files.isRegularFile(disk.resolve(name))
                                && disk.resolve(name).toFile().length() > 0)
                && onPath("delete " + name, root -> Files.deleteIfExists(root.resolve(name)))) {
            rename(name, null);
        }
    }

    private void move(String from, String to) {
        CopyOption[] options = pick(List.of(
                new CopyOption[0],
                new CopyOption[] {REPLACE_EXISTING},
                new CopyOption[] {ATOMIC_MOVE},
                new CopyOption[] {ATOMIC_MOVE}));
        boolean hasEntries = isDirectory(from) && disk.resolve(from).toFile().list().length > 0;
        if (allowed(
                        AllowedDifference.DIRECTORY_WITH_ENTRIES,
                        hasEntries || (isDirectory(from) && to.startsWith(from + "/")))
                || allowed(
                        AllowedDifference.ATOMIC_MOVE_OF_DIRECTORY,
                        isDirectory(from) && List.of(options).contains(ATOMIC_MOVE))
                || allowed(AllowedDifference.SECOND_WRITER, isOpen(to))) {
            return;
        }
        String call = (List.of(options).contains(ATOMIC_MOVE) ? "atomic-move " : "move ") + from + " " + to + " "
                + List.of(options);
        if (onPath(call, root -> Files.move(root.resolve(from), root.resolve(to), options) != null)) {
            rename(from, to);
        }
    }

    private void rename(String from, @Nullable String to) {
        handles.stream().filter(handle -> from.equals(handle.name)).forEach(handle -> handle.name = to);
    }

    private void copy(String from, String to) throws IOException {
        CopyOption[] options = Stream.of(REPLACE_EXISTING, COPY_ATTRIBUTES)
                .filter(option -> random.nextBoolean())
                .toArray(CopyOption[]::new);
        if (!allowed(AllowedDifference.SECOND_WRITER, isOpen(to))) {
            forceAll(AllowedDifference.UNSTORED_WRITES);
            onPath(
                    "copy " + from + " " + to + " " + List.of(options),
                    root -> Files.copy(root.resolve(from), root.resolve(to), options) != null);
        }
    }

    private void setAttribute(String name) {
        boolean isTime = random.nextBoolean();
        // Only permissions that let the owner do everything.
        Object value = allowed(AllowedDifference.PERMISSIONS_NOT_ENFORCED, !isTime)
                ? PosixFilePermissions.fromString(pick(List.of("rwx------", "rwxr-x---")))
                : FileTime.fromMillis(YEAR_2001_MILLIS - 1000L * random.nextInt(1_000_000));
        String attribute = isTime ? "lastModifiedTime" : "posix:permissions";
        onPath("set " + name + " " + value, root -> Files.setAttribute(root.resolve(name), attribute, value) != null);
    }

    private void useChannel(Handle handle) {
        byte[] content = someBytes();
        long offset = someOffset();
        int length = content.length;
        String at = " " + handle.name + " " + length + " at " + offset;
        switch (random.nextInt(12)) {
            case 0, 1 -> onChannel("write" + at, handle, channel -> channel.write(ByteBuffer.wrap(content)));
            case 2 -> onChannel("write-at" + at, handle, channel -> channel.write(ByteBuffer.wrap(content), offset));
            case 3 -> onChannel("read" + at, handle, channel -> read(length, channel::read));
            case 4 ->
                onChannel("read-at" + at, handle, channel -> read(length, target -> channel.read(target, offset)));
            case 5 ->
                onChannel(
                        "seek" + at, handle, channel -> channel.position(offset).position());
            case 6 ->
                onChannel(
                        "truncate" + at,
                        handle,
                        channel -> channel.truncate(offset).size());
            case 7 -> onChannel("force" + at, handle, RandomCalls::force);
            case 8 ->
                onChannel("transfer-to" + at, handle, channel -> {
                    ByteArrayOutputStream out = new ByteArrayOutputStream();
                    return channel.transferTo(offset, length, Channels.newChannel(out)) + " "
                            + Arrays.hashCode(out.toByteArray());
                });
            case 9 ->
                onChannel(
                        "transfer-from" + at,
                        handle,
                        channel -> channel.transferFrom(
                                Channels.newChannel(new ByteArrayInputStream(content)), offset, length + 1));
            case 10 ->
                onChannel("gather-and-scatter" + at, handle, channel -> {
                    long written = channel.write(new ByteBuffer[] {ByteBuffer.wrap(content), ByteBuffer.allocate(3)});
                    ByteBuffer[] targets = {ByteBuffer.allocate(2), ByteBuffer.allocate(length)};
                    return written + " " + channel.position(offset).read(targets) + " "
                            + Arrays.hashCode(targets[1].array());
                });
            default -> {
                handles.remove(handle);
                onChannel("close" + at, handle, channel -> {
                    channel.close();
                    return channel.isOpen();
                });
            }
        }
        onChannel("size-and-position", handle, channel -> channel.size() + " " + channel.position());
    }

    private static Object read(int length, Call<ByteBuffer> read) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(length);
        return read.of(target) + " " + target.position() + " " + Arrays.hashCode(target.array());
    }

    private static Object force(FileChannel channel) throws IOException {
        channel.force(false);
        return true;
    }

    private void forceAll(AllowedDifference unusedReason) throws IOException {
        for (Handle handle : handles) {
            handle.inBucket.force(false);
        }
    }

    private static Object describeTree(Path root) throws IOException {
        Map<String, String> all = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root).skip(1)) {
            for (Path path : (Iterable<Path>) paths::iterator) {
                PosixFileAttributes found = Files.readAttributes(path, PosixFileAttributes.class);
                String permissions = PosixFilePermissions.toString(found.permissions());
                long millis = found.lastModifiedTime().toMillis();
                all.put(
                        root.relativize(path).toString(),
                        (permissions.matches("rwx.*---") ? permissions : "default permissions") + " "
                                + (allowed(AllowedDifference.TIMES, found.isDirectory())
                                        ? "directory"
                                        : (millis <= YEAR_2001_MILLIS ? millis : "recent") + " " + found.size() + " "
                                                + Arrays.hashCode(Files.readAllBytes(path))));
            }
        }
        return all;
    }

    private static boolean allowed(AllowedDifference unusedReason, boolean applies) {
        return applies;
    }

    private boolean isOpen(String name) {
        return handles.stream().anyMatch(handle -> name.equals(handle.name));
    }

    private boolean isDirectory(String name) {
        return Files.isDirectory(disk.resolve(name));
    }

    private boolean isBelowFile(String name) {
        return NAMES.stream()
                .anyMatch(above -> name.startsWith(above + "/") && Files.isRegularFile(disk.resolve(above)));
    }

    private boolean onPath(String name, Call<Path> call) {
        return compare(name, disk, bucket, call);
    }

    private void onChannel(String name, Handle handle, Call<FileChannel> call) {
        compare(name, handle.onDisk, handle.inBucket, call);
    }

    /** Returns whether the call has succeeded. */
    private <T> boolean compare(String name, T onDisk, T inBucket, Call<T> call) {
        Object expected = outcome(onDisk, call);
        Object found = outcome(inBucket, call);
        story.add(name + " -> " + expected);
        if (!withoutMessage(found).equals(withoutMessage(expected))) {
            throw new AssertionError(
                    String.join("\n", story) + "\nbut in the bucket: " + found,
                    found instanceof Throwable cause ? cause : null);
        }
        boolean succeeded = !(expected instanceof Throwable);
        successes.merge(name.replaceAll(" .*", ""), succeeded ? 1 : 0, Integer::sum);
        return succeeded;
    }

    private static <T> Object outcome(T subject, Call<T> call) {
        try {
            return call.of(subject);
        } catch (IOException | RuntimeException failure) {
            return failure;
        }
    }

    private static Object withoutMessage(Object outcome) {
        return outcome instanceof Throwable ? outcome.getClass() : outcome;
    }

    private byte[] someBytes() {
        byte[] bytes = new byte[(int) someOffset()];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Small, at the edge of a block, or large enough for unchanged ranges to be joined. */
    private long someOffset() {
        return switch (random.nextInt(4)) {
            case 0, 1 -> random.nextInt(20);
            case 2 -> (1 + random.nextInt(5)) * (64 << 10) - 1 + random.nextInt(3);
            default -> random.nextInt(500_000);
        };
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
