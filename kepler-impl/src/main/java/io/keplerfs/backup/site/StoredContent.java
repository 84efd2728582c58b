package io.keplerfs.backup.site;

import com.google.common.io.ByteStreams;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartChoice;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** One version of a file in a cluster, as a site takes and gives it. */
public record StoredContent(FileSnapshot file, Site.Description description) implements Site.Content {
    public static StoredContent of(FileSnapshot file) throws KeplerException {
        return of(file, file.info().notes());
    }

    public static StoredContent of(FileSnapshot file, Notes notes) throws KeplerException {
        FileInfo info = file.info();
        List<Site.Part> parts = file.parts().stream()
                .map(part -> new Site.Part(part.number(), part.sizeBytes(), part.tag()))
                .toList();
        return new StoredContent(
                file,
                new Site.Description(
                        info.contentType(),
                        info.metadata(),
                        S3Names.withoutMalformedTags(notes).withHold(Hold.NONE),
                        parts));
    }

    /** The current version. Empty if the file does not exist. */
    public static Optional<FileSnapshot> find(Bucket bucket, String key) throws KeplerException {
        try {
            return Optional.of(bucket.snapshot(key, GetOptions.defaults().withStoredBytes()));
        } catch (NotFoundException absent) {
            return Optional.empty();
        }
    }

    /**
     * Writes a file with its description. An encrypted one is stored as it is, and its parts keep their numbers and tags, because these
     * are needed to decrypt it. Any other file is encrypted if the bucket says so.
     *
     * @param seen the etag of the version to replace. Empty if there must be none
     */
    public static FileInfo write(
            Bucket bucket, String key, Site.Description description, InputStream bytes, Optional<String> seen)
            throws IOException {
        return write(bucket, key, description, bytes, seen, UnaryOperator.identity());
    }

    /** @param withId gives the options of the new version an id */
    public static FileInfo write(
            Bucket bucket,
            String key,
            Site.Description description,
            InputStream bytes,
            Optional<String> seen,
            UnaryOperator<PutOptions> withId)
            throws IOException {
        PutOptions options = BucketRules.forBytesOf(description.notes(), optionsOf(description, seen));
        if (description.parts().isEmpty()) {
            return bucket.put(key, bytes, withId.apply(options));
        }
        return writeParts(
                bucket.beginParts(key, options),
                key,
                description,
                Optional.empty(),
                bytes,
                () -> withId.apply(options));
    }

    /** As {@link #write}, for a small file without parts. An array needs no turn among the uploads of the node. */
    public static FileInfo writeSmall(
            Bucket bucket,
            String key,
            Site.Description description,
            byte[] bytes,
            Optional<String> seen,
            UnaryOperator<PutOptions> withId)
            throws KeplerException {
        return bucket.put(
                key, bytes, withId.apply(BucketRules.forBytesOf(description.notes(), optionsOf(description, seen))));
    }

    /**
     * As {@link #write}, for a file with parts.
     *
     * @param kept stored bytes that make up the first parts. The stream has the other parts
     * @param completion gives the options of the new version, after the last part
     */
    static FileInfo writeParts(
            PartUpload upload,
            String key,
            Site.Description description,
            Optional<Piece> kept,
            InputStream bytes,
            Supplier<PutOptions> completion)
            throws IOException {
        try {
            long offset = 0;
            List<PartChoice> parts = new ArrayList<>();
            for (Site.Part part : description.parts()) {
                PutOptions tagged = BucketRules.forBytesOf(description.notes(), PutOptions.defaults())
                        .withNotes(Notes.NONE.withTag(part.tag()));
                PartInfo stored = kept.isPresent() && offset < kept.get().length()
                        ? upload.join(part.number(), kept.get().withRange(offset, part.sizeBytes()), tagged)
                        : upload.put(part.number(), ByteStreams.limit(bytes, part.sizeBytes()), tagged);
                parts.add(stored.choice());
                offset += part.sizeBytes();
            }
            if (bytes.read() >= 0) {
                throw new CorruptFileException("'" + key + "' has more bytes than its table of parts");
            }
            return upload.complete(parts, completion.get());
        } catch (IOException failure) {
            try {
                upload.abort();
            } catch (KeplerException expiresByItself) {
                failure.addSuppressed(expiresByItself);
            }
            throw failure;
        }
    }

    public static PutOptions optionsOf(Site.Description description, Optional<String> seen) {
        return seen.map(PutOptions::ifMatch)
                .orElse(PutOptions.ifAbsent())
                .withContentType(CopyNotes.inAHeader(description.contentType()))
                .withMetadata(description.metadata())
                .withNotes(description.notes());
    }

    public static boolean isEncrypted(Site.Description description) {
        return description.notes().pairs().containsKey(S3Notes.ENCRYPTION);
    }

    @Override
    public long sizeBytes() {
        return file.info().sizeBytes();
    }

    @Override
    public InputStream stream(long offset, long length) {
        return file.stream(offset, length);
    }
}
