package io.keplerfs.base.encryption;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.KeyCheck;
import io.keplerfs.inner.OldReleases;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.util.Optional;

/** Finds out whether a cluster can decrypt a file. A restore has no keys, so it lets a node unwrap the data key. */
public final class KeyProof {
    private KeyProof() {}

    /**
     * Says why the cluster could not decrypt a file with these notes. That leaves no file, no version and no event.
     *
     * @return empty if it can, if the file is plain, or if {@link #isOfClient}
     */
    public static Optional<String> obstacle(Bucket bucket, String key, Notes notes) throws IOException {
        return S3Notes.needsKeyOfNode(notes.pairs())
                ? ask(bucket, key, notes, Optional.empty()).obstacle()
                : Optional.empty();
    }

    /** As {@link #obstacle(Bucket, String, Notes)}. With the same request, the node also checks the MAC of a copy. */
    public static KeyCheck.Result ofMac(Bucket bucket, String key, Notes notes, KeyCheck.Seal seal) throws IOException {
        return S3Notes.needsKeyOfNode(notes.pairs())
                ? ask(bucket, key, notes, Optional.of(seal))
                : new KeyCheck.Result(Optional.empty(), KeyCheck.Mac.INVALID);
    }

    /** The answer of a node that cannot unwrap the data key. */
    public static KeyCheck.Result withoutKey(ForbiddenException lack) {
        return new KeyCheck.Result(obstacle(lack), KeyCheck.Mac.UNCHECKED);
    }

    private static KeyCheck.Result ask(Bucket bucket, String key, Notes notes, Optional<KeyCheck.Seal> seal)
            throws IOException {
        KeyCheck check = new KeyCheck(notes.pairs().getOrDefault(S3Notes.ENCRYPTION, ""), seal);
        Optional<InnerBucket> inner = InnerBucket.of(bucket);
        if (inner.isEmpty()) {
            return trial(bucket, key, check);
        }
        try {
            return Waiting.forResult(
                    Waiting.withoutCallbackExecutor(inner.get()).checkKeyAsync(check));
        } catch (UnavailableException outage) {
            if (!OldReleases.lacksRoute(outage)) {
                throw outage;
            }
            return trial(bucket, key, check);
        }
    }

    /**
     * Begins an upload with the data key, and has the node encrypt one byte. An old node understands nothing else. A bucket of an
     * application is asked in this way too, as {@code MirrorCopy.open} documents, because a forgery would otherwise pass there.
     */
    private static KeyCheck.Result trial(Bucket bucket, String key, KeyCheck check) throws IOException {
        Notes notes = Notes.NONE
                .with(S3Notes.ENCRYPTION, check.wrappedKey())
                .withTag(check.seal().map(OldReleases::asTag).orElse(""));
        PartUpload trial =
                bucket.beginParts(key, PutOptions.defaults().withStoredBytes().withNotes(notes));
        try {
            // A remote client sends an array at once. For a stream it first awaits the node's consent.
            PartInfo part = trial.put(1, new byte[1]);
            return new KeyCheck.Result(
                    Optional.empty(),
                    OldReleases.macIn(SaltedTag.parse(part.tag()).name()));
        } catch (ForbiddenException refused) {
            if (refused.isQuotaExceeded()) {
                throw refused;
            }
            return withoutKey(refused);
        } finally {
            abort(trial);
        }
    }

    /**
     * Says why the bucket could not encrypt a new file. It begins an upload, and aborts it.
     *
     * @throws ForbiddenException if the caller may not write, so that it cannot tell
     */
    public static Optional<String> obstacleToEncrypt(Bucket bucket, String key) throws IOException {
        try {
            abort(bucket.beginParts(key, PutOptions.defaults()));
            return Optional.empty();
        } catch (ForbiddenException refused) {
            // This upload needs the same permission, and no key.
            abort(bucket.beginParts(key, PutOptions.defaults().withStoredBytes()));
            return Optional.of("a restore could not encrypt it: " + refused.getMessage());
        }
    }

    private static void abort(PartUpload trial) {
        try {
            trial.abort();
        } catch (KeplerException expiresByItself) {
            // The result of the trial stands.
        }
    }

    /** As {@link #obstacle(Bucket, String, Notes)}, for the current version of a file that the cluster has. It writes nothing. */
    public static Optional<String> obstacle(Bucket bucket, FileInfo file) throws IOException {
        try {
            if (S3Notes.needsKeyOfNode(file.notes().pairs())) {
                bucket.open(file.key()).close();
            }
            return Optional.empty();
        } catch (ForbiddenException withoutKey) {
            return obstacle(withoutKey);
        }
    }

    private static Optional<String> obstacle(ForbiddenException withoutKey) {
        return Optional.of("the cluster cannot decrypt it: " + withoutKey.getMessage());
    }

    /** Whether only an S3 client has the key (SSE-C), so that no cluster can tell. */
    public static boolean isOfClient(Notes notes) {
        return notes.pairs().containsKey(S3Notes.ENCRYPTION) && !S3Notes.needsKeyOfNode(notes.pairs());
    }
}
