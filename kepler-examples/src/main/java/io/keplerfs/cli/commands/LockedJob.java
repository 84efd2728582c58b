package io.keplerfs.cli.commands;

import io.keplerfs.cli.console.Output;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs the command of {@code kepler lock} until all its processes have ended. Any thread may ask it to stop. */
final class LockedJob {
    /** A look reads the list of all processes of the machine, so a job that runs gets few of them. */
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    private static final Duration LOOK_WHILE_STOPPING = Duration.ofMillis(50);

    private final ProcessBuilder builder;
    private final Duration killAfter;
    private final Output output;
    private final Thread runner = Thread.currentThread();
    private volatile boolean stopping;
    private boolean interrupted;

    /** The calling thread must be the one that calls {@link #run}. */
    LockedJob(ProcessBuilder builder, Duration killAfter, Output output) {
        this.builder = builder;
        this.killAfter = killAfter;
        this.output = output;
    }

    /** Makes {@link #run} end the job, or keeps it from starting. Returns at once. */
    void stop() {
        stopping = true;
        LockSupport.unpark(runner);
    }

    /** Returns the exit code of the command when no process of the job is left. */
    int run() throws IOException {
        if (stopping) {
            throw new InterruptedIOException("the command was stopped before it began");
        }
        JobProcesses processes = JobProcesses.start(builder);
        Process command = processes.command();
        command.onExit().thenRun(() -> LockSupport.unpark(runner));
        while (!stopping && command.isAlive()) {
            processes.track();
            pause(LOOK_EVERY);
        }
        awaitBackground(processes);
        if (stopping) {
            terminate(processes);
        }
        int code = command.onExit().join().exitValue();
        if (interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while the command ran");
        }
        return code;
    }

    private void awaitBackground(JobProcesses processes) {
        List<ProcessHandle> left = stopping ? List.of() : processes.inGroup();
        if (!left.isEmpty()) {
            output.note("the command has ended. The lock is held until its background processes end: " + ids(left));
        }
        while (!stopping && !left.isEmpty()) {
            pause(LOOK_EVERY);
            processes.track();
            left = processes.inGroup();
        }
    }

    /** What a process starts after the SIGTERM is its cleanup, and gets the rest of the time too. */
    private void terminate(JobProcesses processes) {
        long begin = System.nanoTime();
        List<ProcessHandle> left = processes.all();
        left.forEach(ProcessHandle::destroy);
        while (!left.isEmpty() && Duration.ofNanos(System.nanoTime() - begin).compareTo(killAfter) < 0) {
            pause(LOOK_WHILE_STOPPING);
            left = processes.all();
        }
        if (!left.isEmpty()) {
            output.note("killing the processes that still run after SIGTERM: " + ids(left));
        }
        while (!left.isEmpty()) {
            // A process of another user refuses the signal. Then the lock stays until it ends.
            left.forEach(ProcessHandle::destroyForcibly);
            pause(LOOK_WHILE_STOPPING);
            left = processes.all();
        }
    }

    private void pause(Duration time) {
        LockSupport.parkNanos(TimeUnit.NANOSECONDS.convert(time));
        if (Thread.interrupted()) {
            interrupted = true;
            stopping = true;
        }
    }

    private static List<Long> ids(List<ProcessHandle> processes) {
        return processes.stream().map(ProcessHandle::pid).toList();
    }
}
