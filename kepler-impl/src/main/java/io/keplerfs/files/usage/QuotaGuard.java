package io.keplerfs.files.usage;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.math.LongMath;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteFateResult;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.QuotaCredit;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.files.lookup.ListingPageBuilder;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Holds writes to the quotas of their buckets. The node that takes a write from its caller decides, also if it forwards the commit. For a
 * bucket without a quota it sends nothing and stays on the caller's thread. Thread-safe: the meters are confined to the loop.
 */
public final class QuotaGuard {
    /** A meter that is dropped still reports its writes. */
    private static final int MOST_METERS = 10_000;

    /** Enough for the permissions, the owners and the times of a directory, which a full bucket still lets a program set. */
    private static final int ATTRIBUTES_WEIGHT = 512;

    private static final CompletableFuture<Boolean> HAS_ROOM = completedFuture(true);

    private final Loop loop;
    private final BucketCatalog buckets;
    private final CurrentVersionReader versions;
    private final UsageStore store;
    private final UsageCounter counter;
    private final SpareFiles spareFiles;
    private final LongAdder refusals = new LongAdder();

    /** By space, the one that was used longest ago first. */
    private final Map<String, QuotaMeter> meters = new LinkedHashMap<>(16, 0.75f, true);

    public QuotaGuard(Lister lister, UsageStore store, UsageCounter counter) {
        this.loop = lister.loop();
        this.buckets = lister.buckets();
        this.versions = lister.versions();
        this.spareFiles = new SpareFiles(lister);
        this.store = store;
        this.counter = counter;
    }

    /**
     * Saves the caller from sending more towards a refusal. The check at the commit is the one that counts.
     *
     * @param sizeBytes the least that the file or part will have
     */
    public CompletableFuture<Boolean> checkEarly(PutTarget put, long sizeBytes) {
        Tally least = Tally.ofWrite(sizeBytes, filesIn(put.register()));
        return withQuota(
                put,
                () -> HAS_ROOM,
                (quota, meter) -> meter.refresh()
                        .thenCompose(fresh -> meter.fits(withCredit(quota, put), least)
                                ? HAS_ROOM
                                : admit(meter, quota, put, sizeBytes, false).thenApply(growth -> true)));
    }

    /**
     * Runs the commit of a file or a part, or fails with {@link ForbiddenException}.
     *
     * @param sizeBytes what the usage does not have yet. That is 0 for a file that is made of its parts
     */
    public <T> CompletableFuture<T> commit(PutTarget put, long sizeBytes, Supplier<CompletableFuture<T>> commit) {
        return commit(put, (quota, meter) -> admit(meter, quota, put, sizeBytes, true), commit);
    }

    /** As {@link #commit}, for a file that lies in its manifest and has exactly this size. Only such a file is one of the {@link OwnKeys}. */
    public <T> CompletableFuture<T> commitInline(PutTarget put, long sizeBytes, Supplier<CompletableFuture<T>> commit) {
        PutOptions file = put.options();
        boolean isOwn = sizeBytes == 0
                && !PartUploadName.isPart(put.register())
                && OwnKeys.describesOwn(put.register().key(), file.contentType(), file.metadata(), file.notes());
        return isOwn
                ? commit(put, (quota, meter) -> admitOwn(meter, quota, put), commit)
                : commit(put, sizeBytes, commit);
    }

    /** Runs a change of notes. One that turns a key of a file system into a file of the user needs room for that file. */
    public <T> CompletableFuture<T> commitNotes(
            RegisterKey register,
            Optional<VersionId> version,
            Notes notes,
            CallContext call,
            Supplier<CompletableFuture<T>> commit) {
        String key = register.key();
        boolean mayNeedRoom = key.endsWith("/")
                ? ListingPageBuilder.weight("", Map.of(), notes.without(S3Notes.ENCRYPTION)) > ATTRIBUTES_WEIGHT
                : ReservedKeys.hasLeaseName(key);
        if (!mayNeedRoom || buckets.known(register.bucket()).quota().files().isEmpty()) {
            return commit.get();
        }
        return versions.newest(register, call.left())
                .thenCompose(value -> version.isPresent()
                        ? find(register, value, version)
                        : completedFuture(StoredVersion.current(value)))
                .thenCompose(found ->
                        found.filter(old -> OwnKeys.isOwn(key, old) && !OwnKeys.isOwn(key, old.withNotes(notes)))
                                        .isPresent()
                                ? commit(new PutTarget(register, PutOptions.defaults(), call), 0, commit)
                                : commit.get());
    }

    private <T> CompletableFuture<T> commit(
            PutTarget put,
            BiFunction<Quota, QuotaMeter, CompletableFuture<Tally>> admission,
            Supplier<CompletableFuture<T>> commit) {
        return withQuota(
                put,
                () -> noted(put.register(), commit.get()),
                (quota, meter) -> admission
                        .apply(quota, meter)
                        .thenCompose(growth -> completedFuture(growth)
                                .thenCompose(reserved -> commit.get())
                                .whenCompleteAsync(
                                        (done, failure) -> {
                                            meter.release(growth);
                                            if (failure == null
                                                    || CompletionFailures.unwrap(failure)
                                                            instanceof IndeterminateException) {
                                                meter.add(Tally.ofWrite(
                                                        growth.bytes()
                                                                - put.credit().countedBytes(),
                                                        growth.files()));
                                            }
                                        },
                                        loop::execute)));
    }

    /** The size of the version that a write of this file would replace. 0 if the bucket keeps versions, or has no quota. */
    public CompletableFuture<Long> replacedBytes(PartUploadName upload, Duration timeout) {
        BucketRecord bucket = buckets.known(upload.bucket());
        RegisterKey file = bucket.registerOf(BucketNames.bucketOf(upload.bucket()), upload.key());
        return bucket.quota().bytes().isEmpty() || !replaces(file)
                ? completedFuture(0L)
                : versions.newest(file, timeout)
                        .thenCompose(value -> versions.find(file, value, Optional.of(VersionId.NONE)))
                        .thenApply(found ->
                                found.map(old -> old.manifest().sizeBytes()).orElse(0L));
    }

    private static Quota withCredit(Quota quota, PutTarget put) {
        if (put.credit().limit() == QuotaCredit.Limit.QUOTA_AND_RENAMES) {
            long bytes = quota.bytes().orElse(Long.MAX_VALUE);
            long files = quota.files().orElse(Long.MAX_VALUE);
            return quota.withBytes(LongMath.saturatedAdd(
                            bytes, Math.min(bytes, put.credit().spareBytes())))
                    .withFiles(LongMath.saturatedAdd(files, Math.min(files, QuotaCredit.MOST_RENAMES)));
        }
        return quota.bytes().isEmpty()
                ? quota
                : quota.withBytes(LongMath.saturatedAdd(
                        quota.bytes().getAsLong(), put.credit().spareBytes()));
    }

    /** Takes note of a delete when it has ended. It always passes, and the next count finds the room. */
    public <T> CompletableFuture<T> noted(RegisterKey register, CompletableFuture<T> write) {
        return write.whenComplete((done, failure) -> {
            String space = PartUploadName.spaceOf(register);
            counter.noteWrite(space);
            if (!buckets.known(space).quota().isNone()) {
                loop.execute(() -> meter(space).add(Tally.ofWrite(0, 0)));
            }
        });
    }

    /** The writes that this node has refused since its start. */
    long refusals() {
        return refusals.sum();
    }

    /** @param limited runs on the loop */
    private <T> CompletableFuture<T> withQuota(
            PutTarget put,
            Supplier<CompletableFuture<T>> unlimited,
            BiFunction<Quota, QuotaMeter, CompletableFuture<T>> limited) {
        String space = PartUploadName.spaceOf(put.register());
        // A fast write may know its bucket only from an earlier run, and the cache lacks such a record.
        CompletableFuture<BucketRecord> bucket = put.isFast()
                ? buckets.requireLocal(BucketNames.bucketOf(space), put.call().left())
                : completedFuture(buckets.known(space));
        return bucket.thenCompose(record ->
                record.quota().isNone() || put.credit().limit() == QuotaCredit.Limit.UNCHECKED
                        ? unlimited.get()
                        : completedFuture(record.quota())
                                .thenComposeAsync(quota -> limited.apply(quota, meter(space)), loop::execute));
    }

    private QuotaMeter meter(String space) {
        QuotaMeter meter = meters.computeIfAbsent(space, unknown -> new QuotaMeter(loop, store, counter, space));
        if (meters.size() > MOST_METERS) {
            meters.remove(meters.keySet().iterator().next());
        }
        return meter;
    }

    /**
     * Only a count tells whether a bucket has more own keys than are free. So a key adds nothing while the bucket is within its quota and
     * had few writes since its count. Otherwise it passes for a file until the next count, and gets spare room.
     */
    private CompletableFuture<Tally> admitOwn(QuotaMeter meter, Quota quota, PutTarget put) {
        long mostFiles = quota.files().orElse(Long.MAX_VALUE);
        Quota withSpare = quota.withFiles(LongMath.saturatedAdd(mostFiles, SpareFiles.FOR_EMPTY_FILES));
        return meter.refresh().thenCompose(fresh -> {
            boolean isFree = meter.used().files() <= mostFiles && meter.used().writes() < SpareFiles.FOR_EMPTY_FILES;
            return loop.onLoop(isFree ? completedFuture(Tally.ofWrite(0, 0)) : growth(put, 0, true))
                    .thenCompose(growth -> meter.admit(withSpare, growth, true)
                            .thenCompose(hasRoom -> hasRoom
                                    ? completedFuture(growth)
                                    : failedFuture(refusal(put.register(), quota, meter.used(), growth))));
        });
    }

    /** Completes with what the write adds, if there is room for that. */
    private CompletableFuture<Tally> admit(
            QuotaMeter meter, Quota quota, PutTarget put, long sizeBytes, boolean reserves) {
        return loop.onLoop(growth(put, sizeBytes, false))
                .thenCompose(growth -> limitFor(meter, quota, put, growth, sizeBytes, !reserves && sizeBytes == 0)
                        .thenCompose(limit -> meter.admit(limit, growth, reserves))
                        .thenCompose(hasRoom -> hasRoom
                                ? completedFuture(growth)
                                : failedFuture(refusal(put.register(), quota, meter.used(), growth))));
    }

    /** Completes on the loop with the quota that holds for this write. It looks for {@link SpareFiles} only if the write needs some. */
    private CompletableFuture<Quota> limitFor(
            QuotaMeter meter, Quota quota, PutTarget put, Tally growth, long sizeBytes, boolean beginsUpload) {
        Quota limit = withCredit(quota, put);
        if (limit.files().isEmpty() || growth.files() == 0 || !SpareFiles.mayHelp(put, beginsUpload)) {
            return completedFuture(limit);
        }
        return meter.refresh()
                .thenCompose(fresh ->
                        QuotaMeter.fits(limit.files(), meter.used().files(), growth.files())
                                ? completedFuture(limit)
                                : loop.onLoop(spareFiles.of(put, sizeBytes))
                                        .thenApply(spare -> limit.withFiles(LongMath.saturatedAdd(
                                                limit.files().getAsLong(), spare))));
    }

    /**
     * A refusal says that nothing was changed. So an earlier attempt that may still be on its way is settled first. If it may have
     * happened, the repetition adds nothing, and its commit tells the outcome.
     */
    private CompletableFuture<Tally> growth(PutTarget put, long sizeBytes, boolean isOwn) {
        RegisterKey register = put.register();
        PutOptions options = put.options();
        if (options.isRetry() && !put.isFast()) {
            return versions.registers()
                    .resolve(
                            register,
                            options.version().orElseThrow(),
                            BallotWindow.ANY,
                            put.call().left())
                    .thenCompose(earlier -> earlier.fate() == WriteFateResult.Fate.NEVER
                            ? growthOver(earlier.current(), put, sizeBytes, isOwn)
                            : completedFuture(Tally.ofWrite(0, 0)));
        }
        if (!replaces(register) && !options.isRetry()) {
            return completedFuture(Tally.ofWrite(sizeBytes, filesIn(register)));
        }
        return (put.isFast()
                        ? versions.local(register)
                        : versions.newest(register, put.call().left()))
                .thenCompose(value -> growthOver(value, put, sizeBytes, isOwn));
    }

    /** An overwrite of a counted file adds only the difference, and the repetition of a write that is stored adds nothing. */
    private CompletableFuture<Tally> growthOver(RegisterValue value, PutTarget put, long sizeBytes, boolean isOwn) {
        RegisterKey register = put.register();
        return find(
                        register,
                        value,
                        put.options().version().filter(id -> put.options().isRetry()))
                .thenCompose(earlier -> earlier.isPresent()
                        ? completedFuture(Tally.ofWrite(0, 0))
                        : find(register, value, replaces(register) ? Optional.of(VersionId.NONE) : Optional.empty())
                                .thenApply(replaced -> replaced.filter(
                                                old -> isOwn || !OwnKeys.isOwn(register.key(), old))
                                        .map(old -> Tally.ofWrite(
                                                sizeBytes - old.manifest().sizeBytes(), 0))
                                        .orElseGet(() -> Tally.ofWrite(sizeBytes, filesIn(register)))));
    }

    private boolean replaces(RegisterKey register) {
        return buckets.known(register.bucket()).settings().versioning() != BucketSettings.Versioning.ON;
    }

    private CompletableFuture<Optional<StoredVersion>> find(
            RegisterKey register, RegisterValue value, Optional<VersionId> name) {
        return name.isEmpty() ? completedFuture(Optional.empty()) : versions.find(register, value, name);
    }

    private static int filesIn(RegisterKey register) {
        return PartUploadName.isPart(register) ? 0 : 1;
    }

    private ForbiddenException refusal(RegisterKey register, Quota quota, Tally used, Tally growth) {
        refusals.increment();
        String bucket = BucketNames.bucketOf(PartUploadName.spaceOf(register));
        String full = QuotaMeter.fits(quota.bytes(), used.bytes(), growth.bytes())
                ? quota.files().orElse(0) + " files, and holds " + used.files()
                : quota.bytes().orElse(0) + " bytes, and holds " + used.bytes() + ". The write adds at least "
                        + growth.bytes();
        return ForbiddenException.quotaExceeded(
                "bucket '" + bucket + "' has a quota of " + full
                        + ". Delete files, older versions or open uploads, or have an operator raise the quota",
                null);
    }
}
