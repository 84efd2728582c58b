package io.keplerfs.backend.disk.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.Closeable;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests two applications in one JVM, each with its own copy of the library. */
class DirectoryLockTest {
    @TempDir
    private Path root;

    /** A loader that opened the file could not read the holder from it, because closing the file would end the lock. */
    @Test
    void anotherClassLoaderIsRefusedBeforeItOpensTheFile() throws Exception {
        try (URLClassLoader other = new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader())) {
            try (DirectoryLock held = DirectoryLock.take(root, "node-a", 0)) {
                assertThat(held.getClass()).isNotSameAs(other.loadClass(DirectoryLock.class.getName()));
                assertThatThrownBy(() -> takeWith(other))
                        .cause()
                        .hasMessageContaining(
                                "in use by process " + ProcessHandle.current().pid() + " (node-a, since");
            }

            takeWith(other).close();
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "no read drops a lock there")
    void aStoreStopsWhenAnotherProcessHasGotIn() throws Exception {
        FailureLatch failure = new FailureLatch();
        Path file = root.resolve(DirectoryLock.FILE);
        try (DirectoryLock held = DirectoryLock.take(root, "node-a", 0)) {
            held.keep(Thread::new, failure);
            Files.writeString(file, "process 7 (node-b, since today)\n");

            await().until(() -> failure.reason().isPresent());
        }
        assertThat(failure.reason().orElseThrow()).contains("process 7 (node-b");
        assertThat(file).content().contains("node-b");
    }

    /** A container numbers its processes and threads from 1 at each start, so this is likely there. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void aStoreStartsIfOneOfItsThreadsHasTheIdOfTheCrashedProcess() throws Exception {
        Path thread = Path.of("/proc/thread-self").toRealPath().getFileName();
        Path file =
                Files.writeString(root.resolve(DirectoryLock.FILE), "process " + thread + " (node-a, since today)\n");

        DirectoryLock.take(root, "node-a", 0).close();

        assertThat(file).isEmptyFile();
    }

    private Closeable takeWith(ClassLoader loader) throws Exception {
        return (Closeable) loader.loadClass(DirectoryLock.class.getName())
                .getMethod("take", Path.class, String.class, long.class)
                .invoke(null, root, "node-b", 0L);
    }

    private static URL[] classPath() throws Exception {
        List<URL> entries = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            entries.add(Path.of(entry).toUri().toURL());
        }
        return entries.toArray(URL[]::new);
    }
}
