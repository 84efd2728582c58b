package io.keplerfs.backend.disk.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests two processes that open the same directory. */
@Tag("long")
@Tag("gate")
class DirectoryLockIT {
    @TempDir
    private Path root;

    /** Opens the directory, prints a line, and keeps the directory until it is killed. */
    public static void main(String[] arguments) throws IOException {
        DiskStore.open(DiskFixture.options(Path.of(arguments[0])));
        if (arguments.length > 1) {
            Files.readAllBytes(Path.of(arguments[0], DirectoryLock.FILE));
        }
        System.out.println("holding");
        System.in.read();
    }

    @Test
    void anotherProcessIsNamedAndItsDeathFreesTheDirectory() throws Exception {
        Process holder = start(root.toString());
        try {
            BufferedReader output = holder.inputReader();
            assertThat(output.lines().anyMatch("holding"::equals)).isTrue();

            assertThatIOException()
                    .isThrownBy(() -> DiskStore.open(DiskFixture.options(root)))
                    .withMessageContaining(
                            "in use by process " + holder.pid() + " (node-a, since 2026-01-01T12:00:00Z)");
        } finally {
            holder.destroyForcibly();
        }
        assertThat(holder.waitFor(60, TimeUnit.SECONDS)).isTrue();

        try (DiskStore store = DiskStore.open(DiskFixture.options(root))) {
            assertThat(store.failed()).isEmpty();
        }
    }

    private static Process start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                DirectoryLockIT.class.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "no read drops a lock there")
    void aHolderThatHasReadItsOwnLockFileKeepsTheDirectory(@TempDir Path copy) throws Exception {
        Path file = root.resolve(DirectoryLock.FILE);
        Process holder = start(root.toString(), "read");
        try {
            assertThat(holder.inputReader().lines().anyMatch("holding"::equals)).isTrue();
            assertThatIOException()
                    .isThrownBy(() -> DirectoryLock.take(root, "second", 0))
                    .withMessageContaining("in use by process " + holder.pid());

            try (FileChannel ofOlderRelease = FileChannel.open(file, StandardOpenOption.WRITE)) {
                await().until(() -> {
                    try (FileLock free = ofOlderRelease.tryLock(Integer.MAX_VALUE, 1, false)) {
                        return free == null;
                    }
                });
            }

            Files.copy(file, copy.resolve(DirectoryLock.FILE));
            DirectoryLock.take(copy, "restored", 0).close();
        } finally {
            holder.destroyForcibly().waitFor();
        }
    }

    /** In another container, the holder may have the id of the process that asks. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "no read drops a lock there")
    void aHolderThatCannotBeSeenGetsTheTimeToTakeItsLockAgain() throws Exception {
        Path file = root.resolve(DirectoryLock.FILE);
        Process holder = start(root.toString(), "read");
        try {
            assertThat(holder.inputReader().lines().anyMatch("holding"::equals)).isTrue();
            String text = Files.readString(file);
            Files.writeString(
                    file,
                    text.replace(
                            "process " + holder.pid(),
                            "process " + ProcessHandle.current().pid()));

            assertThatIOException()
                    .isThrownBy(() -> DirectoryLock.take(root, "second", 0))
                    .withMessageContaining("in use by");
        } finally {
            holder.destroyForcibly().waitFor();
        }
        DirectoryLock.take(root, "after the crash", 0).close();
    }
}
