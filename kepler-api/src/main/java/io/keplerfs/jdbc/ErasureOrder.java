package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.Excerpt;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * An order to erase a key or a folder. It is an empty file below {@code STATE_KEY/erase/} in the trash, with the notes {@code target} and
 * {@code ended}. It is written before the transaction that deletes the rows ends, and again after that.
 */
record ErasureOrder(FileInfo file) {
    /** @throws IllegalArgumentException if the target is not below the path */
    static ErasureOrder store(SweepSettings settings, String target, Instant now) throws KeplerException {
        UploadPath path = settings.path();
        if (!UploadPath.isPossibleKey(target) || !path.covers(target) || target.equals(path.prefix())) {
            throw new IllegalArgumentException(
                    "cannot erase '" + Excerpt.of(target) + "'. Name a key or a folder below " + path
                            + ", without the bucket, such as " + path.prefix() + "42/");
        }
        UploadTrash.prepare(settings.cluster(), path);
        Notes notes = Notes.NONE.with("prefix", path.prefix()).with("target", target);
        String key = folder(settings) + StoredKeys.hash(now + " " + target);
        return new ErasureOrder(
                trash(settings).put(key, new byte[0], PutOptions.defaults().withNotes(notes)));
    }

    static List<ErasureOrder> all(SweepSettings settings) throws KeplerException {
        return StoredKeys.list(trash(settings), folder(settings)).stream()
                .map(ErasureOrder::new)
                .filter(order -> !order.target().isEmpty())
                .toList();
    }

    private static String folder(SweepSettings settings) {
        return settings.path().stateKey() + "/erase/";
    }

    private static Bucket trash(SweepSettings settings) {
        return settings.cluster().bucket(settings.path().trash());
    }

    /** Notes that the transaction has ended, in whichever way. */
    void end(SweepSettings settings) throws KeplerException {
        var unused = trash(settings)
                .put(
                        file.key(),
                        new byte[0],
                        PutOptions.defaults().withNotes(file.notes().with("ended", "true")));
    }

    /** An order that was written again since its listing stays. */
    void close(SweepSettings settings) throws KeplerException {
        try {
            var unused = trash(settings).delete(file.key(), DeleteOptions.ifMatch(file.etag()));
        } catch (PreconditionFailedException | NotFoundException changed) {
            // The next pass looks at it again.
        }
    }

    String target() {
        return notes().getOrDefault("target", "");
    }

    boolean isOfFolder() {
        return target().endsWith("/");
    }

    boolean hasEnded() {
        return notes().containsKey("ended");
    }

    private Map<String, String> notes() {
        return file.notes().pairs();
    }
}
