package io.keplerfs.cli.processes;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/** Runs rounds of {@link EveryWrite} on a thread of its own, through each healthy node in turn. A failed call ends them. */
final class MixedWrites implements AutoCloseable {
    /** Leaves processor time to a node that starts. */
    private static final long PAUSE_MILLIS = 500;

    private final List<Daemon> all;
    private final EveryWrite files;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final FutureTask<Void> running = new FutureTask<>(this::run);
    private final Thread thread = new Thread(running, "mixed-writes");

    /** Held for a round, and guards {@link #files} and the next two fields. */
    private final ReentrantLock turn = new ReentrantLock(true);

    private List<Daemon> healthy;
    private int rounds;

    private MixedWrites(S3Daemons cluster) throws IOException {
        this.all = List.copyOf(cluster.daemons().all());
        this.healthy = all;
        this.files = EveryWrite.create(cluster);
    }

    static MixedWrites start(S3Daemons cluster) throws IOException {
        MixedWrites writes = new MixedWrites(cluster);
        writes.thread.start();
        return writes;
    }

    private Void run() throws Exception {
        for (int i = 0; !closing.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS); i++) {
            turn.lock();
            try {
                round(healthy.get(i % healthy.size()));
            } finally {
                turn.unlock();
            }
        }
        return null;
    }

    private void round(Daemon writer) throws IOException {
        Daemon next = healthy.get((healthy.indexOf(writer) + 1) % healthy.size());
        files.round(rounds++, writer, next, healthy.equals(all));
    }

    /** Returns when no call runs through this node, and no call needs it. */
    void avoid(Daemon stopping) {
        awaitBucketDelete();
        use(all.stream().filter(node -> !node.equals(stopping)).toList());
    }

    void useAll() {
        use(all);
    }

    private void use(List<Daemon> nodes) {
        turn.lock();
        try {
            healthy = nodes;
            all.stream().filter(node -> !nodes.contains(node)).forEach(files::disconnect);
        } finally {
            turn.unlock();
        }
    }

    /** Waits for the delete of a bucket that a round has left running. */
    void awaitBucketDelete() {
        turn.lock();
        try {
            files.awaitBucketDelete();
        } finally {
            turn.unlock();
        }
    }

    /** Runs an extra round, so that a state of the cluster gets one however short it lasts. Throws the failure of any round so far. */
    void roundThrough(Daemon writer) throws Exception {
        if (running.isDone()) {
            running.get();
        }
        turn.lock();
        try {
            round(writer);
        } finally {
            turn.unlock();
        }
    }

    /** Holds the rounds up, and checks all that they have written. */
    void verifyThrough(Daemon node) throws IOException {
        turn.lock();
        try {
            files.verify(node);
        } finally {
            turn.unlock();
        }
    }

    @Override
    public void close() throws IOException {
        closing.countDown();
        try {
            running.get();
        } catch (InterruptedException | ExecutionException failed) {
            throw new IOException("a round has failed", failed);
        } finally {
            files.close();
        }
        System.out.println("upgrade.rounds: " + rounds);
    }
}
