package io.keplerfs.lock.file;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import java.time.Duration;
import java.util.Optional;

/**
 * Reads and replaces one lock file. Each replacement names the version that it replaces. Thread-safe. Calls block.
 *
 * <p>All calls are hedged, because a silent gateway would hold up an ordinary call until the lease is over.
 */
public record LeaseFile(Bucket bucket, String key, Duration timeout) {
    private static final byte[] EMPTY = {};

    /** Limits each call to half of the ttl, because a slower answer comes too late to keep the lease. */
    public static LeaseFile of(Bucket bucket, String key, Duration ttl) {
        Duration half = ttl.dividedBy(2);
        return new LeaseFile(
                bucket, key, half.compareTo(PutOptions.DEFAULT_TIMEOUT) < 0 ? half : PutOptions.DEFAULT_TIMEOUT);
    }

    public Optional<FileInfo> read() throws KeplerException {
        try {
            return Optional.of(
                    bucket.head(key, GetOptions.defaults().withTimeout(timeout).withHedging()));
        } catch (NotFoundException missing) {
            // If the bucket is missing, the put that follows says so.
            return Optional.empty();
        }
    }

    /**
     * Creates the file without a holder. If there was a lock file before, the tokens continue from its fencing token, which
     * outlives the file.
     *
     * @return false if another process was faster
     */
    public boolean create(Duration ttl, String holderName) throws KeplerException {
        long last = 0;
        for (int attempt = 0; attempt < 2; attempt++) {
            LeaseRecord free = new LeaseRecord(last, ttl, holderName, Optional.empty());
            try {
                bucket.put(key, EMPTY, options(free).withIfAbsent());
                return true;
            } catch (PreconditionFailedException refused) {
                if (refused.storedToken().isEmpty() || refused.storedToken().getAsLong() <= last) {
                    return false;
                }
                last = refused.storedToken().getAsLong();
            }
        }
        return false;
    }

    /** Replaces the version that has this etag. */
    public FileInfo replace(String etag, LeaseRecord record) throws KeplerException {
        return bucket.put(key, EMPTY, options(record).withIfMatch(etag));
    }

    public PutOptions options(LeaseRecord record) {
        return PutOptions.defaults()
                .withFencingToken(record.token())
                .withTimeout(timeout)
                .withHedging()
                .withMetadata(record.toMetadata());
    }

    @Override
    public String toString() {
        return bucket.name() + "/" + key;
    }
}
