package io.keplerfs.cli.daemon;

import io.keplerfs.cli.console.ExitCode;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Ends the process when it runs out of memory, so that its supervisor restarts it. It halts without closing the node,
 * because closing needs memory. A node loses nothing by a crash.
 */
public final class OutOfMemoryExit implements Thread.UncaughtExceptionHandler {
    private static final long LOOK_EVERY_NANOS = Duration.ofMillis(100).toNanos();

    /** A heap without room for so many blocks, 8 MiB in all, is full. */
    private static final int PROBE_BLOCKS = 128;

    private static final int BLOCK_BYTES = 64 << 10;

    private final FileOutputStream errors = new FileOutputStream(FileDescriptor.err);
    private final int exitCode = ExitCode.OUT_OF_MEMORY.code();
    private final Runtime runtime = Runtime.getRuntime();

    private final byte[] message = ("kepler: this node has run out of memory and ends with exit code " + exitCode
                    + ". Start it again. If this happens again, give it more than its " + (runtime.maxMemory() >> 20)
                    + " MiB of heap (-Xmx)\n")
            .getBytes(StandardCharsets.UTF_8);

    private OutOfMemoryExit() {}

    /** Only the main method of a process may call this. */
    public static void install() {
        OutOfMemoryExit exit = new OutOfMemoryExit();
        // These calls change nothing. They load the classes that the handler needs, because loading takes memory.
        isFatal(new Error());
        exit.runtime.removeShutdownHook(new Thread(() -> {}));
        exit.write(new byte[0]);
        Thread.setDefaultUncaughtExceptionHandler(exit);
        SoftReference<Object> canary = new SoftReference<>(new Object());
        Thread watch = new Thread(() -> watchHeap(canary), "kepler-heap-watch");
        watch.setDaemon(true);
        watch.start();
    }

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        if (isFatal(failure)) {
            halt(failure);
        }
        System.err.print("Exception in thread \"" + thread.getName() + "\" ");
        failure.printStackTrace();
    }

    private static boolean isFatal(Throwable failure) {
        return failure instanceof OutOfMemoryError || failure.getCause() instanceof OutOfMemoryError;
    }

    private synchronized void halt(Throwable failure) {
        try {
            write(message);
            failure.printStackTrace();
        } finally {
            runtime.halt(exitCode);
        }
    }

    private void write(byte[] bytes) {
        try {
            errors.write(bytes);
        } catch (IOException closed) {
            // The exit code still tells the reason.
        }
    }

    /**
     * Finds a full heap whose errors some library swallows. The JVM clears all soft references before it throws such an error. It may
     * also clear them earlier, so this thread then tries to allocate, and dies of its own error if the heap is full.
     */
    @SuppressWarnings("ReachabilityFenceUsage") // the fence only keeps the compiler from dropping the allocation
    private static void watchHeap(SoftReference<Object> first) {
        SoftReference<Object> canary = first;
        while (true) {
            LockSupport.parkNanos(LOOK_EVERY_NANOS);
            if (canary.get() == null) {
                canary = new SoftReference<>(new Object());
                Reference.reachabilityFence(new byte[PROBE_BLOCKS][BLOCK_BYTES]);
            }
        }
    }
}
