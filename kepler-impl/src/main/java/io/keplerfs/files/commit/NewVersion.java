package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.KeplerException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.level6.DeleteFindings;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.MoveNote;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Applies {@link FileRules} to a put or a delete, with the settings that this node knows when it makes the ballot. */
final class NewVersion implements HistoryEdit {
    private final BucketCatalog buckets;
    private final Loop loop;
    private final HistoryWriter writer;
    private final CommitRequest request;
    final RegisterKey key;
    final VersionId id;
    private final Manifest manifest;
    private final WriteCondition condition;
    /** Until when the record counts that this write has read itself. That of a closing bucket is never fresh in the cache. */
    private volatile long excusedUntilNanos;

    /** The time of the value that the first attempt was built on. */
    private volatile OptionalLong firstBaseTime = OptionalLong.empty();

    /** Of the last attempt. Empty if that has found the version already. */
    private volatile Optional<FileOutcome> outcome = Optional.empty();

    private final DeleteFindings withoutLedger = new DeleteFindings();

    NewVersion(BucketCatalog buckets, HistoryWriter writer, CommitRequest request) {
        this.buckets = buckets;
        this.loop = writer.loop;
        this.excusedUntilNanos = loop.nanoTime();
        this.key = request.key();
        this.id = request.version();
        this.manifest = request.manifest();
        this.condition = request.condition();
        this.writer = writer;
        this.request = request;
    }

    /**
     * A put without a condition can take a single round trip, as the first value of its key. It may then hide a value that it has not seen,
     * so the record of the bucket must prove that there are no versions.
     */
    @Override
    public boolean isBlind() {
        return condition.isNone()
                && !isDelete()
                && buckets.isAwaitedByChanges()
                && buckets.isFresh(key.bucket())
                && !buckets.known(key.bucket()).keepsVersions()
                && !buckets.mayHaveLostSettings(key.bucket());
    }

    @Override
    public boolean isLikelyToWrite() {
        return condition.isNone()
                ? isDelete() || buckets.mayHaveLostSettings(key.bucket())
                : isStepOfFileSystem() || usuallyHolds();
    }

    /** Callers compete for locks, which are empty, and for the end of a log. Without a ledger, a refused accept could leave the write in doubt. */
    private boolean usuallyHolds() {
        return request.origin() == FileChange.Origin.CALLER
                && !request.terms().isStep()
                && (isDelete() || manifest.sizeBytes() > 0)
                && writer.committer.registers().hasLedgers();
    }

    /** A file system reads a key just before it deletes it or moves a file to it. So its condition nearly always holds. */
    private boolean isStepOfFileSystem() {
        return isDelete()
                ? condition.asksForClaim()
                : MoveNote.in(manifest.notes().pairs())
                        .filter(note -> note.id().equals(id.toString()))
                        .isPresent();
    }

    @Override
    public boolean mayBeRepeated() {
        return request.mayBeRepeated();
    }

    @Override
    public boolean namesItsBase() {
        // The next step of the same request names another version.
        return hasEtag() && !request.terms().isStep();
    }

    private boolean hasEtag() {
        return condition.ifMatch().filter(etag -> !etag.equals("*")).isPresent();
    }

    @Override
    public boolean keepsOlderVersions() {
        return buckets.known(key.bucket()).keepsVersions();
    }

    @Override
    public boolean replacesUnread() {
        return !keepsOlderVersions();
    }

    /** A request can arrive so long after its repetition that its version is in a page by then. */
    @Override
    public List<VersionId> targets(History history) {
        return versioning(history) == Versioning.ON && request.origin() != FileChange.Origin.RESTORED_FILE
                ? List.of(id)
                : List.of(id, VersionId.NONE);
    }

    /** This node may have been paused or cut off since it read the bucket, and versioning may be on by now. */
    @Override
    public Optional<Supplier<CompletableFuture<?>>> preparation(History history) {
        boolean replaces = versioning(history) != Versioning.ON && history.hasUnversioned();
        if (!replaces || buckets.isFresh(key.bucket()) || loop.nanoTime() - excusedUntilNanos < 0) {
            return Optional.empty();
        }
        long expiresNanos = loop.nanoTime() + BucketCatalog.CACHE_TIME.toNanos();
        return Optional.of(() -> buckets.requireForCommit(key.bucket(), BucketCatalog.CHECK_TIMEOUT)
                .thenRun(() -> excusedUntilNanos = expiresNanos));
    }

    @Override
    public int expectedBytes() {
        return manifest.inlineBytes() + manifest.tail().sizeBytes();
    }

    /** The renewal of a lease replaces an empty file, and must not wait behind other commits. */
    @Override
    public boolean readsAnyFile() {
        boolean isLease = !isDelete() && manifest.sizeBytes() == 0 && hasEtag();
        return !isLease && !isBlind();
    }

    /** Chunks have passed the check of space on their own way. */
    @Override
    public SpaceUse spaceUse() {
        if (isDelete()) {
            return SpaceUse.DELETE;
        }
        return expectedBytes() > 0 ? SpaceUse.NEW_CONTENT : SpaceUse.CHANGE;
    }

    @Override
    public long freshAt(RegisterValue current) {
        return current.absent() || !condition.isAboutVersion()
                ? manifest.written().clusterMillis()
                : 0;
    }

    @Override
    public OptionalLong token() {
        return condition.token();
    }

    @Override
    public History apply(RegisterValue current, History history) throws KeplerException {
        if (firstBaseTime.isEmpty()) {
            firstBaseTime = OptionalLong.of(current.time());
        }
        FileRules.State state = writer.stateOf(key, current, history, buckets);
        History next = FileRules.apply(state, request.change());
        boolean versioned = next.find(id).filter(StoredVersion::versioned).isPresent();
        outcome = Optional.of(FileOutcome.of(manifest, state.file().isPresent(), versioned))
                .filter(found -> history.find(id).isEmpty() && !current.names(id));
        if (isDelete() && !current.hasLedger()) {
            outcome.ifPresent(found -> withoutLedger.attempted(current, found.existed()));
        }
        return next;
    }

    @Override
    public Optional<FileOutcome> outcome() {
        return outcome;
    }

    /**
     * A version that is missing has never been there, unless a version was removed since the first attempt. But a request that was
     * refused leaves no version either. And the first attempt of a repeated request may be older than all that this node has read.
     */
    @Override
    public Optional<History> applyInDoubt(RegisterValue current, History history) throws KeplerException {
        WriteRequest sent = request.terms().requestOf(id, loop.time().millis());
        boolean mayBeCopy = sent.isRepeatable() && !request.origin().isRestore();
        long firstSentTime = mayBeCopy
                ? HybridClock.stamp(Math.max(0, sent.notBeforeMillis() - WriteRequest.NEW.toMillis()))
                : Long.MAX_VALUE;
        boolean tells = history.find(id).isPresent()
                || (!(mayBeCopy && current.hasLedger())
                        && HistoryFormat.intactSince(current) <= Math.min(firstBaseTime.orElse(0), firstSentTime));
        return tells ? Optional.of(apply(current, history)) : Optional.empty();
    }

    private Versioning versioning(History history) {
        return FileRules.versioning(buckets.known(key.bucket()).settings(), history);
    }

    private boolean isOn() {
        return buckets.known(key.bucket()).settings().versioning() == Versioning.ON;
    }

    boolean isDelete() {
        return manifest.content() instanceof Manifest.Marker;
    }

    /**
     * Without a ledger, the last attempt tells the outcome, and the versions do if there was none. The settings of the bucket may have
     * changed since the write, so they tell nothing.
     *
     * @param triedElsewhere whether another node may have made the attempt that happened, without telling what it found
     */
    CompletableFuture<CommitOutcome> committed(ChangeResult.Done done, boolean triedElsewhere) {
        Optional<FileOutcome> found =
                done.value().hasLedger() ? FileOutcome.in(done, id) : outcome.filter(last -> !triedElsewhere);
        Optional<Boolean> existed = isDelete() ? existed(done, triedElsewhere) : Optional.empty();
        return found.map(known -> completedFuture(known.versioned()))
                .orElseGet(() -> isKeptIn(done.value()))
                .thenApply(versioned -> new CommitOutcome.Committed(done, versioned, existed));
    }

    /** The write has happened, so a page that cannot be read does not fail it. Its answer then promises nothing. */
    private CompletableFuture<Boolean> isKeptIn(RegisterValue value) {
        return writer.reader
                .findAmongKept(key, History.of(value), id)
                .handle((version, unread) -> version != null
                        && version.filter(StoredVersion::versioned).isPresent());
    }

    private Optional<Boolean> existed(ChangeResult.Done done, boolean triedElsewhere) {
        RegisterValue value = done.value();
        if (value.hasLedger()) {
            return FileOutcome.in(done, id).map(FileOutcome::existed);
        }
        return withoutLedger
                .existed(
                        id,
                        value,
                        triedElsewhere,
                        base -> History.of(value).find(base).map(kept -> !kept.isMarker()))
                .or(() -> Optional.of(true).filter(file -> hasEtag()));
    }

    /** Whether {@link #committed} may have missed that a put was stored as a version, because that was removed since. */
    boolean isGuess(CommitOutcome.Committed committed) {
        RegisterValue value = committed.done().value();
        return !isDelete()
                && isOn()
                && !committed.versioned()
                && !value.hasLedger()
                && History.of(value).find(id).isEmpty();
    }
}
