package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.Receipt;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.commit.BucketRemoval;
import io.keplerfs.files.commit.CommitOutcome;
import io.keplerfs.files.commit.CommitRequest;
import io.keplerfs.files.commit.FileChange;
import io.keplerfs.files.commit.FileCommit;
import io.keplerfs.files.commit.FileOutcome;
import io.keplerfs.files.commit.FileRules;
import io.keplerfs.files.commit.FirstAnswers;
import io.keplerfs.files.commit.HistoryWriter;
import io.keplerfs.files.commit.WriteForwarder;
import io.keplerfs.files.content.Upload;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.fast.FastWrites;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.usage.QuotaGuard;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes a put or a delete the newest version of its file: at the owners, or on this node for a fast write. Thread-safe. */
public record FileCommitter(
        Loop loop,
        Views views,
        NodeId self,
        BucketCatalog buckets,
        BucketRemoval removal,
        HistoryWriter history,
        WriteForwarder forwarder,
        FastWrites fastWrites,
        CurrentVersionReader versions,
        QuotaGuard quotas,
        TrashEntries trashEntries,
        Moves moves) {
    /** Fails if the bucket is missing, or takes no write of this durability. */
    private CompletableFuture<BucketRecord> findBucket(String bucket, Durability durability, Duration timeout) {
        return durability == Durability.FAST ? bucketForFast(bucket, timeout) : buckets.require(bucket, timeout);
    }

    /** Also fails if the bucket was made anew after the put began, because the content was meant for its namesake. */
    CompletableFuture<BucketRecord> requireBucketFromBefore(CallContext call, String bucket, Durability durability) {
        return findBucket(bucket, durability, call.left())
                .thenCompose(record -> record.sinceMillis()
                                <= loop.time().millis() - call.deadline.age().toMillis()
                        ? completedFuture(record)
                        : failedFuture(BucketCatalog.deletedMeanwhile(bucket)));
    }

    static void refuseFastConditions(WriteCondition condition) throws InvalidRequestException {
        if (!condition.isNone()) {
            throw new InvalidRequestException("a fast write asks no other node, so it cannot be conditional. "
                    + "Use durability quorum or all, or drop the condition");
        }
    }

    private CompletableFuture<BucketRecord> bucketForFast(String bucket, Duration timeout) {
        return buckets.require(bucket, Consistency.LOCAL, timeout)
                .thenCompose(record -> record.keepsVersions()
                        ? failedFuture(
                                new InvalidRequestException("bucket '" + bucket + "' keeps versions, and a fast write"
                                        + " cannot tell their order. Use durability quorum or all"))
                        : completedFuture(record));
    }

    /** The pending fast writes of this node go first, or are overwritten. Either way, they become no conflicts. */
    private CompletableFuture<CommitOutcome.Committed> commit(CommitRequest request) {
        RegisterKey key = request.key();
        if (FileRules.awaitsPendingWrites(request.change())) {
            Terms terms = request.terms();
            return fastWrites
                    .deliverFirst(key, terms.timeout())
                    .thenCompose(left -> atOwners(request.with(terms.then(false, terms.route(), left))));
        }
        return atOwners(request)
                .thenCompose(committed -> fastWrites
                        .overwritten(key, request.version(), committed.done().value())
                        .thenApply(noted -> committed));
    }

    private CompletableFuture<CommitOutcome.Committed> atOwners(CommitRequest request) {
        return new FileCommit(buckets, history, request).run(forwarder, removal).thenApply(committed -> {
            versions.seen().note(request.key(), committed.done().value());
            return committed;
        });
    }

    /** A committed put. The description has the hold that the version has got, and no receipt yet. */
    record Written(FileInfo file, ChangeResult.Done done) {}

    /** Commits a put at the owners, under one of these ballots. Every put, copy, append and completed upload passes here. */
    CompletableFuture<Written> commit(PutTarget put, VersionId version, Manifest sent, BallotWindow ballots) {
        RegisterKey key = put.register();
        Terms terms = termsOf(put, version, ballots);
        boolean hasOwnId = put.options().version().isPresent();
        return Futures.start(() -> {
            FileChange.Origin origin = FileChange.Origin.of(put);
            Manifest ofFile = views.level().has(FormatLevel.SEVEN) ? sent.withFile(put.file()) : sent;
            Manifest manifest = origin.isRestore()
                    ? ofFile
                    : FileRules.withDefaultRetention(
                            key, ofFile, buckets.known(key.bucket()).settings());
            return afterMoves(
                            new CommitRequest(key, version, manifest, put.condition(), origin, hasOwnId, terms),
                            put.call())
                    .thenCompose(committed -> {
                        Manifest stored = origin == FileChange.Origin.PATCH
                                ? asStored(committed.done().value(), version, manifest)
                                : manifest;
                        return firstAnswer(
                                put,
                                manifest,
                                new Written(stored.info(key, version, committed.versioned()), committed.done()));
                    });
        });
    }

    /** The commit gives a patch its file and its notes. */
    private static Manifest asStored(RegisterValue value, VersionId version, Manifest sent) {
        return History.of(value).find(version).map(StoredVersion::manifest).orElse(sent);
    }

    private CompletableFuture<CommitOutcome.Committed> afterMoves(CommitRequest request, CallContext call) {
        return moves.commitAfter(request.key(), request.terms(), call, terms -> commit(request.with(terms)));
    }

    private Terms termsOf(PutTarget put, VersionId version, BallotWindow ballots) {
        Terms terms = Terms.of(put.options(), ballots, put.call(), put.call().left());
        if (!put.isStep()) {
            return terms;
        }
        // All copies of a move have one id. A refusal under it has ended that move, even before this copy began.
        WriteRequest request = put.attemptOf().isPresent()
                ? terms.with(put.attemptOf().get())
                        .requestOf(version, loop.time().millis())
                : terms.requestOf(version, loop.time().millis()).neverSentAnew();
        return terms.with(request.asStep());
    }

    /** Another attempt may have been committed in place of the manifest that this one has sent. */
    private CompletableFuture<Written> firstAnswer(PutTarget put, Manifest sent, Written written) {
        ChangeResult.Done done = written.done();
        boolean isOwn = FileOutcome.in(done, written.file().version())
                .map(outcome -> outcome.fits(sent))
                .orElse(!done.value().hasLedger());
        if (isOwn) {
            return completedFuture(written);
        }
        return answers()
                .describe(put.register(), done, written.file(), put.call())
                .thenApply(file -> new Written(file, done));
    }

    FirstAnswers answers() {
        return new FirstAnswers(history, versions);
    }

    /** Ends a put that has failed before its commit. It succeeds if an earlier attempt has happened. See {@link FirstAnswers#refuse}. */
    CompletableFuture<FileInfo> refuse(PutTarget put, KeplerException failure) {
        return refuse(put, failure, OptionalLong.empty());
    }

    /** @param triedAtMillis when an earlier attempt may have happened, although the request states a later time */
    CompletableFuture<FileInfo> refuse(PutTarget put, KeplerException failure, OptionalLong triedAtMillis) {
        if (put.options().version().isEmpty()
                || put.isFast()
                || put.attemptOf().isPresent()
                || !FileOutcome.isRefusal(failure)) {
            return failedFuture(failure);
        }
        VersionId version = put.options().version().get();
        // The content may have taken any time.
        put.call().deadline.restart();
        Terms stated = termsOf(put, version, BallotWindow.ANY);
        Terms terms = triedAtMillis.isEmpty()
                ? stated
                : stated.with(stated.requestOf(version, loop.time().millis()).triedAt(triedAtMillis.getAsLong()));
        return answers()
                .refuse(put.register(), version, terms, failure)
                .thenCompose(done -> answers()
                        .describe(put.register(), version, done, put.call())
                        .thenApply(file -> file.withReceipt(receipt(put, done, null))));
    }

    /** The same for a put that has yet to find the register of its file. */
    CompletableFuture<FileInfo> refuse(
            String bucket, String key, PutOptions options, CallContext call, KeplerException failure) {
        return buckets.registerOf(bucket, key, call.left())
                .thenCompose(register -> refuse(new PutTarget(register, options, call), failure));
    }

    /** The quota is asked before the commit. An earlier attempt may have filled it. */
    CompletableFuture<FileInfo> unlessOverQuota(PutTarget put, CompletableFuture<FileInfo> written) {
        return written.exceptionallyCompose(Futures.recover(
                ForbiddenException.class,
                refused -> refused.isQuotaExceeded() ? refuse(put, refused) : failedFuture(refused)));
    }

    /** @param chunks null for a file that is stored within its manifest */
    static Receipt receipt(PutTarget put, ChangeResult.Done done, @Nullable Upload chunks) {
        Set<NodeId> pending = new TreeSet<>(done.unacked());
        Set<NodeId> owners = new TreeSet<>(pending);
        owners.addAll(done.acked());
        int copies = done.acked().size();
        if (chunks != null) {
            owners.addAll(chunks.owners());
            pending.addAll(chunks.lackingOwners());
            copies = Math.min(copies, chunks.fewestCopies());
        }
        return new Receipt(put.options().durability(), copies, List.copyOf(owners), List.copyOf(pending));
    }

    /** Whether a fast write cannot wait on this node's disk. A node without data has none, and that of a drained one may be wiped. */
    boolean mustReachOwners(Durability durability) {
        return durability == Durability.FAST
                && (!views.ownsData() || views.candidacy().mayAbandonDisk() || isLeavingIn(Ownership::newest));
    }

    /**
     * As {@link #mustReachOwners(Durability)}. An id from before a merge may have run in the other cluster, and one from before the bucket
     * in its namesake. Only a commit can answer that.
     */
    boolean mustReachOwners(String bucket, Durability durability, Optional<VersionId> chosen) {
        return mustReachOwners(durability)
                || (durability == Durability.FAST
                        && chosen.map(id -> id.notBeforeMillis().orElse(Long.MAX_VALUE))
                                        .orElse(Long.MAX_VALUE)
                                < Math.max(
                                        views.mergedMillis(),
                                        buckets.known(bucket).sinceMillis()));
    }

    private boolean isLeavingIn(Function<Ownership, View> which) {
        return views.ownership()
                .map(which)
                .filter(view ->
                        view.has(self) ? view.isDraining(self) : view.departed().contains(self))
                .isPresent();
    }

    /**
     * The last check of a fast write. Fails if its caller has given up. No register asks for that, because the write commits on this
     * node. Also fails if a drain has got so far meanwhile that it might not wait for the write.
     */
    CompletableFuture<Boolean> confirmFast(RegisterKey register, Patience patience) {
        return patience.confirm().thenCompose(waits -> {
            if (waits && !isLeavingIn(Ownership::current)) {
                return completedFuture(true);
            }
            String problem = waits ? "this node was drained during the fast write" : Patience.IS_OVER;
            return failedFuture(new UnavailableException(
                    ManifestCommitter.name(register) + ": " + problem + ". Nothing was changed"));
        });
    }

    /** Makes the manifest and the hints for its chunks durable on this node only. {@link FastWrites} delivers it later. */
    CompletableFuture<FileInfo> putFast(
            PutTarget put, VersionId version, Manifest manifest, List<QueueRow> hints, Set<NodeId> chunkOwners) {
        RegisterKey register = put.register();
        ChangeFunction.Write write = new ChangeFunction.Write(manifest.toBytes(), false);
        return fastWrites
                .write(register, version, put.options().isRetry(), write, tables -> hints.forEach(tables::enqueue))
                .thenApply(value ->
                        manifest.info(register, value.id(), false).withReceipt(fastReceipt(register, chunkOwners)));
    }

    private Receipt fastReceipt(RegisterKey register, Set<NodeId> chunkOwners) {
        Set<NodeId> pending = new TreeSet<>(chunkOwners);
        views.ownersOf(register).sets().forEach(pending::addAll);
        List<NodeId> owners = List.copyOf(pending);
        pending.remove(self);
        return new Receipt(Durability.FAST, 1, owners, List.copyOf(pending));
    }

    /** Completes with whether there was a file. */
    public CompletableFuture<Boolean> delete(
            String bucket, String key, DeleteOptions asked, VersionId version, CallContext call)
            throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        if (asked.durability() == Durability.FAST) {
            refuseFastConditions(WriteCondition.of(asked));
        }
        DeleteOptions options = mustReachOwners(bucket, asked.durability(), asked.version())
                ? asked.withDurability(Durability.QUORUM)
                : asked;
        return findBucket(bucket, asked.durability(), call.left())
                .thenApply(record -> record.registerOf(bucket, key))
                .thenCompose(register -> saveTargetOfMove(bucket, register, options, call)
                        .thenCompose(saved -> namesVersion(options) || options.durability() != Durability.FAST
                                ? trashEntries.beforeRemoval(register, call)
                                : completedFuture(false))
                        .thenCompose(marked -> delete(register, options, version, call)))
                .thenCompose(existed -> deleteFromTrash(bucket, key, options, existed, version, call)
                        .thenApply(gone -> existed));
    }

    private static boolean namesVersion(DeleteOptions options) {
        return options.ifMatch().isPresent() || options.ifTag().isPresent();
    }

    /** For a delete that is one step of a call. That step marks the entry too, but cannot wait for the backup. */
    CompletableFuture<Boolean> saveMarkInTrash(RegisterKey file, CallContext call) {
        return call.awaitsBackup() ? trashEntries.beforeRemoval(file, call) : completedFuture(false);
    }

    /** The last step of a move deletes its source. If the backup got that before the target, it would have the file under neither key. */
    CompletableFuture<?> saveTargetOfMove(String bucket, RegisterKey source, DeleteOptions options, CallContext call) {
        if (!call.awaitsBackup() || !options.ifClaimed().orElse(false)) {
            return completedFuture(true);
        }
        return versions.newest(source, call.left())
                .thenApply(value -> StoredVersion.current(value)
                        .flatMap(version -> MoveClaim.in(version.info(source).notes()))
                        .flatMap(claim -> claim.withPrefixOf(source.key(), true))
                        .map(MoveClaim::targetKey))
                .thenCompose(Futures.ifPresent(
                        target -> call.saveFirst(bucket, target).thenAccept(saved -> {})));
    }

    /**
     * Whoever deletes a key also means its copy in the trash of uploads. A delete that names a version does not, because the sweeps of
     * every release end a move with one. A trash with a policy keeps its copy, because the gateways have not checked that policy.
     * That copy only gets the mark that keeps it from taking the place of the deleted file. The
     * owners are asked for an unknown trash only if the file was missing, or if this node has no copies of the records.
     */
    private CompletableFuture<Boolean> deleteFromTrash(
            String bucket, String key, DeleteOptions options, boolean existed, VersionId version, CallContext call) {
        UploadPath swept = new UploadPath(bucket, "");
        if (!swept.covers(key) || namesVersion(options)) {
            return completedFuture(false);
        }
        boolean asksOwners = options.durability() != Durability.FAST && (!existed || views.isOutside());
        Function<BucketRecord, CompletableFuture<Boolean>> deleteCopy = trash -> {
            RegisterKey copy = trash.registerOf(swept.trash(), key);
            call.alsoChanges(swept.trash(), key);
            if (trash.settings().notes().containsKey(S3Notes.POLICY)) {
                return existed ? trashEntries.mark(copy, version, call.deadline) : completedFuture(false);
            }
            DeleteOptions plain = DeleteOptions.defaults()
                    .withDurability(trash.keepsVersions() ? Durability.QUORUM : options.durability());
            DeleteOptions same = options.isRetry() ? plain.retryOf(version) : plain.withVersion(version);
            return delete(copy, same, version, call);
        };
        return trashEntries
                .findTrash(bucket, asksOwners, call.left())
                .thenCompose(found -> found.map(deleteCopy).orElseGet(() -> completedFuture(false)))
                .exceptionallyCompose(thrown -> Waiting.unwrap(thrown) instanceof NotFoundException
                        ? completedFuture(false)
                        : failedFuture(new IndeterminateException(
                                bucket + "/" + key + " is deleted, but " + swept.trash()
                                        + " may still have a copy. Repeat the delete",
                                version,
                                Waiting.unwrap(thrown))));
    }

    private CompletableFuture<Boolean> delete(
            RegisterKey register, DeleteOptions options, VersionId version, CallContext call) {
        if (options.durability() == Durability.FAST) {
            return quotas.noted(
                    register,
                    versions.local(register)
                            .thenCompose(current -> confirmFast(register, call)
                                    .thenCompose(waits -> deleteFast(register, version, current, options.isRetry()))));
        }
        return moves.commitAfter(
                register,
                Terms.of(options, call, call.left()),
                call,
                terms -> commitDelete(register, WriteCondition.of(options), version, terms));
    }

    /** For a delete that goes on without a caller, and that ends no move. It is never fast. */
    CompletableFuture<Boolean> deleteAsStep(RegisterKey register, DeleteOptions options, VersionId version) {
        Terms terms = Terms.of(options, Patience.ENDLESS, options.timeout());
        return delete(register, WriteCondition.of(options), version, terms);
    }

    /** For the deletes that the node makes itself. Those of files have a condition, and those of parts have none. */
    CompletableFuture<Boolean> delete(RegisterKey register, WriteCondition condition, VersionId version, Terms terms) {
        return condition.isNone()
                ? commitDelete(register, condition, version, terms)
                : trashEntries
                        .beforeRemoval(register, Deadline.after(loop, terms.timeout()))
                        .thenCompose(marked -> commitDelete(register, condition, version, terms));
    }

    /** Deletes the version that is current at the commit. */
    private CompletableFuture<Boolean> commitDelete(
            RegisterKey register, WriteCondition condition, VersionId version, Terms terms) {
        Manifest marker = Manifest.marker(version, WriteTime.now(loop));
        CommitRequest request =
                new CommitRequest(register, version, marker, condition, FileChange.Origin.CALLER, true, terms);
        return quotas.noted(register, commit(request))
                .thenApply(delete -> delete.existed().orElseThrow());
    }

    /** See {@link io.keplerfs.inner.InnerBucket#restoreMarker}. */
    public CompletableFuture<VersionId> restoreMarker(
            String bucket, String key, PutOptions options, VersionId version, CallContext call)
            throws InvalidRequestException {
        NameRules.checkFile(bucket, key);
        Manifest marker = Manifest.marker(
                version, WriteTime.restored(options.restoredDate().orElseThrow()));
        return buckets.require(bucket, call.left()).thenCompose(record -> {
            PutTarget put = new PutTarget(record.registerOf(bucket, key), options, call);
            return quotas.noted(put.register(), commit(put, version, marker, BallotWindow.ANY))
                    .thenApply(written -> version);
        });
    }

    /** Makes a tombstone durable on this node only. Completes with whether the current value is a file. */
    private CompletableFuture<Boolean> deleteFast(
            RegisterKey register, VersionId version, RegisterValue current, boolean isRetry) {
        WriteTime now = WriteTime.fast(loop, Optional.of(version), isRetry);
        ChangeFunction.Write write = new ChangeFunction.Write(Manifest.tombstone(Manifest.tokenOf(current), now), true);
        return fastWrites
                .write(register, version, isRetry, write, tables -> {})
                .thenApply(written -> !current.absent());
    }
}
