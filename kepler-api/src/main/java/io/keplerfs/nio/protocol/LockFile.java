package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.lock.file.LeaseFile;
import io.keplerfs.lock.file.LeaseRecord;
import io.keplerfs.lock.file.Takeover;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * The lease file behind the locks of a file, or behind the reservation of a name. It exists only while somebody holds it.
 *
 * <p>A client that deletes unknown keys makes a held lock look free. But the fencing token of a key outlives its file. So a holder of a
 * lock stores a multiple of {@link #HELD_STEP}, a higher one with each renewal, and adds 1 when it releases the lock. A waiter that finds no
 * file and such a multiple treats the token as the state of a held lease.
 *
 * <p>Locks and reservations take no quota, and do not keep anybody from deleting the bucket. The change feed, mirrors and
 * webhooks leave them out, and so does each listing whose prefix does not contain {@code .kepler-nio}. Once a day, the nodes
 * remove those that were not renewed for an hour. A wrapper of the bucket may add a prefix to their keys. If it adds metadata,
 * the nodes take them for ordinary files.
 *
 * @param outlivesDelete whether the tokens are used. Otherwise they are 0, and a delete of the file ends the lease
 */
record LockFile(Bucket bucket, String key, Repeats repeats, boolean outlivesDelete) {
    /** Longer than a pause of the garbage collector and short enough to wait for after a crash. */
    static final Duration TTL = Duration.ofSeconds(15);

    /** Holders of an older release count in steps of 1, so they rarely leave a multiple. That would cost a waiter one takeover. */
    private static final long HELD_STEP = ReservedKeys.LOCK_TOKEN_STEP;

    private static final byte[] EMPTY = {};

    static boolean isTokenOfHolder(long token) {
        return token > 0 && token % HELD_STEP == 0;
    }

    /** Empty if the lease is free, or if somebody has written something else to its key. */
    static Optional<LeaseRecord> heldIn(FileInfo file) {
        try {
            return Optional.of(LeaseRecord.of(file))
                    .filter(record -> record.holder().isPresent());
        } catch (InvalidRequestException foreignFile) {
            return Optional.empty();
        }
    }

    Optional<FileInfo> find() throws KeplerException {
        return bucket.find(key);
    }

    /** As {@link #find}, for a holder whose lease is running out meanwhile. */
    Optional<FileInfo> findInTime() throws KeplerException {
        return LeaseFile.of(bucket, key, TTL).read();
    }

    /** Whether the caller has watched this version of a held lease for long enough to replace it. */
    boolean isAbandoned(FileInfo held, Takeover watch) {
        return watch.isDue(held.etag(), TTL, repeats.environment().nanoTime());
    }

    /** Whether the wall clock says that the holder is dead. That is a reason to wait, and no proof. */
    boolean seemsAbandoned(FileInfo held, Takeover watch) {
        return held.modifiedAt().plus(TTL).isBefore(repeats.environment().now()) && !watch.knowsHolderAlive(TTL);
    }

    /**
     * Makes the caller the holder.
     *
     * @param lastToken the highest that the caller has seen
     * @throws PreconditionFailedException if the key no longer has what was found, or has a higher token
     */
    HeldLease take(Optional<FileInfo> found, long lastToken, String holderName, String holder) throws IOException {
        return new HeldLease(
                this, write(found, renewed(new LeaseRecord(lastToken, TTL, holderName, Optional.of(holder)))));
    }

    LeaseRecord renewed(LeaseRecord last) {
        long token = outlivesDelete ? (last.token() / HELD_STEP + 1) * HELD_STEP : 0;
        return new LeaseRecord(token, last.ttl(), last.holderName(), last.holder());
    }

    /** The token that a release leaves. */
    long tokenAfter(LeaseRecord last) {
        return outlivesDelete ? last.token() + 1 : 0;
    }

    /** Replaces exactly what was found. */
    HeldLease.Written write(Optional<FileInfo> found, LeaseRecord record) throws IOException {
        PutOptions plain = LeaseFile.of(bucket, key, TTL).options(record);
        PutOptions conditional =
                found.map(file -> plain.withIfMatch(file.etag())).orElseGet(plain::withIfAbsent);
        long sentNanos = repeats.environment().nanoTime();
        FileInfo version = repeats.untilKnown(conditional, options -> bucket.put(key, EMPTY, options));
        return new HeldLease.Written(version, record, sentNanos);
    }

    /** A unique id for a holder. */
    static String newHolder(Environment environment) {
        return new UUID(environment.random(), environment.random()).toString();
    }
}
