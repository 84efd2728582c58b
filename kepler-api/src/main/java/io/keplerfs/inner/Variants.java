package io.keplerfs.inner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.Waiting;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Hashes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Stores the <i>variants</i> of the files of one bucket, such as their thumbnails. Thread-safe.
 *
 * <p>They are in the trash of that bucket, where its listings, grants, versions and retention do not reach them, and below a prefix that
 * the sweeps of every release pass over. An <i>entry</i> there is a variant, or an empty <i>reservation</i> for one:
 *
 * <pre>
 * key    .kepler-variants/HEAD/HASH-NAME   HEAD has the first 200 characters of the original's key, and HASH stands for all of it
 * notes  original  the key of the original
 *        version   its etag
 * </pre>
 *
 * <p>An entry is <i>outdated</i> if that version is not the current one of its key. Nobody serves it, and anybody may delete it.
 *
 * <p>A variant replaces only an entry that its maker has seen <i>before</i> it found the original current. So whoever removes an original,
 * and then its outdated entries, also stops each making that is under way, however long that stalls and wherever it crashes.
 */
public final class Variants {
    public static final String FOLDER = ".kepler-variants/";

    private static final String ORIGINAL = "original";
    private static final String VERSION = "version";

    /** At four bytes each, they leave room for the hash and the name in the 1,024 bytes of a key. */
    private static final int HEAD_CHARACTERS = 200;

    private static final int HASH_BYTES = 8;

    /** The originals of one page are looked up at once, and its outdated entries are one batch. */
    private static final int ENTRIES_PER_PAGE = 64;

    /** No node has the key of a customer, so the check of this one changes nothing and logs nothing. */
    private static final KeyCheck ANY_KEY = new KeyCheck("CUSTOMER - -", Optional.empty());

    private final KeplerCluster cluster;
    private final UploadPath path;
    private final Bucket originals;
    private final Bucket trash;

    /** Does no I/O. */
    public Variants(KeplerCluster cluster, String bucket) {
        this.cluster = cluster;
        this.path = new UploadPath(bucket, "");
        this.originals = cluster.bucket(bucket);
        this.trash = cluster.bucket(path.trash());
    }

    /** Empty unless the variant of exactly this version is stored. */
    public Optional<FileSnapshot> find(FileInfo original, String name) throws KeplerException {
        try {
            return Optional.of(trash.snapshot(keyOf(original, name), GetOptions.defaults()))
                    .filter(entry -> isVariantOf(original, entry.info()));
        } catch (NotFoundException none) {
            return Optional.empty();
        }
    }

    /** Call it before a variant is made. It gives the trash the encryption that the bucket has now. */
    public void prepare() throws KeplerException {
        Optional<InnerBucket> remote = InnerBucket.of(originals).filter(bucket -> !bucket.isEmbedded());
        try {
            if (remote.isPresent()) {
                // A gateway answers this for exactly the callers to which it shows encryption.
                var unused = Waiting.forResult(remote.get().checkKeyAsync(ANY_KEY));
            }
        } catch (ForbiddenException refused) {
            throw new ForbiddenException(
                    "to make variants, an access key needs read, write and buckets for " + path.bucket()
                            + ". Otherwise it cannot see whether they must be encrypted",
                    refused);
        }
        TrashBucket.prepare(cluster, path);
    }

    /**
     * Stores a variant, unless somebody else has changed its original or its entry meanwhile. {@link #find} tells the outcome.
     *
     * @param content not empty
     * @param description has the type and the metadata
     */
    public void store(FileInfo original, String name, byte[] content, PutOptions description) throws KeplerException {
        String key = keyOf(original, name);
        Notes notes = Notes.NONE.with(ORIGINAL, original.key()).with(VERSION, original.etag());
        try {
            Optional<FileInfo> found = trash.find(key);
            FileInfo entry = found.isPresent()
                    ? found.get()
                    : trash.put(key, new byte[0], PutOptions.ifAbsent().withNotes(notes));
            if (isVariantOf(original, entry)) {
                return;
            }
            if (isCurrent(notes, originals.find(original.key()))) {
                PutOptions options = description.withIfMatch(entry.etag()).withNotes(notes);
                var unused = trash.put(key, content, encryptedAs(original, options));
            } else if (found.isEmpty()) {
                var unused = trash.delete(key, DeleteOptions.ifMatch(entry.etag()));
            }
        } catch (PreconditionFailedException | NotFoundException overtaken) {
            // Another maker was faster, or the entry was deleted.
        }
    }

    /** An S3 client can have a single file encrypted, under a key of its choice. The node gives the variant its own data key. */
    private static PutOptions encryptedAs(FileInfo original, PutOptions options) {
        String wrappedKey = original.notes().pairs().get(S3Notes.ENCRYPTION);
        return wrappedKey == null
                ? options
                : options.withInheritance().withNotes(options.notes().with(S3Notes.ENCRYPTION, wrappedKey));
    }

    /** Does no I/O. The cleanup covers at least the originals whose keys have this prefix. */
    public Cleanup cleanup(String prefix) {
        return new Cleanup(ListOptions.prefix(FOLDER + head(prefix)).withPageSize(ENTRIES_PER_PAGE));
    }

    /** Deletes the outdated entries of one listing, page by page, so that its caller can rest in between. Confined to one thread. */
    public final class Cleanup {
        private final ListOptions first;
        private Optional<VersionPage> page = Optional.empty();
        private boolean isDone;
        private boolean hasFoundAny;

        private Cleanup(ListOptions first) {
            this.first = first;
        }

        public boolean isDone() {
            return isDone;
        }

        public boolean hasFoundAny() {
            return hasFoundAny;
        }

        /** It lists versions, because an operator may have turned those on for the trash. */
        public void step() throws KeplerException {
            VersionPage present = page.isPresent() ? page.get() : list(first, Optional.empty());
            // The next page comes first, because it begins at a version that this step may delete.
            page = present.next().isEmpty()
                    ? Optional.empty()
                    : Optional.of(list(first.withAfter(present.next().get()), present.nextVersion()));
            List<Deletion> outdated = outdatedIn(present);
            hasFoundAny |= !outdated.isEmpty();
            for (DeleteResult result : outdated.isEmpty() ? List.<DeleteResult>of() : trash.deleteBatch(outdated)) {
                if (result.failure().isPresent()) {
                    throw result.failure().get();
                }
            }
            isDone = page.isEmpty();
        }

        private VersionPage list(ListOptions options, Optional<VersionId> afterVersion) throws KeplerException {
            return trash.versions().listPage(options, afterVersion);
        }
    }

    private List<Deletion> outdatedIn(VersionPage page) throws KeplerException {
        List<FileInfo> entries = page.versions().stream()
                .map(FileVersion::file)
                .filter(entry -> UploadPath.isPossibleKey(note(entry.notes(), ORIGINAL)))
                .toList();
        Map<String, CompletableFuture<Optional<FileInfo>>> lookups = new HashMap<>();
        List<CompletableFuture<Optional<FileInfo>>> current = entries.stream()
                .map(entry -> lookups.computeIfAbsent(note(entry.notes(), ORIGINAL), originals::findAsync))
                .toList();
        List<Deletion> outdated = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            FileInfo entry = entries.get(i);
            if (!isCurrent(entry.notes(), Waiting.forResult(current.get(i)))) {
                outdated.add(Deletion.ofVersion(entry.key(), entry.version()));
            }
        }
        return outdated;
    }

    private static boolean isCurrent(Notes ofEntry, Optional<FileInfo> original) {
        return original.filter(file -> isOf(file, ofEntry)).isPresent();
    }

    private static boolean isVariantOf(FileInfo original, FileInfo entry) {
        return entry.sizeBytes() > 0 && isOf(original, entry.notes());
    }

    private static boolean isOf(FileInfo original, Notes ofEntry) {
        return note(ofEntry, ORIGINAL).equals(original.key())
                && note(ofEntry, VERSION).equals(original.etag());
    }

    private static String note(Notes notes, String name) {
        return notes.pairs().getOrDefault(name, "");
    }

    private static String keyOf(FileInfo original, String name) {
        byte[] hash = Hashes.sha256().digest(original.key().getBytes(UTF_8));
        return FOLDER + head(original.key()) + "/" + HexFormat.of().formatHex(hash, 0, HASH_BYTES) + "-" + name;
    }

    /** The start of the original's key, for a key or a prefix below {@link #FOLDER}. */
    public static String headIn(String entry) {
        return entry.substring(FOLDER.length(), Math.max(FOLDER.length(), entry.lastIndexOf('/')));
    }

    /** Whether the key of the original may be longer than this head. */
    public static boolean mayBeCut(String head) {
        return head.codePointCount(0, head.length()) >= HEAD_CHARACTERS;
    }

    private static String head(String key) {
        int characters = Math.min(HEAD_CHARACTERS, key.codePointCount(0, key.length()));
        return key.substring(0, key.offsetByCodePoints(0, characters));
    }
}
