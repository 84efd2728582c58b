package io.keplerfs.follow.mirror;

import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the next copy of a file at a KeplerFS target out of the old copy and the new bytes. The two versions share their chunks.
 *
 * @param description of the next copy, with its origin
 */
record CopyExtension(Bucket bucket, Site.Entry old, Site.Description description, Site.Content content) {
    private static final Logger log = LoggerFactory.getLogger(CopyExtension.class);

    /** Returns the number of bytes that were sent. */
    long write(long sharedBytes) throws IOException {
        long keptBytes = description.parts().isEmpty() ? sharedBytes : wholePartsIn(sharedBytes);
        Piece kept = new Piece(bucket.name(), old.key(), Optional.of(VersionId.parse(old.etag())), 0, keptBytes);
        try (InputStream rest = content.stream(keptBytes, content.sizeBytes() - keptBytes)) {
            if (description.parts().isEmpty()) {
                join(kept, rest);
            } else {
                StoredContent.writeParts(
                        bucket,
                        old.key(),
                        description,
                        Optional.of(kept),
                        rest,
                        Optional.of(old.etag()),
                        UnaryOperator.identity());
            }
        }
        return content.sizeBytes() - keptBytes;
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

    /** An append would mix the old description into the new one. So the new bytes are a file of their own until they are joined. */
    private void join(Piece kept, InputStream rest) throws IOException {
        String name = tailOf(old.key());
        FileInfo tail = bucket.put(name, rest, PutOptions.defaults());
        try {
            bucket.join(
                    old.key(),
                    List.of(kept, Piece.of(tail)),
                    StoredContent.optionsOf(description, Optional.of(old.etag())));
        } finally {
            try {
                bucket.versions().delete(name, tail.version(), DeleteOptions.defaults());
            } catch (KeplerException heldOrDown) {
                log.debug("the target keeps a version of {}", name, heldOrDown);
            }
            deleteTail(bucket, old.key());
        }
    }

    /** Makes a tail noncurrent that a crash or a failed delete has left, so that it expires with the old copies. */
    static void deleteTail(Bucket bucket, String key) {
        try {
            if (bucket.exists(tailOf(key))) {
                bucket.delete(tailOf(key));
            }
        } catch (KeplerException refusedOrDown) {
            log.debug("{} stays at the target until its file grows again", tailOf(key), refusedOrDown);
        }
    }

    private static String tailOf(String key) {
        return Site.OWN_PREFIX + "tail-" + Hashing.sha256().hashString(key, StandardCharsets.UTF_8);
    }
}
