package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** A file system of its own in memory. Mounting it needs root, so that its tests are skipped without, and fail if CI=true. */
public record MountedDisk(Path path) implements AutoCloseable {
    /** Creates the directory and mounts the file system there. */
    public static MountedDisk at(Path path, int megabytes) throws IOException {
        Files.createDirectories(path);
        int status;
        try {
            status = run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "keplerfs-test", path.toString());
        } catch (IOException noSuchCommand) {
            status = -1;
        }
        if (status != 0) {
            String why = "this test needs to mount a tmpfs, which takes root on Linux (mount said " + status + ")";
            if ("true".equals(System.getenv("CI"))) {
                fail(why);
            }
            System.out.println(why + ": skipped");
            Assumptions.abort(why);
        }
        return new MountedDisk(path);
    }

    private static int run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).inheritIO().start();
        return process.onExit().orTimeout(30, TimeUnit.SECONDS).join().exitValue();
    }

    @Override
    public void close() throws IOException {
        run("umount", "-l", path.toString());
    }
}
