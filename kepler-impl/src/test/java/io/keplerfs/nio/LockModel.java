package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.KeplerException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Processes lock one file, read it, and write it back with one more line. No two hold a valid lock, and no line is lost. */
final class LockModel implements SharedDirectoryModelTest.Model {
    private final List<String> violations = new ArrayList<>();
    private final List<FileLock> locks = new ArrayList<>();
    private final Set<String> acknowledged = new TreeSet<>();

    @Override
    public List<String> run(FaultyProcesses processes) throws IOException {
        Path root = processes.healthyRoot();
        Files.createFile(root.resolve("list"));
        processes.run(3, 6, (own, id, random) -> {
            try {
                addLine(own, id, random);
            } catch (KeplerException | FileSystemException notAcknowledged) {
                // A lost lock ends like this.
            }
        });
        try (FileChannel channel = FileChannel.open(root.resolve("list"), WRITE)) {
            for (int second = 0; channel.tryLock() == null; second++) {
                if (second == 18) {
                    return List.of("the lock of a dead process stays");
                }
                pause(root, Duration.ofSeconds(1));
            }
        }
        List<String> lines = Files.readAllLines(root.resolve("list"));
        acknowledged.stream()
                .filter(id -> Collections.frequency(lines, id) != 1)
                .forEach(id -> violations.add("the line " + id + " is not once in " + lines));
        return violations;
    }

    private void addLine(Path root, String id, Random random) throws IOException {
        try (FileChannel channel = FileChannel.open(root.resolve("list"), READ, WRITE)) {
            FileLock lock = random.nextBoolean() ? channel.lock() : channel.tryLock();
            for (; lock == null; lock = channel.tryLock()) {
                pause(root, Duration.ofSeconds(1));
            }
            if (lock.isValid() && locks.stream().anyMatch(FileLock::isValid)) {
                violations.add(id + " has got a lock that another process holds");
            }
            locks.add(lock);
            ByteBuffer old = ByteBuffer.allocate((int) channel.size());
            channel.read(old);
            // Some work takes several renewals.
            for (int seconds = random.nextInt(4) == 0 ? 25 : 0; seconds > 0; seconds--) {
                pause(root, Duration.ofSeconds(1));
            }
            channel.truncate(0).write(new ByteBuffer[] {old.flip(), UTF_8.encode(id + "\n")});
            if (random.nextBoolean()) {
                lock.release();
            }
        }
        acknowledged.add(id);
    }

    private static void pause(Path root, Duration time) {
        ((VirtualEnvironment) BucketPath.of(root).getFileSystem().repeats().environment()).pause(time);
    }
}
