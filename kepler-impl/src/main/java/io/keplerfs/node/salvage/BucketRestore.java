package io.keplerfs.node.salvage;

import com.google.common.collect.Iterables;
import com.google.common.io.ByteStreams;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Salvage.Outcome;
import io.keplerfs.admin.Salvage.Result;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.MirrorBookkeeping;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Writes one salvaged bucket to a running cluster, through the public API. Each version is written on condition that the one before it
 * is the newest. So a second run goes on where the first has stopped, and the versions of other writers stay current.
 *
 * <p>A version stays unversioned only if it is written while versioning is off. So those that begin a history come first, for all keys.
 *
 * @param hasSettings false if the record of the bucket is lost, so that the settings are a guess
 * @param appliesSettings whether a bucket that exists gets these settings too
 * @param replacement says when a version is written although another one is the newest
 * @param hasHad whether the cluster has had a file, so that only a loss to damage is a reason to write it
 * @param losses told of settings that cannot be restored
 */
record BucketRestore(
        KeplerCluster cluster,
        String name,
        BucketSettings settings,
        boolean hasSettings,
        boolean appliesSettings,
        boolean isDrill,
        Replacement replacement,
        Predicate<FileInfo> hasHad,
        InstantSource clock,
        Consumer<Result> listener,
        Consumer<String> losses) {

    /** @param files the versions of each key, the oldest first. They are read twice if the bucket keeps versions */
    void run(Iterable<Iterable<SalvagedVersion>> files) throws IOException {
        RestoreDestination destination = new RestoreDestination(cluster, name);
        Optional<BucketSettings> known = Optional.of(settings).filter(any -> hasSettings);
        RestorePlan.Backup backup = new RestorePlan.Backup(RestorePlan.Tool.REBUILD, name, known, false, false);
        Iterable<Iterable<SalvagedVersion>> wanted = Iterables.filter(
                files, versions -> Iterables.any(versions, version -> UserFiles.includes(version.info())));
        RestorePlan plan;
        try {
            plan = destination.prepareWithDenials(backup, appliesSettings, false);
        } catch (PreconditionFailedException open) {
            leaveAll(wanted, String.valueOf(open.getMessage()));
            return;
        }
        Optional<String> key = plan.present().encryptionKey();
        boolean lacksKey = key.isPresent()
                && KeyProof.obstacleToEncrypt(bucket(), "trial").isPresent()
                && Iterables.any(Iterables.concat(wanted), BucketRestore::needsEncryption);
        if (!lacksKey) {
            restoreFiles(plan, wanted);
        } else if (isDrill) {
            restoreBeforeEncryption(plan, wanted);
        } else {
            // A later run could not put the plain versions back between the others, so all of them wait.
            String reason = "the bucket encrypts and has plain files, and the cluster lacks its key '" + key.get()
                    + "'. Give the nodes that key, or a new one of that name if it is lost, and repeat the rebuild";
            leaveAll(wanted, reason);
            return;
        }
        for (String note : plan.lostNotes(destination.change(plan::afterFiles))) {
            losses.accept("the note " + note + " of the bucket " + name
                    + ". The cluster lacks this setting or has another one, and --apply-settings sets it. "
                    + RestorePlan.RISK_OF_APPLYING);
        }
    }

    private void leaveAll(Iterable<Iterable<SalvagedVersion>> files, String reason) {
        Iterables.concat(files)
                .forEach(version -> listener.accept(new Result(version.info(), Outcome.INCOMPLETE, reason)));
    }

    private static boolean needsEncryption(SalvagedVersion version) {
        return !version.isMarker()
                && !version.info().isEncrypted()
                && !MirrorBookkeeping.includes(version.info().key());
    }

    /** A drill has no keys, and nobody else writes to it. So its bucket encrypts only after the plain files. */
    private void restoreBeforeEncryption(RestorePlan plan, Iterable<Iterable<SalvagedVersion>> files)
            throws IOException {
        String rule = plan.present().notes().getOrDefault(S3Notes.ENCRYPTION, "");
        try {
            cluster.changeBucket(name, now -> now.withoutNote(S3Notes.ENCRYPTION));
            restoreFiles(plan, files);
        } finally {
            cluster.changeBucket(name, now -> now.withNote(S3Notes.ENCRYPTION, rule));
        }
    }

    private void restoreFiles(RestorePlan plan, Iterable<Iterable<SalvagedVersion>> files) throws IOException {
        RebuildDates dates = new RebuildDates(bucket(), cluster.bucketInfo(name), clock);
        for (Iterable<SalvagedVersion> versions : files) {
            SalvagedVersion oldest = Iterables.getFirst(versions, null);
            if (oldest != null && comesFirst(oldest)) {
                Notes notes = oldest.info().notes();
                listener.accept(restore(
                        plan,
                        dates,
                        oldest,
                        Optional.empty(),
                        Optional.empty(),
                        plan.present().holds() ? notes : notes.withHold(Hold.NONE)));
            }
        }
        if (settings.versioning() == Versioning.OFF) {
            return;
        }
        cluster.changeBucket(
                name, now -> new BucketSettings(Versioning.ON, now.holds() || settings.holds(), now.notes()));
        for (Iterable<SalvagedVersion> versions : files) {
            restoreRest(plan, dates, versions);
        }
        if (settings.versioning() == Versioning.SUSPENDED) {
            cluster.changeBucket(name, now -> now.holds() ? now : now.withVersioning(Versioning.SUSPENDED));
        }
    }

    private static boolean comesFirst(SalvagedVersion oldest) {
        return !oldest.info().versioned() && !oldest.isMarker();
    }

    private void restoreRest(RestorePlan plan, RebuildDates dates, Iterable<SalvagedVersion> versions)
            throws IOException {
        Optional<VersionId> before = Optional.empty();
        Optional<SalvagedVersion> restored = Optional.empty();
        boolean isOldest = true;
        for (SalvagedVersion version : versions) {
            FileInfo file = version.info();
            boolean isThere;
            if (isOldest && comesFirst(version)) {
                isThere = restoreHold(file);
            } else {
                Result result = restore(plan, dates, version, before, restored, file.notes());
                restored = Optional.of(version).filter(any -> result.outcome() == Outcome.RESTORED && !any.isMarker());
                listener.accept(result);
                isThere = result.outcome() == Outcome.RESTORED || result.outcome() == Outcome.ALREADY_PRESENT;
            }
            before = isThere ? Optional.of(file.version()) : before;
            isOldest = false;
        }
    }

    /** A hold needs versioning, so an unversioned version gets it afterwards. Returns whether the cluster has the version. */
    private boolean restoreHold(FileInfo file) throws KeplerException {
        Optional<FileVersion> found = bucket().versions().find(file.key(), Optional.of(file.version()));
        Hold hold = file.notes().hold();
        if (found.isPresent() && found.get().file().notes().hold().equals(Hold.NONE) && !hold.equals(Hold.NONE)) {
            try {
                bucket().annotate(file.key(), Optional.of(file.version()), notes -> notes.withHold(hold));
            } catch (InvalidRequestException refused) {
                losses.accept("the hold of " + name + "/" + file.key() + ": " + refused.getMessage());
            }
        }
        return found.isPresent();
    }

    /**
     * @param before the version that must be the newest in the cluster, empty if the key must have none
     * @param restored the version of this key that this run has just written
     */
    private Result restore(
            RestorePlan plan,
            RebuildDates dates,
            SalvagedVersion version,
            Optional<VersionId> before,
            Optional<SalvagedVersion> restored,
            Notes notes)
            throws IOException {
        FileInfo file = version.info();
        try {
            Optional<FileVersion> newest = bucket().versions().find(file.key(), Optional.empty());
            Optional<VersionId> newestId = newest.map(found -> found.file().version());
            boolean follows = newestId.equals(before);
            boolean isLost = false;
            try {
                if (!follows && has(file)) {
                    return new Result(file, Outcome.ALREADY_PRESENT, remarkOnNotes(file));
                }
            } catch (CorruptFileException lost) {
                // With versioning, the stand-in may be behind a good version.
                if (plan.present().versioning() != Versioning.OFF || !mayReplace(newest, true, version)) {
                    throw lost;
                }
                isLost = true;
            }
            if (!isLost && hasHad.test(file)) {
                return new Result(
                        file,
                        Outcome.OTHER_VERSION_PRESENT,
                        "the cluster has had it, and has deleted or replaced it since");
            }
            if (follows
                    || isLost
                    || mayReplace(newest, false, version)
                    || (!readsSetAside() && dates.isRestoredFromEarlier(newest, file))) {
                Notes kept = plan.grantsOf(UserFiles.withoutOwnNotes(notes), Optional.empty());
                Notes written = plan.withRetention(readsSetAside() ? kept : dates.addTo(kept, file), clock.instant());
                boolean hasNewId = isLost;
                boolean versioned;
                try {
                    versioned = write(version, restored, newest, hasNewId, newest.isEmpty(), written);
                } catch (IndeterminateException forgotten) {
                    // The owners cannot tell whether they have had an id that is older than their horizon.
                    if (newest.isPresent() || version.isMarker()) {
                        throw forgotten;
                    }
                    hasNewId = hasNewId || (readsSetAside() && !file.versioned());
                    versioned = write(version, restored, newest, hasNewId, false, written);
                }
                // Owners that remember the id of a version take the write for a repetition, and store nothing.
                if (!hasNewId
                        && (!follows || (newest.isEmpty() && (file.versioned() || readsSetAside())))
                        && !has(file)) {
                    return new Result(
                            file, Outcome.OTHER_VERSION_PRESENT, "the cluster has removed version " + file.version());
                }
                List<String> remarks = new ArrayList<>();
                if (versioned && !file.versioned()) {
                    remarks.add("version " + file.version() + " was not versioned, and now it is");
                }
                if (!kept.equals(plan.countingGrants(UserFiles.withoutOwnNotes(notes)))) {
                    remarks.add("it has lost its public grants, because the bucket was there before");
                }
                // The sources may be all that is left of a file, and its key may come later. So it is written first.
                KeyProof.obstacle(bucket(), file).ifPresent(remarks::add);
                return new Result(file, Outcome.RESTORED, String.join("; ", remarks));
            }
            if (readsSetAside() && newest.isPresent() && Replacement.isNeedless(bucket(), newest.get(), version)) {
                return new Result(file, Outcome.ALREADY_PRESENT, "");
            }
            return new Result(
                    file,
                    Outcome.OTHER_VERSION_PRESENT,
                    "the cluster has " + newestId.map(id -> "version " + id).orElse("lost its other versions")
                            + (file.versioned() ? ", and lacks version " + file.version() : ""));
        } catch (CorruptFileException | InvalidRequestException damaged) {
            return new Result(
                    file,
                    Outcome.INCOMPLETE,
                    damaged.getMessage() + (file.versioned() ? " (version " + file.version() + ")" : ""));
        } catch (PreconditionFailedException otherWriter) {
            return new Result(file, Outcome.OTHER_VERSION_PRESENT, String.valueOf(otherWriter.getMessage()));
        }
    }

    private boolean readsSetAside() {
        return !replacement.equals(Replacement.NEVER);
    }

    /** Nothing tells which of two sets of notes is wanted, so the rebuild of files that were set aside names the difference. */
    private String remarkOnNotes(FileInfo file) throws KeplerException {
        if (!readsSetAside()) {
            return "";
        }
        List<String> others = bucket().versions()
                .find(file.key(), Optional.of(file.version()))
                .map(found -> UserFiles.lackingNotes(found.file(), file, clock.instant()))
                .orElse(List.of());
        return others.isEmpty()
                ? ""
                : "version " + file.version() + " was set aside with other notes, which are not restored: "
                        + String.join(", ", others);
    }

    /** Fails if the version may have been lost to damage. */
    private boolean has(FileInfo file) throws KeplerException {
        return bucket().versions().find(file.key(), Optional.of(file.version())).isPresent();
    }

    private boolean mayReplace(Optional<FileVersion> newest, boolean isLost, SalvagedVersion version)
            throws IOException {
        return newest.isPresent()
                && !newest.get().marker()
                && replacement.isAllowed(bucket(), newest.get().file(), isLost, version);
    }

    /**
     * Returns whether the version is versioned now.
     *
     * @param hasNewId true if no owner can tell what became of the old id, for example because the version replaces a stand-in
     * @param isRetry whether the write is indeterminate if the owners may have forgotten the old id
     */
    private boolean write(
            SalvagedVersion version,
            Optional<SalvagedVersion> restored,
            Optional<FileVersion> newest,
            boolean hasNewId,
            boolean isRetry,
            Notes notes)
            throws IOException {
        FileInfo file = version.info();
        Optional<String> etag = newest.filter(found -> !found.marker())
                .map(found -> found.file().etag());
        OptionalLong token = version.token();
        if (version.isMarker()) {
            if (etag.isEmpty()) {
                requireNoCopyInTrash(file.key());
            }
            DeleteOptions delete = etag.map(DeleteOptions::ifMatch)
                    .orElse(DeleteOptions.defaults())
                    .withVersion(file.version());
            bucket().delete(file.key(), token.isPresent() ? delete.withFencingToken(token.getAsLong()) : delete);
            return true;
        }
        PutOptions condition = etag.map(PutOptions::ifMatch).orElse(PutOptions.ifAbsent());
        // Owners cannot tell whether they have forgotten a write with an old id, once they have forgotten any.
        if (!hasNewId) {
            condition = isRetry ? condition.retryOf(file.version()) : condition.withVersion(file.version());
        }
        condition = token.isPresent() ? condition.withFencingToken(token.getAsLong()) : condition;
        UnaryOperator<PutOptions> meaning = MirrorBookkeeping.includes(file.key())
                ? PutOptions::withStoredBytes
                : options -> BucketRules.forBytesOf(file.notes(), options);
        UnaryOperator<PutOptions> described = options -> meaning.apply(options.withContentType(file.contentType())
                .withMetadata(file.metadata())
                .withNotes(notes));
        Optional<Piece> stored = Optional.empty();
        if (restored.isPresent() && newest.isPresent() && !hasNewId) {
            AppendedVersion next = new AppendedVersion(restored.get(), version);
            FileInfo present = newest.get().file();
            Optional<FileInfo> appended = next.append(bucket(), present, described.apply(condition));
            if (appended.isPresent()) {
                return appended.get().versioned();
            }
            stored = Optional.of(Piece.of(present).withRange(0, next.storedBytesIn(present)));
        }
        if (!version.parts().isEmpty()) {
            PartUpload upload = bucket().beginParts(file.key(), described.apply(PutOptions.defaults()));
            return writeParts(upload, version, stored, meaning.apply(PutOptions.defaults()), condition)
                    .versioned();
        }
        try (InputStream content = version.open()) {
            return bucket().put(file.key(), content, described.apply(condition)).versioned();
        }
    }

    /** A delete that names no version also deletes the copy in the trash, which an earlier run may have restored. */
    private void requireNoCopyInTrash(String key) throws KeplerException {
        UploadPath swept = new UploadPath(name, "");
        if (swept.covers(key)
                && new RestoreDestination(cluster, swept.trash()).find().isPresent()
                && cluster.bucket(swept.trash()).exists(key)) {
            throw new PreconditionFailedException(
                    "the file is deleted already, and this delete marker would remove its copy from " + swept.trash());
        }
    }

    /**
     * The parts keep their numbers and tags, because a writer may need them to make sense of the bytes.
     *
     * @param stored the first bytes of the version, which the cluster has already
     */
    private static FileInfo writeParts(
            PartUpload upload, SalvagedVersion version, Optional<Piece> stored, PutOptions ofPart, PutOptions condition)
            throws IOException {
        List<PartInfo> parts = version.parts();
        int joined = stored.isPresent() ? joinParts(upload, parts, stored.get(), ofPart) : 0;
        long joinedBytes =
                parts.stream().limit(joined).mapToLong(PartInfo::sizeBytes).sum();
        try (InputStream content = version.openFrom(joinedBytes)) {
            for (PartInfo part : parts.subList(joined, parts.size())) {
                InputStream bytes = new FilterInputStream(ByteStreams.limit(content, part.sizeBytes())) {
                    @Override
                    public void close() {}
                };
                upload.put(part.number(), bytes, ofPart.withNotes(Notes.NONE.withTag(part.tag())));
            }
            return upload.complete(parts.stream().map(PartInfo::choice).toList(), condition);
        } catch (CorruptFileException | InvalidRequestException | PreconditionFailedException refused) {
            upload.abort();
            throw refused;
        }
    }

    /** Returns how many of the first parts it has made out of the stored bytes. */
    private static int joinParts(PartUpload upload, List<PartInfo> parts, Piece stored, PutOptions ofPart)
            throws KeplerException {
        int joined = 0;
        long offset = 0;
        try {
            for (PartInfo part : parts) {
                if (part.sizeBytes() == 0 || offset + part.sizeBytes() > stored.length()) {
                    break;
                }
                upload.join(
                        part.number(),
                        stored.withRange(offset, part.sizeBytes()),
                        ofPart.withNotes(Notes.NONE.withTag(part.tag())));
                offset += part.sizeBytes();
                joined++;
            }
        } catch (InvalidRequestException | ForbiddenException | NotFoundException | CorruptFileException cannotCopy) {
            // A put of the other parts needs no stored version. It fails too if the cause is not in the copying.
        }
        return joined;
    }

    private Bucket bucket() {
        return cluster.bucket(name);
    }
}
