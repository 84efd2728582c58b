package io.keplerfs.backup.restore;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.backup.mirror.KeyCopy;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.CopyCheck;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.StateDate;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Compares one file with its copy in content, age and grants. A verification, a restore and an adoption all decide by its answers.
 * It sends only the requests that a question needs. One thread uses it.
 */
final class FileComparison {
    /** How the state of the file relates to that of its copy. A restore replaces only an older file, and an adoption accepts only a newer one. */
    enum Age {
        OLDER,
        /** Or of the same moment. */
        NEWER,
        UNKNOWN
    }

    private final Bucket bucket;
    private final FileInfo file;
    private final Site.Entry copy;
    private final CopyCheck.Use<Site.Content> opener;
    private Site.@Nullable Content content;

    FileComparison(Bucket bucket, FileInfo file, Site.Entry copy, CopyCheck.Use<Site.Content> opener) {
        this.bucket = bucket;
        this.file = file;
        this.copy = copy;
        this.opener = opener;
    }

    /**
     * A version whose id is older than this time comes from a rebuild. In the bucket that owns the backup, such an id may also come from
     * a client with a wrong clock.
     */
    static Instant rebuiltBefore(
            KeplerCluster cluster, BucketInfo bucket, Optional<MirrorClaim> claim, FollowClock clock)
            throws IOException {
        return claim.filter(found -> found.isOf(bucket)).isPresent()
                ? Instant.EPOCH
                : StateDate.rebuiltBefore(
                        bucket, ChangeCursor.clusterTimeOf(cluster.bucket(bucket.name())), clock.wall());
    }

    /** Whether the copy also has the ACL and the encryption of the file. It reads the file only if their ids differ. */
    boolean isExact(FileSnapshot stored) throws IOException {
        if (KeyCopy.looksLike(copy, file)) {
            return KeyCopy.isOfVersion(copy, file) || hasBytesOf(stored);
        }
        return copy.sizeBytes() == file.sizeBytes()
                && Fingerprint.describeAlike(
                        copy.origin().orElseThrow().fingerprint(),
                        Fingerprint.of(content().description()))
                && describeAlike(UserFiles::withoutOwnNotes)
                && hasBytesOf(stored);
    }

    /** Who may read the file, and how the bucket has encrypted it, do not count. Of an object that no mirror has written, only the bytes do. */
    boolean hasSameContent(FileSnapshot stored) throws IOException {
        if (copy.sizeBytes() != file.sizeBytes()
                || (copy.origin().isPresent() && !describeAlike(FileComparison::essence))) {
            return false;
        }
        boolean isStoredAlike = StoredContent.isEncrypted(content().description()) || !file.isEncrypted();
        try {
            return hasBytesOf(
                    isStoredAlike
                            ? stored
                            : bucket.versions().snapshot(file.key(), file.version(), GetOptions.defaults()));
        } catch (ForbiddenException withoutKey) {
            return false;
        }
    }

    private boolean hasBytesOf(FileSnapshot snapshot) throws IOException {
        return CheckedStream.sha256(StoredContent.of(snapshot))
                .equals(copy.origin().isPresent() ? copy.origin().get().sha256() : CheckedStream.sha256(content()));
    }

    private boolean describeAlike(UnaryOperator<Notes> counting) throws IOException {
        Site.Description ofCopy = content().description().withNotes(counting.apply(notesOfCopy()));
        Site.Description ofFile =
                new Site.Description(file.contentType(), file.metadata(), counting.apply(file.notes()), List.of());
        return Fingerprint.of(ofCopy).equals(Fingerprint.of(ofFile));
    }

    private static Notes essence(Notes all) {
        Notes notes = UserFiles.withoutOwnNotes(all).without(S3Notes.ACL).without(S3Notes.OWNER);
        for (String name : S3Notes.OF_STORED_BYTES) {
            notes = notes.without(name);
        }
        return notes;
    }

    Notes notesOfCopy() throws IOException {
        return content().description().notes();
    }

    private Site.Content content() throws IOException {
        if (content == null) {
            content = opener.of(copy);
        }
        return content;
    }

    /**
     * The notes of the file, without the grants to others that its copy lacks and that may be revoked. A rebuild brings back the ACL of
     * the time of its backup, and an ACL has no date. In the bucket that owns the backup, the file has the last word.
     */
    Notes withoutRevoked(Instant rebuiltBefore) throws IOException {
        Notes notes = file.notes();
        StateDate state = StateDate.of(file, rebuiltBefore);
        boolean mayBeRevoked = notes.pairs().containsKey(S3Notes.ACL)
                && !rebuiltBefore.equals(Instant.EPOCH)
                && state.writer() == StateDate.Writer.REBUILD
                && copy.origin().isPresent()
                && state.time().isBefore(copy.origin().get().writtenAt().plus(StateDate.USUAL_WRITE));
        if (!mayBeRevoked) {
            return notes;
        }
        Set<String> ofCopy = S3Notes.grantsIn(notesOfCopy().pairs());
        String ofOwner = ":" + notes.pairs().getOrDefault(S3Notes.OWNER, "");
        Set<String> grants = new LinkedHashSet<>(S3Notes.grantsIn(notes.pairs()));
        if (!grants.removeIf(grant -> !ofCopy.contains(grant) && !grant.endsWith(ofOwner))) {
            return notes;
        }
        // A target may hide the ACL from this access key.
        CopyCheck.requireDescription(copy, content());
        return ofCopy.isEmpty() || grants.isEmpty()
                ? notes.without(S3Notes.ACL)
                : notes.with(S3Notes.ACL, String.join(",", grants));
    }

    /** @param arrivedAt stands in for the date of an object that no mirror has written */
    Age age(Instant rebuiltBefore, Instant arrivedAt) throws IOException {
        Instant ofCopy = copy.origin().map(Origin::writtenAt).orElse(arrivedAt);
        StateDate state = StateDate.in(bucket, file, rebuiltBefore);
        if (state.time().isBefore(ofCopy)) {
            // A rebuilt file tells when its write began, and a copy when its write ended.
            boolean mayOverlap = state.writer() == StateDate.Writer.REBUILD
                    && state.time().plus(StateDate.USUAL_WRITE).isAfter(ofCopy);
            return mayOverlap && beginsWithCopy() ? Age.UNKNOWN : Age.OLDER;
        }
        if (state.writer() == StateDate.Writer.REBUILD
                && state.time().isBefore(ofCopy.plus(StateDate.USUAL_WRITE))
                && copy.sizeBytes() == file.sizeBytes()
                && (file.sizeBytes() == 0 || beginsWithCopy())) {
            // Only notes such as tags can differ, and they have no date.
            return Age.UNKNOWN;
        }
        // A file that was set aside and rebuilt looks like a slow upload.
        Instant began = StateDate.beginningOf(file);
        return state.writer() == StateDate.Writer.USER
                        && began.isBefore(ofCopy)
                        && began.plus(StateDate.USUAL_WRITE).isBefore(state.time())
                ? Age.UNKNOWN
                : Age.NEWER;
    }

    /** Whether the user has restored the file to an earlier time when the state of the copy existed already, and so has given that up. */
    boolean isChosenOver(Instant rebuiltBefore, Instant arrivedAt) throws IOException {
        return !file.modifiedAt().isBefore(copy.origin().map(Origin::writtenAt).orElse(arrivedAt))
                && StateDate.in(bucket, file, rebuiltBefore).writer() == StateDate.Writer.MIRROR_RESTORE_TO_A_TIME;
    }

    private boolean beginsWithCopy() throws IOException {
        if (copy.origin().isEmpty() || copy.sizeBytes() == 0 || copy.sizeBytes() > file.sizeBytes()) {
            return false;
        }
        Hasher hasher = Hashing.sha256().newHasher();
        try (InputStream bytes =
                bucket
                        .versions()
                        .snapshot(
                                file.key(),
                                file.version(),
                                GetOptions.defaults().withStoredBytes())
                        .stream(0, copy.sizeBytes())) {
            bytes.transferTo(Funnels.asOutputStream(hasher));
        } catch (CorruptFileException damaged) {
            return false;
        }
        return hasher.hash().toString().equals(copy.origin().get().sha256());
    }
}
