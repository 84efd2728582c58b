package io.keplerfs.spring.moves;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the old content that a row had beside its upload, which was either none or the same bytes. Any other old content must then be
 * later than the upload. A lost entry only turns such a row into a conflict. Confined to the thread of one pass.
 *
 * <p>It is one file in the trash. Each entry has 8 bytes for the row and its key, and 8 for the hash of the old content.
 */
final class SeenUploads {
    /** The file then has 3 MB. Further uploads are compared in each pass. */
    private static final int MOST = 200_000;

    private static final int ENTRY_BYTES = 2 * Long.BYTES;

    private final Bucket trash;
    private final String key;
    private final Map<Long, Long> stored;
    private final Map<Long, Long> present = new HashMap<>();

    private SeenUploads(Bucket trash, String key, Map<Long, Long> stored) {
        this.trash = trash;
        this.key = key;
        this.stored = stored;
    }

    static SeenUploads load(Bucket trash, String key) throws KeplerException {
        Map<Long, Long> stored = new HashMap<>();
        try {
            for (ByteBuffer entries = ByteBuffer.wrap(trash.get(key)); entries.remaining() >= ENTRY_BYTES; ) {
                stored.put(entries.getLong(), entries.getLong());
            }
        } catch (NotFoundException | CorruptFileException noneOrLost) {
            // The pass writes it anew.
        }
        return new SeenUploads(trash, key, stored);
    }

    /** Also keeps the entry for the next pass. */
    Optional<Long> recall(MoveRow row) {
        Optional<Long> content = Optional.ofNullable(stored.get(row.hashWithKey()));
        content.ifPresent(hash -> present.put(row.hashWithKey(), hash));
        return content;
    }

    void remember(MoveRow row, long content) {
        if (present.size() < MOST || present.containsKey(row.hashWithKey())) {
            present.put(row.hashWithKey(), content);
        }
    }

    /** Call it after all rows, because it forgets the others. */
    void save() throws KeplerException {
        if (!present.equals(stored)) {
            ByteBuffer entries = ByteBuffer.allocate(present.size() * ENTRY_BYTES);
            present.forEach((row, content) -> entries.putLong(row).putLong(content));
            var unused = trash.put(key, entries.array());
        }
    }
}
