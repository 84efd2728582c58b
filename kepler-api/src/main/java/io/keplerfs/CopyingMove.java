package io.keplerfs;

import io.keplerfs.inner.OutboxNote;
import io.keplerfs.inner.TrashEntry;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.S3Notes;
import io.keplerfs.work.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A move that is only a copy and a delete. See {@link Bucket#move(String, String, PutOptions)}. */
@NullMarked
final class CopyingMove {
    private CopyingMove() {}

    static FileInfo run(Bucket bucket, String from, String to, PutOptions options) throws KeplerException {
        GetOptions read = GetOptions.defaults().withTimeout(options.timeout());
        FileInfo source;
        try {
            source = bucket.head(from, read);
        } catch (NotFoundException missing) {
            return copyOfId(bucket, to, options).orElseThrow(() -> missing);
        }
        if (from.equals(to)) {
            return source;
        }
        boolean wasCopied = options.isRetry() || copyOfId(bucket, to, options).isPresent();
        FileInfo copy = bucket.join(to, List.of(Piece.of(source)), options);
        DeleteOptions plain =
                DeleteOptions.defaults().withDurability(options.durability()).withTimeout(options.timeout());
        DeleteOptions delete = options.fencingToken().isPresent()
                ? plain.withFencingToken(options.fencingToken().getAsLong())
                : plain;
        boolean isOfThisAttempt = options.version().isEmpty()
                || (!wasCopied && copyOfId(bucket, to, options).isPresent());
        Optional<PartialMove> partial = isOfThisAttempt ? Optional.empty() : doubtAbout(bucket, source, copy, options);
        partial = partial.isPresent() ? partial : PartialMove.deleteSource(bucket, source, delete);
        if (partial.isPresent()) {
            throw partial.get().toException(from, bucket.name() + "/" + to, copy.version());
        }
        return copy;
    }

    private static Optional<FileInfo> copyOfId(Bucket bucket, String to, PutOptions options) throws KeplerException {
        return options.version().isEmpty()
                ? Optional.empty()
                : bucket.find(to).filter(file -> options.version().equals(Optional.of(file.version())));
    }

    /** A repeated id gets the copy of its first attempt, which may be of an earlier source. Only a comparison tells. */
    private static Optional<PartialMove> doubtAbout(Bucket bucket, FileInfo source, FileInfo copy, PutOptions options) {
        GetOptions read = GetOptions.defaults().withTimeout(options.timeout());
        try {
            FileSnapshot original = bucket.versions().snapshot(source.key(), source.version(), read);
            FileSnapshot stored = bucket.versions().snapshot(copy.key(), copy.version(), read);
            return hasInherited(source, stored.info(), options)
                            && MessageDigest.isEqual(digestOf(original), digestOf(stored))
                    ? Optional.empty()
                    : Optional.of(new PartialMove(new PreconditionFailedException("it differs from its copy")));
        } catch (IOException unread) {
            return Optional.of(new PartialMove(new UnavailableException(
                    "it could not be compared with its copy: " + unread.getMessage(), unread)));
        }
    }

    /** Whether a copy that is made now would have the description of this one. */
    private static boolean hasInherited(FileInfo source, FileInfo copy, PutOptions options) {
        if (!options.notes().equals(Notes.NONE) || options.notesAtEnd().isPresent()) {
            return true;
        }
        return (!options.metadata().isEmpty() || source.metadata().equals(copy.metadata()))
                && (!options.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)
                        || source.contentType().equals(copy.contentType()))
                && inheritable(source.notes()).equals(inheritable(copy.notes()));
    }

    /** A copy has its own hold, grants and encryption, and not the traces of a move or an outbox. */
    private static Notes inheritable(Notes notes) {
        Map<String, String> pairs = new HashMap<>(TrashEntry.withoutMark(notes).pairs());
        pairs.keySet().removeAll(S3Notes.OF_STORED_BYTES);
        pairs.keySet().removeAll(List.of(S3Notes.OWNER, S3Notes.ACL, MoveNote.NAME, OutboxNote.NAME));
        return new Notes(AttributeNotes.isTagOfWriter(notes.tag()) ? notes.tag() : "", pairs, Hold.NONE);
    }

    private static byte[] digestOf(FileSnapshot file) throws IOException {
        MessageDigest digest = Hashes.sha256();
        try (InputStream content = new DigestInputStream(file.stream(), digest)) {
            content.transferTo(OutputStream.nullOutputStream());
        }
        return digest.digest();
    }
}
