package io.keplerfs.sim.pool;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.Bucket;
import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.sim.pool.Call.Seen;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.CopyOption;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Changes the files of a pair through a file system of its own. */
final class PathCaller extends Caller {
    private final FileSystem files;

    PathCaller(Pool pool, FilePair pair, Connection connection) {
        super(pool, pair, Way.PATH, connection);
        Bucket bucket = connection.cluster.bucket(pair.bucket);
        // Behind a wrapper that changes nothing, a file system takes the steps of a move itself, and races with the
        // nodes.
        Intercepted unchanged = (name, arguments, call) -> call.run();
        files = connection.fileSystem(
                pair.hasWrappedPaths ? Tenant.of(bucket) : world.oneIn(3) ? unchanged.wrap(bucket) : bucket);
    }

    private Path path(int file) {
        return files.getPath("/" + pair.key(file, way));
    }

    @Override
    void change(Kind kind, int file) throws IOException {
        switch (kind) {
            case PUT -> write(kind, file, newRecord(true));
            case CONDITIONAL_PUT -> write(kind, file, newRecord(true), CREATE_NEW);
            case APPEND -> write(kind, file, newRecord(false), CREATE, APPEND);
            case PATCH, TRUNCATE -> edit(kind, file);
            case DELETE -> onPresent(kind, file, call -> Files.delete(path(file)));
            case NOTES ->
                onPresent(kind, file, call -> Files.setLastModifiedTime(path(file), FileTime.fromMillis(call.number)));
            case COPY, MOVE -> transfer(kind, file);
            default -> throw new IllegalArgumentException("a Path has no " + kind);
        }
    }

    @Override
    void appendLine(int file) {
        write(Kind.APPEND, file, newLine(), CREATE, APPEND);
    }

    private void write(Kind kind, int file, List<Integer> content, OpenOption... options) {
        record(kind, file, call -> {
            call.records = content;
            call.seen = kind == Kind.CONDITIONAL_PUT ? Seen.ABSENT : null;
            Files.write(path(file), pool.records.bytesOf(content), options);
        });
    }

    private void onPresent(Kind kind, int file, Body body) {
        record(kind, file, call -> {
            call.seen = Seen.PRESENT;
            body.run(call);
        });
    }

    private void transfer(Kind kind, int file) throws IOException {
        readPresent(file);
        List<CopyOption> options = kind == Kind.COPY
                ? List.of(REPLACE_EXISTING)
                : world.anyOf(List.of(List.of(), List.of(REPLACE_EXISTING), List.of(ATOMIC_MOVE)));
        onPresent(kind, file, call -> {
            call.transfers = true;
            call.keepsSource = kind == Kind.COPY;
            call.createsTarget = options.isEmpty();
            if (kind == Kind.COPY) {
                Files.copy(path(file), path(1 - file), options.toArray(CopyOption[]::new));
            } else {
                Files.move(path(file), path(1 - file), options.toArray(CopyOption[]::new));
            }
        });
    }

    /** Opens a channel and reads it. Then it overwrites one record, or cuts some off. */
    private void edit(Kind kind, int file) throws IOException {
        readPresent(file);
        long openedNanos = connection.nanoTime();
        List<SeekableByteChannel> opened = new ArrayList<>();
        Optional<Seen> base = read(file, () -> {
            opened.add(Files.newByteChannel(path(file), READ, WRITE));
            ByteBuffer content = ByteBuffer.allocate((int) opened.get(0).size());
            while (content.hasRemaining() && opened.get(0).read(content) >= 0) {
                // A read may return less.
            }
            return content.array();
        });
        List<Integer> before = base.map(Seen::records).orElse(List.of());
        if (before.isEmpty()) {
            for (SeekableByteChannel unchanged : opened) {
                unchanged.close();
            }
            return;
        }
        int at = world.random.nextInt(before.size());
        int offset = pool.records.bytesOf(before.subList(0, at)).length;
        record(kind, file, call -> {
            call.seen = base.orElseThrow();
            call.baseNanos = openedNanos;
            try (SeekableByteChannel channel = opened.get(0)) {
                if (kind == Kind.TRUNCATE) {
                    call.records = before.subList(0, at);
                    channel.truncate(offset);
                } else {
                    List<Integer> after = new ArrayList<>(before);
                    int size = pool.records.bytesOf(before.subList(at, at + 1)).length;
                    after.set(at, pool.records.add(size, new byte[0]));
                    call.records = after;
                    channel.position(offset).write(ByteBuffer.wrap(pool.records.bytesOf(after.subList(at, at + 1))));
                }
            }
        });
    }

    @Override
    Optional<Seen> read(int file) {
        return read(file, () -> Files.readAllBytes(path(file)));
    }

    private interface Read {
        byte[] bytes() throws IOException;
    }

    private Optional<Seen> read(int file, Read read) {
        return Optional.ofNullable(record(Kind.READ, file, call -> {
                    try {
                        call.seen = new Seen(true, pool.records.parse(read.bytes(), pair), null, null);
                    } catch (NoSuchFileException absent) {
                        call.seen = Seen.ABSENT;
                    }
                })
                .seen);
    }

    /** Reservations and claims refuse further calls. {@link FileModel} demands a rival, and the model of a directory judges the details. */
    @Override
    Optional<Outcome> outcomeOf(Call call, IOException failure) {
        if (failure instanceof ClosedByInterruptException || failure instanceof InterruptedIOException) {
            return Optional.of(Outcome.MAYBE)
                    .filter(maybe -> Thread.currentThread().isInterrupted());
        } else if (failure instanceof NoSuchFileException) {
            boolean mayLackDirectory = pool.plan.isForgotten(pair.bucket, FilePair.DIRECTORY);
            return Optional.of(
                    Objects.equals(call.seen, Seen.PRESENT) || !mayLackDirectory ? Outcome.REFUSED : Outcome.NOTHING);
        } else if (failure instanceof FileSystemException) {
            boolean isHalfDone = failure.getCause() instanceof IndeterminateException
                    || failure.getCause() instanceof UnavailableException;
            call.isBlocked = !isHalfDone;
            return Optional.of(isHalfDone ? Outcome.MAYBE : Outcome.NOTHING);
        }
        return Optional.empty();
    }
}
