package io.keplerfs.lock;

import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.lock.file.LeaseFile;
import io.keplerfs.lock.file.LeaseRecord;
import io.keplerfs.lock.file.Takeover;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Acquires a lease for one caller. It reads the lock file until the lease is free or its holder has been silent for its ttl.
 * Then it replaces exactly the version that it has read. Confined to the caller's thread.
 */
final class LeaseRequest {
    private static final int LOOKS_PER_TTL = 10;

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(10);

    private final LeaseFile file;
    private final LeaseOptions options;
    private final LeaseEnvironment environment;
    private final String id;
    private final Takeover takeover = new Takeover();

    private long sentAt;

    LeaseRequest(LeaseFile file, LeaseOptions options, LeaseEnvironment environment, String id) {
        this.file = file;
        this.options = options;
        this.environment = environment;
        this.id = id;
        this.sentAt = environment.nanoTime();
    }

    Lease run() throws KeplerException {
        long began = environment.nanoTime();
        while (true) {
            KeplerException obstacle;
            try {
                return attempt();
            } catch (PreconditionFailedException | UnavailableException | IndeterminateException temporary) {
                obstacle = temporary;
            }
            Duration left = options.patience().minusNanos(environment.nanoTime() - began);
            if (left.isNegative() || left.isZero()) {
                throw obstacle;
            }
            pause(left);
        }
    }

    /** @throws PreconditionFailedException if another process holds the lease, or was faster */
    private Lease attempt() throws KeplerException {
        Optional<FileInfo> found = file.read();
        if (found.isEmpty()) {
            file.create(options.ttl(), options.holderName());
            found = file.read();
        }
        FileInfo current = found.orElseThrow(
                () -> new PreconditionFailedException(file + " was deleted while it was created. Try again"));
        LeaseRecord record = LeaseRecord.of(current);
        if (record.isHeldBy(id)) {
            // An earlier attempt succeeded, but its answer was lost. Other processes may have measured since it was
            // sent.
            Lease mine = new Lease(file, record, current.etag(), sentAt, environment);
            mine.renew();
            return mine;
        }
        requireFree(current, record);
        return take(current, Math.max(record.token(), timeMicros(current)) + 1);
    }

    /**
     * A restore, a merge or a new bucket loses tokens of a lock, which its files and other systems remember. So tokens keep up with the
     * time of the lock file in microseconds. No lock changes its holder that often, and a double still holds the number exactly.
     */
    private static long timeMicros(FileInfo lock) {
        return TimeUnit.MILLISECONDS.toMicros(lock.modifiedAt().toEpochMilli());
    }

    private Lease take(FileInfo current, long token) throws KeplerException {
        LeaseRecord mine = new LeaseRecord(token, options.ttl(), options.holderName(), Optional.of(id));
        sentAt = environment.nanoTime();
        try {
            String etag = file.replace(current.etag(), mine).etag();
            return new Lease(file, mine, etag, sentAt, environment);
        } catch (IndeterminateException unclear) {
            FileInfo now = file.read().orElseThrow(() -> unclear);
            if (!LeaseRecord.of(now).isHeldBy(id)) {
                throw unclear;
            }
            return new Lease(file, mine, now.etag(), sentAt, environment);
        }
    }

    /** The lease is free if it has no holder, or if this process has watched the same version for the holder's whole ttl. */
    private void requireFree(FileInfo current, LeaseRecord record) throws PreconditionFailedException {
        if (record.holder().isPresent() && !takeover.isDue(current.etag(), record.ttl(), environment.nanoTime())) {
            throw new PreconditionFailedException(file + " is held by '" + record.holderName() + "' with token "
                    + record.token() + ". This process has seen no renewal for "
                    + takeover.silence().toMillis() + " ms, and takes over after "
                    + Takeover.after(record.ttl()).toMillis() + " ms. Allow it more patience");
        }
    }

    private void pause(Duration left) throws UnavailableException {
        Duration regular = options.ttl().dividedBy(LOOKS_PER_TTL);
        Duration pause = Collections.min(List.of(regular, LONGEST_PAUSE, left));
        try {
            environment.pause(pause.compareTo(SHORTEST_PAUSE) < 0 ? SHORTEST_PAUSE : pause);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException(
                    "interrupted while waiting for the lease of " + file
                            + ". If it was acquired, it ends after its ttl",
                    interrupted);
        }
    }
}
