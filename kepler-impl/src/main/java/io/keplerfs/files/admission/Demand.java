package io.keplerfs.files.admission;

import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.restore.StateDate;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Describes a call to the {@link AdmissionQueue}.
 *
 * @param name for the metrics of calls. Empty if the call is not measured
 * @param timeout for the wait and the work together
 * @param retried the id of a write that may have been sent before
 * @param isOffer whether a failed condition only means that the caller makes other calls, which the metrics count in its place
 * @param isLocal whether it is a local read or a fast write, which must not wait for other nodes
 * @param saves what a backup must have before a write is acknowledged on temporary disks
 */
public record Demand(
        Kind kind,
        String name,
        String bucket,
        String key,
        Duration timeout,
        Optional<VersionId> retried,
        boolean isOffer,
        boolean isLocal,
        Saves saves) {
    public static final Demand OTHER = of(Kind.OTHER, PutOptions.DEFAULT_TIMEOUT);
    public static final Demand RECORD = of(Kind.RECORD, PutOptions.DEFAULT_TIMEOUT);
    public static final Demand BUCKET_CHANGE = RECORD.saving(Saves.CATALOG);
    public static final Demand CATALOG_CHANGE = OTHER.saving(Saves.CATALOG);
    public static final Demand LISTING = of(Kind.LISTING, PutOptions.DEFAULT_TIMEOUT);
    public static final Demand EXEMPT = of(Kind.EXEMPT, PutOptions.DEFAULT_TIMEOUT);

    /** The metadata that {@link io.keplerfs.lock.Lease} gives its file. */
    private static final Set<String> OF_A_LEASE = Set.of("lease-token", "lease-ttl-millis");

    /** The kinds are served in rotation, so a flood of one does not hold up the others. */
    public enum Kind {
        GET,
        HEAD,
        WRITE,
        /** A conditional put without content, which is how a lease is taken and renewed. */
        LEASE,
        /** A put that reads its content piece by piece. It waits in the queue of streams. */
        STREAM,
        /** Reads or changes the record of one bucket or upload. */
        RECORD,
        LISTING,
        CHANGES,
        JOIN,
        /** A read of chunks into an array. */
        CONTENT,
        OTHER,
        /** Needs no turn: a status, a copy in memory, or a call that only makes other calls. */
        EXEMPT
    }

    /** See {@link io.keplerfs.files.context.Backup}. */
    public enum Saves {
        /** The file that the demand names. That holds for each demand with a bucket, unless it says otherwise. */
        FILE,
        /** As {@link #FILE}, unless the mirror is paused or has stopped. Such a mirror may go on only once the file is back. */
        RESTORED_FILE,
        /** The buckets with their settings, and the access keys. */
        CATALOG,
        NOTHING
    }

    public static Demand of(Kind kind, Duration timeout) {
        return unnamed(kind, timeout, Optional.empty(), false);
    }

    public static Demand of(Kind kind, GetOptions options) {
        return unnamed(kind, options.timeout(), Optional.empty(), options.consistency() == Consistency.LOCAL);
    }

    public static Demand of(Kind kind, PutOptions options) {
        Optional<VersionId> retried = options.isRetry() ? options.version() : Optional.empty();
        return unnamed(kind, options.timeout(), retried, options.durability() == Durability.FAST);
    }

    private static Demand unnamed(Kind kind, Duration timeout, Optional<VersionId> retried, boolean isLocal) {
        return new Demand(kind, "", "", "", timeout, retried, false, isLocal, Saves.NOTHING);
    }

    public static Demand put(String bucket, String key, int sizeBytes, PutOptions options) {
        boolean isLease = sizeBytes == 0 && options.ifMatch().isPresent();
        return of(isLease ? Kind.LEASE : Kind.WRITE, options).named("put", bucket, key);
    }

    public static Demand delete(String bucket, String key, DeleteOptions options) {
        Optional<VersionId> retried = options.isRetry() ? options.version() : Optional.empty();
        return unnamed(Kind.WRITE, options.timeout(), retried, options.durability() == Durability.FAST)
                .named("delete", bucket, key);
    }

    /** Whether one deadline holds for the whole call. The work of the others grows with what is stored, so each step has the timeout. */
    public boolean endsAtDeadline() {
        return switch (kind) {
            case GET, HEAD, WRITE, LEASE, STREAM, RECORD, JOIN -> true;
            case LISTING, CHANGES, CONTENT, OTHER, EXEMPT -> false;
        };
    }

    public Demand named(String call, String inBucket, String ofKey) {
        return new Demand(kind, call, inBucket, ofKey, timeout, retried, isOffer, isLocal, Saves.FILE);
    }

    public Demand saving(Saves other) {
        return new Demand(kind, name, bucket, key, timeout, retried, isOffer, isLocal, other);
    }

    /** Says what a put saves. The token of a lease keeps up with the time, so a restore issues none twice, and needs no copy of it. */
    public Demand ofFileWith(PutOptions options) {
        if (options.metadata().keySet().containsAll(OF_A_LEASE)) {
            return saving(Saves.NOTHING);
        }
        boolean isRestored = options.version()
                .filter(id -> StateDate.isOfRestored(bucket, key, id))
                .isPresent();
        return isRestored ? saving(Saves.RESTORED_FILE) : this;
    }

    public Demand asOffer() {
        return new Demand(kind, name, bucket, key, timeout, retried, true, isLocal, saves);
    }

    /** Is equal for calls that wait for each other further inside the node. Null if the call waits for no other. */
    @Nullable
    Object lane() {
        return switch (kind) {
            case WRITE, LEASE -> Arrays.asList(bucket, key);
            case STREAM -> Arrays.asList(kind, bucket, key);
            case LISTING, CHANGES, JOIN, CONTENT -> kind;
            case GET, HEAD, RECORD, OTHER, EXEMPT -> null;
        };
    }

    public KeplerException refusalAtOnce() {
        return retried.isPresent()
                ? refusal("this node is overloaded: too many calls wait already")
                : UnavailableException.overloaded();
    }

    /** The outcome of a call that has sent nothing. */
    public KeplerException refusal(String problem) {
        return retried.isPresent()
                ? new IndeterminateException(
                        problem + ". An earlier attempt at version " + retried.get()
                                + " may still appear. Repeating it is safe",
                        retried.get())
                : new UnavailableException(problem + ". Nothing was changed");
    }
}
