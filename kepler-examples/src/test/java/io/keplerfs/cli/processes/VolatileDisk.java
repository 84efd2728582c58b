package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * A mounted file system whose power a test can cut. {@code src/test/c/volatile-disk.c} says what survives, and what steps and
 * patterns are. An image is an ordinary directory with the state of the disk while it has no power.
 */
final class VolatileDisk implements AutoCloseable {
    /** The seed with which nothing survives that was not synced. */
    static final int ONLY_SYNCED = 0;

    private final Path home;
    private final Path program;
    private Process server;
    private int images;

    private VolatileDisk(Path home) {
        this.home = home;
        this.program = home.resolve("volatile-disk");
    }

    /** Builds the file system and mounts an empty one. */
    static VolatileDisk in(Path home) throws IOException, InterruptedException {
        VolatileDisk disk = new VolatileDisk(home);
        Process compiler = new ProcessBuilder(
                        ToolCheck.program("gcc"),
                        "-O1",
                        "-o",
                        disk.program.toString(),
                        "src/test/c/volatile-disk.c",
                        "-lfuse3")
                .redirectErrorStream(true)
                .start();
        String complaint = new String(compiler.getInputStream().readAllBytes(), UTF_8);
        ToolCheck.require(compiler.waitFor() == 0, "power cuts need Linux, libc6-dev and libfuse3-dev: " + complaint);
        Files.createDirectory(disk.root());
        try {
            disk.powerOn(Files.createDirectory(home.resolve("image-0")));
        } catch (IOException refused) {
            ToolCheck.require(false, "power cuts need /dev/fuse, and root or fuse3: " + refused.getMessage());
        }
        return disk;
    }

    Path root() {
        return home.resolve("mounted");
    }

    /** Mounts a copy of the image anew, so that the kernel has nothing cached. */
    void powerOn(Path image) throws IOException {
        close();
        server = new ProcessBuilder(program.toString(), image.toString(), root().toString()).start();
        ask("status");
    }

    void cutBefore(int nth, String pattern) throws IOException {
        ask("cut " + nth + " " + pattern);
    }

    void cutNow() throws IOException {
        cutBefore(0, "*");
    }

    /** Takes a cut back. What was not synced is still there, and still not durable. */
    void resume() throws IOException {
        ask("resume");
    }

    void ignoreSyncs(String pattern) throws IOException {
        ask("ignore 0 " + pattern);
    }

    int matchingSteps() throws IOException {
        return Integer.parseInt(ask("status").split(" ", 2)[0]);
    }

    String cutStep() throws IOException {
        return ask("status").split(" ", 2)[1];
    }

    boolean isCut() throws IOException {
        return !cutStep().isEmpty();
    }

    /** Returns an image of what was synced, and of a part of the rest that the seed chooses. */
    Path survivors(int seed) throws IOException {
        Path image = home.resolve("image-" + ++images);
        ask("save " + seed + " " + image);
        return image;
    }

    private synchronized String ask(String command) throws IOException {
        server.outputWriter().append(command).append('\n').flush();
        String answer = server.inputReader().readLine();
        if (answer == null) {
            throw new IOException("the file system has ended: "
                    + new String(server.getErrorStream().readAllBytes(), UTF_8));
        }
        return answer;
    }

    @Override
    public void close() throws IOException {
        if (server != null) {
            server.getOutputStream().close();
            server.onExit()
                    .orTimeout(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS)
                    .join();
        }
    }
}
