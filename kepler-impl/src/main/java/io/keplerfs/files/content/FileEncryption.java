package io.keplerfs.files.content;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.DataKey;
import io.keplerfs.base.encryption.DecryptedSnapshot;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.S3Notes;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides under which key a write is encrypted, and finds the key of a stored file. Thread-safe.
 *
 * <p>Encryption lies above the store, which checks chunks against their hash and so sees only cipher text. A call for stored bytes
 * passes by. Mirrors and restores make such calls, and so does the S3 endpoint, whose requests can name or bring a key.
 */
public final class FileEncryption {
    private static final Logger log = LoggerFactory.getLogger(FileEncryption.class);

    private final WrappingKeys keys;
    private final Supplier<FormatLevel> level;
    private final AtomicBoolean warnedOfLevel = new AtomicBoolean();

    /**
     * One new file or upload.
     *
     * @param options whose notes have the wrapped key, and no other. They ask for stored bytes if there is a key
     * @param key empty if the bytes are stored as they come
     */
    public record Write(PutOptions options, Optional<DataKey> key) {
        public Optional<Keystream> keystream() {
            return key.map(present -> Keystream.of(present, ""));
        }

        /** Returns the array itself if there is no key. */
        public byte[] encrypt(byte[] content) {
            return keystream().map(cipher -> cipher.apply(content)).orElse(content);
        }
    }

    public FileEncryption(WrappingKeys keys, Supplier<FormatLevel> level) {
        this.keys = keys;
        this.level = level;
    }

    /** Makes a data key if the bucket encrypts. Fails if this node lacks the key of the bucket. */
    public CompletableFuture<Write> forNew(String name, BucketRecord bucket, PutOptions options) {
        if (options.storedBytes()) {
            return completedFuture(new Write(options, Optional.empty()));
        }
        Optional<EncryptionRule> rule = ruleOf(bucket);
        if (rule.isEmpty()) {
            return completedFuture(new Write(changeNotes(options, FileEncryption::withoutKey), Optional.empty()));
        }
        Optional<WrappingKey> wrapping = keys.current(rule.get());
        if (wrapping.isEmpty()) {
            return failedFuture(
                    new ForbiddenException(
                            "bucket '" + name + "' encrypts with the key '"
                                    + rule.get().keyName()
                                    + "', which this node lacks. Correct the name, or give every node that key (S3_KEY_FILE, encryptionKeyFile, encryptionKeys)"));
        }
        FileKey key = new FileKey(wrapping.get(), keys.newDataKey());
        PutOptions noted = changeNotes(options, notes -> key.addTo(ofContent(notes)));
        return completedFuture(new Write(noted.withStoredBytes(), Optional.of(key.key())));
    }

    /** Returns the options with which an upload in parts begins. */
    public CompletableFuture<PutOptions> forUpload(String name, BucketRecord bucket, PutOptions options) {
        return forNew(name, bucket, options)
                .thenApply(write -> write.key.isEmpty()
                        ? write.options
                        : changeNotes(write.options, notes -> notes.with(S3Notes.MULTIPART, "")));
    }

    /** A node of ded580ac would give its readers the cipher text of a file that they have put in the clear. */
    private Optional<EncryptionRule> ruleOf(BucketRecord bucket) {
        Optional<EncryptionRule> rule = EncryptionRule.in(bucket.settings().notes());
        if (rule.isEmpty() || level.get().has(FormatLevel.THREE)) {
            return rule;
        } else if (!warnedOfLevel.getAndSet(true)) {
            log.warn(
                    "a file is stored unencrypted in an encrypted bucket. Below format level 3 only the S3 endpoint encrypts. See 'kepler upgrade'");
        }
        return Optional.empty();
    }

    /**
     * Returns the options for a file that shares the stored bytes of an encrypted one. Its data key gets the key of its own bucket, or else
     * the newest one of the original's name. It stays as it is if this node cannot unwrap it.
     */
    public PutOptions forCopy(Notes original, BucketRecord target, PutOptions options) {
        Notes stored = WrappedKey.in(original)
                .flatMap(keys::unwrap)
                .map(key -> EncryptionRule.in(target.settings().notes())
                        .flatMap(keys::current)
                        .filter(ofTarget -> !ofTarget.name().isEmpty())
                        .map(ofTarget -> new FileKey(ofTarget, key.key()))
                        .orElseGet(() -> keys.renewed(key))
                        .addTo(original))
                .orElse(original);
        return changeNotes(options, notes -> withKeyOf(stored, notes)).withStoredBytes();
    }

    /** Returns the options that complete an upload. Whatever notes they bring, the file keeps the key with which its parts were encrypted. */
    public PutOptions forCompletion(Notes upload, PutOptions options) {
        return changeNotes(options, notes -> {
            if (!hasKey(upload)) {
                return options.storedBytes() ? notes : withoutKey(notes);
            }
            // Only the notes of this very upload may add a checksum, as S3 does at the end.
            return WrappedKey.in(notes).equals(WrappedKey.in(upload))
                    ? copy(S3Notes.MULTIPART, upload, notes)
                    : withKeyOf(upload, notes);
        });
    }

    /**
     * Unwraps the data key of a file or an upload. Empty if it is not encrypted. Fails if this node lacks the key.
     *
     * @param what bucket and key, for messages
     */
    public CompletableFuture<Optional<DataKey>> keyOf(String what, Notes notes) {
        Optional<WrappedKey> wrapped = WrappedKey.in(notes);
        Optional<DataKey> key = wrapped.flatMap(keys::unwrap).map(FileKey::key);
        if (wrapped.isEmpty() || key.isPresent()) {
            return completedFuture(key);
        }
        return failedFuture(new ForbiddenException(what + ": "
                + (wrapped.get().isOfCustomer()
                        ? "it is encrypted with a key of an S3 client (SSE-C). Only an S3 request can bring that key"
                        : keys.reportLack(wrapped.get().name()))));
    }

    /** Gives a reader the content, unless it has asked for the stored bytes. */
    public CompletableFuture<FileSnapshot> open(EmbeddedFileSnapshot stored) {
        FileInfo file = stored.info();
        if (!file.isEncrypted() || stored.options().storedBytes()) {
            return completedFuture(stored);
        }
        return keyOf(file.bucket() + "/" + file.key(), file.notes())
                .thenCombine(
                        stored.partsInTurn(), (key, parts) -> new DecryptedSnapshot(stored, key.orElseThrow(), parts));
    }

    public String newSalt() {
        return keys.newSalt();
    }

    public static boolean hasKey(Notes notes) {
        return notes.pairs().containsKey(S3Notes.ENCRYPTION);
    }

    private static PutOptions changeNotes(PutOptions options, UnaryOperator<Notes> change) {
        Notes notes = change.apply(options.notes());
        PutOptions changed = notes.equals(options.notes()) ? options : options.withNotes(notes);
        return options.notesAtEnd()
                .map(last -> changed.withNotesAtEnd(() -> change.apply(last.get())))
                .orElse(changed);
    }

    /** A writer may pass on the notes of a file whose content it has read. */
    private static Notes withoutKey(Notes notes) {
        return hasKey(notes) ? ofContent(notes) : notes;
    }

    private static Notes ofContent(Notes notes) {
        return withKeyOf(Notes.NONE, notes);
    }

    private static Notes withKeyOf(Notes stored, Notes notes) {
        Notes result = notes;
        for (String name : S3Notes.OF_STORED_BYTES) {
            result = copy(name, stored, result);
        }
        return result;
    }

    private static Notes copy(String name, Notes from, Notes to) {
        String value = from.pairs().get(name);
        return value == null ? to.without(name) : to.with(name, value);
    }
}
