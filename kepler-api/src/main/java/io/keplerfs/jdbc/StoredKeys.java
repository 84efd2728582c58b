package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.work.Hashes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Keeps a set of keys in the trash, beside the state of a path. Confined to one thread.
 *
 * <p>The set is the union of its <i>pieces</i>, which are files that never change. So any instance adds keys with one small put. Whoever
 * merges pieces writes the new ones first, and deletes only those that it has read. A piece that is lost only makes a sweep keep files.
 *
 * <p>A piece of a ledger has the {@link KeySources} of its query as a note, so that a query which includes those can take it over.
 *
 * <pre>
 * STATE_KEY/ledger/HASH_OF_THE_QUERY/HASH_OF_THE_PIECE
 * STATE_KEY/asked/HASH_OF_THE_PIECE
 * STATE_KEY/home/HASH_OF_THE_PIECE
 * STATE_KEY/compared/HASH_OF_THE_PIECE
 * </pre>
 */
final class StoredKeys {
    /** A piece has at most 1 MiB. */
    private static final int KEYS_PER_PIECE = 1 << 17;

    /** Each reading loads all pieces, so it merges the small ones when they are many. It never rewrites a large one. */
    private static final int MOST_SMALL_PIECES = 32;

    private static final int SMALL_PIECE_BYTES = 64 << 10;
    private static final int NAME_BYTES = 16;

    private final UploadPath path;
    private final Bucket trash;

    /** What is in this folder and outside {@link #own} belongs to another query. */
    private final String folder;

    private final String own;
    private final KeySources sources;

    /** The pieces that this object has read or written, by key. */
    private final Map<String, FileInfo> pieces = new TreeMap<>();

    /** No write may rely on these. */
    private final Set<String> unread = new HashSet<>();

    private final List<KeysInUse> keysOfSmallPieces = new ArrayList<>();
    private final List<KeysInUse> inherited = new ArrayList<>();
    private KeysInUse loaded = KeysInUse.of(List.of());

    private StoredKeys(SweepSettings settings, String name, String subfolder) {
        this.path = settings.path();
        this.trash = settings.cluster().bucket(path.trash());
        this.folder = path.stateKey() + "/" + name + "/";
        this.own = folder + subfolder;
        this.sources = subfolder.isEmpty() ? new KeySources(Set.of()) : settings.sources();
    }

    /** The keys that the present query has returned, and those that a rollback or {@code deleteAfterCommit} has given up. */
    static StoredKeys ledger(SweepSettings settings) {
        return new StoredKeys(settings, "ledger", settings.queryHash() + "/");
    }

    /** The keys that a download has found only in the trash, in the form of {@link AskedFiles}. */
    static StoredKeys askedFor(SweepSettings settings) {
        return new StoredKeys(settings, "asked", "");
    }

    /** Has the prefix of the path once this cluster is known to be the one for its files, although none may have arrived. */
    static StoredKeys home(SweepSettings settings) {
        return new StoredKeys(settings, "home", "");
    }

    /** Has the prefix of the path once the first rows had their files in this cluster. */
    static StoredKeys compared(SweepSettings settings) {
        return new StoredKeys(settings, "compared", "");
    }

    static String hash(String text) {
        return hash(text.getBytes(UTF_8));
    }

    private static String hash(byte[] bytes) {
        return HexFormat.of().formatHex(Hashes.sha256().digest(bytes), 0, NAME_BYTES);
    }

    /** Reads the set, which is empty if there is no trash. */
    KeysInUse load(Sweep.Claim claim) throws KeplerException {
        List<KeysInUse> all = new ArrayList<>();
        for (FileInfo piece : list(trash, folder)) {
            pieces.put(piece.key(), piece);
            if (isOwn(piece)) {
                KeysInUse keys = read(piece);
                all.add(keys);
                if (isSmall(piece)) {
                    keysOfSmallPieces.add(keys);
                }
                claim.keep(false);
            } else if (sources.includes(KeySources.in(piece.notes()))) {
                inherited.add(read(piece));
                claim.keep(false);
            }
        }
        loaded = KeysInUse.union(all);
        return inherited.isEmpty() ? loaded : withInherited(loaded);
    }

    private KeysInUse withInherited(KeysInUse keys) {
        List<KeysInUse> all = new ArrayList<>(inherited);
        all.add(keys);
        return KeysInUse.union(all);
    }

    /** Whether there is any piece, also of another query. */
    boolean exists() throws KeplerException {
        return UploadTrash.hasFile(trash, folder, key -> true);
    }

    /** Lists a folder of a trash that may not exist. */
    static List<FileInfo> list(Bucket trash, String folder) throws KeplerException {
        List<FileInfo> found = new ArrayList<>();
        ListOptions first = ListOptions.prefix(folder);
        try {
            for (Optional<ListOptions> next = Optional.of(first); next.isPresent(); ) {
                ListPage page = trash.listPage(next.get());
                found.addAll(page.files());
                next = page.next().map(first::withAfter);
            }
        } catch (NotFoundException noTrash) {
            return List.of();
        }
        return found;
    }

    private KeysInUse read(FileInfo piece) throws KeplerException {
        try {
            return KeysInUse.ofPiece(trash.get(piece.key()));
        } catch (NotFoundException | CorruptFileException mergedOrLost) {
            unread.add(piece.key());
            return KeysInUse.of(List.of());
        }
    }

    private boolean isOwn(FileInfo piece) {
        return piece.key().startsWith(own);
    }

    /** During a rolling update, a reading of the former release must leave what the next one has taken over. */
    private boolean isOfWiderQuery(FileInfo piece) {
        KeySources other = KeySources.in(piece.notes());
        return other.includes(sources) && !sources.includes(other);
    }

    private static boolean isSmall(FileInfo piece) {
        return piece.sizeBytes() < SMALL_PIECE_BYTES;
    }

    /** Adds keys. Without a {@link #load} before, that is only a put. It deletes the loaded pieces of other queries, except wider ones. */
    void add(KeysInUse keys) throws KeplerException {
        boolean merges = keysOfSmallPieces.size() > MOST_SMALL_PIECES;
        List<KeysInUse> written = new ArrayList<>(merges ? keysOfSmallPieces : List.of());
        written.add((inherited.isEmpty() ? keys : withInherited(keys)).without(loaded));
        replace(piece -> isOwn(piece) ? merges && isSmall(piece) : !isOfWiderQuery(piece), KeysInUse.union(written));
    }

    /** Forgets all other keys that this object has loaded or added. */
    void replaceWith(KeysInUse keys) throws KeplerException {
        replace(piece -> true, keys);
    }

    private void replace(Predicate<FileInfo> isReplaced, KeysInUse keys) throws KeplerException {
        Map<String, FileInfo> old = new TreeMap<>(pieces);
        old.values().removeIf(isReplaced.negate());
        // A sweep looks for overlapping paths in this folder, and takes a file without the note for one of the whole
        // bucket.
        PutOptions options =
                PutOptions.defaults().withNotes(sources.addTo(Notes.NONE).with("prefix", path.prefix()));
        for (byte[] content : keys.toPieces(KEYS_PER_PIECE)) {
            String key = own + hash(content);
            old.remove(key);
            if (unread.remove(key) || !pieces.containsKey(key)) {
                pieces.put(key, trash.put(key, content, options));
            }
        }
        delete(old.values().stream()
                .map(piece -> Deletion.of(piece.key()).withOptions(DeleteOptions.ifMatch(piece.etag())))
                .toList());
        pieces.keySet().removeAll(old.keySet());
    }

    private void delete(List<Deletion> deletions) throws KeplerException {
        for (DeleteResult result : deletions.isEmpty() ? List.<DeleteResult>of() : trash.deleteBatch(deletions)) {
            KeplerException failure = result.failure().orElse(null);
            if (failure != null
                    && !(failure instanceof PreconditionFailedException || failure instanceof NotFoundException)) {
                throw failure;
            }
        }
    }
}
