package io.keplerfs.spring.serving;

import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.SweptPath;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/** Lets downloads wait for a file in the trash. The sweeper needs a connection of their pool for that, so they leave it one. Thread-safe. */
public final class TrashWait {
    /** A transaction cannot give its connection back, so one waits at a time. The others only ask for their file. */
    private final Semaphore ofTransactions = new Semaphore(1);

    /** Returns whether the file exists afterwards. */
    public boolean awaitReturn(SweptPath.Listener sweeper, String key, Duration timeout, boolean isInTransaction)
            throws KeplerException {
        OpenInView.releaseConnections();
        boolean hasTurn = isInTransaction && ofTransactions.tryAcquire();
        try {
            return sweeper.awaitReturn(key, isInTransaction && !hasTurn ? Duration.ZERO : timeout);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("the download was interrupted while it waited for the trash", interrupted);
        } finally {
            if (hasTurn) {
                ofTransactions.release();
            }
        }
    }
}
