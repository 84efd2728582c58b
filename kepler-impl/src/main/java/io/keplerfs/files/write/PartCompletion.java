package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Comparators;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PartChoice;
import io.keplerfs.PartInfo;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUploadInfo.State;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.encryption.SaltedTag;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.files.commit.FileOutcome;
import io.keplerfs.files.content.RunningUploads;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.QuotaCredit;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.usage.KeptRanges;
import io.keplerfs.files.write.PartUploadRecord.Attempt;
import io.keplerfs.inner.OutboxNote;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Completes one upload in parts. The order of its steps keeps every chunk pinned at all times:
 *
 * <ol>
 *   <li>pin the chunks of the chosen parts under a new upload,
 *   <li>set the record to COMPLETING, which fails if an abort or another completion was first,
 *   <li>commit the manifest,
 *   <li>set the record to DONE,
 *   <li>delete the parts, which releases their own pins.
 * </ol>
 */
public final class PartCompletion {
    private static final int MOST_NAMED = 20;

    private final Parts parts;
    private final BucketCatalog buckets;
    private final RunningUploads uploads;
    private final PartUploadRecords records;
    private final PartUploadName name;
    private final PutOptions given;
    private final CallContext call;

    /** What the usage has of the chosen parts. */
    private final AtomicLong countedBytes = new AtomicLong();

    /** The record as this completion has set it to COMPLETING. */
    private volatile @Nullable PartUploadRecord claimed;

    /** @param given options with a version id */
    public PartCompletion(
            Parts parts,
            BucketCatalog buckets,
            RunningUploads uploads,
            PartUploadName name,
            PutOptions given,
            CallContext call) {
        this.parts = parts;
        this.buckets = buckets;
        this.uploads = uploads;
        this.records = parts.records();
        this.name = name;
        this.given = given;
        this.call = call;
    }

    /** The tags of the chosen parts by number. */
    public static SortedMap<Integer, String> tagsOf(List<PartChoice> parts) throws InvalidRequestException {
        if (parts.isEmpty() || !Comparators.isInOrder(parts, Comparator.comparingInt(PartChoice::number))) {
            throw new InvalidRequestException("choose at least one part, and list the parts by rising number");
        }
        SortedMap<Integer, String> tags = new TreeMap<>();
        parts.forEach(part -> tags.put(part.number(), part.tag()));
        return tags;
    }

    /** @param choice empty for all parts */
    public CompletableFuture<FileInfo> run(Optional<SortedMap<Integer, String>> choice) {
        return unlessDone(
                choice,
                open -> parts.checkEncryption(name, open, given, call)
                        .thenCompose(allowed -> listParts())
                        .thenCompose(stored -> check(open, choice, stored))
                        .thenCompose(tags ->
                                write(open, tags).exceptionallyCompose(failure -> afterFailure(open, tags, failure)))
                        // The reason may be a completion through another node, which has written the file and deleted
                        // the parts.
                        .exceptionallyCompose(failure -> claimed == null
                                ? unlessDone(choice, still -> unlessAnswered(failure))
                                : failedFuture(failure)));
    }

    /** Thousands of parts take many pages, and each has the whole timeout. */
    private CompletableFuture<List<PartInfo>> listParts() {
        call.deadline.suspend();
        return parts.list(name, call.left()).whenComplete((listed, failure) -> call.deadline.restart());
    }

    private CompletableFuture<FileInfo> unlessDone(
            Optional<SortedMap<Integer, String>> choice,
            Function<PartUploadRecord, CompletableFuture<FileInfo>> ifOpen) {
        return records.settled(name, call.left()).thenCompose(found -> {
            if (found.isEmpty()) {
                // After a merge, the file may still know that an earlier attempt has completed the upload.
                return refuse(PartUploadRecords.missing(name));
            }
            PartUploadRecord record = found.get();
            if (record.state() == State.OPEN) {
                return ifOpen.apply(record);
            }
            Attempt done = record.attempt().orElseThrow();
            PreconditionFailedException other =
                    new PreconditionFailedException(name + " was completed with other parts");
            return wasRefused(done)
                    .thenCompose(wasRefused -> wasRefused
                            ? refuse(other)
                            : choice.isEmpty() || hashOf(choice.get()).equals(done.choice())
                                    ? completedFuture(record.file(name))
                                    : failedFuture(other));
        });
    }

    /** Whether this request was refused before another one has completed the upload. */
    private CompletableFuture<Boolean> wasRefused(Attempt done) {
        return call.request().isEmpty() || isOwn(done)
                ? completedFuture(false)
                : buckets.registerOf(BucketNames.bucketOf(name.bucket()), name.key(), call.left())
                        .thenCompose(file -> parts.put()
                                .committer()
                                .answers()
                                .lookUp(file, given.version().orElseThrow(), call))
                        .thenApply(Ledger.Verdict.REFUSED::equals);
    }

    private boolean isOwn(Attempt attempt) {
        return given.version().equals(Optional.of(attempt.version()));
    }

    /** The copy of a request that has lacked parts must not complete the upload once they are there. */
    private CompletableFuture<FileInfo> unlessAnswered(Throwable failure) {
        return call.request().isPresent()
                        && CompletionFailures.unwrap(failure) instanceof InvalidRequestException invalid
                ? refuse(invalid)
                : failedFuture(failure);
    }

    private CompletableFuture<FileInfo> refuse(KeplerException refusal) {
        return parts.put().committer().refuse(BucketNames.bucketOf(name.bucket()), name.key(), given, call, refusal);
    }

    private CompletableFuture<SortedMap<Integer, String>> check(
            PartUploadRecord open, Optional<SortedMap<Integer, String>> choice, List<PartInfo> parts) {
        SortedMap<Integer, String> stored = new TreeMap<>();
        parts.forEach(part -> stored.put(part.number(), part.tag()));
        SortedMap<Integer, String> chosen = choice.orElse(stored);
        int highest = stored.isEmpty() ? 1 : stored.lastKey();
        int required = open.layout().map(PartLayout::parts).orElse(choice.isPresent() ? 0 : highest);
        Set<Integer> missing = new TreeSet<>(chosen.keySet());
        IntStream.rangeClosed(1, required).forEach(missing::add);
        missing.removeIf(number -> isChosen(chosen, number, stored.get(number)));
        return missing.isEmpty() ? completedFuture(chosen) : failedFuture(lacks(missing));
    }

    private static boolean isChosen(Map<Integer, String> chosen, int number, @Nullable String storedTag) {
        String tag = chosen.get(number);
        return tag != null && storedTag != null && SaltedTag.isChosenBy(storedTag, tag);
    }

    private InvalidRequestException lacks(Set<Integer> missing) {
        return new InvalidRequestException(name + " lacks these parts, or has others than the chosen ones: "
                + missing.stream().limit(MOST_NAMED).map(String::valueOf).collect(Collectors.joining(", "))
                + (missing.size() > MOST_NAMED ? " and " + (missing.size() - MOST_NAMED) + " more" : "")
                + ". Send them first");
    }

    private CompletableFuture<FileInfo> write(PartUploadRecord open, SortedMap<Integer, String> tags) {
        String choice = hashOf(tags);
        ChunkedPut.CommitGate gate = new ChunkedPut.CommitGate() {
            @Override
            public CompletableFuture<BallotWindow> pass(VersionId version, Manifest manifest) {
                return buckets.requireSpace(name.bucket(), call.left())
                        .thenCompose(same -> claim(open, version, choice, manifest));
            }

            /** The usage has the parts already. If they have used the quota of the replaced version, the whole file is checked now. */
            @Override
            public long addedBytes(Manifest manifest) {
                return open.replacesOneVersion() ? manifest.sizeBytes() : 0;
            }

            @Override
            public QuotaCredit credit(PutTarget put) {
                return new QuotaCredit(countedBytes.get(), countedBytes.get());
            }
        };
        return buckets.registerOf(BucketNames.bucketOf(name.bucket()), name.key(), call.left())
                .thenCompose(file -> notesOfFile(open, choice).thenApply(notes -> targetOf(file, open, choice, notes)))
                .thenCompose(target -> parts.joiner().write(target, join -> addParts(join, tags), gate))
                .thenCompose(this::finish);
    }

    /** An erasure must know when an outbox has got the content. Its order is in the trash, so files of other buckets need no such note. */
    private CompletableFuture<Notes> notesOfFile(PartUploadRecord open, String choice) {
        Notes notes = given.notes().equals(Notes.NONE) ? open.notes().without(OutboxNote.NAME) : given.notes();
        if (OutboxNote.tableOf(records.info(name, open)).isEmpty()) {
            return completedFuture(notes);
        }
        VersionId version = earlierAttempt(open, choice)
                .map(Attempt::version)
                .or(given::version)
                .orElseThrow();
        var time = new OutboxNote.PutTime(
                Instant.ofEpochMilli(open.begun().dateMillis()), open.begun().clusterMillis());
        return parts.put()
                .committer()
                .trashEntries()
                .findTrash(BucketNames.bucketOf(name.bucket()), /* asksOwners= */ true, call.left())
                .thenApply(trash -> trash.isPresent() ? time.addTo(notes, version) : notes);
    }

    /**
     * A refusal under the id of an earlier attempt proves that this attempt has not happened, and the ledger would repeat it to every later
     * completion. So the record forgets that attempt, and the completion runs under its own id.
     */
    private CompletableFuture<FileInfo> afterFailure(
            PartUploadRecord open, SortedMap<Integer, String> tags, Throwable failure) {
        Attempt earlier = earlierAttempt(open, hashOf(tags)).orElse(null);
        if (earlier == null || !isStoredRefusal(CompletionFailures.unwrap(failure))) {
            return reopen(open, failure).thenCompose(tried -> failedFuture(failure));
        }
        return records.become(
                        name, Objects.requireNonNullElse(claimed, open), State.OPEN, Optional.empty(), call.left())
                .thenCompose(forgotten -> isOwn(earlier)
                        ? failedFuture(failure)
                        : new PartCompletion(parts, buckets, uploads, name, given, call).run(Optional.of(tags)));
    }

    /** Of the refusals before the commit, only that of the quota passes through the ledger. */
    private boolean isStoredRefusal(@Nullable Throwable failure) {
        return claimed == null
                ? failure instanceof ForbiddenException forbidden && forbidden.isQuotaExceeded()
                : failure instanceof KeplerException outcome && FileOutcome.isRefusal(outcome);
    }

    private static Optional<Attempt> earlierAttempt(PartUploadRecord open, String choice) {
        return open.attempt().filter(earlier -> earlier.choice().equals(choice));
    }

    private PutTarget targetOf(RegisterKey file, PartUploadRecord open, String choice, Notes notes) {
        WriteCondition condition = WriteCondition.of(given).orElse(open.condition());
        return new PutTarget(
                file, condition.addTokenTo(options(open, choice, notes)), condition, call, QuotaCredit.NONE);
    }

    /** An earlier attempt that may have happened is repeated under its id, so that the file is written once at most. */
    private PutOptions options(PartUploadRecord open, String choice, Notes notes) {
        PutOptions options = Parts.plain(given)
                .withContentType(open.contentType())
                .withMetadata(open.metadata())
                .withNotes(notes);
        VersionId own = given.version().orElseThrow();
        options = given.inherits() ? options.withInheritance() : options;
        options = given.keepsAttributes() ? options.withKeptAttributes() : options;
        options = given.addsAttributes() ? options.withAddedAttributes() : options;
        if (given.restoredDate().isPresent()) {
            options = options.withRestored(given.restoredDate().get(), given.restoredAsVersioned());
        }
        PutOptions asked = given.notesAtEnd().map(options::withNotesAtEnd).orElse(options);
        PutOptions noted = parts.put()
                .encryption()
                .forCompletion(open.notes(), given.storedBytes() ? asked.withStoredBytes() : asked);
        return earlierAttempt(open, choice)
                .map(earlier -> noted.retryOf(earlier.version()))
                .orElseGet(() -> given.isRetry() ? noted.retryOf(own) : noted.withVersion(own));
    }

    /** Compares the tags again, because a part may have been replaced or deleted since the check. */
    private CompletableFuture<Manifest> addParts(Join join, SortedMap<Integer, String> tags) {
        Map<Integer, String> left = new TreeMap<>(tags);
        return parts.forEach(name, call.left(), stored -> {
                    PartInfo part = Parts.info(stored);
                    if (!isChosen(left, part.number(), part.tag()) || left.remove(part.number()) == null) {
                        return completedFuture(null);
                    }
                    countedBytes.addAndGet(KeptRanges.countedBytes(
                            stored.manifest(), parts.loop().time().millis()));
                    return join.add(part.number(), part.tag(), stored);
                })
                .thenCompose(added -> left.isEmpty() ? join.finish() : failedFuture(lacks(left.keySet())));
    }

    private CompletableFuture<BallotWindow> claim(
            PartUploadRecord open, VersionId version, String choice, Manifest manifest) {
        return uploads.nextId().thenCompose(fence -> {
            long date = manifest.written().dateMillis();
            boolean versioned = buckets.known(name.bucket()).settings().versioning() == Versioning.ON;
            Attempt attempt = new Attempt(
                    version, fence, choice, manifest.sizeBytes(), date, Optional.empty(), versioned, manifest.notes());
            return records.become(name, open, State.COMPLETING, Optional.of(attempt), call.left())
                    .thenApply(mine -> {
                        claimed = open.become(
                                State.COMPLETING,
                                Optional.of(attempt),
                                parts.loop().time().millis());
                        return PartUploadRecords.ballotsOf(attempt);
                    });
        });
    }

    /** Only a refusal proves that the commit will never happen. In any other case the next reader settles the record. */
    private CompletableFuture<Void> reopen(PartUploadRecord open, Throwable failure) {
        PartUploadRecord completing = claimed;
        return completing == null || CompletionFailures.unwrap(failure) instanceof IndeterminateException
                ? completedFuture(null)
                : unlock(completing, State.OPEN, open.attempt());
    }

    /** The file is written, so the caller gets it even if the record cannot be changed now. */
    private CompletableFuture<FileInfo> finish(FileInfo file) {
        PartUploadRecord completing = Objects.requireNonNull(claimed);
        Optional<Attempt> answered = completing.attempt().map(attempt -> attempt.answered(file));
        return unlock(completing, State.DONE, answered).thenApply(tried -> file);
    }

    /** Gets the whole timeout, because a record that stays COMPLETING holds up the next call. The caller waits only until its deadline. */
    private CompletableFuture<Void> unlock(PartUploadRecord completing, State next, Optional<Attempt> attempt) {
        CompletableFuture<Void> changed = records.become(name, completing, next, attempt, given.timeout());
        return parts.loop()
                .awaitAtMost(call.left(), next == State.DONE ? changed.thenRun(() -> parts.deleteSoon(name)) : changed);
    }

    private static String hashOf(SortedMap<Integer, String> tags) {
        return Parts.shortHash(tags.toString());
    }
}
