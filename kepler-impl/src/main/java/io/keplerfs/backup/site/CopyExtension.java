package io.keplerfs.backup.site;

import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.rules.AppendInheritance;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the next copy of a file at a KeplerFS target out of the old copy and the new bytes. The two versions share their chunks.
 *
 * <p>If the target encrypts the copies itself, the next one must keep the data key of the old one. A join would draw a new key, and store all bytes again.
 *
 * @param old with its name in the bucket
 * @param folder of the site
 * @param description of the next copy, with its origin
 */
public record CopyExtension(
        KeplerCluster cluster,
        Bucket bucket,
        String folder,
        Site.Entry old,
        Site.Description description,
        Site.Content content) {
    private static final Logger log = LoggerFactory.getLogger(CopyExtension.class);

    public Site.Extension write(long sharedBytes) throws IOException {
        long keptBytes = description.parts().isEmpty() ? sharedBytes : wholePartsIn(sharedBytes);
        Piece kept = new Piece(bucket.name(), old.key(), Optional.of(VersionId.parse(old.etag())), 0, keptBytes);
        PutOptions options = BucketRules.forBytesOf(
                description.notes(), StoredContent.optionsOf(description, Optional.of(old.etag())));
        Optional<FileInfo> encrypted = encryptedByTarget();
        boolean keepsDataKey = false;
        try (InputStream rest = content.stream(keptBytes, content.sizeBytes() - keptBytes)) {
            if (!description.parts().isEmpty()) {
                PutOptions ofUpload =
                        encrypted.map(copy -> withDataKeyOf(copy, options)).orElse(options);
                keepsDataKey = ofUpload.inherits();
                PartUpload upload = bucket.beginParts(old.key(), ofUpload);
                StoredContent.writeParts(upload, old.key(), description, Optional.of(kept), rest, () -> options);
            } else if (encrypted.isPresent()
                    && keptBytes == old.sizeBytes()
                    && AppendInheritance.changesNothing(encrypted.get(), options)) {
                bucket.append(old.key(), rest, options);
                keepsDataKey = true;
            } else {
                join(kept, rest, options);
            }
        }
        return new Site.Extension(
                content.sizeBytes() - keptBytes, keptBytes > 0 && (encrypted.isEmpty() || keepsDataKey));
    }

    /** The old copy, if its file is plain and it is under the key that its bucket names now. If it was replaced since, the write fails by its condition. */
    private Optional<FileInfo> encryptedByTarget() throws KeplerException {
        if (StoredContent.isEncrypted(description)) {
            return Optional.empty();
        }
        FileInfo copy = bucket.head(old.key(), GetOptions.defaults().withStoredBytes());
        Optional<String> keyName = WrappedKey.in(copy.notes()).map(WrappedKey::name);
        boolean followsRule = keyName.isPresent()
                && keyName.equals(cluster.bucketInfo(bucket.name()).settings().encryptionKey());
        return followsRule ? Optional.of(copy) : Optional.empty();
    }

    /** An upload inherits the data key only together with the other notes of S3. So it gets a new key if one of those has changed. */
    private static PutOptions withDataKeyOf(FileInfo copy, PutOptions options) {
        Map<String, String> notes = copy.notes().pairs();
        Map<String, String> inherited =
                Maps.filterKeys(notes, name -> S3Notes.isOfS3(name) && !S3Notes.OF_STORED_BYTES.contains(name));
        return options.notes().pairs().entrySet().containsAll(inherited.entrySet())
                ? options.withInheritance()
                        .withNotes(options.notes()
                                .with(S3Notes.ENCRYPTION, Objects.requireNonNull(notes.get(S3Notes.ENCRYPTION))))
                : options;
    }

    private long wholePartsIn(long sharedBytes) {
        long end = 0;
        for (Site.Part part : description.parts()) {
            if (end + part.sizeBytes() > sharedBytes) {
                break;
            }
            end += part.sizeBytes();
        }
        return end;
    }

    /** Unlike an append, a join inherits nothing from the old description. The new bytes are a file of their own until they are joined. */
    private void join(Piece kept, InputStream rest, PutOptions options) throws IOException {
        String name = tailOf(folder, old.key());
        FileInfo tail = bucket.put(name, rest, PutOptions.defaults());
        try {
            bucket.join(old.key(), List.of(kept, Piece.of(tail)), options);
        } finally {
            try {
                bucket.versions().delete(name, tail.version(), DeleteOptions.defaults());
            } catch (KeplerException heldOrDown) {
                log.debug("the target keeps a version of {}", name, heldOrDown);
            }
            deleteTail(bucket, folder, old.key());
        }
    }

    /** Makes a tail noncurrent that a crash or a failed delete has left, so that it expires with the old copies. */
    public static void deleteTail(Bucket bucket, String folder, String key) {
        try {
            if (bucket.exists(tailOf(folder, key))) {
                bucket.delete(tailOf(folder, key));
            }
        } catch (KeplerException refusedOrDown) {
            log.debug("{} stays at the target until its file grows again", tailOf(folder, key), refusedOrDown);
        }
    }

    private static String tailOf(String folder, String key) {
        return folder + Site.OWN_PREFIX + "tail-" + Hashing.sha256().hashString(key, StandardCharsets.UTF_8);
    }
}
