package io.keplerfs;

import io.keplerfs.inner.AppendDescription;
import io.keplerfs.inner.BlockingSteps;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveProtocol;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.StreamPair;
import io.keplerfs.work.TailBlocks;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends with the calls that every bucket has: a multipart upload joins the current version and the new bytes, on the condition that the
 * version stays. It serves nodes that lack the route for appends, and buckets of the application. Runs once, on the caller's thread.
 */
final class JoinedAppend {
    /** Up to this size, the new bytes are held in memory and sent with each attempt. More are sent once, as the last part. */
    private static final int SMALL_BYTES = 256 << 10;

    /** Each lost race means that another writer has succeeded. */
    private static final int MOST_RACES = 1000;

    private static final Backoff AFTER_RACE = new Backoff(Duration.ofMillis(2), Duration.ofMillis(50));

    /** With their pauses, so many looks at a claim take longer than a living mover needs. */
    private static final int MOST_LOOKS = 100;

    /** A single lost race is no sign of a busy file. */
    private static final int QUIET_LOSSES = 1;

    private final Bucket bucket;
    private final String key;
    private final InputStream content;
    private final String name;
    private PutOptions asked;
    private byte[] first = new byte[0];
    private @Nullable PartUpload upload;
    private @Nullable PartInfo large;

    JoinedAppend(Bucket bucket, String key, InputStream content, PutOptions asked) {
        this.bucket = bucket;
        this.key = key;
        this.content = content;
        this.asked = asked;
        this.name = bucket.name() + "/" + key;
    }

    FileInfo run() throws IOException {
        if (asked.durability() == Durability.FAST || asked.storedBytes()) {
            throw new InvalidRequestException("an append cannot be fast, and takes no stored bytes");
        }
        first = content.readNBytes(SMALL_BYTES + 1);
        try {
            return untilWon();
        } finally {
            if (upload != null) {
                var unused = upload.abortAsync();
            }
        }
    }

    private FileInfo untilWon() throws IOException {
        int losses = 0;
        for (int race = 1; race <= MOST_RACES; race++) {
            Optional<FileInfo> base = bucket.find(key);
            Optional<KeplerException> refusal = refusal(base);
            if (refusal.isPresent()) {
                return earlierAttempt(refusal.get());
            }
            if (base.isPresent() && !asked.onlyIfUnclaimed() && changesByMove(base.get())) {
                continue;
            }
            try {
                FileInfo written = attempt(base);
                reportRace(written, losses);
                return written;
            } catch (PreconditionFailedException | NotFoundException | UnavailableException failure) {
                // The read of a version that was replaced fails in the last two ways. A stream cannot be read again.
                if ((first.length > SMALL_BYTES && large == null)
                        || bucket.find(key).equals(base)) {
                    throw failure;
                }
                if (base.isPresent()) {
                    reportRace(base.get(), ++losses);
                }
                pause(race);
            }
        }
        throw new UnavailableException(
                name + " is unchanged, because other writers were first " + MOST_RACES + " times. Try again");
    }

    /**
     * Tells the nodes of a version that was replaced first, so that they hold back other appends, or of the one that has won. An old node
     * and an application's bucket have no call for that. But nodes watch changes of notes, so this sets the notes that the version has.
     */
    private void reportRace(FileInfo version, int losses) {
        if (losses > QUIET_LOSSES) {
            try {
                bucket.versions().replaceNotes(version, version.notes(), false);
            } catch (KeplerException expected) {
                // The refusal is what the node counts. Any other failure costs only time.
            }
        }
    }

    private void pause(int number) throws UnavailableException {
        if (!PartSender.Time.SYSTEM.pause().test(AFTER_RACE.after(number))) {
            throw new UnavailableException(name + " is unchanged, because the calling thread was interrupted");
        }
    }

    /** Ends the move of a version, as a node does before an append. Returns false if it has no claim, or one that cannot end. */
    private boolean changesByMove(FileInfo base) throws IOException {
        MoveProtocol moves = new MoveProtocol(new BlockingSteps(bucket));
        // The steps have ended on return. If one has failed, the next look or the next access meets the claim again.
        var unused = moves.deleteSourceOf(base);
        for (int look = 1; isClaimed(base) && look <= MOST_LOOKS; look++) {
            var unusedToo = moves.settle(base, claim -> false);
            if (!bucket.find(key).equals(Optional.of(base))) {
                return true;
            }
            pause(look);
        }
        return false;
    }

    /** Only the version tells, because the mover may see other keys than this bucket does. */
    private static boolean isClaimed(FileInfo file) {
        return MoveClaim.in(file.notes())
                .filter(claim -> claim.isOpen() && claim.source().equals(file.version()))
                .isPresent();
    }

    /** Why the condition of the caller does not hold. The commit checks tags and tokens. */
    private Optional<KeplerException> refusal(Optional<FileInfo> base) {
        if (base.isEmpty() && asked.onlyIfPresent()) {
            return Optional.of(new NotFoundException(name + " does not exist"));
        }
        boolean holds = base.isEmpty()
                ? asked.ifMatch().isEmpty()
                : !asked.onlyIfAbsent()
                        && asked.ifMatch()
                                .filter(etag -> !etag.equals("*"))
                                .orElse(base.get().etag())
                                .equals(base.get().etag())
                        && !(asked.onlyIfUnclaimed() && asked.ifMatch().isEmpty() && MoveClaim.isOpenIn(base.get()));
        return holds
                ? Optional.empty()
                : Optional.of(new PreconditionFailedException(name + " does not meet the condition of the append"));
    }

    /** The first attempt of a repetition may be the reason for the refusal. A put that can never happen finds that out. */
    private FileInfo earlierAttempt(KeplerException refusal) throws KeplerException {
        if (!asked.isRetry()) {
            throw refusal;
        }
        try {
            return bucket.put(key, new byte[0], ofWrite().withIfMatch(VersionId.NONE.toString()));
        } catch (PreconditionFailedException never) {
            throw refusal;
        }
    }

    private FileInfo attempt(Optional<FileInfo> base) throws IOException {
        long oldBytes = base.map(FileInfo::sizeBytes).orElse(0L);
        boolean isSmall = first.length <= SMALL_BYTES;
        if (isSmall && oldBytes <= SMALL_BYTES) {
            try (InputStream all = withTail(base, 0)) {
                return bucket.put(key, all.readAllBytes(), optionsAfter(base));
            }
        }
        if (upload == null) {
            upload = bucket.beginParts(key, forUpload(base));
        }
        PartUpload begun = upload;
        PartSender parts = new PartSender(begun, name, PartSender.Time.SYSTEM, () -> {});
        long from = isSmall ? TailBlocks.resendFrom(oldBytes, oldBytes + first.length) : oldBytes;
        if (!isSmall) {
            large = large == null ? sendStream(begun) : large;
            parts.note(large);
        } else if (from < oldBytes + first.length) {
            parts.put(new PartSender.Part(2, () -> withTail(base, from), ofPart()));
        }
        if (from > 0) {
            parts.join(1, Piece.of(base.orElseThrow()).withRange(0, from), ofPart());
        }
        FileInfo written = parts.complete(optionsAfter(base));
        upload = null;
        return written;
    }

    private PartInfo sendStream(PartUpload to) throws IOException {
        try {
            return to.put(2, StreamPair.of(first, content), ofPart().withProgress(asked.progress()));
        } catch (IndeterminateException onlyThePart) {
            throw new UnavailableException(
                    name + " is unchanged, because the new bytes were not confirmed", onlyThePart);
        }
    }

    /** The old bytes from this offset on, and the new ones. */
    private InputStream withTail(Optional<FileInfo> base, long from) throws KeplerException {
        InputStream added = new ByteArrayInputStream(first);
        if (base.isEmpty() || from == base.get().sizeBytes()) {
            return added;
        }
        FileSnapshot old = bucket.versions().snapshot(key, base.get().version(), GetOptions.defaults());
        return new SequenceInputStream(old.stream(from, base.get().sizeBytes() - from), added);
    }

    private PutOptions ofPart() {
        return PutOptions.defaults().withDurability(asked.durability()).withTimeout(asked.timeout());
    }

    private PutOptions ofWrite() {
        PutOptions plain = ofPart();
        return asked.version()
                .map(id -> asked.isRetry() ? plain.retryOf(id) : plain.withVersion(id))
                .orElse(plain);
    }

    /** The old data key in the notes tells the node how to encrypt the parts. */
    private PutOptions forUpload(Optional<FileInfo> base) {
        PutOptions options = AppendDescription.describe(ofPart(), base, key, asked);
        return base.map(old -> options.withIfMatch(old.etag())
                        .withInheritance()
                        .withNotes(Optional.ofNullable(old.notes().pairs().get(S3Notes.ENCRYPTION))
                                .map(wrapped -> Notes.NONE.with(S3Notes.ENCRYPTION, wrapped))
                                .orElse(Notes.NONE)))
                .orElse(options);
    }

    /** Call it after the last byte was read. */
    private PutOptions optionsAfter(Optional<FileInfo> base) {
        asked = asked.withNotes(asked.notesAtEnd().map(Supplier::get).orElse(asked.notes()));
        PutOptions options = AppendDescription.describe(ofWrite(), base, key, asked)
                .withNotes(AppendDescription.notes(base, asked.notes()));
        if (asked.fencingToken().isPresent()) {
            options = options.withFencingToken(asked.fencingToken().getAsLong());
        }
        if (base.isEmpty()) {
            return options.withIfAbsent();
        }
        String etag = base.get().etag();
        PutOptions same = options.withIfMatch(etag).withInheritance();
        PutOptions tagged = asked.ifTag().map(same::withIfTag).orElse(same);
        // Under this condition, the node keeps the present notes in place of those that are sent.
        boolean excludesMoves =
                asked.ifNotTag().isEmpty() && asked.notes().pairs().isEmpty() && !isClaimed(base.get());
        return asked.onlyIfUnclaimed() || excludesMoves
                ? tagged.withIfUnclaimed()
                : asked.ifNotTag().map(tagged::withIfNotTag).orElse(tagged);
    }
}
