package io.keplerfs.files.commit;

import com.google.common.collect.Maps;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.NameRules;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.restore.StateDate;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.Escapes;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides every change of a file: a state and a change go in, and a verdict comes out. It has no disk, clock or thread. The commit calls
 * it on the value that the owners have promised.
 *
 * <p>Three kinds of change are decided elsewhere: merges of histories ({@code HistoryMerge}), sweeps ({@code TombstoneSweep}, {@code
 * BucketRemoval}), and the steps of a move ({@code MoveProtocol}).
 */
public final class FileRules {
    private FileRules() {}

    /**
     * A file at the moment of a change.
     *
     * @param history that of the value. The version that a change names must be in no page
     * @param now the date that most members have reached, and the time of the cluster
     */
    public record State(
            RegisterKey key,
            RegisterValue value,
            History history,
            BucketSettings bucket,
            WriteTime now,
            FormatLevel level) {
        Optional<StoredVersion> file() {
            return history.newest().filter(newest -> !newest.isMarker());
        }

        private Holds holds() {
            return new Holds(key, now);
        }
    }

    /** What becomes of a change. */
    public sealed interface Verdict {}

    /** The file gets this history. An empty one makes a tombstone. */
    public record Next(History history) implements Verdict {}

    /** The fast write replaces the current value with this one. */
    public record Replacement(ChangeFunction.Write write) implements Verdict {}

    /** The change fails with this error. */
    public record Refusal(KeplerException error) implements Verdict {}

    /** The move must end first. The current version is its source, or else its copy. */
    public record MoveFirst(FileInfo file, MoveNote move, boolean isSource) implements Verdict {}

    /** The verdicts that need no details. */
    public enum Plain implements Verdict {
        /** An earlier attempt has happened, or the file is already as the caller wants it. */
        UNCHANGED,
        /** The append may build on the current version. */
        ADMITTED,
        /** The current version must be kept as a conflict before the fast write replaces it. */
        CONFLICT_FIRST,
        /** The fast write has lost, and may become a conflict. */
        SUPERSEDED,
        /** The fast write replaces nothing, and takes its place among the versions. */
        JOINS_HISTORY
    }

    /**
     * Whether the pending fast writes of the caller's node are delivered before a change. Only a write that replaces any version
     * overwrites them instead. The node asks this before the commit, because the owners do not know its pending writes.
     */
    public static boolean awaitsPendingWrites(FileChange change) {
        return change instanceof FileChange.Write write
                ? write.origin() != FileChange.Origin.CALLER
                        || write.condition().isAboutVersion()
                : !(change instanceof FileChange.Delivery);
    }

    /**
     * Whether a move must end before a change of notes, because its copy would lack them. A change of the claim itself is a step of a
     * move. The node can ask this before the commit, which fails if a claim has changed the notes that the caller has seen.
     */
    public static boolean awaitsMove(FileInfo seen, Notes next) {
        Map<String, String> old = seen.notes().pairs();
        return MoveNote.claims(seen.etag(), old) && MoveNote.in(old).equals(MoveNote.in(next.pairs()));
    }

    public static Verdict decide(State state, FileChange change) {
        try {
            if (change instanceof FileChange.Write write) {
                return write(state, write);
            } else if (change instanceof FileChange.Extension append) {
                return extend(state, append);
            } else if (change instanceof FileChange.NewNotes notes) {
                return annotate(state, notes);
            } else if (change instanceof FileChange.Removal removal) {
                return remove(state, removal);
            }
            return deliver(state, (FileChange.Delivery) change);
        } catch (KeplerException error) {
            return new Refusal(error);
        }
    }

    /**
     * Gives a new version the default retention of its bucket, unless it brings a retention that still runs. The node asks this before
     * the commit, so that the caller learns the hold, and an owner that the write is forwarded to stores the same version.
     *
     * <p>A file system must be able to remove its leases, implicit directory markers and drafts, so these get none.
     */
    public static Manifest withDefaultRetention(RegisterKey key, Manifest written, BucketSettings bucket)
            throws InvalidRequestException {
        if (!bucket.holds()
                || ReservedKeys.isDraft(key.key())
                || (written.sizeBytes() == 0
                        && OwnKeys.describesOwn(
                                key.key(), written.contentType(), written.metadata(), written.notes()))) {
            return written;
        }
        try {
            Instant date = Instant.ofEpochMilli(written.written().dateMillis());
            return written.withNotes(BucketRules.of(bucket).withDefaultRetention(written.notes(), date));
        } catch (MalformedXmlException unknown) {
            throw new InvalidRequestException(String.valueOf(unknown.getMessage()), unknown);
        }
    }

    /** As {@link #decide}, in the form that {@link HistoryEdit#apply} returns. */
    static History apply(State state, FileChange change) throws KeplerException {
        Verdict verdict = decide(state, change);
        if (verdict instanceof Refusal refusal) {
            throw refusal.error;
        }
        return verdict instanceof Next next ? next.history : state.history;
    }

    /** The history can prove that this node's record of the bucket is outdated. */
    static Versioning versioning(BucketSettings bucket, History history) {
        return bucket.versioning() == Versioning.OFF && history.provesVersioning()
                ? Versioning.ON
                : bucket.versioning();
    }

    /**
     * A delete writes even if there is no file, because a fast write of it may not have been delivered yet.
     *
     * <pre>
     *          OFF                     ON                SUSPENDED
     * put      replaces the version    adds a version    replaces the version that is not versioned
     * delete   leaves a tombstone      adds a marker     replaces that version by a marker
     * </pre>
     */
    private static Verdict write(State state, FileChange.Write write) throws KeplerException {
        History history = state.history;
        Holds.requireAllowed(state.bucket, write.manifest().notes());
        if (history.find(write.id()).isPresent() || state.value.names(write.id())) {
            return Plain.UNCHANGED;
        }
        Optional<StoredVersion> file = state.file();
        write.condition().check(state.key, state.value, file);
        if (file.isPresent() && awaitsMove(state, write, file.get())) {
            return inMove(state, file.get());
        }
        Versioning versioning = versioning(state.bucket, history);
        boolean versioned = write.origin().isRestore()
                ? write.origin() == FileChange.Origin.RESTORED_VERSION
                : versioning == Versioning.ON;
        // A full key still takes the marker that deletes it.
        if (versioned && !(write.isDelete() && file.isPresent()) && new HistoryPaging(history).isFull()) {
            throw HistoryPaging.tooManyVersions();
        }
        Optional<StoredVersion> replaced = versioned ? Optional.empty() : history.find(VersionId.NONE);
        if (replaced.isPresent()) {
            state.holds().checkRemoval(replaced.get(), false);
        }
        if (write.isDelete() && versioning == Versioning.OFF && !versioned) {
            return new Next(new History(List.of()));
        }
        Manifest manifest = write.manifest()
                .withToken(WriteCondition.highest(
                        Manifest.tokenOf(state.value), write.condition().token()));
        if (write.origin() == FileChange.Origin.PATCH) {
            StoredVersion patched = file.orElseThrow();
            manifest = manifest.withNotes(afterPatch(patched.manifest().notes(), manifest.notes()))
                    .withFile(state.level.has(FormatLevel.SEVEN) ? patched.fileId() : VersionId.NONE);
        } else if (write.origin() == FileChange.Origin.REWRITE && file.isPresent()) {
            manifest = manifest.withNotes(afterRewrite(file.get().manifest().notes(), manifest.notes()));
        } else if (write.origin() == FileChange.Origin.REWRITE_WITH_ATTRIBUTES && file.isPresent()) {
            manifest = manifest.withNotes(withAttributesOf(file.get().manifest().notes(), manifest.notes()));
        }
        return new Next(history.with(new StoredVersion(write.id(), versioned, manifest)));
    }

    /**
     * Whether a put or a delete would replace a version that a move has claimed. The move would still bring the old content to its target.
     * The last step of a move asks for its claim. Among moves that wait for each other in a ring, one copy must go first.
     */
    private static boolean awaitsMove(State state, FileChange.Write write, StoredVersion replaced) {
        return isClaimed(state, replaced)
                && !write.condition().asksForClaim()
                && !write.origin().isRestore()
                && MoveNote.in(write.manifest().notes().pairs())
                        .filter(move -> move.id().equals(write.id().toString()))
                        .isEmpty();
    }

    /** Below format level 7, most writes do not see the claim, so none waits for it. */
    private static boolean isClaimed(State state, StoredVersion version) {
        return state.level.has(FormatLevel.SEVEN)
                && MoveNote.claims(
                        version.id().toString(), version.manifest().notes().pairs());
    }

    private static Refusal inMove(State state, StoredVersion claimed) {
        return new Refusal(UnavailableException.inMove(unfinishedMove(claimed.info(state.key))));
    }

    /** The reason why a change of the source or of the copy of a move has failed. */
    public static String unfinishedMove(FileInfo file) {
        return file.bucket() + "/" + Escapes.visible(file.key())
                + " is part of a move that cannot be completed now. Nothing was changed."
                + " Check the quota of the bucket, and try again";
    }

    /** The notes may have changed since the file system has read them. It sets only the notes of the new content. */
    private static Notes afterPatch(Notes present, Notes sent) throws InvalidRequestException {
        Predicate<String> isKept = name -> AttributeNotes.outlivesChange(name) && !name.equals(S3Notes.ENCRYPTION);
        Map<String, String> pairs = new HashMap<>(Maps.filterKeys(present.pairs(), isKept::test));
        pairs.putAll(Maps.filterKeys(sent.pairs(), name -> !isKept.test(name) || AttributeNotes.isOfFileSystem(name)));
        return withAttributesOf(present, new Notes(sent.tag(), pairs, sent.hold()));
    }

    /** The attributes that were sent are for a name that has lost its file. They may be those of another file than the present one. */
    private static Notes afterRewrite(Notes present, Notes sent) throws InvalidRequestException {
        Map<String, String> others = Maps.filterKeys(sent.pairs(), name -> !AttributeNotes.OF_FILE.contains(name));
        return withAttributesOf(present, new Notes(sent.tag(), others, sent.hold()));
    }

    /** A file system sets attributes by changes of notes. Those in a store may be outdated, and count only if the file lacks them. */
    private static Notes withAttributesOf(Notes present, Notes sent) throws InvalidRequestException {
        Map<String, String> pairs = new HashMap<>(sent.pairs());
        pairs.putAll(Maps.filterKeys(present.pairs(), AttributeNotes.OF_FILE::contains));
        Notes notes = new Notes(sent.tag(), pairs, sent.hold());
        NameRules.checkChange(present, notes);
        return notes;
    }

    /** An append to the source of a move would leave the old content in two files. One to the copy would hide that it was made. */
    private static Verdict extend(State state, FileChange.Extension append) throws KeplerException {
        append.condition().check(state.key, state.value, state.file());
        return state.file()
                .map(version -> version.info(state.key))
                .<Verdict>flatMap(file -> MoveNote.in(file.notes().pairs())
                        .filter(MoveNote::isOpen)
                        .map(move -> new MoveFirst(file, move, isSource(file, move)))
                        .filter(first -> first.isSource || first.move.id().equals(file.etag())))
                .orElse(Plain.ADMITTED);
    }

    /** Only the version tells, because a wrapper of the bucket may have changed the keys. */
    private static boolean isSource(FileInfo file, MoveNote move) {
        return move.source().equals(file.etag());
    }

    private static Verdict annotate(State state, FileChange.NewNotes change) throws KeplerException {
        StoredVersion version = change.version()
                .map(state.history::find)
                .orElseGet(state.history::newest)
                .filter(found -> !found.isMarker())
                .orElseThrow(() -> change.version().isPresent()
                        ? ManifestCommitter.refusal(
                                state.key, "version " + change.version().get() + " is gone", state.value)
                        : new NotFoundException(ManifestCommitter.name(state.key) + " does not exist"));
        FileInfo file = version.info(state.key);
        Map<String, String> old = file.notes().pairs();
        Notes notes = change.edit().apply(file);
        NameRules.checkChange(file.notes(), notes);
        Holds.requireAllowed(state.bucket, notes);
        if (!change.rewraps()
                && !Objects.equals(old.get(S3Notes.ENCRYPTION), notes.pairs().get(S3Notes.ENCRYPTION))) {
            throw fixedNote(S3Notes.ENCRYPTION + " has the key of the content");
        } else if (file.isEncrypted()
                && old.containsKey(S3Notes.MULTIPART) != notes.pairs().containsKey(S3Notes.MULTIPART)) {
            throw fixedNote(S3Notes.MULTIPART + " tells how the content is encrypted");
        }
        state.holds().checkChange(version, notes.hold(), change.overridesHold());
        return notes.equals(file.notes())
                ? Plain.UNCHANGED
                : new Next(state.history.replace(version, List.of(version.withNotes(notes))));
    }

    private static InvalidRequestException fixedNote(String why) {
        return new InvalidRequestException(
                "the note " + why + ", so it cannot change. Keep the notes that you do not know");
    }

    private static Verdict remove(State state, FileChange.Removal removal) throws KeplerException {
        History history = state.history;
        removal.condition().checkRemoval(state.key, state.value, history, removal.name());
        Optional<HistoryPage> lost = history.findPage(removal.name());
        Optional<StoredVersion> found = history.find(removal.name());
        if (lost.isPresent() && state.bucket.holds() && !removal.overridesHold()) {
            throw new ForbiddenException("the lost versions of " + ManifestCommitter.name(state.key)
                    + " may have had holds. To give them up, override the hold (kepler rm --override-hold)");
        } else if (lost.isPresent()) {
            return new Next(history.replace(lost.get(), List.of()));
        } else if (found.isEmpty()) {
            return Plain.UNCHANGED;
        } else if (found.equals(history.newest()) && isClaimed(state, found.get())) {
            return inMove(state, found.get());
        }
        state.holds().checkRemoval(found.get(), removal.overridesHold());
        History rest = history.replace(found.get(), List.of());
        return new Next(found.equals(history.newest()) ? withoutClaim(state.key, rest) : rest);
    }

    /** A version that becomes current again may be the source of a finished move. A file system would move or delete it again. */
    private static History withoutClaim(RegisterKey key, History rest) {
        if (rest.items().isEmpty() || !(rest.items().get(0) instanceof StoredVersion back)) {
            return rest;
        }
        Notes notes = back.manifest().notes();
        if (MoveNote.in(notes.pairs())
                .filter(move -> isSource(back.info(key), move))
                .isEmpty()) {
            return rest;
        }
        Notes free = notes.without(MoveNote.NAME).withTag(MoveNote.isTagOfClaim(notes.tag()) ? "" : notes.tag());
        return rest.replace(back, List.of(back.withNotes(free)));
    }

    /** Of the fast write and the current value, the earlier one gives way. It becomes a conflict unless the later writer knew it. */
    private static Verdict deliver(State state, FileChange.Delivery fast) {
        RegisterValue current = state.value;
        RegisterValue written = fast.written();
        if (StoredVersion.idOf(current).equals(written.id()) || current.id().equals(written.id())) {
            return Plain.UNCHANGED;
        } else if (state.history.provesVersioning()) {
            return Plain.JOINS_HISTORY;
        } else if (current.isNone() && fast.mayHideDelete()) {
            return Plain.SUPERSEDED;
        }
        Verdict byOrder = fast.mergedMillis().isPresent()
                ? orderAcrossClusters(
                        state.key, written, current, fast.mergedMillis().getAsLong())
                : order(written, current, fast.overwritten().contains(written.id()));
        return byOrder instanceof Replacement && wouldLose(fast, current) ? Plain.CONFLICT_FIRST : byOrder;
    }

    /** Ids decide between equal times, unless the node has overwritten the write while its delivery was under way. */
    private static Verdict order(RegisterValue written, RegisterValue current, boolean isOverwritten) {
        WriteTime time = Manifest.writtenOf(written);
        if (Manifest.follows(current, written)
                || (isOverwritten
                        && !current.isNone()
                        && Manifest.writtenOf(current).compareWith(time) == 0)) {
            return Plain.SUPERSEDED;
        }
        // The fencing token that is stored now outlives the file, not the one that the node knew.
        byte[] payload = written.absent() ? Manifest.tombstone(Manifest.tokenOf(current), time) : written.payload();
        return new Replacement(new ChangeFunction.Write(payload, written.absent(), 0, List.of(), time.clusterMillis()));
    }

    /** The higher fencing token wins. A delete from before the clusters met does not count for a file that it did not know. */
    private static Verdict orderAcrossClusters(
            RegisterKey key, RegisterValue written, RegisterValue current, long mergedMillis) {
        long own = Manifest.tokenOf(written).orElse(0);
        long other = Manifest.tokenOf(current).orElse(0);
        // An owner that has missed writes can hand over a version that the tombstone of its own cluster no longer
        // names.
        boolean isOfSameMerge =
                !current.isNone() && Manifest.writtenOf(current).isOfMerge() && current.writtenMillis() >= mergedMillis;
        boolean isUnrelatedDelete = current.absent()
                && !isOfSameMerge
                && !current.isNone()
                && !current.descendsFrom(written.id())
                && Manifest.writtenOf(current).clusterMillis() < mergedMillis;
        boolean isCurrentLater = isRestoredAfter(key, written, current)
                || mayBeCopyFrom(written, current)
                || (Manifest.follows(current, written)
                        && !isRestoredAfter(key, current, written)
                        && !mayBeCopyFrom(current, written));
        if (own == other ? !isUnrelatedDelete && isCurrentLater : other > own) {
            return Plain.SUPERSEDED;
        } else if (written.absent()
                && !current.absent()
                && !isOfSameMerge
                && !written.descendsFrom(current.id())
                && own == other) {
            return Plain.UNCHANGED;
        }
        return new Replacement(new ChangeFunction.Write(written.payload(), written.absent(), own, written.ancestors()));
    }

    /**
     * Whether a fast write may repeat one that has led to the file of a former cluster. A node can take such a copy just before the merge,
     * and its date is then later than that of the file.
     */
    private static boolean mayBeCopyFrom(RegisterValue fast, RegisterValue former) {
        if (fast.isNone() || former.isNone()) {
            return false;
        }
        WriteTime taken = Manifest.writtenOf(fast);
        if (!taken.fast() || taken.isTakenOver() || !Manifest.writtenOf(former).isTakenOver()) {
            return false;
        }
        Ledger.Verdict known = former.ledger().judge(WriteRequest.retry(fast.id(), taken.clusterMillis()));
        long lateMillis = taken.clusterMillis() - fast.id().notBeforeMillis().orElse(taken.clusterMillis());
        return known == Ledger.Verdict.DONE
                || (known == Ledger.Verdict.UNKNOWN && lateMillis >= WriteRequest.NEW.toMillis());
    }

    /** Whether a file came from a backup that had the original, or an earlier state of it. Its own date is only that of the restore. */
    private static boolean isRestoredAfter(RegisterKey key, RegisterValue restored, RegisterValue original) {
        Optional<StateDate> copy =
                stateOf(key, restored).filter(date -> date.writer() == StateDate.Writer.MIRROR_RESTORE);
        return copy.isPresent()
                && !restored.descendsFrom(original.id())
                && stateOf(key, original)
                        .filter(date -> date.writer() == StateDate.Writer.USER)
                        .filter(date -> !date.time()
                                .plus(StateDate.USUAL_WRITE)
                                .isBefore(copy.get().time()))
                        .isPresent();
    }

    private static Optional<StateDate> stateOf(RegisterKey key, RegisterValue value) {
        return value.absent()
                ? Optional.empty()
                : StoredVersion.newest(value).map(file -> StateDate.of(file.info(key), Instant.EPOCH));
    }

    /** Whether the write would replace content that its writer did not know. One that is delivered at once counts as an ordinary put. */
    private static boolean wouldLose(FileChange.Delivery fast, RegisterValue current) {
        boolean isKnown =
                fast.written().descendsFrom(current.id()) || fast.overwritten().contains(current.id());
        return !current.absent() && !fast.isAtOnce() && !isKnown && !fast.kept().contains(StoredVersion.idOf(current));
    }
}
