package io.keplerfs.backup.imports;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.BucketImport.Outcome;
import io.keplerfs.admin.BucketImport.Result;
import io.keplerfs.backup.s3.S3Source;
import io.keplerfs.backup.site.HoldMerge;
import io.keplerfs.backup.site.Site;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Imports one key. Each write has the file that it has seen as its condition. Each listed object gets a result. Thread-safe. */
record ObjectImport(
        BucketImport options,
        S3Source source,
        Bucket bucket,
        Supplier<RestorePlan> plan,
        FollowClock clock,
        Supplier<VersionId> newIds,
        ImportTally tally) {
    /** A put of an array needs no thread for its stream, and a remote client can repeat it. */
    private static final int MAX_ARRAY_BYTES = 1 << 20;

    private static final int COMPARED_BYTES = 64 << 10;

    Result ofObject(S3Source.Listed object, Optional<FileInfo> present) throws IOException {
        if (present.isEmpty()) {
            return options.isExistingOnly()
                    ? new Result(object.key(), Outcome.SKIPPED, 0, "the bucket has no such file")
                    : copy(object, PutOptions.ifAbsent());
        }
        FileInfo file = present.get();
        Optional<ImportMark> mark = ImportMark.in(file, source.address());
        if (mark.isPresent() && mark.get().isOf(object)) {
            return followHold(object, file, followTags(object, file, mark.get()));
        } else if (mark.isEmpty() && object.sizeBytes() == file.sizeBytes()) {
            Optional<S3Source.Download> opened = source.open(object);
            if (opened.isEmpty()) {
                return vanished(object);
            } else if (adoptIfSame(object, opened.get(), file)) {
                return addHold(opened.get().hold(), file, result(file, Outcome.UNCHANGED, ""));
            }
        }
        if (options.overwrites() || (mark.isPresent() && mark.get().isUntouched(file))) {
            return copy(object, PutOptions.ifMatch(file.etag()));
        }
        return result(
                file,
                Outcome.KEPT,
                mark.isPresent()
                        ? "the source has a new version, and the tags or notes of the file were changed here"
                        : "the file differs from the source, and no import from there has written it");
    }

    /** For a file that the listing of the source has passed over. Empty if there is nothing to tell. */
    Optional<Result> ofFileAlone(FileInfo file, boolean mayDelete) throws IOException {
        Optional<ImportMark> mark = ImportMark.in(file, source.address());
        return mark.isEmpty() || source.has(file.key())
                ? Optional.empty()
                : Optional.of(followDelete(file, mark.get(), mayDelete));
    }

    private Result followDelete(FileInfo file, ImportMark mark, boolean mayDelete) throws IOException {
        if (!options.deletes()) {
            return result(file, Outcome.EXTRA, "the source has deleted it");
        } else if (!mayDelete) {
            return result(file, Outcome.KEPT, "the source lists no object at all, so nothing is deleted");
        } else if (!options.overwrites() && !mark.isUntouched(file)) {
            return result(file, Outcome.KEPT, "the source has deleted it, and its tags or notes were changed here");
        } else if (!options.isDryRun()) {
            bucket.delete(file.key(), DeleteOptions.ifMatch(file.etag()));
        }
        return result(file, Outcome.DELETED, "");
    }

    private Result copy(S3Source.Listed listed, PutOptions condition) throws IOException {
        if (options.isDryRun()) {
            Optional<S3Source.Protection> found = source.protectionOf(listed);
            if (found.isEmpty()) {
                return vanished(listed);
            }
            S3Source.Protection protection = found.get();
            RestorePlan rules = plan.get();
            refuseInTheClear(protection.isEncrypted(), rules);
            refuseUnlocked(protection.hold(), rules);
            return new Result(listed.key(), Outcome.COPIED, listed.sizeBytes(), "");
        }
        Optional<S3Source.Download> opened = source.open(listed);
        if (opened.isEmpty()) {
            return vanished(listed);
        }
        try (S3Source.Download object = opened.get()) {
            RestorePlan rules = plan.get();
            refuseInTheClear(object.isEncrypted(), rules);
            Optional<ETagCheck> check = options.checksums() ? ETagCheck.of(source, object) : Optional.empty();
            Notes notes = rules.withRetention(
                    notesOf(listed, object)
                            .withHold(object.hold())
                            .withTag(rules.tagOf(check.map(ETagCheck::etag).orElse(""))),
                    clock.wall());
            VersionId id = newIds.get();
            // The listing is older than the download. So if the two differ, the next import copies again.
            PutOptions put = condition
                    .withVersion(id)
                    .withContentType(object.description().contentType())
                    .withMetadata(object.description().metadata())
                    .withNotes(
                            ImportMark.of(id, source.address(), listed, notes).addTo(notes));
            write(object, new FetchedStream(object, check, tally), put);
            boolean isVerified = check.isPresent() || object.sizeBytes() == 0;
            return new Result(listed.key(), isVerified ? Outcome.COPIED : Outcome.UNVERIFIED, object.sizeBytes(), "");
        }
    }

    private void refuseInTheClear(boolean isEncrypted, RestorePlan rules) throws InvalidRequestException {
        if (isEncrypted && !rules.encrypts()) {
            throw new InvalidRequestException("the source has encrypted it, and bucket '" + bucket.name()
                    + "' would store it in the clear. Run 'kepler buckets --encrypt " + bucket.name()
                    + "', and import again");
        }
    }

    private void refuseUnlocked(Hold hold, RestorePlan rules) throws InvalidRequestException {
        if (!hold.equals(Hold.NONE) && !rules.present().holds()) {
            throw new InvalidRequestException("the source has locked it, and bucket '" + bucket.name()
                    + "' allows no holds. Turn holds on, and import again");
        }
    }

    private void write(S3Source.Download object, InputStream bytes, PutOptions put) throws IOException {
        if (object.sizeBytes() <= MAX_ARRAY_BYTES) {
            bucket.put(object.key(), bytes.readNBytes((int) object.sizeBytes()), put);
        } else {
            bucket.put(object.key(), bytes, put);
        }
    }

    private Notes notesOf(S3Source.Listed listed, S3Source.Download object) throws IOException {
        return S3Names.withTags(
                object.description().notes(),
                options.tags() == BucketImport.Tags.NONE ? Map.of() : source.tags(listed, object));
    }

    private Result followTags(S3Source.Listed listed, FileInfo file, ImportMark mark) throws IOException {
        if (options.tags() != BucketImport.Tags.ALL) {
            return result(file, Outcome.UNCHANGED, "");
        }
        Optional<Map<String, String>> tags = source.tags(listed, !mark.hasTagsOf(Notes.NONE));
        if (tags.isEmpty()) {
            return vanished(listed);
        }
        Notes wanted = S3Names.withTags(file.notes(), tags.get());
        if (mark.hasTagsOf(wanted) || wanted.equals(file.notes())) {
            return result(file, Outcome.UNCHANGED, "");
        } else if (!mark.hasTagsOf(file.notes()) && !options.overwrites()) {
            return result(file, Outcome.KEPT, "its tags were changed both at the source and here");
        } else if (!options.isDryRun()) {
            bucket.versions().replaceNotes(file, mark.withTagsOf(wanted).addTo(wanted), false);
        }
        return result(file, Outcome.RETAGGED, "");
    }

    /** A hold changes nothing that a listing shows. */
    private Result followHold(S3Source.Listed listed, FileInfo file, Result ofTags) throws IOException {
        return ofTags.outcome() == Outcome.SKIPPED ? ofTags : addHold(source.holdOf(listed), file, ofTags);
    }

    private Result addHold(Hold theirs, FileInfo listed, Result before) throws IOException {
        HoldMerge ofListed = new HoldMerge(listed.notes().hold(), theirs, clock.wall());
        if (ofListed.changesNothing() && ofListed.isWhole()) {
            return before;
        }
        refuseUnlocked(theirs, plan.get());
        FileInfo file = bucket.versions()
                .find(listed.key(), Optional.of(listed.version()))
                .orElseThrow(() -> new PreconditionFailedException("the file was removed meanwhile"))
                .file();
        HoldMerge merge = new HoldMerge(file.notes().hold(), theirs, clock.wall());
        if (!options.isDryRun() && !merge.changesNothing()) {
            bucket.versions().replaceNotes(file, file.notes().withHold(merge.result()), merge.changesMode());
        }
        if (!merge.isWhole()) {
            return result(
                    file,
                    Outcome.KEPT,
                    "the source retains it in the mode " + theirs.mode() + " until " + theirs.until()
                            + ", and the file has a retention of another mode. Change that yourself, because --overwrite does not");
        }
        return before.outcome() == Outcome.KEPT
                ? before
                : result(file, Outcome.RETAGGED, "it gets the hold of the source");
    }

    /** For a file that came another way, as by rclone or a restore. With a mark, the next import need not compare it again. */
    private boolean adoptIfSame(S3Source.Listed listed, S3Source.Download object, FileInfo file) throws IOException {
        try (object) {
            Site.Description description = object.description();
            Notes notes = notesOf(listed, object);
            boolean isSame = description.contentType().equals(file.contentType())
                    && file.metadata()
                            .entrySet()
                            .containsAll(description.metadata().entrySet())
                    && file.notes().pairs().entrySet().containsAll(notes.pairs().entrySet())
                    && hasBytes(file, object);
            if (isSame && !options.isDryRun()) {
                ImportMark mark = ImportMark.of(file.version(), source.address(), listed, notes);
                bucket.versions().replaceNotes(file, mark.addTo(file.notes()), false);
            }
            return isSame;
        }
    }

    private boolean hasBytes(FileInfo file, S3Source.Download object) throws IOException {
        InputStream theirs = new FetchedStream(object, Optional.empty(), tally);
        try (InputStream ours = bucket.open(file.key())) {
            while (true) {
                byte[] next = ours.readNBytes(COMPARED_BYTES);
                if (!Arrays.equals(next, theirs.readNBytes(COMPARED_BYTES))) {
                    return false;
                } else if (next.length == 0) {
                    return true;
                }
            }
        }
    }

    private static Result vanished(S3Source.Listed object) {
        return new Result(object.key(), Outcome.SKIPPED, 0, "the source has listed it, and has deleted it since");
    }

    private static Result result(FileInfo file, Outcome outcome, String detail) {
        return new Result(file.key(), outcome, 0, detail);
    }
}
